package replica

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
	"fletch/test/loopback"
)

// join starts a master that waits to be added.
func (c *cluster) join(id string) *master {
	c.t.Helper()
	m := &master{ID: id, Address: loopback.Address(), dir: c.t.TempDir()}
	c.masters[id] = m
	c.servers = append(c.servers, m.Server)
	c.run(id, Config{})
	return m
}

func TestAddAndRemove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 1, small)
		c.fill("job", 50)
		for _, id := range []string{"m2", "m3"} {
			m := c.join(id)
			if err := c.ask(func(leader *master) error { return leader.replica.Add(c.context(), m.Server) }); err != nil {
				t.Fatal(err)
			}
			eventually(t, m.replica, "has all jobs", func(s *state.Machine) bool { return len(s.Jobs()) == 50 })
		}
		if have := c.leader().replica.Servers(); !slices.Equal(have, c.servers) {
			t.Fatalf("the members are %+v", have)
		}
		// The leader hands over before it is removed.
		old := c.leader()
		c.handOver(old, func(ctx context.Context) error {
			err := old.replica.Remove(ctx, old.ID)
			if err == nil {
				t.Error("the leader has removed itself")
			}
			return err
		})
		if err := c.ask(func(leader *master) error { return leader.replica.Remove(c.context(), old.ID) }); err != nil {
			t.Fatal(err)
		}
		c.stop(old.ID)
		delete(c.masters, old.ID)
		if have := c.leader().replica.Servers(); len(have) != 2 || slices.Contains(have, old.Server) {
			t.Fatalf("the members are %+v", have)
		}
		c.fill("after", 1)
	})
}

func TestMembersRefuse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		refused := func(what, word string, change func(leader *master) error) {
			t.Helper()
			if err := c.ask(change); err == nil || fault.ClassOf(err) != fault.Permanent || !strings.Contains(err.Error(), word) {
				t.Errorf("%s: %v, want a permanent error with %q", what, err, word)
			}
		}
		foreign := newCluster(t, 1)
		add := func(address string) func(*master) error {
			return func(leader *master) error {
				return leader.replica.Add(c.context(), Server{ID: "m9", Address: address})
			}
		}
		refused("an unknown master", "no master m9", func(leader *master) error { return leader.replica.Remove(c.context(), "m9") })
		refused("an address that is taken", "has the address", add(c.servers[1].Address))
		refused("an address without a master", "start it first", add(loopback.Address()))
		refused("another master's address", "is m1", add(foreign.masters["m1"].Address))

		gone := c.followers()[0].ID
		c.stop(gone)
		refused("a master that the quorum needs", "could not continue: 1 of its 2 masters", func(leader *master) error {
			for _, s := range c.servers {
				if s.ID != gone && s.ID != leader.ID {
					return leader.replica.Remove(c.context(), s.ID)
				}
			}
			return nil
		})
		if err := c.ask(func(leader *master) error { return leader.replica.Remove(c.context(), gone) }); err != nil {
			t.Errorf("the master that is gone: %v", err)
		}
		if err := foreign.leader().replica.Remove(c.context(), "m1"); err == nil || !strings.Contains(err.Error(), "could not continue") {
			t.Errorf("the last master: %v", err)
		}
	})
}

// ask asks the leader, and asks again if the leader has changed meanwhile.
func (c *cluster) ask(question func(leader *master) error) error {
	for {
		err := question(c.leader())
		if _, ok := errors.AsType[*api.NotLeader](err); !ok {
			return err
		}
	}
}

// TestMovedMember restarts a master at another address. Once the leader is told, it stops using the old address.
func TestMovedMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		moved := c.followers()[0]
		c.stop(moved.ID)
		c.fill("job", 1)
		moved.Address = loopback.Address()
		c.run(moved.ID, Config{})
		if err := c.ask(func(leader *master) error { return leader.replica.Add(c.context(), moved.Server) }); err != nil {
			t.Fatal(err)
		}
		eventually(t, moved.replica, "has the job", jobs(1))
	})
}

// A busy master may take seconds to answer. That must not fail its joining, and silence is reported as such.
func TestAddSlowMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		m := c.join("m2")
		c.stop("m2")
		r := c.open("m2", Config{}) // it listens, but does not answer yet
		add := func(leader *master) error { return leader.replica.Add(c.context(), m.Server) }
		m.replica, m.stop = r, start(func(ctx context.Context) error {
			<-time.After(5 * time.Second)
			return r.Run(ctx)
		})
		if err := c.ask(add); err != nil {
			t.Errorf("a master that answers after 5 s: %v", err)
		}

		silent := Server{ID: "m3", Address: loopback.Address()}
		listener := listenInMemory(silent.Address)
		defer listener.Close()
		go listener.Accept()
		if err := c.leader().replica.Add(c.context(), silent); err == nil || !strings.Contains(err.Error(), "no answer within 10s") {
			t.Errorf("a silent master: %v", err)
		}
	})
}

func TestQuorumWaitsBrieflyForSilentMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		silent := c.followers()[0]
		c.stop(silent.ID)
		defer listenInMemory(silent.Address).Close()
		leader := c.leader()
		began := time.Now()
		if err := leader.replica.checkQuorum(c.context(), c.servers); err != nil || time.Since(began) > dialTimeout {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}
