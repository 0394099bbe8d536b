package client

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// follower is a master that answers with a fixed status, and pretends to forward ListJobs.
type follower struct {
	api.UnimplementedClusterServer
	leader, cluster string
	others          []*api.Master
	leads           bool
	refusal         error
	redirects       int32 // how many calls it declines to forward
	calls           atomic.Int32
}

func (f *follower) Status(context.Context, *api.StatusRequest) (*api.StatusReply, error) {
	return &api.StatusReply{Cluster: f.cluster, Leader: f.leader, Masters: f.others, Leads: f.leads}, f.refusal
}

func (f *follower) ListJobs(ctx context.Context, _ *api.ListJobsRequest) (*api.ListJobsReply, error) {
	if f.cluster != "ours" {
		return nil, errors.New("another cluster was asked")
	}
	if !api.MayForward(ctx) || f.leader == "" || f.calls.Add(1) <= f.redirects {
		return nil, &api.NotLeader{Leader: f.leader}
	}
	return &api.ListJobsReply{}, nil
}

func (f *follower) serve(t *testing.T, address string) string {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(api.ServerOptions()...)
	api.RegisterClusterServer(server, f)
	go server.Serve(l)
	t.Cleanup(server.Stop)
	return address
}

// TestOneAddress gives the client no other way to the leader than a follower.
func TestOneAddress(t *testing.T) {
	good, foreign, shadowed := loopback.Address(), loopback.Address(), loopback.Address()
	(&follower{cluster: "ours", leader: loopback.Address(), others: []*api.Master{{Address: good}}}).serve(t, good)
	(&follower{cluster: "theirs", leader: foreign, leads: true}).serve(t, foreign)
	cutOff := (&follower{cluster: "ours", others: []*api.Master{{Address: foreign}}}).serve(t, loopback.Address())
	for name, address := range map[string]string{
		"advertised":       good,
		"tunnel":           loopback.Balancer(t, good),
		"balancer":         loopback.Balancer(t, cutOff, good),
		"foreign redirect": (&follower{cluster: "ours", leader: foreign, redirects: 1}).serve(t, loopback.Address()),
		"leader's address": (&follower{cluster: "ours", leader: shadowed}).serve(t, shadowed),
	} {
		c, err := New(Config{Masters: []string{address}, Timeout: time.Minute})
		if err != nil {
			t.Fatal(err)
		}
		c.creds = nil // or the first call to each address fails, because it does not encrypt
		_, _, err = c.Jobs(t.Context(), 0)
		if err = errors.Join(err, c.Close()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTokenUnknownToFollower(t *testing.T) {
	address := (&follower{refusal: &api.NotLeader{Leader: loopback.Address()}}).serve(t, loopback.Address())
	c, err := New(Config{Masters: []string{address}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	c.creds = nil // or the first answer is that it does not encrypt
	if _, err := c.ask(t.Context(), time.Minute, true); !errors.Is(err, errUnknownToken) {
		t.Errorf("error %v, want %v", err, errUnknownToken)
	}
}
