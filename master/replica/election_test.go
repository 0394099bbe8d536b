package replica

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/hashicorp/raft"
)

// slowTerm is a store that, once armed, writes a term only when the test lets it.
type slowTerm struct {
	store
	armed chan struct{} // closed by the test
	let   chan struct{} // closed by the test
	asked chan struct{} // closed by the first write that waits
}

func (s *slowTerm) SetUint64(key []byte, value uint64) error {
	select {
	case <-s.armed:
		if string(key) == "CurrentTerm" {
			select {
			case <-s.asked:
			default:
				close(s.asked)
			}
			<-s.let
		}
	default:
	}
	return s.store.SetUint64(key, value)
}

// kill stops a master like SIGKILL: it hands nothing over.
func (c *cluster) kill(id string) {
	m := c.masters[id]
	m.fails = true
	m.replica.failure.set(errors.New("killed by the test"))
	_ = m.stop()
}

// A master that was to take over, but could not because its disk was slow, must not keep the others from being elected.
// It has heard the old leader's heartbeats while it stood for election, and must forget that leader once it is gone.
func TestElectionAfterFailedTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.must(submitOf("before", 1))
		leader, successor := c.leader(), c.followers()[0]
		c.stop(successor.ID)
		slow := &slowTerm{armed: make(chan struct{}), let: make(chan struct{}), asked: make(chan struct{})}
		c.runWith(successor.ID, Config{}, func(s store) store {
			slow.store = s
			return slow
		})
		c.masters[successor.ID].fails = false
		eventually(t, c.masters[successor.ID].replica, "has the job", has("before"))

		close(slow.armed)
		let := sync.OnceFunc(func() { close(slow.let) })
		defer let() // or the successor could not be stopped after a failure
		transfer := leader.replica.running().LeadershipTransferToServer(raft.ServerID(successor.ID), raft.ServerAddress(successor.Address))
		receive(t, slow.asked)
		if err := transfer.Error(); err == nil {
			t.Fatal("leadership went to a master that can't write its term")
		}
		synctest.Wait() // raft refuses commands for a moment after it has reported the failure
		// The successor misses these entries, so the others won't elect it.
		if err := leader.replica.Apply(c.context(), submitOf("between", 1))[0].Err; err != nil {
			t.Fatal(err)
		}
		c.kill(leader.ID)
		let()
		if next := c.leader(); next.ID == successor.ID || next.ID == leader.ID {
			t.Errorf("%s leads", next.ID)
		}
		c.must(submitOf("after", 1))
	})
}

// Leadership goes to a master that answers, even if raft would choose one that is paused.
func TestTransferPassesOverThePaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.must(submitOf("before", 1))
		leader, followers := c.leader(), c.followers()
		for _, m := range followers {
			eventually(t, m.replica, "has the job", has("before"))
		}
		c.stop(followers[0].ID)
		paused := listenInMemory(followers[0].Address) // connections are neither refused nor served
		defer paused.Close()
		c.handOver(leader, leader.replica.Transfer)
		if next := c.leader(); next.ID != followers[1].ID {
			t.Errorf("%s leads, want %s", next.ID, followers[1].ID)
		}
	})
}

// A leader that can take no command, because a transfer in an earlier term does not end, leaves leadership to the
// others.
func TestTransferThatNeverEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		victim := c.followers()[0].ID
		c.stop(victim)
		r := c.open(victim, Config{})
		r.transferTimeout = 100 * time.Millisecond
		m := c.masters[victim]
		ended := make(chan error, 1)
		m.replica, m.fails = r, true
		m.stop = start(func(ctx context.Context) error {
			err := r.Run(ctx)
			ended <- err
			return err
		})
		receive(t, r.started)
		inProgress := reflect.ValueOf(r.running()).Elem().FieldByName("leaderState").FieldByName("leadershipTransferInProgress")
		atomic.StoreInt32((*int32)(unsafe.Pointer(inProgress.UnsafeAddr())), 1) //nolint:gosec // nothing else brings raft into this state at will
		leading := start(func(ctx context.Context) error {
			return r.Leading(ctx, func(context.Context, uint64) error { return errors.New("it leads") })
		})
		for r.running() != nil && r.running().State() != raft.Leader {
			_ = c.leader().replica.Transfer(c.context())
		}
		if err := receive(t, ended); err == nil || !strings.Contains(err.Error(), "transfer of leadership") {
			t.Errorf("Run: %v", err)
		}
		if err := leading(); err != nil {
			t.Error(err)
		}
		c.must(submitOf("after", 1))
	})
}
