package publish

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

const term = time.Minute

// namedRun is the location of a run with a lease, whose name is that of its job.
func namedRun(path, job string) plan.Location {
	loc := appending(path)
	loc.Lease, loc.Update = term, &plan.Update{Commit: job, Run: job}
	return loc
}

// beginRun stages a job's name. Unless stall is nil, the job calls it just before its first exchange.
func beginRun(t *testing.T, path, job string, stall func()) (*dirOutput, []plan.Part) {
	o, err := newDirOutput(job, namedRun(path, job))
	must(t, err)
	if stall != nil {
		hookfs.Use(t, hookfs.StallOnce(hookfs.OpExchange, o.staging.dir, stall))
	}
	return o, []plan.Part{writePart(t, o, "a", 0, job)}
}

// wantRuns checks that an output has the parts and the names of the same runs, and that nothing is left beside it.
func wantRuns(t *testing.T, path string, runs ...string) {
	t.Helper()
	wantParts(t, kinds[0], path, runs...)
	if m, err := readManifest(path); err != nil || !slices.Equal(m.Runs, runs) {
		t.Errorf("the output has the runs %q, want %q: %v", m.Runs, runs, err)
	}
	wantAlone(t, path, "out")
}

// withOutput runs a test with an output that has the run "old".
func withOutput(t *testing.T, test func(t *testing.T, path string)) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "out")
		publishText(t, "old", namedRun(path, "old"), "old")
		test(t, path)
	})
}

func wantWait(t *testing.T, want time.Duration, do func()) {
	t.Helper()
	start := time.Now()
	if do(); time.Since(start) < want || time.Since(start) > want+3*lockWait {
		t.Errorf("it has taken %v, want %v", time.Since(start), want)
	}
}

// A job is frozen while it has the lock. Two others are staged, which must not wait for each other.
func TestFrozenJobIsTakenOver(t *testing.T) {
	for revoked, wait := range map[bool]time.Duration{false: term, true: 0} {
		withOutput(t, func(t *testing.T, path string) {
			frozen, parts := beginRun(t, path, "frozen", func() {
				if revoked {
					must(t, Revoke("frozen", appending(path)))
				}
				wantWait(t, wait, func() {
					last, parts := beginRun(t, path, "last", nil)
					publishText(t, "next", namedRun(path, "next"), "next")
					must(t, last.Publish(parts))
				})
			})
			if err := frozen.Publish(parts); !errors.Is(err, ErrNotStaged) || errors.Is(err, ErrMaybePublished) {
				t.Errorf("the frozen job ends with %v", err)
			}
			must(t, frozen.Abort())
			wantRuns(t, path, "old", "next", "last")
		})
	}
}

// One job stalls just before its exchange, and its lock does not keep out a job on another machine.
func TestAppendsWithLocalLocks(t *testing.T) {
	_, err := platform.Mounts(vfs.Proc{})
	knowsMounts, system := err == nil, mountedAs(t, "fuse.other rw")
	withOutput(t, func(t *testing.T, path string) {
		hookfs.Use(t, system)
		frozen, parts := beginRun(t, path, "frozen", nil)
		var held []vfs.File
		hookfs.Use(t, hookfs.New(system, hookfs.OpLock|hookfs.OpExchange, func(c hookfs.Call) error {
			if c.File != nil {
				if c.Path == path {
					held = append(held, c.File)
				}
				return c.Perform()
			}
			defer vfs.Use(system)()
			if knowsMounts {
				must(t, held[0].Unlock())
			}
			publishText(t, "next", namedRun(path, "next"), "next")
			return c.Perform()
		}))
		if err := frozen.Publish(parts); !errors.Is(err, ErrNotStaged) {
			t.Errorf("the frozen job ends with %v", err)
		}
		must(t, frozen.Abort())
		wantRuns(t, path, "old", "next")
	})
}

// A slow job keeps its access as long as it renews its lease, or if it is kept.
func TestSlowJobKeepsItsAccess(t *testing.T) {
	for _, kept := range []bool{false, true} {
		withOutput(t, func(t *testing.T, path string) {
			next, later := beginRun(t, path, "next", nil)
			slow, parts := beginRun(t, path, "slow", func() {
				faulttest.Want(t, next.Publish(later), fault.Retryable, "locked", "published nothing")
			})
			for i := time.Duration(0); i < lockPatience && !kept; i += term / 2 {
				time.AfterFunc(i, func() { must(t, slow.Renew(t.Context())) })
			}
			if kept {
				must(t, slow.Keep(true))
			}
			must(t, errors.Join(slow.Publish(parts), next.Publish(later)))
			wantRuns(t, path, "old", "slow", "next")
		})
	}
}

// Another process completes the commit of a frozen job, and dies before it removes the staging directory. The frozen one must not bring back
// the output from before a later job.
func TestFrozenPublisherIsFenced(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		var parts []plan.Part
		frozen, parts := beginRun(t, path, "kept", func() {
			dying := hookfs.Failing(vfs.OS{}, hookfs.OpRemoveAll, hookfs.ErrDied)
			finisher, err := AdoptOutput("kept", namedRun(path, "kept"))
			must(t, err)
			must(t, hookfs.RunOn(dying, func() error { return finisher.Publish(parts) }))
			publishText(t, "next", namedRun(path, "next"), "next")
		})
		must(t, errors.Join(frozen.Keep(true), frozen.Publish(parts)))
		wantRuns(t, path, "old", "kept", "next")
	})
}

// A job is frozen after it has got the lock, and before it is announced. It continues while another one has access.
func TestLockHolderNoticesABypass(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		holder, parts := beginRun(t, path, "holder", nil)
		locked, bypassed, ended := make(chan struct{}), make(chan struct{}), make(chan error)
		hookfs.Use(t, hookfs.StallOnce(hookfs.OpMkdir, holder.staging.dir, func() { close(locked); <-bypassed }))
		go func() { ended <- holder.Publish(parts) }()
		<-locked
		next, later := beginRun(t, path, "next", func() { close(bypassed); time.Sleep(term / 2) })
		must(t, errors.Join(next.Publish(later), <-ended))
		wantRuns(t, path, "old", "next", "holder")
	})
}

// This is "flock out fletch run".
func TestRunBypassesAScriptsLock(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		script, _, err := lockDir(path)
		must(t, err)
		defer script.Close()
		wantWait(t, 0, func() { publishText(t, "next", namedRun(path, "next"), "next") })
		wantRuns(t, path, "old", "next")
	})
}

// Of Keep and a takeover, exactly one succeeds, wherever the takeover stalls.
func TestKeepOrEvict(t *testing.T) {
	for steps := range 3 {
		path := filepath.Join(t.TempDir(), "out")
		o, parts := beginRun(t, path, "job", nil)
		var kept error
		m := &hookfs.Mortal{Fsys: vfs.OS{}, Steps: steps, Stall: func() { kept = o.Keep(true) }}
		must(t, m.Run(func() error { return processStaging(path, "job").Evict("job") }))
		if err := o.Publish(parts); (kept == nil) != (steps == 0) || (kept == nil) != (err == nil) {
			t.Errorf("step %d: kept with %v, published with %v", steps, kept, err)
		}
		must(t, o.Abort())
	}
}

func TestLostPart(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		o, parts := beginRun(t, path, "job", nil)
		must(t, errors.Join(o.Keep(true), os.Remove(filepath.Join(o.staging.dir, parts[0].Name))))
		if err := o.Publish(parts); !errors.Is(err, ErrNotStaged) {
			t.Errorf("published with %v", err)
		}
		must(t, o.Abort())
		wantRuns(t, path, "old")
	})
}

// The reservation of another user's cluster can't be read, so its job may have access.
func TestUnreadableReservationIsARival(t *testing.T) {
	t.Chdir(t.TempDir()) // the other user may not enter the directory above
	o := dirOutputAt("out", appending("out"), processStaging("out", "job"))
	must(t, errors.Join(os.Chmod(".", 0o755), os.Mkdir(reservationOf("out", "").outer, 0)))
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	must(t, syscall.Setfsuid(65534)) // root may read everything; for others this does nothing
	rivals, err := o.rivals()
	must(t, errors.Join(err, syscall.Setfsuid(os.Geteuid())))
	if len(rivals) != 1 {
		t.Errorf("the rivals are %v", rivals)
	}
}

// What a dead process has kept stays until another job begins the output. If it is pinned, it stays even then.
func TestKeptByADeadProcess(t *testing.T) {
	for _, c := range []struct{ pin, next, lost bool }{{}, {next: true, lost: true}, {pin: true, next: true}} {
		withOutput(t, func(t *testing.T, path string) {
			o, parts := beginRun(t, path, "dead", nil)
			lock, runs := o.staging.lock, []string{"old"}
			must(t, errors.Join(o.Keep(c.pin), lock.Unlock()))
			if SweepOutput(path); c.next {
				publishText(t, "next", namedRun(path, "next"), "next")
				runs = append(runs, "next")
			}
			script, _, err := lockDir(path) // so that the commit looks for rivals, which sweeps
			must(t, err)
			defer script.Close()
			finisher, err := AdoptOutput("dead", namedRun(path, "dead"))
			must(t, err)
			if err = finisher.Publish(parts); errors.Is(err, ErrNotStaged) != c.lost {
				t.Errorf("%+v: published with %v", c, err)
			} else if !c.lost {
				runs = append(runs, "dead")
			}
			wantRuns(t, path, runs...)
		})
	}
}
