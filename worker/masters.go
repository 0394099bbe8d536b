package worker

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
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
	master, leader string           // addresses; leader is empty if the master knows none
	conn           *grpc.ClientConn // on which it was asked
	err            error            // why the master does not lead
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
	// refused is called at once when a master turns out to have another protocol. It may be nil.
	refused func(master string, why error)
}

// find is connect for a caller that needs only the address.
func (s leaderSearch) find(ctx context.Context, masters []string) string {
	address, conn := s.connect(ctx, masters)
	if conn != nil {
		conn.Close() //nolint:errcheck // it fails only if it is closed already
	}
	return address
}

// connect asks the masters, and those that they name, for the leader. It returns the first one that claims to lead,
// because what others say may be out of date. It asks each master separately and repeatedly, so none delays the others.
// If ctx ends first, the address is empty. The caller closes the connection.
func (s leaderSearch) connect(ctx context.Context, masters []string) (string, *grpc.ClientConn) {
	ctx, cancel := context.WithCancel(ctx)
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()
	replies := make(chan leaderReply) // never closed
	asked, answers := map[string]bool{"": true, s.exclude: true}, map[string]string{}
	ask := func(address string) {
		if !asked[address] {
			asked[address], answers[address] = true, "no answer"
			asking.Go(func() { s.poll(ctx, address, replies) })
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
			if o.err == nil {
				return o.master, o.conn
			}
			if errors.Is(o.err, api.ErrProtocol) && s.refused != nil && answers[o.master] != o.err.Error() {
				s.refused(o.master, o.err)
			}
			answers[o.master] = o.err.Error()
			ask(o.leader)
		case <-late.C:
			if s.warn != nil {
				s.warn(formatAnswers(answers))
				wait *= 2
				late.Reset(wait)
			}
		case <-ctx.Done():
			return "", nil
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

// firstRedial is how long a search keeps its first connection to an address. Later ones get longer, in case the master is just slow.
const (
	firstRedial = 2 * time.Second
	maxRedial   = 16 * time.Second
)

// poll asks at one address for the leader, with backoff, until the master there leads or ctx ends. The address may be a load balancer's, where
// each connection reaches another master. So poll connects again from time to time, and hands over the connection that has reached the leader.
func (s leaderSearch) poll(ctx context.Context, master string, replies chan<- leaderReply) {
	pauses := backoff.Backoff{First: firstBackoff, Max: s.maxBackoff}
	for keep := firstRedial; ctx.Err() == nil; {
		conn, err := dialMaster(master, s.creds)
		if err != nil {
			return // the address is invalid
		}
		within, cancel := context.WithTimeout(ctx, keep)
		leads := pollConn(within, conn, master, &pauses, replies)
		if within.Err() != nil {
			keep = min(2*keep, maxRedial)
		}
		cancel()
		if leads {
			return
		}
		conn.Close() //nolint:errcheck // it fails only if it is closed already
	}
}

// pollConn asks one master until it names a leader or ctx ends. If it returns true, the master leads, and the receiver of the reply owns conn.
func pollConn(ctx context.Context, conn *grpc.ClientConn, master string, pauses *backoff.Backoff, replies chan<- leaderReply) bool {
	for {
		conn.ResetConnectBackoff() // this loop makes the pauses
		leader, err := askLeader(ctx, conn, master)
		select {
		case replies <- leaderReply{master, leader, conn, err}:
		case <-ctx.Done():
			return false
		}
		if err == nil || pauses.Wait(ctx) != nil || leader != "" {
			return err == nil
		}
	}
}

func dialMaster(address string, creds *trust.Credentials) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+address, api.DialOptions(creds)...)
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
