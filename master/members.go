package master

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/cluster/api"
	"fletch/master/internal/replica"
	"fletch/master/state"
)

// AddMaster adds a running master, which has no state yet, to the cluster.
func (s *clusterServer) AddMaster(ctx context.Context, r *api.AddMasterRequest) (*api.StatusReply, error) {
	return s.changeMembers(ctx, state.Audit{User: userOf(ctx, r.GetUser()), Action: "add master", Subject: r.GetId() + " " + r.GetAddress()}, func() error {
		if err := s.checkJoin(ctx, r); err != nil {
			return err
		}
		return s.replica.Add(ctx, replica.Server{ID: r.GetId(), Address: r.GetAddress()})
	})
}

// checkJoin returns an error if the master to be added does not answer at its address. The cluster would have to wait
// for the missing member.
func (m *Master) checkJoin(ctx context.Context, r *api.AddMasterRequest) error {
	ctx, cancel := context.WithTimeout(ctx, helloTimeout)
	defer cancel()
	// Don't use a kept connection: if the master started after an earlier call, that connection may still be waiting
	// for its next try.
	connection, err := grpc.NewClient("passthrough:///"+r.GetAddress(), api.DialOptions(m.config.Credentials)...)
	if err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	defer connection.Close()
	other := api.NewClusterClient(connection)
	reply, err := other.Ping(ctx, &api.PingRequest{})
	switch {
	case errors.Is(err, api.ErrProtocol):
		return fault.Permanentf("the master at %s has another protocol: start it with this cluster's version of fletch",
			r.GetAddress())
	case err != nil:
		return fault.WithClass(fault.Permanent, fmt.Errorf("no master answers at %s: start it first, with --join %s (%w)", r.GetAddress(), m.address, err))
	case reply.GetId() != r.GetId():
		return fault.WithClass(fault.Permanent, fmt.Errorf("the master at %s is %s, not %s", r.GetAddress(), reply.GetId(), r.GetId()))
	case reply.GetCluster() != m.config.Cluster:
		return fault.WithClass(fault.Permanent, fmt.Errorf("the master at %s belongs to cluster %s, but this is %s", r.GetAddress(), reply.GetCluster(), m.config.Cluster))
	}
	status, err := other.Status(ctx, &api.StatusRequest{Masters: true})
	if err != nil {
		return fault.WithClass(fault.Permanent, fmt.Errorf("ask the master at %s for its members: %w", r.GetAddress(), err))
	}
	if len(status.GetMasters()) > 0 && !slices.ContainsFunc(status.GetMasters(), m.isMember) {
		return fault.WithClass(fault.Permanent, fmt.Errorf("the master at %s has started another cluster: start it with an empty directory, and with --join %s instead of --peers",
			r.GetAddress(), m.address))
	}
	return nil
}

// isMember reports whether a master is a member of this cluster.
func (m *Master) isMember(other *api.Master) bool {
	return slices.ContainsFunc(m.replica.Servers(), func(s replica.Server) bool { return s.ID == other.GetId() && s.Address == other.GetAddress() })
}

// Joined reports whether this master is a member of a cluster, with its current address, and need not join one. It waits
// until Run has read the state.
func (m *Master) Joined(ctx context.Context) bool { return m.replica.Joined(ctx) }

// RemoveMaster removes a master from the cluster.
func (s *clusterServer) RemoveMaster(ctx context.Context, r *api.RemoveMasterRequest) (*api.StatusReply, error) {
	return s.changeMembers(ctx, state.Audit{User: userOf(ctx, r.GetUser()), Action: "remove master", Subject: r.GetId()}, func() error {
		return s.replica.Remove(ctx, r.GetId())
	})
}

// membershipInterval is how often a master checks that it is still a member.
const membershipInterval = 2 * time.Second

// watchMembership logs once if the other masters ignore this one, and why. Then it returns, or when ctx ends. A master
// that was removed or has moved while it was down would stand for election forever: the others refuse it without
// saying why.
func (m *Master) watchMembership(ctx context.Context) {
	for backoff.Sleep(ctx, membershipInterval) == nil {
		if former := m.movedFrom(); former != "" {
			m.config.Log.Warn("the other masters know this one at its old address: restart it with --join instead of --peers, or run \"fletch master add\"",
				"former", former, "address", m.address)
			return
		}
		if _, led := m.replica.Leader(); !led && m.removed(ctx) {
			m.config.Log.Warn("this master was removed from its cluster: stop it, or start it with an empty directory and --join to add it again")
			return
		}
	}
}

// movedFrom returns the address at which the other masters know this one, or "" if it is the current one.
func (m *Master) movedFrom() string {
	members := m.replica.Servers()
	for _, s := range members {
		if s.ID == m.config.ID && s.Address != m.address && len(members) > 1 {
			return s.Address
		}
	}
	return ""
}

// removed reports whether the leading master does not count this one among the members. A follower may not know the
// members yet, so it is asked only for the leader.
func (m *Master) removed(ctx context.Context) bool {
	masters := m.others()
	for i := 0; i < len(masters); i++ {
		reply := m.membersAt(ctx, masters[i])
		switch leader := reply.GetLeader(); {
		case reply.GetCluster() != m.config.Cluster:
		case leader == masters[i]:
			return !slices.ContainsFunc(reply.GetMasters(), func(other *api.Master) bool { return other.GetId() == m.config.ID })
		case leader != "" && !slices.Contains(masters, leader):
			masters = append(masters, leader)
		}
	}
	return false
}

// membersAt asks the master at an address for the members. It returns nil if there is no answer.
func (m *Master) membersAt(ctx context.Context, address string) *api.StatusReply {
	ctx, cancel := context.WithTimeout(ctx, m.pingTimeout)
	defer cancel()
	peer, err := m.peers.cluster(address)
	if err != nil {
		return nil
	}
	reply, _ := peer.Status(ctx, &api.StatusRequest{Masters: true}) //nolint:errcheck // there is no reply then
	return reply
}

// changeMembers changes the members on the leader, and records the request.
func (s *clusterServer) changeMembers(ctx context.Context, audit state.Audit, change func() error) (*api.StatusReply, error) {
	l, err := s.leader()
	if err != nil {
		return nil, err
	}
	audit.At = time.Now()
	if err := l.apply(ctx, audit); err != nil {
		return nil, err
	}
	if err := change(); undecided(err) {
		return nil, s.notLeader() // the client asks the next leader, and expects that the change may have been made
	} else if err != nil {
		return nil, err
	}
	return s.Status(ctx, &api.StatusRequest{})
}
