package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// route is how calls reach the leader.
type route struct {
	address string
	// indirect means that the leader does not advertise this address. The master there forwards calls unless it leads.
	indirect bool
}

// context returns the context for a call on the route.
func (r route) context(ctx context.Context) context.Context {
	if r.indirect {
		return api.AllowForwarding(ctx)
	}
	return ctx
}

// errUnknownToken is a follower's verdict, which is not final because the token may be very new.
var errUnknownToken = errors.New("this cluster does not know your token: ask whoever runs it for another one")

// answer is one master's answer about the cluster.
type answer struct {
	address string
	status  *api.StatusReply
	err     error
}

// leads reports whether the leader has answered at its advertised address. A tunnel from that address may end at a follower.
func (a answer) leads() bool {
	return a.status.GetLeader() == a.address && a.status.GetLeads()
}

// forwards reports whether calls to the address would reach a leader.
func (a answer) forwards() bool { return a.status.GetLeader() != "" }

// named returns the advertised addresses in the answer.
func (a answer) named() (addresses []string) {
	if follower, ok := errors.AsType[*api.NotLeader](a.err); ok {
		return []string{follower.Leader}
	}
	for _, m := range a.status.GetMasters() {
		addresses = append(addresses, m.GetAddress())
	}
	return append(addresses, a.status.GetLeader())
}

// failure explains a.err.
func (a answer) failure() error {
	if follower, ok := errors.AsType[*api.NotLeader](a.err); ok && follower.Leader != "" { // it answers all whom it can identify
		return errUnknownToken
	}
	return fmt.Errorf("master %s: %w", a.address, a.err)
}

// ask asks all masters at once who leads. It prefers the one that names itself, because what others say may be out of date. After the first
// answer the others have a quarter of the time left, because some may be paused. The error is from a master that did not answer.
//
// If indirect is set, a configured address whose master forwards will do as well. If no master advertises it, it is taken at once: it is probably
// a tunnel, and the only way in.
func (c *Client) ask(ctx context.Context, wait time.Duration, indirect bool) (leader route, err error) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	var open int
	answers := make(chan answer) // each question sends one answer; never closed
	defer func() {
		cancel()
		for ; open > 0; open-- {
			<-answers
		}
	}()
	var late sync.Once
	asked := map[string]bool{"": true}
	question := func(addresses []string) {
		for _, address := range addresses {
			if !asked[address] {
				asked[address] = true
				open++
				go func() { answers <- c.probe(ctx, address) }()
			}
		}
	}
	for question(c.masters()); open > 0; {
		a := <-answers
		open--
		configured := slices.Contains(c.configured, a.address)
		switch {
		case a.err != nil && (err == nil || configured || isFinal(a.err)) && !isFinal(err):
			err = a.failure()
		case a.leads():
			return route{address: a.address}, nil
		case indirect && configured && a.forwards():
			if leader = (route{a.address, true}); !slices.Contains(a.named(), a.address) {
				return leader, nil
			}
		}
		if a.status != nil {
			late.Do(func() { time.AfterFunc(wait/4, cancel) })
		}
		question(a.named())
	}
	return leader, err
}

// check returns the route in use if it still ends at the leader. Otherwise it returns another one, or none.
func (c *Client) check(ctx context.Context, used route) route {
	if !used.indirect {
		leader, _ := c.ask(ctx, probeTimeout, false) //nolint:errcheck // the route is enough
		return leader
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if c.probe(ctx, used.address).forwards() { // that master ends the call if the leader changes
		return used
	}
	return route{}
}

// follow follows a redirect to the leader. At this end of a tunnel the address may belong to another cluster, so it is probed first.
func (c *Client) follow(ctx context.Context, from route, address string) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if !from.indirect || c.probe(ctx, address).leads() {
		c.learn(route{address: address})
	}
}

// probe asks one master who leads.
func (c *Client) probe(ctx context.Context, address string) answer {
	status, err := c.status(ctx, address, &api.StatusRequest{Masters: true})
	if err == nil && status.GetLeader() == "" && len(status.GetMasters()) == 0 {
		err = api.ErrNoMembers
	}
	return answer{address, status, err}
}

// isFinal reports whether asking again would not help.
func isFinal(err error) bool { return fault.ClassOf(err) == fault.Permanent }
