package publish

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
	"fletch/test/seed"
)

// pair is a shared output, as seen by its executors and its master.
type pair struct {
	Output  // of an executor
	adopted Output
}

func openShared(job string, loc plan.Location) (Output, error) {
	if err := Stage(job, loc); err != nil {
		return nil, err
	}
	joined, err := JoinOutput(job, loc)
	if err != nil {
		return nil, err
	}
	adopted, err := AdoptOutput(job, loc)
	return &pair{joined, adopted}, err
}

func (p *pair) Publish(parts []plan.Part, quarantine ...plan.Part) error {
	return p.adopted.Publish(parts, quarantine...)
}
func (p *pair) Abort() error { return p.adopted.Abort() }

func at(path string) plan.Location { return plan.Location{Path: path, Suffix: ".txt"} }

// A cluster's job reserves the output while a process claims its staging directory. The cluster may have overlooked that directory.
func TestReservedDuringClaim(t *testing.T) {
	loc := appending(filepath.Join(t.TempDir(), "out"))
	hookfs.Use(t, hookfs.Before(hookfs.OpRenameNoReplace, func(hookfs.Call) { must(t, Stage("job-1", loc)) }))
	if _, err := newDirOutput("job-2", loc); !errors.As(err, new(*leases.ReservedError)) {
		t.Errorf("the process begins with %v", err)
	}
}

// staged is a shared output with two parts to publish and one to drop.
func staged(t *testing.T) (path string, parts []plan.Part) {
	path = filepath.Join(t.TempDir(), "above", "out")
	must(t, Stage("job-1", at(path)))
	o, err := JoinOutput("job-1", at(path))
	must(t, err)
	parts = []plan.Part{writePart(t, o, "a", 0, "zero"), writePart(t, o, "b", 1, "one")}
	writePart(t, o, "c", 1, "one")
	return path, parts
}

// wantAlone checks the names in the parent directory of an output.
func wantAlone(t *testing.T, path string, names ...string) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Dir(path))
	must(t, err)
	var found []string
	for _, e := range entries {
		found = append(found, e.Name())
	}
	if !slices.Equal(found, names) {
		t.Errorf("next to the output is %q, want %q", found, names)
	}
}

func TestPublishAfterDeath(t *testing.T) {
	hookfs.Deaths(t, func(t *testing.T, m *hookfs.Mortal) {
		path, parts := staged(t)
		first, err := AdoptOutput("job-1", at(path))
		must(t, err)
		if err := publishAs(m, first, parts); err != nil && !errors.Is(err, hookfs.ErrDied) {
			t.Fatalf("published with %v", err)
		}
		second, err := AdoptOutput("job-1", at(path))
		must(t, err)
		must(t, second.Publish(parts))
		wantParts(t, kinds[0], path, "zero", "one")
		wantAlone(t, path, "out")
		must(t, second.Publish(parts))
		must(t, second.Abort())
		wantParts(t, kinds[0], path, "zero", "one")
	})
}

// An output is complete or absent after its publishing was interrupted and aborted.
func TestAbortAfterDeathInPublish(t *testing.T) {
	hookfs.Deaths(t, func(t *testing.T, m *hookfs.Mortal) {
		path, parts := staged(t)
		first, err := AdoptOutput("job-1", at(path))
		must(t, err)
		publishAs(m, first, parts)
		second, err := AdoptOutput("job-1", at(path))
		must(t, err)
		must(t, second.Abort())
		if _, err := os.Lstat(path); err == nil {
			wantParts(t, kinds[0], path, "zero", "one")
			wantAlone(t, path, "out")
		} else {
			wantAlone(t, path)
		}
	})
}

func TestAbortAfterDeath(t *testing.T) {
	hookfs.Deaths(t, func(t *testing.T, m *hookfs.Mortal) {
		path, _ := staged(t)
		first, err := AdoptOutput("job-1", at(path))
		must(t, err)
		if err := m.Run(first.Abort); (err == nil) == m.Died {
			t.Errorf("died %t: %v", m.Died, err)
		}
		second, err := AdoptOutput("job-1", at(path))
		must(t, err)
		must(t, second.Abort())
		wantAlone(t, path)
		must(t, Stage("job-2", at(path)))
		must(t, second.Abort()) // it must not affect another job
		wantAlone(t, path, ".out.fletch-.cluster")
	})
}

func TestStageAfterDeath(t *testing.T) {
	hookfs.Deaths(t, func(t *testing.T, m *hookfs.Mortal) {
		path := filepath.Join(t.TempDir(), "above", "out")
		err := m.Run(func() error { return Stage("job-1", at(path)) })
		if err != nil && !errors.Is(err, hookfs.ErrDied) {
			t.Fatalf("staged with %v", err)
		}
		must(t, Stage("job-1", at(path)))
		o, err := openShared("job-1", at(path))
		must(t, err)
		must(t, o.Publish([]plan.Part{writePart(t, o, "a", 0, "text")}))
		wantAlone(t, path, "out")
	})
}

func TestAbortAfterDeathInStage(t *testing.T) {
	hookfs.Deaths(t, func(t *testing.T, m *hookfs.Mortal) {
		path := filepath.Join(t.TempDir(), "above", "out")
		m.Run(func() error { return Stage("job-1", at(path)) })
		o, err := AdoptOutput("job-1", at(path))
		must(t, err)
		must(t, o.Abort())
		if exists(filepath.Dir(path)) {
			wantAlone(t, path)
		}
		must(t, Stage("job-2", at(path)))
	})
}

// Masters that publish the same parts at the same time all succeed. Every observer sees either no output or a complete
// one.
func TestPublishInParallel(t *testing.T) {
	for name, fsys := range hookfs.FileSystems {
		t.Run(name, func(t *testing.T) {
			hookfs.Use(t, fsys)
			for range 15 {
				path, parts := staged(t)
				var wg sync.WaitGroup
				var left atomic.Int64
				left.Store(4)
				for range 4 {
					wg.Go(func() {
						defer left.Add(-1)
						o, err := AdoptOutput("job-1", at(path))
						if err == nil {
							err = o.Publish(parts)
						}
						if err != nil || !o.(*adoptedOutput).isComplete() {
							t.Errorf("published with %v", err)
						}
					})
				}
				wg.Go(func() {
					for !exists(path) && left.Load() > 0 {
						runtime.Gosched()
					}
					if names, err := os.ReadDir(path); err != nil || len(names) != 3 {
						t.Errorf("a reader saw %v, %v", names, err)
					}
				})
				wg.Wait()
				wantParts(t, kinds[0], path, "zero", "one")
				wantAlone(t, path, "out")
			}
		})
	}
}

func TestStageReserves(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	must(t, Stage("job-1", at(path)))
	must(t, Stage("job-1", at(path)))
	faulttest.Want(t, Stage("job-2", at(path)), fault.Permanent, "job job-1", path, "is writing")
	_, err := NewOutput("job-3", at(path))
	faulttest.Want(t, err, fault.Permanent, "job job-1", path)
	_, err = JoinOutput("job-2", at(path))
	faulttest.Want(t, err, fault.Permanent, "job job-1 writes there")
	must(t, Stage("job-2", at(path+"2")))

	o, err := openShared("job-1", at(path))
	must(t, err)
	must(t, o.Publish([]plan.Part{writePart(t, o, "a", 0, "text")}))
	faulttest.Want(t, Stage("job-2", at(path)), fault.Permanent, path, "already exists")
}

// Jobs stage and abort the same output again and again. At no time may two of them have staged it.
func TestStageInParallel(t *testing.T) {
	base := seed.Get(t)
	path := filepath.Join(t.TempDir(), "above", "out")
	var holder atomic.Int64
	var staged atomic.Int64
	var wg sync.WaitGroup
	for i := range 8 {
		id, job := int64(i/2+1), fmt.Sprint("job-", i/2+1) // each job has two masters
		random := rand.New(rand.NewPCG(base, uint64(i)))
		wg.Go(func() {
			for range 80 {
				err := Stage(job, at(path))
				if err != nil {
					aborted := i%2 == 1 && localfs.IsMissing(err) // before Stage had synced it
					if !aborted && (fault.ClassOf(err) != fault.Permanent || !strings.Contains(err.Error(), "is writing")) {
						t.Errorf("staged with %v", err)
					}
					continue
				}
				staged.Add(1)
				if i%2 == 1 {
					continue // the other master of the job aborts
				}
				if !holder.CompareAndSwap(0, id) {
					t.Errorf("%s has staged what job-%d has", job, holder.Load())
				}
				for range random.IntN(3) {
					SweepOutput(path)
				}
				if _, err := JoinOutput(job, at(path)); err != nil {
					t.Error(err)
				}
				holder.Store(0)
				o, err := AdoptOutput(job, at(path))
				if err == nil {
					err = o.Abort()
				}
				if err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	if staged.Load() < 8 {
		t.Errorf("staged %d times", staged.Load())
	}
	for id := range 4 {
		o, err := AdoptOutput(fmt.Sprint("job-", id+1), at(path))
		must(t, err)
		must(t, o.Abort())
	}
	wantAlone(t, path)
}

func TestStagingIsNotSwept(t *testing.T) {
	path, parts := staged(t)
	SweepOutput(path)
	if _, err := NewOutput("job-2", at(path)); err == nil {
		t.Error("another output was begun")
	}
	if files, err := ListInput(t.Context(), filepath.Dir(path)); err == nil {
		t.Errorf("an input lists %v", files)
	}
	o, err := AdoptOutput("job-1", at(path))
	must(t, err)
	must(t, o.Publish(parts))
	wantParts(t, kinds[0], path, "zero", "one")
}

// If an abort was interrupted and never repeated, the next output with the same name removes what remains.
func TestDeadStagingIsSwept(t *testing.T) {
	path, _ := staged(t)
	m := &hookfs.Mortal{Fsys: vfs.OS{}, Steps: 2}
	o, err := AdoptOutput("job-1", at(path))
	must(t, err)
	if err := m.Run(o.Abort); !errors.Is(err, hookfs.ErrDied) {
		t.Fatal(err)
	}
	wantAlone(t, path, ".out.fletch-.cluster", ".out.fletch-job-1.dead")
	must(t, Stage("job-2", at(path)))
	wantAlone(t, path, ".out.fletch-.cluster")
}

func TestSharedOutputRefuses(t *testing.T) {
	dir := t.TempDir()
	for path, want := range map[string]string{
		"mem:out":         "memory",
		"relative/out":    "absolute path",
		"s9://bucket/out": "s9://",
	} {
		_, err := JoinOutput("job-1", at(path))
		faulttest.Want(t, err, fault.Permanent, want)
		faulttest.Want(t, Stage("job-1", at(path)), fault.Permanent, want)
		_, err = AdoptOutput("job-1", at(path))
		faulttest.Want(t, err, fault.Permanent, want)
	}
	faulttest.Want(t, Stage("job.dead", at(filepath.Join(dir, "out"))), fault.Permanent, "job id")
}

// TestSharedOutputOutOfReach runs on a machine that does not see the staged output or may not enter it. Another machine
// may.
func TestSharedOutputOutOfReach(t *testing.T) {
	dir := t.TempDir()
	wantElsewhere := func(err error, class fault.Class, words ...string) {
		t.Helper()
		faulttest.Want(t, err, class, words...)
		if !fault.IsOfMachine(err) {
			t.Errorf("%v is not of this machine alone", err)
		}
	}
	const missing = "is not visible on this machine: all workers need the same file system under the same path"
	_, err := JoinOutput("job-1", at(filepath.Join(dir, "never")))
	wantElsewhere(err, fault.Retryable, missing)
	o, err := AdoptOutput("job-1", at(filepath.Join(dir, "never")))
	must(t, err)
	err = o.Publish([]plan.Part{{Name: "a.00000"}})
	wantElsewhere(err, fault.Retryable, missing)
	if !errors.Is(err, ErrNotVisible) {
		t.Errorf("%v is not ErrNotVisible", err)
	}

	must(t, Stage("job-1", at(filepath.Join(dir, "out"))))
	for _, refusal := range []unix.Errno{unix.EROFS, unix.EACCES, unix.ESTALE} {
		hookfs.Use(t, hookfs.Failing(vfs.OS{}, hookfs.OpCreate, refusal))
		o, err := JoinOutput("job-1", at(filepath.Join(dir, "out")))
		must(t, err)
		_, err = o.Create("a", 0)
		wantElsewhere(err, fault.Retryable, refusal.Error())
		if fault.IsDiskFull(err) {
			t.Errorf("%v is taken for the disk of intermediate data", err)
		}
	}
}

func TestJoinedOutput(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	must(t, Stage("job-1", at(path)))
	o, err := JoinOutput("job-1", at(path))
	must(t, err)
	part := writePart(t, o, "a", 0, "text")
	faulttest.Want(t, o.Publish([]plan.Part{part}), fault.Permanent, "only the commit step can publish it")
	must(t, o.Abort())
	open, err := o.Create("b", 0)
	must(t, err)
	adopted, err := AdoptOutput("job-1", at(path))
	must(t, err)
	must(t, adopted.Abort())
	_, err = o.Create("c", 0)
	faulttest.Want(t, err, fault.Retryable, "not visible")
	if _, err := open.Commit(); err == nil {
		t.Error("a part of an aborted output was committed")
	}
	wantAlone(t, path)
}

func TestJoinedPartIsDurableWithItsName(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	must(t, Stage("job-1", at(path)))
	broken := errors.New("broken disk")
	var synced []string
	hookfs.Use(t, hookfs.New(vfs.OS{}, hookfs.OpSyncDir, func(c hookfs.Call) error { synced = append(synced, c.Path); return broken }))
	o, err := JoinOutput("job-1", at(path))
	must(t, err)
	w, err := o.Create("a", 0)
	must(t, err)
	if _, err := w.Commit(); !errors.Is(err, broken) {
		t.Errorf("committed with %v", err)
	}
	dir := StagingDirectory("job-1", path)
	if !slices.Equal(synced, []string{dir}) || exists(filepath.Join(dir, "a.00000")) {
		t.Errorf("synced %v", synced)
	}
}

// If a part was moved because there are no links, its content is checked.
func TestPublishChecksWhatItFinds(t *testing.T) {
	for name, spoil := range map[string]func(to string) error{
		"flipped": func(to string) error { return os.WriteFile(to, []byte("zerO"), 0o666) },
		"cut":     func(to string) error { return os.Truncate(to, 3) },
	} {
		t.Run(name, func(t *testing.T) {
			path, parts := staged(t)
			hookfs.Use(t, hookfs.Linkless)
			m := &hookfs.Mortal{Fsys: hookfs.Linkless, Steps: 5} // mkdir, no link, a refused rename, a rename, no link
			o, err := AdoptOutput("job-1", at(path))
			must(t, err)
			if err := publishAs(m, o, parts); !errors.Is(err, hookfs.ErrDied) {
				t.Fatal(err)
			}
			must(t, spoil(filepath.Join(StagingDirectory("job-1", path), publishName, "part-00000.txt")))
			faulttest.Want(t, o.Publish(parts), fault.Permanent, "part a.00000 was committed with 4 and")
			wantNothing(t, kinds[0], path)
		})
	}
}

func TestPublishReplacesNoPart(t *testing.T) {
	for name, fsys := range hookfs.FileSystems {
		t.Run(name, func(t *testing.T) {
			path, parts := staged(t)
			hookfs.Use(t, hookfs.Failing(fsys, hookfs.OpSyncDir, hookfs.ErrDied))
			o, err := AdoptOutput("job-1", at(path))
			must(t, err)
			if err := o.Publish(parts); !errors.Is(err, hookfs.ErrDied) {
				t.Fatal(err)
			}
			other := parts[1]
			other.Name = "c.00001" // the same bytes, from a losing attempt
			faulttest.Want(t, o.Publish([]plan.Part{parts[0], other}), fault.Permanent, "made from another part")
		})
	}
}
