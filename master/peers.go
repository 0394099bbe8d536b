package master

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"

	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
)

// peers holds the connections to the other masters. A connection is made when it is first needed.
type peers struct {
	creds *trust.Credentials // of this master
	mu    struct {
		sync.Mutex
		connections map[string]*grpc.ClientConn // by address and user
		closed      bool
	}
	work sync.WaitGroup // background work; close waits for it
}

var errStopping = errors.New("this master is stopping")

// cluster returns a client of the master at an address.
func (p *peers) cluster(address string) (api.ClusterClient, error) {
	c, err := p.connection(address, "")
	return api.NewClusterClient(c), err
}

// connection returns the connection for the forwarded calls of a user, or for this master's own. A connection has a limited number of streams,
// which one user must not use up for others.
func (p *peers) connection(address, user string) (*grpc.ClientConn, error) {
	key := strings.TrimSuffix(address+" "+user, " ")
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.closed {
		return nil, errStopping
	}
	if c := p.mu.connections[key]; c != nil {
		return c, nil
	}
	c, err := grpc.NewClient("passthrough:///"+address, api.DialOptions(p.creds)...)
	if err != nil {
		return nil, err
	}
	if p.mu.connections == nil {
		p.mu.connections = map[string]*grpc.ClientConn{}
	}
	p.mu.connections[key] = c
	return c, nil
}

// background runs f, which asks other masters, in the background. After close it returns an error instead.
func (p *peers) background(f func()) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.closed {
		return errStopping
	}
	p.work.Go(f)
	return nil
}

// close closes the connections. This ends the background work, and close waits for it.
func (p *peers) close() error {
	defer p.work.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	var errs []error
	for _, c := range p.mu.connections {
		errs = append(errs, c.Close())
	}
	p.mu.connections, p.mu.closed = nil, true
	return errors.Join(errs...)
}

// others returns the addresses of the other masters.
func (m *Master) others() []string {
	var addresses []string
	for _, s := range m.replica.Servers() {
		if s.ID != m.config.ID {
			addresses = append(addresses, s.Address)
		}
	}
	return addresses
}

// ask fills in which masters answer, and their process IDs.
func (m *Master) ask(ctx context.Context, masters []*api.Master) {
	ctx, cancel := context.WithTimeout(ctx, m.pingTimeout)
	defer cancel()
	var wait sync.WaitGroup
	for _, master := range masters {
		if master.GetId() == m.config.ID {
			master.Pid, master.Reachable = int64(os.Getpid()), true
			continue
		}
		wait.Go(func() {
			if reply := m.ping(ctx, master.GetAddress()); reply != nil {
				master.Pid, master.Reachable = reply.GetPid(), true
			}
		})
	}
	wait.Wait()
}

// ping returns another master's reply, or nil. A master of another generation counts as absent.
func (m *Master) ping(ctx context.Context, address string, options ...grpc.CallOption) *api.PingReply {
	peer, err := m.peers.cluster(address)
	if err != nil {
		return nil
	}
	reply, _ := peer.Ping(ctx, &api.PingRequest{}, options...) //nolint:errcheck // there is no reply then
	if reply.GetGeneration() != m.replica.Generation() {
		return nil
	}
	return reply
}

// Ping returns this master's identity and term.
func (s *clusterServer) Ping(context.Context, *api.PingRequest) (*api.PingReply, error) {
	return &api.PingReply{
		Id: s.config.ID, Cluster: s.config.Cluster, Pid: int64(os.Getpid()), Term: s.replica.Term(),
		Generation: s.replica.Generation(),
	}, nil
}
