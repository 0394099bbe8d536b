package worker

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"fletch/api"
	"fletch/internal/backoff"
	"fletch/internal/trust"
)

// masters are the masters that the worker knows: those of its configuration, and the members that a leader has named
// last.
type masters struct {
	configured []string
	mu         struct {
		sync.Mutex
		members []string
		leader  string // the leader that named them; empty if there is none now
	}
}

// all returns the addresses of all known masters.
func (m *masters) all() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := slices.Clone(m.configured)
	for _, address := range m.mu.members {
		if !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}

// others returns the masters that may lead instead of the leader at address, and the leader's own address. The
// configuration may know the leader under another address, which must not be taken for another master.
func (m *masters) others(address string) (others []string, leader string) {
	m.mu.Lock()
	others, leader = m.mu.members, m.mu.leader
	m.mu.Unlock()
	if leader == "" {
		return m.all(), address
	}
	return others, leader
}

// learnEvery is how often the leader is asked for the members. Over time every known master may be replaced.
const learnEvery = time.Minute

// learn asks a leader for the members, periodically, until ctx ends.
func (m *masters) learn(ctx context.Context, leader *grpc.ClientConn) error {
	for {
		if status, err := api.NewClusterClient(leader).Status(ctx, &api.StatusRequest{Masters: true}); err == nil {
			m.set(status)
		}
		if err := backoff.Sleep(ctx, learnEvery); err != nil {
			m.endTerm()
			return err
		}
	}
}

func (m *masters) set(status *api.StatusReply) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.mu.members, m.mu.leader = nil, status.GetLeader()
	for _, member := range status.GetMasters() {
		m.mu.members = append(m.mu.members, member.GetAddress())
	}
}

func (m *masters) endTerm() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.mu.leader = ""
}

// leaderReply is a master's answer when it is asked for the leader.
type leaderReply struct {
	master, leader string // addresses; leader is empty if the master knows none
	err            error  // why the master does not lead
}

// leaderSearch configures the search for the leader.
type leaderSearch struct {
	creds      *trust.Credentials // of this worker
	exclude    string             // a master to leave out
	maxBackoff time.Duration      // the longest pause between two questions to one master
	// warn is called with the masters' answers while no leader is found: first after warnAfter, then after twice as
	// long, and so on. It may be nil.
	warn      func(answers []string)
	warnAfter time.Duration // see warn
}

// find asks the masters, and those that they name, for the leader. It returns the first one that claims to lead,
// because what others say may be out of date. It asks each master separately and repeatedly, so none delays the others.
// If ctx ends first, the address is empty.
func (s leaderSearch) find(ctx context.Context, masters []string) string {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	replies := make(chan leaderReply) // never closed
	asked, answers := map[string]bool{"": true, s.exclude: true}, map[string]string{}
	ask := func(address string) {
		if !asked[address] {
			asked[address], answers[address] = true, "no answer"
			asking.Go(func() { pollMaster(ctx, s.creds, address, s.maxBackoff, replies) })
		}
	}
	for _, address := range masters {
		ask(address)
	}
	wait, late := s.warnAfter, time.NewTimer(s.warnAfter)
	defer late.Stop()
	for {
		select {
		case o := <-replies:
			if o.leader == o.master {
				return o.leader
			}
			if o.err != nil {
				answers[o.master] = o.err.Error()
			}
			ask(o.leader)
		case <-late.C:
			if s.warn != nil {
				s.warn(formatAnswers(answers))
				wait *= 2
				late.Reset(wait)
			}
		case <-ctx.Done():
			return ""
		}
	}
}

// formatAnswers lists the masters' answers.
func formatAnswers(answers map[string]string) (list []string) {
	for _, master := range slices.Sorted(maps.Keys(answers)) {
		list = append(list, master+": "+answers[master])
	}
	return list
}

// pollMaster asks one master for the leader, with backoff, until ctx ends.
func pollMaster(ctx context.Context, creds *trust.Credentials, master string, maxBackoff time.Duration, replies chan<- leaderReply) {
	conn, err := grpc.NewClient("passthrough:///"+master, api.DialOptions(creds)...)
	if err != nil {
		return // the address is invalid
	}
	defer conn.Close()
	for pauses := (backoff.Backoff{First: firstBackoff, Max: maxBackoff}); ; {
		conn.ResetConnectBackoff() // this loop makes the pauses
		leader, err := askLeader(ctx, conn, master)
		select {
		case replies <- leaderReply{master, leader, err}:
		case <-ctx.Done():
			return
		}
		if err := pauses.Wait(ctx); err != nil {
			return
		}
	}
}

// askLeader asks a master for something that only the leader answers, and that costs it almost nothing. Status names the
// leader as well, but by its advertised address, which may differ from the one that was asked.
func askLeader(ctx context.Context, conn *grpc.ClientConn, master string) (leader string, err error) {
	_, err = api.NewClusterClient(conn).ListJobs(ctx, &api.ListJobsRequest{Limit: 1, Active: true})
	if err == nil {
		return master, nil
	}
	if other, ok := errors.AsType[*api.NotLeader](err); ok {
		return other.Leader, err
	}
	return "", err
}
