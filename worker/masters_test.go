package worker

import (
	"context"
	"net"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// TestFind asks three masters: one hangs, one is gone, and one names the leader, which the worker was not told about.
func TestFind(t *testing.T) {
	hung, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer hung.Close()
	follower, leader := newFakeMaster(t), newFakeMaster(t)
	follower.leader = leader.address
	all := []string{hung.Addr().String(), loopback.Address(), follower.address}
	if found := (leaderSearch{maxBackoff: time.Second}).find(t.Context(), all); found != leader.address {
		t.Errorf("found %q, want %q", found, leader.address)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	search := leaderSearch{exclude: leader.address, maxBackoff: time.Second, warnAfter: time.Millisecond, warn: func(answers []string) {
		if !slices.Contains(answers, follower.address+": no answer") { // so it has named the leader
			if len(answers) != len(all) {
				t.Errorf("the master that is left out was asked: %q", answers)
			}
			cancel()
		}
	}}
	if found := search.find(ctx, all); found != "" {
		t.Errorf("found %q where none leads but the one that is left out", found)
	}
}

// TestFindThroughBalancer has one address for all masters, and can't reach the one that the leader advertises.
func TestFindThroughBalancer(t *testing.T) {
	follower, leader := newFakeMaster(t), newFakeMaster(t)
	follower.leader = loopback.Address()
	balancer := loopback.Balancer(t, follower.address, leader.address)
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	found, conn := leaderSearch{maxBackoff: time.Second}.connect(ctx, []string{balancer})
	if found != balancer {
		t.Fatalf("found %q, want %q", found, balancer)
	}
	defer conn.Close()
	if _, err := askLeader(ctx, conn, found); err != nil {
		t.Errorf("the connection is not the leader's: %v", err)
	}
}

// TestLearn finds a master that the worker was not told about, after the only known one has gone.
func TestLearn(t *testing.T) {
	first, second := newFakeMaster(t), newFakeMaster(t)
	first.members = []string{first.address, second.address}
	m := masters{configured: []string{first.address}}
	conn, err := grpc.NewClient(first.address, api.DialOptions(nil)...)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var learning errgroup.Group
	learning.Go(func() error { return m.learn(ctx, conn) })
	eventually(t, "the second master is known", func() bool { return len(m.all()) == 2 }, func() string { return "" })
	if others, leader := m.others("localhost:1"); leader != first.address || !slices.Equal(others, first.members) {
		t.Errorf("the others of a leader with another name are %v but for %v", others, leader)
	}
	cancel()
	if err := learning.Wait(); err != context.Canceled {
		t.Error(err)
	}
	first.server.Stop()
	if found := (leaderSearch{maxBackoff: time.Second}).find(t.Context(), m.all()); found != second.address {
		t.Errorf("found %q, want %q", found, second.address)
	}
}
