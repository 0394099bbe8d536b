package replica

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

var backupTime = time.Unix(1_700_000_000, 0).UTC()

// busyState has a job with secrets that runs, one whose commit is decided, a token and a worker.
func busyState(t testing.TB) state.Snapshot {
	t.Helper()
	running, decided := submitOf("running", 2), submitOf("decided", 1)
	running.Environment = state.Environment{Variables: []string{"A=private"}, Encrypted: [][]byte{[]byte("private")}}
	m := state.New()
	for _, c := range []state.Command{
		running, planOf(running), decided, planOf(decided), commitOf("decided", 0), state.Publish{Job: "decided"},
		state.AddToken{Token: state.Token{ID: "t", Hash: []byte("private"), Ends: backupTime.Add(time.Hour)}},
		state.Register{Worker: "w1", Incarnation: "private"},
	} {
		if _, err := m.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	return m.Snapshot()
}

func backupFile(t testing.TB, s state.Snapshot) []byte {
	t.Helper()
	file, err := EncodeBackup(s)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestBackup(t *testing.T) {
	file := backupFile(t, busyState(t).Backup("ann", backupTime))
	if bytes.Contains(file, []byte("private")) {
		t.Error("the backup has an environment, a token's hash or a worker")
	}
	backup, err := DecodeBackup(file)
	if err != nil || len(backup.Unfinished()) != 2 {
		t.Fatalf("%+v, %v", backup, err)
	}
	m := state.New()
	for range 2 {
		if _, err := m.Apply(state.Recover{ID: "first", Backup: backup}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := m.Apply(state.Recover{ID: "second", Backup: backup}); !errors.Is(err, state.ErrHasJobs) {
		t.Errorf("a second restore: %v", err)
	}
	for id, want := range map[string]string{"running": "but may have since", "decided": "commit was decided"} {
		if j := m.Job(id); j.Status != state.Failed || j.Leftovers || !strings.Contains(j.Failure.Message, want) {
			t.Errorf("job %s: %+v", id, j)
		}
	}
	if tokens := m.Tokens(); len(tokens) != 1 || !tokens[0].Ends.Equal(backupTime) {
		t.Errorf("tokens %+v", tokens)
	}
	if again := m.Snapshot().Backup("ann", backupTime.Add(time.Hour)); len(again.Unfinished()) > 0 {
		t.Error("the jobs are unfinished in the next backup, too")
	}
}

func TestDamagedBackup(t *testing.T) {
	if _, err := DecodeBackup(backupFile(t, busyState(t))); !errors.Is(err, api.ErrNoBackup) {
		t.Errorf("a plain snapshot: %v", err)
	}
	file := backupFile(t, busyState(t).Backup("ann", backupTime))
	for i := range file {
		changed := bytes.Clone(file)
		changed[i] ^= 1
		for _, damaged := range [][]byte{changed, file[:i]} {
			if _, err := DecodeBackup(damaged); err == nil {
				t.Fatalf("damage at byte %d is not noticed", i)
			}
		}
	}
}

// FuzzBackup looks for a backup that is accepted, but can't be restored.
func FuzzBackup(f *testing.F) {
	f.Add(backupFile(f, busyState(f).Backup("ann", backupTime)))
	f.Fuzz(func(t *testing.T, file []byte) {
		if backup, err := DecodeBackup(file); err == nil {
			if _, err := encodeCommand(state.Recover{ID: "a", Backup: backup}); err != nil {
				t.Error(err)
			}
		}
	})
}

// TestRecover restores the state of the last master, which has restarted. Then one master returns with its old directory, and with an empty one.
func TestRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		c := newCluster(t, 3)
		m1 := c.masters["m1"]
		restart := func(ids ...string) {
			for _, id := range ids {
				c.run(id, Config{Bootstrap: c.servers})
				c.masters[id].replica.Joined(t.Context())
			}
		}
		c.must(submitOf("in-snapshot", 1))
		eventually(t, m1.replica, "m1 has the job", has("in-snapshot"))
		m1.replica.takeSnapshot(t.Context())
		c.must(submitOf("in-log", 1))
		eventually(t, m1.replica, "m1 has the job", has("in-log"))
		c.stop("m1", "m2", "m3")
		restart("m1")
		logged, err := m1.replica.Logged()
		must(err)
		c.stop("m1")

		for _, m := range c.masters {
			must(os.Rename(m.dir, m.dir+".old"))
		}
		restart("m2", "m3")
		if err := c.leader().replica.Renew(c.context(), time.Now()); err == nil || !strings.Contains(err.Error(), "start m1") {
			t.Errorf("without m1: %v", err)
		}
		restart("m1")
		c.must(state.Audit{Action: "wait"})
		eventually(t, m1.replica, "m1 follows", func(m *state.Machine) bool { return len(m.Audit()) > 0 })
		must(c.leader().replica.Renew(c.context(), time.Now()))
		c.must(state.Recover{ID: "a", Backup: logged.Backup("ann", time.Now())})

		c.stop("m1", "m2", "m3")
		must(errors.Join(os.RemoveAll(m1.dir), os.Rename(m1.dir+".old", m1.dir)))
		restart("m1", "m2", "m3")
		for from, to := range map[*master]*master{m1: c.masters["m2"], c.masters["m2"]: m1} {
			if err := from.replica.checkReachable(c.context(), to.Server); err == nil || !strings.Contains(err.Error(), "restored from a backup") {
				t.Errorf("%s calls %s: %v", from.ID, to.ID, err)
			}
		}
		c.must(submitOf("later", 1))

		c.stop("m1")
		must(os.RemoveAll(m1.dir))
		restart("m1")
		for _, id := range []string{"in-snapshot", "in-log", "later"} {
			eventually(t, m1.replica, "m1 has "+id, has(id))
		}
	})
}
