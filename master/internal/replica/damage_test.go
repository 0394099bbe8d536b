package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/sys/durable"
	"fletch/test/loopback"
)

// find returns the first file that contains the text, and its position.
func find(t *testing.T, pattern, text string) (name string, at int64) {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if i := bytes.Index(content, []byte(text)); i >= 0 {
			return name, int64(i)
		}
	}
	t.Fatalf("nothing in %s has %q", pattern, text)
	return "", 0
}

// A master with a damaged disk says so and stays down. The others continue without it.
func TestDamageOnTheDisk(t *testing.T) {
	logs, snapshots := filepath.Join(logDir, "*.wal"), filepath.Join(snapshotDir, "*")
	tests := []struct {
		name    string
		pattern string
		text    string
		offset  int64
	}{
		{"a command", logs, "job-1", 2},
		{"a command's envelope", logs, "job-1", -20},
		{"the last command", logs, "job-9", 2},
		{"a snapshot", snapshots, "job-1", 2},
		{"the start of a snapshot", snapshots, snapshotMagic, 1},
		{"what raft knows of a snapshot", snapshots, snapshotMagic, -3},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := limits{}
				if test.pattern == snapshots {
					l = limits{bytes: 1 << 30, entries: 10, trailing: 1}
				}
				c := newClusterWith(t, 3, l)
				c.fill("job", 10)
				victim := c.followers()[0]
				eventually(t, victim.replica, "has all jobs", jobs(10))
				for l.entries > 0 && len(snapshotsOf(t, victim)) == 0 {
					<-time.After(time.Millisecond)
				}
				c.stop(victim.ID)
				name, at := find(t, filepath.Join(victim.dir, test.pattern), test.text)
				flip(t, name, at+test.offset)

				for range 2 { // a refused master is started again
					err := c.open(victim.ID, Config{}).Run(c.context())
					c.masters[victim.ID].stop = nil
					if !errors.Is(err, errDamaged) || !strings.Contains(err.Error(), "add this master again under a new ID") {
						t.Errorf("Run: %v, want the damage and what to do", err)
					}
				}
				c.fill("without-it", 1)
			})
		})
	}
}

// TestDeathAsASnapshotIsInstalled starts a master whose snapshot covers more than its log, with another leader than the
// one that sent the snapshot.
func TestDeathAsASnapshotIsInstalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 3, limits{bytes: 1 << 30, entries: 10, trailing: 100})
		c.leader()
		victim := c.masters["m3"]
		c.stop(victim.ID)
		c.fill("early", 20)
		sender := c.masters["m1"]
		for len(snapshotsOf(t, sender)) == 0 {
			<-time.After(time.Millisecond)
		}
		c.stop("m1", "m2")
		if err := os.RemoveAll(filepath.Join(victim.dir, snapshotDir)); err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(filepath.Join(victim.dir, snapshotDir), os.DirFS(filepath.Join(sender.dir, snapshotDir))); err != nil {
			t.Fatal(err)
		}
		for id := range c.masters {
			c.run(id, Config{})
		}
		c.fill("late", 5)
		eventually(t, victim.replica, "has all jobs", jobs(25))
	})
}

// TestUnfinishedBootstrap starts with the first thing that a bootstrap writes.
func TestUnfinishedBootstrap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		c.stop("m1")
		m := c.masters["m1"]
		if err := os.RemoveAll(m.dir); err != nil {
			t.Fatal(err)
		}
		r := c.open("m1", Config{Bootstrap: c.servers})
		log, err := openLog(r.config, r.failure)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(log.SetUint64([]byte("CurrentTerm"), 1), log.Close()); err != nil {
			t.Fatal(err)
		}
		m.replica, m.stop = r, start(r.Run)
		c.fill("job", 1)
	})
}

// A log that continues a missing snapshot has no state to start from.
func TestMissingSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newClusterWith(t, 1, limits{bytes: 1 << 30, entries: 10, trailing: 1})
		c.fill("job", 20)
		for len(snapshotsOf(t, c.masters["m1"])) == 0 {
			<-time.After(time.Millisecond)
		}
		c.stop("m1")
		if err := os.RemoveAll(filepath.Join(c.masters["m1"].dir, snapshotDir)); err != nil {
			t.Fatal(err)
		}
		c.masters["m1"].stop = nil
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // a replica that starts without a state would serve forever
		defer cancel()
		if err := c.open("m1", Config{}).Run(ctx); !errors.Is(err, errDamaged) || !strings.Contains(err.Error(), "a snapshot is missing") {
			t.Errorf("Run: %v, want the snapshot that is missing", err)
		}
	})
}

// The files of another cluster, master or version are refused before anything is read or written.
func TestOpenRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		c.leader()
		dir := c.masters["m1"].dir
		config := Config{ID: "m1", Address: c.masters["m1"].Address, Dir: dir, Cluster: "test", Listener: listenInMemory(loopback.Address())}
		defer config.Listener.Close()
		refused := func(what string, config Config, words ...string) {
			t.Helper()
			r, err := Open(config)
			if err == nil {
				t.Fatalf("%s is opened (%v)", what, r.Close())
			}
			for _, word := range words {
				if !strings.Contains(err.Error(), word) {
					t.Errorf("%s: %q does not say %q", what, err, word)
				}
			}
		}
		refused("a directory in use", config, "another process uses it")
		c.stop("m1")

		other := config
		other.Cluster = "production"
		refused("another cluster's directory", other, "belongs to cluster test, not to production")
		other = config
		other.ID = "m2"
		refused("another master's directory", other, "belongs to master m1, not to m2")

		name := filepath.Join(dir, identityName)
		var written identity
		if err := durable.Read(name, &written); err != nil {
			t.Fatal(err)
		}
		for other, what := range map[int]string{
			format + 1:    fmt.Sprintf("has format %d, written by a newer version of fletch", format+1),
			oldFormat - 1: fmt.Sprintf("has format %d, written by an older version of fletch", oldFormat-1),
		} {
			written.Format = other
			if err := durable.Write(name, written); err != nil {
				t.Fatal(err)
			}
			refused(what, config, what)
		}
		flip(t, name, 3)
		refused("a damaged identity", config, "replica.json: it is damaged: restore it")
		if err := os.Remove(name); err != nil {
			t.Fatal(err)
		}
		refused("a log without an identity", config, "has a log, but replica.json is missing")

		other = config
		other.ID, other.Cluster = "a b", ""
		other.ElectionTimeout = 1
		other.Bootstrap = []Server{{ID: "m7"}}
		refused("a bad configuration", other, "ID is \"a b\"", "cluster identity is \"\"",
			"election timeout", "need an ID and an address each")
	})
}

// The list of first masters counts only when a cluster starts. A new master has to be on it, but one that has moved
// since then need not.
func TestNotAmongTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		c.leader()
		others := []Server{{ID: "m7", Address: "127.0.0.1:7"}}
		c.stop("m1")
		c.run("m1", Config{Bootstrap: others})
		c.fill("job", 1)
		c.stop("m1")
		c.masters["m1"].dir, c.masters["m1"].stop = t.TempDir(), nil
		if err := c.open("m1", Config{Bootstrap: others}).Run(c.context()); err == nil || !strings.Contains(err.Error(), "m1 at "+c.servers[0].Address+" is not among the first masters") {
			t.Errorf("Run: %v", err)
		}
	})
}

// An entry of a newer version stops a replica. It is not skipped.
func TestNewerEntryStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		r := c.leader().replica
		c.masters["m1"].fails = true
		entry := encodeEntry([]byte{})
		entry[0] = entryVersion + 1
		r.running().Apply(entry, 0)
		receive(t, r.stopped)
		if err := c.masters["m1"].stop(); err == nil || !strings.Contains(err.Error(), "newer version of fletch") {
			t.Errorf("Run: %v", err)
		}
		// A restart does not skip it either.
		c.masters["m1"].stop = nil
		if err := c.open("m1", Config{}).Run(c.context()); err == nil || !strings.Contains(err.Error(), "newer version of fletch") {
			t.Errorf("Run once more: %v", err)
		}
	})
}
