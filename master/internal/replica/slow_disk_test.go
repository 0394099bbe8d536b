package replica

import (
	"context"
	"fmt"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/fs"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// slowSyncs is a real log with small files, whose writes take time for each fsync. raft-wal syncs while it holds a
// mutex, and a goroutine that waits for a mutex stops a bubble's clock. So the time passes after each write, and a
// rotation in the background counts towards the next write, which has to wait for it.
type slowSyncs struct {
	store
	each    atomic.Int64  // nanoseconds
	unpaid  atomic.Int64  // fsyncs whose time has not passed yet
	files   atomic.Int64  // that were created
	cuts    atomic.Int64  // of the log
	writing chan struct{} // capacity 1: holds a value during a write
}

func (s *slowSyncs) open(config Config, f *failure) (store, error) {
	dir := filepath.Join(config.Dir, logDir)
	var err error
	s.store, err = wal.Open(dir, wal.WithSegmentSize(8<<10), wal.WithLogger(newRaftLog(discard)),
		wal.WithMetaStore(countedMeta{&meta{failure: f}, s}),
		wal.WithSegmentFiler(segment.NewFiler(dir, countedFS{fs.New(), s})))
	return s, err
}

func (s *slowSyncs) write(f func() error) error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	err := f()
	<-time.After(time.Duration(s.unpaid.Swap(0) * s.each.Load()))
	return err
}

func (s *slowSyncs) StoreLogs(logs []*raft.Log) error {
	return s.write(func() error { return s.store.StoreLogs(logs) })
}

func (s *slowSyncs) DeleteRange(first, last uint64) error {
	s.cuts.Add(1)
	return s.write(func() error { return s.store.DeleteRange(first, last) })
}

type countedMeta struct {
	*meta
	slow *slowSyncs
}

func (m countedMeta) CommitState(list types.PersistentState) error {
	m.slow.unpaid.Add(2) // the file and its directory
	return m.meta.CommitState(list)
}

type countedFS struct {
	types.VFS
	slow *slowSyncs
}

func (v countedFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	v.slow.files.Add(1)
	v.slow.unpaid.Add(1) // the directory, at the file's first fsync
	f, err := v.VFS.Create(dir, name, size)
	return countedFile{f, v.slow}, err
}

func (v countedFS) Delete(dir, name string) error {
	v.slow.unpaid.Add(1) // the directory
	return v.VFS.Delete(dir, name)
}

type countedFile struct {
	types.WritableFile
	slow *slowSyncs
}

func (f countedFile) Sync() error {
	f.slow.unpaid.Add(1)
	return f.WritableFile.Sync()
}

// With 200 ms for each fsync, a rotation or a cut of the log keeps raft busy for longer than the election timeout.
func TestSlowDisksCauseNoElection(t *testing.T) {
	const clients, commands = 8, 60
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, limits: limits{bytes: 1 << 30, entries: 20, trailing: 30}}
		c.declare(3)
		disks := c.runWithSlowSyncs()
		c.must(submitOf("before", 1))
		leader := c.leader().replica
		term := leader.Term()
		changes := make(chan raft.Observation, 1)
		for _, m := range c.masters {
			eventually(t, m.replica, "has the job", has("before"))
			m.replica.running().RegisterObserver(raft.NewObserver(changes, false, nil))
		}
		for _, d := range disks {
			d.each.Store(int64(200 * time.Millisecond))
		}

		var load sync.WaitGroup
		for client := range clients {
			load.Go(func() {
				for i := range commands {
					id := fmt.Sprintf("job-%d-%d", client, i)
					if err := leader.Apply(c.context(), submitOf(id, 10))[0].Err; err != nil {
						t.Errorf("%s: %v", id, err)
						return
					}
				}
			})
		}
		load.Wait()
		select {
		case change := <-changes:
			t.Fatalf("a master has changed its role or its leader: %+v", change.Data)
		default:
		}
		for id, m := range c.masters {
			eventually(t, m.replica, "has all jobs", jobs(1+clients*commands))
			if m.replica.Term() != term {
				t.Errorf("%s is in term %d, want %d", id, m.replica.Term(), term)
			}
			if files, cuts := disks[id].files.Load(), disks[id].cuts.Load(); files < 10 || cuts < 3 {
				t.Errorf("the load is too light: %s has created %d files, and cut its log %d times", id, files, cuts)
			}
		}
	})
}

// runWithSlowSyncs starts all masters with the default timeouts, and disks that are still fast.
func (c *cluster) runWithSlowSyncs() map[string]*slowSyncs {
	defaults, _ := Config{}.withDefaults()
	disks := make(map[string]*slowSyncs)
	for id, m := range c.masters {
		d := &slowSyncs{writing: make(chan struct{}, 1)}
		r := c.open(id, Config{Bootstrap: c.servers, ElectionTimeout: defaults.ElectionTimeout})
		m.replica = r
		m.stop = start(func(ctx context.Context) error { return r.run(ctx, d.open) })
		disks[id] = d
	}
	return disks
}
