package replica

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"fletch/master/state"
)

func openSmallLog(t *testing.T, dir string) (*disk, error) {
	t.Helper()
	f := newFailure()
	log, err := openFiles(dir, 8<<10, discard, f, nil)
	if err != nil {
		return nil, err
	}
	return &disk{store: log, deadline: testTimeout, failure: f}, nil
}

// contentOf shows everything that raft stores in a log.
func contentOf(t *testing.T, d *disk) string {
	t.Helper()
	first, _ := d.FirstIndex()
	last, _ := d.LastIndex()
	var all strings.Builder
	for i := first; i <= last && i > 0; i++ {
		var log raft.Log
		if err := d.GetLog(i, &log); err != nil {
			t.Fatal(err)
		}
		log.AppendedAt = time.Time{} // not read by anything
		fmt.Fprintf(&all, "%+v\n", log)
	}
	term, _ := d.GetUint64([]byte("CurrentTerm"))
	vote, _ := d.Get([]byte("LastVoteCand"))
	fmt.Fprintf(&all, "term %d, vote for %s", term, vote)
	return all.String()
}

// If any byte of an unused log changes, this is detected, or changes nothing.
func TestEveryFlippedByteIsFound(t *testing.T) {
	undamaged := t.TempDir()
	d, err := openSmallLog(t, undamaged)
	if err != nil {
		t.Fatal(err)
	}
	for i := range uint64(5) {
		payload, err := encodeCommand(state.Publish{Job: fmt.Sprint("job-", i)})
		if err != nil {
			t.Fatal(err)
		}
		if err := d.StoreLog(&raft.Log{Index: i + 1, Term: 3, Data: encodeEntry(payload), AppendedAt: epoch}); err != nil {
			t.Fatal(err)
		}
	}
	err = errors.Join(d.SetUint64([]byte("CurrentTerm"), 3), d.Set([]byte("LastVoteCand"), []byte("m2")))
	want := contentOf(t, d)
	if err := errors.Join(err, d.markEnd(), d.Close()); err != nil {
		t.Fatal(err)
	}
	found, flipped := 0, 0
	for _, file := range []string{"*.wal", metaName} {
		names, err := filepath.Glob(filepath.Join(undamaged, file))
		if err != nil || len(names) != 1 {
			t.Fatalf("%v (%v)", names, err)
		}
		content, err := os.ReadFile(names[0])
		if err != nil {
			t.Fatal(err)
		}
		used := len(strings.TrimRight(string(content), "\x00"))
		flipped += used
		for at := range used {
			dir := t.TempDir()
			if err := os.CopyFS(dir, os.DirFS(undamaged)); err != nil {
				t.Fatal(err)
			}
			flip(t, filepath.Join(dir, filepath.Base(names[0])), int64(at))
			switch have, err := reopened(t, dir); {
			case err != nil:
				found++
			case have != want:
				t.Errorf("byte %d of %d of %s flipped: no damage is found, but the log differs: %s", at, used, names[0], have)
			}
			if err := os.RemoveAll(dir); err != nil {
				t.Fatal(err)
			}
		}
	}
	t.Logf("%d of %d flipped bytes found", found, flipped)
	if found < flipped/2 {
		t.Error("hardly any damage is found")
	}
}

// reopened returns what the log in a directory holds, unless it is found damaged.
func reopened(t *testing.T, dir string) (string, error) {
	t.Helper()
	d, err := openSmallLog(t, dir)
	if err != nil {
		return "", err
	}
	defer d.Close()
	if err := d.verify(); err != nil {
		return "", err
	}
	return contentOf(t, d), nil
}

// If the list of its files is gone, a log must not start again as an empty one.
func TestMissingMeta(t *testing.T) {
	dir := t.TempDir()
	d, err := openSmallLog(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(d.Close(), os.Remove(filepath.Join(dir, metaName))); err != nil {
		t.Fatal(err)
	}
	if _, err := openSmallLog(t, dir); !errors.Is(err, errDamaged) {
		t.Errorf("it is opened with: %v", err)
	}
}

// raft-wal takes a damaged last entry for one whose write a crash has interrupted, and drops it. After a clean shutdown
// there was no such write, and the entry counts.
func TestLastEntryIsGone(t *testing.T) {
	for name, orderly := range map[string]bool{"after a clean shutdown": true, "after a crash": false} {
		t.Run(name, func(t *testing.T) {
			d, err := openSmallLog(t, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer d.Close()
			data := encodeEntry(nil)
			if err := d.StoreLogs([]*raft.Log{{Index: 1, Term: 1, Data: data}, {Index: 2, Term: 1, Data: data}}); err != nil {
				t.Fatal(err)
			}
			if orderly {
				err = d.markEnd()
			}
			if err := errors.Join(err, d.DeleteRange(2, 2)); err != nil {
				t.Fatal(err)
			}
			if err := d.verify(); errors.Is(err, errDamaged) != orderly {
				t.Errorf("the log is found to be: %v", err)
			}
		})
	}
}

// faulty is a store whose writes hang or fail on command.
type faulty struct {
	store
	hang chan struct{} // writes wait until it is closed; if nil, they fail

	mu     sync.Mutex
	armed  bool
	writes int // since it was armed
}

func (f *faulty) StoreLogs(logs []*raft.Log) error {
	f.mu.Lock()
	armed := f.armed
	if armed {
		f.writes++
	}
	f.mu.Unlock()
	switch {
	case !armed:
		return f.store.StoreLogs(logs)
	case f.hang != nil:
		<-f.hang
	}
	return errors.New("input/output error")
}

func (f *faulty) arm() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.armed = true
}

// After a failed write the disk is not used any more.
func TestDiskFailsOnce(t *testing.T) {
	log, err := openSmallLog(t, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	f := &faulty{store: log.store}
	d := &disk{store: f, deadline: testTimeout, failure: newFailure()}
	entry := &raft.Log{Index: 1, Term: 1}
	if err := d.StoreLog(entry); err != nil {
		t.Fatal(err)
	}
	f.arm()
	for range 3 {
		if err := d.StoreLog(&raft.Log{Index: 2, Term: 1}); err == nil || !strings.Contains(err.Error(), "input/output error") {
			t.Errorf("StoreLog: %v", err)
		}
	}
	if f.writes != 1 {
		t.Errorf("%d writes were tried", f.writes)
	}
	if err := d.Set([]byte("key"), nil); err == nil {
		t.Error("Set works on a disk that has failed")
	}
	returned := false
	var work sync.WaitGroup
	work.Go(func() {
		_ = raftDisk{d}.GetLog(1, entry)
		returned = true
	})
	work.Wait()
	if returned {
		t.Error("GetLog gives raft an error at which it panics")
	}
}

// A disk that hangs or fails ends Run within the deadline, on a leader and on a follower. No write is tried again, and
// the other masters continue.
func TestFaultyDisk(t *testing.T) {
	for _, test := range []struct {
		name   string
		hangs  bool
		leader bool
		want   string
	}{
		{"a leader's disk hangs", true, true, "the disk has not answered within 2s"},
		{"a follower's disk hangs", true, false, "the disk has not answered within 2s"},
		{"a leader's disk fails", false, true, "input/output error"},
		{"a follower's disk fails", false, false, "input/output error"},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3)
				c.must(submitOf("before", 1))
				victim := c.followers()[0].ID
				c.stop(victim)
				f := &faulty{}
				if test.hangs {
					f.hang = make(chan struct{})
				}
				ended := c.runWith(victim, Config{WriteDeadline: 2 * time.Second}, func(s store) store {
					f.store = s
					return f
				})
				r := c.masters[victim].replica
				eventually(t, r, "has the job", has("before"))
				for test.leader && c.leader().ID != victim {
					_ = c.leader().replica.Transfer(c.context())
				}
				f.arm()
				began := time.Now()
				if test.leader {
					if err := r.Apply(c.context(), submitOf("during", 1))[0].Err; !errors.Is(err, ErrUnknown) {
						t.Errorf("a command of the faulty leader: %v, want ErrUnknown", err)
					}
				} else {
					c.must(submitOf("during", 1))
				}
				err := receive(t, ended)
				if took := time.Since(began); took > 20*time.Second {
					t.Errorf("Run took %s to end", took)
				}
				if err == nil || !strings.Contains(err.Error(), test.want) {
					t.Errorf("Run: %v, want %q", err, test.want)
				}
				c.must(submitOf("after", 1))
				if test.hangs {
					close(f.hang)
				}
				f.mu.Lock()
				defer f.mu.Unlock()
				if f.writes != 1 {
					t.Errorf("%d writes were tried", f.writes)
				}
			})
		})
	}
}

// If raft stops panicking at a failed disk, raftDisk can be deleted.
func TestRaftNeedsRaftDisk(t *testing.T) {
	d, err := openSmallLog(t, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	d.failure.set(errors.New("input/output error"))
	config := raft.DefaultConfig()
	config.LocalID = "m1"
	_, network := raft.NewInmemTransport("")
	for s, panics := range map[store]bool{d: true, raftDisk{d}: false} {
		var starting sync.WaitGroup
		starting.Go(func() {
			defer func() {
				if v := recover(); (v != nil) != panics {
					t.Errorf("with a %T, the panic is %v", s, v)
				}
			}()
			_, err := raft.NewRaft(config, nil, s, s, raft.NewInmemSnapshotStore(), network)
			t.Errorf("with a %T, raft returns %v", s, err)
		})
		starting.Wait()
	}
}
