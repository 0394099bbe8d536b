package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
)

// NoLeaderError means that no leading master was found within the timeout.
type NoLeaderError struct {
	Tried []string // addresses
	Last  error    // of the last try; may be nil
}

func (e *NoLeaderError) Error() string {
	text := "no leading master was found at " + strings.Join(e.Tried, ", ")
	if e.Last != nil {
		text += ": " + e.Last.Error()
	}
	return text
}

func (e *NoLeaderError) Unwrap() error { return e.Last }

const (
	firstProbeTimeout = 700 * time.Millisecond // how long masters may take to say who leads, in the first polls
	probeTimeout      = 2 * time.Second        // the same in later polls
	searchInterval    = 100 * time.Millisecond // between two polls
	watchInterval     = 500 * time.Millisecond // between two checks of the leader during a call
	firstReconnect    = time.Second            // how long a search keeps its first connections; later ones get longer, in case they are just slow
	// maxSilent is how many times in a row no master may say that it leads before a call is given up. The machines may
	// be busy, or the master may win its next election.
	maxSilent = 4
)

// errMoved ends a try at a master that no longer leads, or does not answer.
var errMoved = errors.New("the master no longer leads, or does not answer")

// search is one call's search for the leader. It may take as long as the client's timeout.
type search struct {
	client     *Client
	began      time.Time // of the first failure; zero if there is none
	polls      int       // how often all masters were asked
	reconnects int
	last       error
}

// recordFailure records an error. If the search has taken too long, it returns a NoLeaderError.
func (s *search) recordFailure(err error) error {
	if err != nil {
		s.last = err
	}
	if why := s.client.refused(err); why != nil {
		return why
	}
	if s.began.IsZero() {
		s.began = time.Now()
	}
	if time.Since(s.began) >= s.client.timeout {
		if errors.Is(s.last, errUnknownToken) {
			return fault.WithClass(fault.Permanent, s.last)
		}
		return &NoLeaderError{Tried: s.client.masters(), Last: s.last}
	}
	if time.Since(s.began) >= firstReconnect<<s.reconnects {
		s.reconnects++
		s.client.reconnect()
	}
	return nil
}

// refused returns why the masters will never answer this client, or nil if they may.
func (c *Client) refused(err error) error {
	if isFinal(err) {
		return err
	}
	remedy := "name its secret with --secret or FLETCH_SECRET"
	if c.creds.Token() != "" {
		remedy = "check the address, or ask for a new token if the cluster's key was rotated"
	}
	var foreign error
	for _, address := range c.masters() {
		why := c.creds.Foreign(address)
		if why == nil {
			return nil // another cluster may have taken over the address of one master, or its file with the secret is out of date
		}
		foreign = fault.Permanentf("the master at %s: %w: %s", address, why, remedy)
	}
	return foreign
}

// leader returns a route to the leader: the last known one, or one that is found now.
func (s *search) leader(ctx context.Context) (route, error) {
	if leader := s.client.known(); leader.address != "" {
		return leader, nil
	}
	for {
		leader, err := s.client.ask(ctx, s.pollTimeout(), true)
		if leader.address != "" {
			s.client.learn(leader)
			return leader, nil
		}
		if ctx.Err() != nil {
			return route{}, context.Cause(ctx)
		}
		if err := s.recordFailure(err); err != nil {
			return route{}, err
		}
		if err := backoff.Sleep(ctx, searchInterval); err != nil {
			return route{}, err
		}
	}
}

// pollTimeout returns how long the next poll may take. A silent master must not delay the answers of the others.
// If all masters are slow, the polls become longer.
func (s *search) pollTimeout() time.Duration {
	wait := min(probeTimeout, firstProbeTimeout<<min(s.polls/4, 8))
	s.polls++
	if !s.began.IsZero() {
		wait = min(wait, s.client.timeout-time.Since(s.began))
	}
	return max(wait, searchInterval)
}

// unary is call for a method with one request and one reply.
func unary[Request, Reply any](
	ctx context.Context, c *Client, method func(api.ClusterClient, context.Context, Request, ...grpc.CallOption) (Reply, error), request Request,
) (reply Reply, err error) {
	err = c.call(ctx, func(ctx context.Context, master api.ClusterClient) (err error) {
		reply, err = method(master, ctx, request)
		return err
	})
	return reply, err
}

// call calls f with the leader. If the leader changes, it calls f again with the next one.
func (c *Client) call(ctx context.Context, f func(ctx context.Context, master api.ClusterClient) error) error {
	s := search{client: c}
	for {
		leader, err := s.leader(ctx)
		if err != nil {
			return err
		}
		began := time.Now()
		err = c.try(ctx, leader, f)
		if time.Since(began) > c.timeout {
			s.began, s.reconnects = time.Time{}, 0 // the earlier failures were transient
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !isLeaderError(err):
			return err
		}
		c.forget(leader)
		if end := s.recordFailure(fmt.Errorf("master %s: %w", leader.address, err)); end != nil {
			return end
		}
		if notLeader, ok := errors.AsType[*api.NotLeader](err); ok && notLeader.Leader != "" && notLeader.Leader != leader.address {
			c.follow(ctx, leader, notLeader.Leader)
		}
		if err := backoff.Sleep(ctx, searchInterval/2); err != nil {
			return err
		}
	}
}

// isLeaderError reports whether an error concerns only this master, so that another one may succeed.
func isLeaderError(err error) bool {
	_, notLeader := errors.AsType[*api.NotLeader](err)
	return notLeader || errors.Is(err, api.ErrUnreachable) || errors.Is(err, errMoved) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) // the master is stopping, or has lost its quorum
}

// try calls f with one master. If that master stops leading or answering during a long call, try ends the call with
// errMoved.
func (c *Client) try(ctx context.Context, to route, f func(context.Context, api.ClusterClient) error) error {
	master, err := c.at(to.address)
	if err != nil {
		return err
	}
	within, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stopWatching := backoff.Go(within, func(ctx context.Context) { c.watch(ctx, to, cancel) })
	defer stopWatching()
	err = f(to.context(within), master)
	if errors.Is(context.Cause(within), errMoved) {
		err = errMoved
	}
	return err
}

// watch cancels a call when its route no longer ends at the leader.
func (c *Client) watch(ctx context.Context, to route, cancel context.CancelCauseFunc) {
	for silent := 0; backoff.Sleep(ctx, watchInterval) == nil; {
		leader := c.check(ctx, to)
		if leader == to {
			silent = 0
			continue
		}
		if silent++; leader.address != "" || silent == maxSilent {
			cancel(errMoved)
			return
		}
	}
}

// status asks one master about the cluster, and remembers the masters that it names.
func (c *Client) status(ctx context.Context, address string, question *api.StatusRequest) (*api.StatusReply, error) {
	master, err := c.at(address)
	if err != nil {
		return nil, err
	}
	reply, err := master.Status(ctx, question)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Contains(c.configured, address) {
		c.mu.cluster = reply.GetCluster()
	} else if c.mu.cluster != "" && reply.GetCluster() != c.mu.cluster { // at this end of a tunnel, an advertised address may be somebody else's
		return nil, fmt.Errorf("it belongs to cluster %s, not to %s", reply.GetCluster(), c.mu.cluster)
	}
	for _, m := range reply.GetMasters() {
		if len(c.mu.addresses) < maxMasters && m.GetAddress() != "" && !slices.Contains(c.mu.addresses, m.GetAddress()) {
			c.mu.addresses = append(c.mu.addresses, m.GetAddress())
		}
	}
	return reply, nil
}

// maxMasters limits how many masters a client remembers.
const maxMasters = 100

func (c *Client) masters() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.mu.addresses)
}

func (c *Client) known() route {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.mu.leader
}

func (c *Client) learn(leader route) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.mu.leader = leader
}

// forget drops a leader that did not answer as one.
func (c *Client) forget(leader route) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.mu.leader == leader {
		c.mu.leader = route{}
	}
}
