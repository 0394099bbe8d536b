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
// The old leader's heartbeats arrive while it stands for election, and it must not name that leader once it is gone.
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
			r.Leading(ctx, func(context.Context, uint64) { t.Error("it leads") })
			return nil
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

// tornVote is a store that fails between raft's two writes of a vote.
type tornVote struct{ store }

func (tornVote) Set([]byte, []byte) error { return errors.New("the master dies") }

// A crash during a vote must not give that vote to the candidate of an earlier term, whose log may be too old.
func TestCrashDuringAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, m := newFollower(t)
		stale := newPeer(t, "stale", m, 2)
		if !stale.askForVote() {
			t.Fatal("the first vote is refused")
		}
		leader := stale.successor("leader", 0).grow(3)
		leader.send(0, 3, 3)
		c.stop(m.ID)

		ended := c.runWith(m.ID, Config{}, func(s store) store { return tornVote{s} })
		next := leader.successor("next", 3)
		if next.askForVote() || receive(t, ended) == nil {
			t.Fatal("the master has survived the vote")
		}
		_ = m.stop()
		m.fails = false
		c.run(m.ID, Config{})

		again := newPeer(t, "again", m, next.term)
		again.header = stale.header // with new connections
		if again.askForVote() {
			t.Error("a candidate that lacks committed entries gets the vote")
		}
		if !leader.successor("other", 3).askForVote() {
			t.Error("a candidate that has all entries gets no vote")
		}
	})
}

// A master that was to take over, but has lost its term to another, must forget that leader once it is silent.
func TestCandidateForgetsASilentLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.must(submitOf("before", 1))
		leader, followers := c.leader(), c.followers()
		c.stop(followers[1].ID)
		c.kill(leader.ID)
		candidate := followers[0]
		winner := newPeer(t, "winner", candidate, candidate.replica.Term()+1)
		order := &raft.TimeoutNowRequest{RPCHeader: winner.header}
		err := winner.network.TimeoutNow("", raft.ServerAddress(candidate.Address), order, new(raft.TimeoutNowResponse))
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		winner.heartbeat()
		synctest.Wait()
		if named, _ := candidate.replica.Leader(); named.ID != "winner" {
			t.Fatalf("the candidate names %q", named.ID)
		}
		<-time.After(4 * candidate.replica.config.ElectionTimeout)
		if named, ok := candidate.replica.Leader(); ok {
			t.Errorf("the candidate still names %s", named.ID)
		}
	})
}
