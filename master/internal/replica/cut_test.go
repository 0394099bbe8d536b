package replica

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/coord/backoff"
	"fletch/master/internal/archive"
	"fletch/master/state"
)

// small shortens the log every few entries.
var small = limits{bytes: 1 << 30, entries: 20, trailing: 5}

func snapshotsOf(t testing.TB, m *master) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(m.dir, snapshotDir, "*"))
	if err != nil {
		t.Fatal(err)
	}
	return names
}

// fill applies entries of one command each.
func (c *cluster) fill(name string, n int) {
	c.t.Helper()
	for i := range n {
		c.must(submitOf(fmt.Sprintf("%s-%d", name, i), 1))
	}
}

func jobs(n int) func(*state.Machine) bool {
	return func(m *state.Machine) bool { return len(m.Jobs()) == n }
}

// A follower whose log ends before the leader's starts gets the leader's snapshot, and the later entries.
func TestFollowerCatchesUpBySnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 3, small)
		c.fill("before", 3)
		late := c.followers()[0]
		eventually(t, late.replica, "has the first jobs", jobs(3))
		c.stop(late.ID)
		c.fill("between", 100)
		for len(snapshotsOf(t, c.leader())) < snapshotsKept {
			<-time.After(time.Millisecond)
		}
		c.run(late.ID, Config{})
		eventually(t, c.masters[late.ID].replica, "has all jobs", jobs(103))
		c.fill("after", 3)
		eventually(t, c.masters[late.ID].replica, "has the last jobs", jobs(106))
		if len(snapshotsOf(t, late)) == 0 {
			t.Error("the follower has not taken a snapshot")
		}
		// After a restart it finds all of that on its disk.
		c.restart(late.ID)
		eventually(t, c.masters[late.ID].replica, "has all jobs after a restart", jobs(106))
	})
}

func TestRestartFromSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 3, small)
		c.fill("job", 60)
		c.stop("m1", "m2", "m3")
		for _, s := range c.servers {
			if n := len(snapshotsOf(t, c.masters[s.ID])); n == 0 || n > snapshotsKept {
				t.Errorf("%s has %d snapshots", s.ID, n)
			}
			c.run(s.ID, Config{})
		}
		for _, m := range c.masters {
			eventually(t, m.replica, "has all jobs", jobs(60))
		}
		c.fill("again", 1)
	})
}

// If a snapshot can't be written, for example on a full disk, it is written once that is possible, even if nothing more
// is applied.
func TestSnapshotIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 1, limits{bytes: 1 << 30, entries: 10, trailing: 1, retry: time.Millisecond})
		c.leader()
		c.stop("m1")
		log, m := &lines{}, c.masters["m1"]
		c.run("m1", Config{Log: slog.New(log)})
		c.leader()
		dir := filepath.Join(m.dir, snapshotDir)
		if err := os.Remove(dir); err != nil {
			t.Fatal(err)
		}
		c.fill("job", 10)
		for len(log.with("could not write a snapshot of the state")) == 0 {
			<-time.After(time.Millisecond)
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		for len(snapshotsOf(t, m)) == 0 {
			<-time.After(time.Millisecond)
		}
	})
}

// TestJournalsAfterRestart starts a master again that has snapshots. These leave no gap in the journals, but the state of another master does.
func TestJournalsAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 1, small)
		c.leader()
		dir := t.TempDir()
		for run := range 2 {
			c.stop("m1")
			a, err := archive.Open(archive.Config{Dir: dir, Log: discard})
			if err != nil {
				t.Fatal(err)
			}
			stop := backoff.Go(t.Context(), a.Run)
			c.run("m1", Config{Archive: a})
			c.fill(fmt.Sprintf("job-%d", run), 60)
			check := func(want bool) {
				a.Sync()
				p, err := a.Read("job-0-0")
				if err != nil {
					t.Fatal(err)
				}
				if err := p.Close(); err != nil || p.Partial != want {
					t.Errorf("run %d: the journal has a gap: %t, want %t, %v", run, p.Partial, want, err)
				}
			}
			check(false)
			if run == 1 {
				m := c.masters["m1"].replica.machine
				var text bytes.Buffer
				m.read(func(s *state.Machine) {
					snapshot := s.Snapshot()
					if _, err := writeSnapshot(&text, &snapshot); err != nil {
						t.Error(err)
					}
				})
				if err := m.Restore(io.NopCloser(&text)); err != nil { // as raft does with what another master sends
					t.Fatal(err)
				}
				check(true)
			}
			c.stop("m1")
			stop()
		}
	})
}
