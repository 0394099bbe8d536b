package master

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/base/coord/jobid"
	"fletch/internal/cluster/api"
)

// interceptPings makes a master call before ahead of each Ping to another master. An error fails the Ping. Raft has connections of its
// own, which are not affected.
func (c *cluster) interceptPings(m *Master, before func(context.Context) error) {
	c.t.Helper()
	c.intercept(m, api.Cluster_Ping_FullMethodName, before)
}

// intercept is interceptPings for any unary method.
func (c *cluster) intercept(m *Master, name string, before func(context.Context) error) {
	c.t.Helper()
	intercept := grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, call grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if method == name {
			if err := before(ctx); err != nil {
				return err
			}
		}
		return call(ctx, method, request, reply, conn, options...)
	})
	connections := map[string]*grpc.ClientConn{}
	for _, address := range m.others() {
		conn, err := grpc.NewClient("passthrough:///"+address, append(api.DialOptions(nil), intercept)...)
		if err != nil {
			c.t.Fatal(err)
		}
		connections[address] = conn
	}
	m.peers.mu.Lock()
	defer m.peers.mu.Unlock()
	for _, replaced := range m.peers.mu.connections {
		replaced.Close()
	}
	m.peers.mu.connections = connections
}

// A page asks for a job that is not submitted yet, so the leader needs a quorum to confirm that there is none. If the answers are slow,
// the leader must wait for them, and not claim that no master leads.
func TestSlowConfirmation(t *testing.T) {
	t.Parallel()
	const latency = 5 * time.Second // simulated: a Ping with less time than this times out at once
	c := newCluster(t, 3)
	eventually(t, "a request begins and ends in the same term", func() bool {
		leader := c.leader().master
		l := leader.leading.Load()
		c.interceptPings(leader, func(ctx context.Context) error {
			if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < latency {
				return context.DeadlineExceeded
			}
			return nil
		})
		status, text := c.ask(http.MethodGet, "jobs/"+jobid.New("later"))
		if l == nil || leader.leading.Load() != l {
			return false
		}
		if status != http.StatusNotFound {
			t.Errorf("status %d, want 404: %s", status, text)
		}
		return true
	})
}

// A leader that is cut off stops waiting for a confirmation when its term ends.
func TestConfirmationEndsWithTheTerm(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	leader := c.leader()
	c.interceptPings(leader.master, func(ctx context.Context) error {
		<-ctx.Done()
		return context.Cause(ctx)
	})
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	answer := make(chan error, 1)
	go func() {
		_, err := leader.master.confirmedLeader(ctx)
		answer <- err
	}()
	for _, m := range c.masters {
		if m != leader {
			m.stop()
		}
	}
	err := <-answer
	if _, notLeader := errors.AsType[*api.NotLeader](err); !notLeader || ctx.Err() != nil {
		t.Errorf("error %v, context %v: want NotLeader before the context ends", err, ctx.Err())
	}
}
