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
