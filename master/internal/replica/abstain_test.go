package replica

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// A master that has lost its directory must not elect a leader that lacks what the two others have decided.
func TestLostDirectory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.fill("early", 3)
		c.leader()
		behind, lost, third := "m1", "m2", "m3"
		c.stop(behind)
		c.fill("late", 3)
		c.stop(lost, third)
		if err := os.RemoveAll(c.masters[lost].dir); err != nil {
			t.Fatal(err)
		}
		c.run(lost, Config{Bootstrap: c.servers})
		c.run(behind, Config{Bootstrap: c.servers})
		for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); <-time.After(20 * time.Millisecond) {
			if m := c.tryLeader(); m != nil {
				t.Fatalf("%s leads, but no running master has all jobs", m.ID)
			}
		}
		c.run(third, Config{Bootstrap: c.servers})
		for _, m := range c.masters {
			eventually(t, m.replica, "has all jobs", jobs(6))
		}

		// It has the others' entries now, so one of them may go.
		c.stop(behind)
		c.fill("last", 1)
	})
}

// slowStart is a log that can't be read until a channel is closed.
type slowStart struct {
	store
	read <-chan struct{}
}

func (s slowStart) FirstIndex() (uint64, error) {
	<-s.read
	return s.store.FirstIndex()
}

// Two masters are empty, because they have lost their directories or have never run. They must not start a new cluster beside the third.
func TestEmptyMajority(t *testing.T) {
	for name, reading := range map[string]bool{"the third runs": false, "the third still reads its log": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3)
				c.fill("early", 3)
				eventually(t, c.masters["m3"].replica, "has all jobs", jobs(3))
				c.stop("m1", "m2", "m3")
				read := make(chan struct{})
				defer close(read)
				c.runWith("m3", Config{}, func(s store) store {
					if reading {
						return slowStart{s, read}
					}
					return s
				})
				c.masters["m3"].fails = false
				synctest.Wait()
				for _, id := range []string{"m1", "m2"} {
					if err := os.RemoveAll(c.masters[id].dir); err != nil {
						t.Fatal(err)
					}
					c.run(id, Config{Bootstrap: c.servers})
				}
				for deadline := time.Now().Add(5 * time.Second); time.Now().Before(deadline); <-time.After(20 * time.Millisecond) {
					if m := c.tryLeader(); m != nil {
						t.Fatalf("%s leads with the vote of an empty master", m.ID)
					}
				}
			})
		})
	}
}
