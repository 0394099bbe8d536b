package replica

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"fletch/test/loopback"
)

// idleNode returns what a master has of raft before it runs.
func idleNode(t *testing.T, id, address string) *node {
	t.Helper()
	r, err := Open(Config{ID: id, Address: address, Dir: t.TempDir(), Cluster: "test", Listener: listenInMemory(address)})
	if err != nil {
		t.Fatal(err)
	}
	r.stream.connect = dialInMemory
	n := newNode(r, nil)
	t.Cleanup(func() {
		if err := errors.Join(n.transport.Close(), n.stream.shutdown(), r.Close()); err != nil {
			t.Error(err)
		}
	})
	return n
}

// Entries go to the followers without a pipeline: raft's pipeline may stop permanently while heartbeats continue.
func TestNoPipeline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := idleNode(t, "m1", loopback.Address())
		if _, err := n.transport.AppendEntriesPipeline("m2", raft.ServerAddress(loopback.Address())); !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
			t.Errorf("a pipeline is tried: %v", err)
		}
	})
}

// What a leader sends to a missing master arrives once that master is back.
func TestEntriesForAMasterThatReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		address := loopback.Address()
		leader := idleNode(t, "m1", loopback.Address())
		sent := make(chan error, 1)
		go func() {
			sent <- leader.transport.AppendEntries("m2", raft.ServerAddress(address), &raft.AppendEntriesRequest{Term: 7}, new(raft.AppendEntriesResponse))
		}()
		select {
		case err := <-sent:
			t.Fatalf("it is given up: %v", err)
		case <-time.After(3 * appendRetryPause):
		}
		back := idleNode(t, "m2", address)
		rpc := receive(t, back.transport.NetworkTransport.Consumer())
		rpc.Respond(&raft.AppendEntriesResponse{Term: 7, Success: true}, nil)
		if err := receive(t, sent); err != nil {
			t.Errorf("the master is back, and the leader's message has failed: %v", err)
		}
	})
}
