package jobinput_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// histories are the states of an output before a job, with the parts that it has then. The input has the new file b.
var histories = map[string]func(t *testing.T) (*ingest, []string){
	"first job": func(t *testing.T) (*ingest, []string) { return newIngest(t, "b"), nil },
	"later job": func(t *testing.T) (*ingest, []string) {
		j := newIngest(t, "a")
		j.run("a")
		j.add("b")
		return j, []string{"a"}
	},
}

// Wherever a process dies, the list and the parts are both published, or neither is.
func TestConsumeAfterDeath(t *testing.T) {
	for name, history := range histories {
		for _, then := range []string{"publish", "abort", "adopt"} {
			t.Run(name+", "+then, func(t *testing.T) {
				hookfs.DeathsOn(t, vfs.OS{}, func(t *testing.T, m *hookfs.Mortal) {
					j, want := history(t)
					if j.adopt = then == "adopt"; j.adopt {
						must(t, os.RemoveAll(filepath.Join(j.out, manifest.ConsumedName)))
					}
					l := j.list()
					job, loc := l.id, l.loc
					must(t, publish.Stage(job, loc))
					var parts []plan.Part
					if !j.adopt {
						attempt, err := publish.JoinOutput(job, appending(j.out))
						must(t, err)
						parts, want = append(parts, writePart(t, attempt, "a", 0, "b")), append(want, "b")
					}
					first, err := publish.AdoptOutput(job, loc)
					must(t, err)
					if err := publishAs(m, first, parts); err != nil && !errors.Is(err, hookfs.ErrDied) {
						t.Fatalf("published with %v", err)
					}
					second, err := publish.AdoptOutput(job, loc)
					must(t, err)
					if then != "abort" {
						must(t, second.Publish(parts))
					}
					must(t, second.Abort())
					published, err := publish.PublishedBy(t.Context(), j.out, job)
					must(t, err)
					if j.adopt = false; then == "abort" && !published {
						j.run("b")
					}
					j.run("")
					j.wantParts(want...)
					wantAlone(t, j.out, "out")
				})
			})
		}
	}
}

// Of jobs that have found the same files, one publishes them.
func TestConsumeAtOnce(t *testing.T) {
	for name, history := range histories {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			for round := range 10 {
				hookfs.Use(t, Races[round%len(Races)])
				j, want := history(t)
				var jobs []func() error
				for range 4 {
					jobs = append(jobs, j.begin(j.list()))
				}
				var wg sync.WaitGroup
				var winners atomic.Int32
				for _, commit := range jobs {
					wg.Go(func() {
						if err := commit(); err == nil {
							winners.Add(1)
						} else if !strings.Contains(err.Error(), "published nothing: run it again") || errors.Is(err, publish.ErrMaybePublished) {
							t.Error(err)
						}
					})
				}
				if wg.Wait(); winners.Load() != 1 {
					t.Errorf("%d jobs have succeeded", winners.Load())
				}
				j.wantParts(append(want, "b")...)
				wantAlone(t, j.out, "out")
			}
		})
	}
}

// Another job creates the output just before the rename.
func TestConsumeLosesTheRename(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newIngest(t, "a")
		winner := j.begin(j.list())
		j.add("b")
		losing := hookfs.Before(hookfs.OpRenameNoReplace, func(c hookfs.Call) {
			if c.Path == j.out {
				must(t, winner())
			}
		})
		faulttest.Want(t, hookfs.RunOn(losing, j.begin(j.list())), fault.Permanent, j.out, "published nothing")
		j.run("b")
		j.wantParts("a", "b")
	})
}

func TestOutputChangesBeforeCommit(t *testing.T) {
	for name, c := range map[string]struct {
		change func(j *ingest)
		says   string
	}{
		"appended": {func(j *ingest) { publishText(t, "plain", appending(j.out), "plain") }, ""},
		"replaced": {func(j *ingest) { publishText(t, "plain", replacing(j.out), "plain") }, "published nothing"},
		"removed":  {func(j *ingest) { must(t, os.RemoveAll(j.out)) }, "published nothing"},
		"damaged":  {func(j *ingest) { must(t, os.Truncate(filepath.Join(j.out, manifest.ConsumedName), 16)) }, "damaged"},
	} {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			j, _ := histories["later job"](t)
			commit := j.begin(j.list())
			if c.change(j); c.says != "" {
				faulttest.Want(t, commit(), fault.Permanent, j.out, c.says)
				return
			}
			must(t, commit())
			j.run("")
			j.wantParts("a", "plain", "b")
		})
	}
}

// A job is stopped between its check and the exchange. No other job may change the output then, however long that takes.
func TestConsumeNeedsTheLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, _ := histories["later job"](t)
		l := j.list()
		others := []func() error{j.begin(j.list())}
		for _, loc := range []plan.Location{appending(j.out), replacing(j.out)} {
			others = append(others, j.begin(listed{id: j.nextID(), loc: loc, names: []string{"plain"}}))
		}
		hookfs.Use(t, hookfs.BeforeSwap(j.out, func() {
			for _, commit := range others {
				faulttest.Want(t, commit(), fault.Retryable, "locked", "published nothing")
			}
		}))
		must(t, j.begin(l)())
		j.wantParts("a", "b")
	})
}

// A job has given up waiting for the lock, and gets it later, when the directory is no longer the output.
func TestConsumeLocksTooLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, _ := histories["later job"](t)
		winner := j.begin(j.list())
		tries := 0
		late := hookfs.Before(hookfs.OpLock, func(c hookfs.Call) {
			if tries++; tries == 2 { // the first one takes the turn
				must(t, errors.Join(c.File.Unlock(), winner()))
			}
		})
		faulttest.Want(t, hookfs.RunOn(late, j.begin(j.list())), fault.Retryable, "published nothing")
		j.wantParts("a", "b")
	})
}

func TestConsumeWithoutLocks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, _ := histories["later job"](t)
		hookfs.Use(t, hookfs.Failing(vfs.OS{}, hookfs.OpLock, unix.ENOLCK))
		faulttest.Want(t, j.begin(j.list())(), fault.Permanent, j.out, "has no locks")

		must(t, os.RemoveAll(j.out))
		for i := range 2 { // an output without a list needs none
			must(t, j.begin(listed{id: j.nextID(), loc: appending(j.out), names: []string{fmt.Sprint(i)}})())
		}
		if text, err := os.ReadFile(filepath.Join(j.out, manifest.Name)); err != nil || strings.Contains(string(text), "consumed") {
			t.Errorf("its manifest is %s, %v", text, err)
		}
	})
}

// A listing has opened the output just before another job replaced the directory and emptied it.
func TestListSwappedOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, _ := histories["later job"](t)
		dir, err := vfs.Open(j.out)
		must(t, err)
		defer dir.Close()
		j.run("b")
		if o, current, err := publish.ConsumedIn(dir, j.out); current || err != nil {
			t.Errorf("it takes %+v for the output: %v", o, err)
		}
	})
}

// A job without parts recognises its own commit by the list, also after another job has appended.
func TestAdoptTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := newIngest(t, "a")
		j.adopt = true
		commit := j.begin(j.list())
		must(t, commit())
		publishText(t, "plain", appending(j.out), "plain")
		must(t, commit())
	})
}
