package publish

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

func replacing(path string) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: plan.Replace}
}

func appending(path string) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: plan.Append}
}

// publishText publishes an output of one process.
func publishText(t *testing.T, job string, loc plan.Location, texts ...string) {
	t.Helper()
	o, err := NewOutput(job, loc)
	must(t, err)
	var parts []plan.Part
	for i, text := range texts {
		parts = append(parts, writePart(t, o, "a", i, text))
	}
	must(t, o.Publish(parts))
}

// stagedOver is like staged, for an output in whose place there is another one, with a quarantine.
func stagedOver(t *testing.T, loc func(string) plan.Location) (path string, parts, quarantine []plan.Part) {
	path = filepath.Join(t.TempDir(), "out")
	old, err := NewOutput("job-0", at(path))
	must(t, err)
	must(t, old.Publish([]plan.Part{writePart(t, old, "a", 0, "old")}, writePart(t, old, "q", 0, "bad\n")))
	must(t, Stage("job-1", loc(path)))
	o, err := JoinOutput("job-1", loc(path))
	must(t, err)
	return path, []plan.Part{writePart(t, o, "a", 0, "zero"), writePart(t, o, "b", 1, "one")}, []plan.Part{writePart(t, o, "q", 0, "worse\n")}
}

var modes = map[string]struct {
	loc   func(string) plan.Location
	after []string // the old part and the new ones
}{
	"replace": {replacing, []string{"zero", "one"}},
	"append":  {appending, []string{"old", "zero", "one"}},
}

// If a process dies while an output takes the place of another one, the name has the old output or the new one, whole. Another
// process completes or aborts what it began.
func TestSwapAfterDeath(t *testing.T) {
	for name, mode := range modes {
		for _, abort := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, abort %t", name, abort), func(t *testing.T) {
				hookfs.DeathsOn(t, vfs.OS{}, func(t *testing.T, m *hookfs.Mortal) {
					path, parts, quarantine := stagedOver(t, mode.loc)
					first, err := AdoptOutput("job-1", mode.loc(path))
					must(t, err)
					if err := publishAs(m, first, parts, quarantine...); err != nil && !errors.Is(err, hookfs.ErrDied) {
						t.Fatalf("published with %v", err)
					}
					if got, ok := readDir(t, path); !ok || !slices.Equal(got, []string{"old"}) && !slices.Equal(got, mode.after) {
						t.Errorf("the output is %q", got)
					}
					second, err := AdoptOutput("job-1", mode.loc(path))
					must(t, err)
					if !abort {
						must(t, second.Publish(parts, quarantine...))
						wantParts(t, kinds[0], path, mode.after...)
					}
					must(t, second.Abort())
					if got, ok := readDir(t, path); !ok || !slices.Equal(got, []string{"old"}) && !slices.Equal(got, mode.after) {
						t.Errorf("the output is %q", got)
					}
					wantAlone(t, path, "out")
				})
			})
		}
	}
}

func TestAppendedQuarantine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, parts, quarantine := stagedOver(t, appending)
		o, err := AdoptOutput("job-1", appending(path))
		must(t, err)
		must(t, o.Publish(parts, quarantine...))
		text, err := os.ReadFile(filepath.Join(path, manifest.QuarantineName))
		must(t, err)
		m, err := readManifest(path)
		must(t, err)
		if want := "bad\nworse\n"; string(text) != want || m.Quarantine.Rows != 2 || m.Quarantine.Bytes != int64(len(want)) {
			t.Errorf("the quarantine is %q, its manifest %+v", text, m.Quarantine)
		}
	})
}

// Masters that publish the same parts at the same time leave the new output, with each part once.
func TestSwapInParallel(t *testing.T) {
	for name, mode := range modes {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			for round := range 10 {
				hookfs.Use(t, Races[round%len(Races)])
				path, parts, _ := stagedOver(t, mode.loc)
				var wg sync.WaitGroup
				for range 4 {
					wg.Go(func() {
						o, err := AdoptOutput("job-1", mode.loc(path))
						if err == nil {
							err = o.Publish(parts)
						}
						if err != nil {
							t.Errorf("published with %v", err)
						}
					})
				}
				wg.Wait()
				wantParts(t, kinds[0], path, mode.after...)
				wantAlone(t, path, "out")
			}
		})
	}
}

// A master that found the output unpublished gets the lock only after another master has appended the same parts.
func TestAppendAfterAnotherMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mode := modes["append"]
		path, parts, _ := stagedOver(t, mode.loc)
		o, err := AdoptOutput("job-1", mode.loc(path))
		must(t, err)
		late, swapped := o.(*adoptedOutput), make(chan error)
		// The first master has swapped by then, and the staged parts are still there.
		time.AfterFunc(ListTime/2, func() { swapped <- late.swap(parts, nil) })
		first, err := AdoptOutput("job-1", mode.loc(path))
		must(t, err)
		must(t, first.Publish(parts))
		if err := <-swapped; !errors.Is(err, errFaster) {
			t.Errorf("the late master: %v", err)
		}
		wantParts(t, kinds[0], path, mode.after...)
	})
}

// A reader that lists a directory and then reads its files gets all files of one state, or misses some. It never gets a mixture.
func TestReadersSeeOneState(t *testing.T) {
	const rounds = 25
	for name, mode := range modes {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "out")
			publishText(t, "job-0", at(path), "0", "0", "0")
			var listing sync.RWMutex
			hookfs.Use(t, hookfs.New(vfs.OS{}, hookfs.OpRemoveAll, func(c hookfs.Call) error {
				listing.Lock()
				listing.Unlock() //nolint:staticcheck // it waits for the reader, which the fake clock does not
				return c.Perform()
			}))
			var done atomic.Bool
			var wg sync.WaitGroup
			defer wg.Wait()
			defer done.Store(true)
			wg.Go(func() {
				for whole := 0; !done.Load() || whole == 0; {
					listing.RLock()
					names, err := filepath.Glob(filepath.Join(path, "part-*"))
					listing.RUnlock()
					must(t, err)
					texts, missing := map[string]int{}, false
					for _, name := range names {
						text, err := os.ReadFile(name)
						missing = missing || errors.Is(err, fs.ErrNotExist)
						texts[string(text)]++
					}
					if missing && name == "replace" {
						continue
					}
					whole++
					for text, n := range texts {
						if n != 3 || name == "replace" && len(texts) != 1 {
							t.Errorf("a reader saw %v, with %d of %s", texts, n, text)
						}
					}
					if len(texts) == 0 {
						t.Error("a reader saw nothing")
					}
				}
			})
			synctest.Test(t, func(t *testing.T) {
				for i := range rounds {
					text := fmt.Sprint(i + 1)
					publishText(t, "job-"+text, mode.loc(path), text, text, text)
				}
			})
			wantAlone(t, path, "out")
		})
	}
}

// A reader has opened a directory before another one takes its place. Its files stay until the reader has had time to list them.
func TestReaderFinishesItsList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "out")
		publishText(t, "job-0", at(path), "zero", "one")
		dir, err := os.Open(path)
		must(t, err)
		defer dir.Close()
		listed := make(chan []string)
		time.AfterFunc(ListTime-time.Millisecond, func() {
			names, _ := dir.Readdirnames(-1)
			listed <- names
		})
		publishText(t, "job-1", appending(path), "new")
		if names := <-listed; len(names) != 3 {
			t.Errorf("the reader has listed %v", names)
		}
	})
}

// Jobs that append at the same time lose nothing, whether or not the directory was there before.
func TestAppendInParallel(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	const jobs, atOnce = 20, 4
	// A job that begins reads the manifest without a lock, so no replaced directory is removed until all jobs have swapped.
	swapped, allSwapped := make(chan struct{}, 2*jobs), make(chan struct{})
	hookfs.Use(t, hookfs.New(vfs.OS{}, hookfs.OpSyncDir, func(c hookfs.Call) error {
		if c.Path == filepath.Dir(path) {
			swapped <- struct{}{}
			<-allSwapped
		}
		return c.Perform()
	}))
	var publishers sync.WaitGroup
	for i := range jobs {
		if i >= atOnce {
			<-swapped
		}
		publishers.Go(func() {
			defer func() { swapped <- struct{}{} }() // it may fail before its swap
			publishText(t, fmt.Sprint("job-", i), appending(path), fmt.Sprint(i), "")
		})
	}
	for range atOnce {
		<-swapped
	}
	close(allSwapped)
	publishers.Wait()
	got, _ := readDir(t, path)
	slices.Sort(got)
	if got = slices.Compact(got); len(got) != jobs+1 {
		t.Errorf("there are %d different parts, want %d", len(got), jobs+1)
	}
	wantAlone(t, path, "out")
}

// A job stalls just before its exchange, for longer than others wait. If they published meanwhile, it would remove their parts from the manifest.
func TestStalledJobKeepsTheLock(t *testing.T) {
	for name, shared := range map[string][2]bool{"two processes": {}, "a cluster waits": {false, true}, "a cluster stalls": {true, false}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				loc := appending(filepath.Join(t.TempDir(), "out"))
				publishText(t, "job-0", loc, "old")
				begin := func(job string, shared bool) func() error {
					var o Output
					var err error
					if shared {
						must(t, Stage(job, loc))
						o, err = AdoptOutput(job, loc)
					} else {
						o, err = newDirOutput(job, loc)
					}
					must(t, err)
					parts := []plan.Part{writePart(t, o, "a", 0, job)}
					return func() error { return o.Publish(parts) }
				}
				var stalled, waiting func() error
				stalling := hookfs.BeforeSwap(loc.Path, func() {
					faulttest.Want(t, waiting(), fault.Retryable, "locked", "published nothing")
				})
				if shared[0] { // a process can't begin once a cluster has the reservation
					waiting, stalled = begin("waiting", false), begin("stalled", true)
				} else {
					stalled, waiting = begin("stalled", false), begin("waiting", shared[1])
				}
				must(t, hookfs.RunOn(stalling, stalled))
				must(t, waiting())
				wantParts(t, kinds[0], loc.Path, "old", "stalled", "waiting")
			})
		})
	}
}

// An append to a large output holds the lock for longer than lockWait. That must not fail the next one.
func TestAppendWaitsForASlowOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loc := appending(filepath.Join(t.TempDir(), "out"))
		publishText(t, "job-0", loc, "old")
		o, err := NewOutput("job-1", loc)
		must(t, err)
		other, err := NewOutput("job-2", loc)
		must(t, err)
		slow, _, err := lockDir(loc.Path)
		must(t, err)
		start := time.Now()
		time.AfterFunc(5*lockWait, func() { slow.Close() })
		must(t, o.Publish([]plan.Part{writePart(t, o, "a", 0, "new")}))
		if waited := time.Since(start); waited < 5*lockWait {
			t.Errorf("the job has published after %v", waited)
		}
		must(t, other.Abort())
		wantParts(t, kinds[0], loc.Path, "old", "new")
	})
}

// A script locks the output, as in "flock out fletch run". The job goes on. If the script's lock ends meanwhile, the next job still has to wait.
func TestAppendBypassesAScriptsLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loc := appending(filepath.Join(t.TempDir(), "out"))
		publishText(t, "job-0", loc, "old")
		var script vfs.File
		var next func() error
		stalling := hookfs.BeforeSwap(loc.Path, func() {
			must(t, script.Close())
			o, err := NewOutput("job-2", loc)
			must(t, err)
			parts := []plan.Part{writePart(t, o, "a", 0, "next")}
			next = func() error { return o.Publish(parts) }
			faulttest.Want(t, next(), fault.Retryable, "locked", "published nothing")
		})
		script, _, err := lockDir(loc.Path)
		must(t, err)
		o, parts := withPart(t, loc, false)
		must(t, hookfs.RunOn(stalling, func() error { return o.Publish(parts) }))
		must(t, next())
		wantParts(t, kinds[0], loc.Path, "old", "new", "next")
	})
}

// Parts that nothing could read together are refused when the job begins.
func TestAppendOtherParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "out")
		publishText(t, "job-0", appending(path), "text", "")
		for name, change := range map[string]func(*plan.Location){
			"format":      func(loc *plan.Location) { loc.Suffix = ".other" },
			"directories": func(loc *plan.Location) { loc.By = []string{"day"} },
		} {
			loc := appending(path)
			change(&loc)
			_, err := NewOutput("job-1", loc)
			faulttest.Want(t, err, fault.Permanent, path+" has parts such as part-00000", "choose another output")
			if err := Stage("job-1", loc); err == nil {
				t.Errorf("%s: a cluster's job may begin", name)
			}
		}
		publishText(t, "job-2", appending(path), "more", "")
	})
}

// Another program adds a file just before the directories change places.
func TestAppendKeepsWhatOthersAdd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "out")
		must(t, os.MkdirAll(filepath.Join(path, "day=1"), 0o777))
		must(t, os.WriteFile(filepath.Join(path, "day=1", "data_0.txt"), []byte("one"), 0o666))
		hookfs.Use(t, hookfs.BeforeSwap(path, func() {
			must(t, os.Mkdir(filepath.Join(path, "day=2"), 0o777))
			must(t, os.WriteFile(filepath.Join(path, "day=1", "late.txt"), nil, 0o666))
			must(t, os.WriteFile(filepath.Join(path, "day=2", "late.txt"), nil, 0o666))
		}))
		o, err := newDirOutput("job-1", appending(path))
		must(t, err)
		must(t, o.Publish([]plan.Part{writePart(t, o, "a", 0, "new")}))
		for _, name := range []string{"day=1/data_0.txt", "day=1/late.txt", "day=2/late.txt", "part-00000-job-1.txt", manifest.Name} {
			if !exists(filepath.Join(path, name)) {
				t.Errorf("%s is missing", name)
			}
		}
	})
}

// While the files that others have added are linked into an output, no other job may take its place: it would get the files of this one.
func TestAppendedOutputIsLocked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "out")
		publishText(t, "job-0", at(path), "old")
		appended, links := false, 0
		adding := hookfs.BeforeSwap(path, func() {
			appended = true
			must(t, os.WriteFile(path+"/late.txt", nil, 0o666))
		})
		hookfs.Use(t, hookfs.New(adding, hookfs.OpRenameNoReplace, func(c hookfs.Call) error {
			if appended {
				links++
				dir, err := os.Open(path)
				must(t, err)
				defer dir.Close()
				if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); !errors.Is(err, unix.EWOULDBLOCK) {
					t.Errorf("another job could lock the output: %v", err)
				}
			}
			return c.Perform()
		}))
		o, err := newDirOutput("job-1", appending(path))
		must(t, err)
		must(t, o.Publish([]plan.Part{writePart(t, o, "a", 0, "added")}))
		if links == 0 {
			t.Error("nothing was linked after the directories had changed places")
		}
	})
}

// A job that begins links the output's files as a trial. Without the lock, another append could remove them meanwhile.
func TestProbeHoldsTheLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	publishText(t, "job-0", appending(path), "first")
	links := 0
	hookfs.Use(t, hookfs.New(vfs.OS{}, hookfs.OpLink, func(c hookfs.Call) error {
		if filepath.Base(c.From) == manifest.Name {
			links++
			dir, err := os.Open(path)
			must(t, err)
			defer dir.Close()
			if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); !errors.Is(err, unix.EWOULDBLOCK) {
				t.Errorf("another job could lock the output: %v", err)
			}
		}
		return c.Perform()
	}))
	o, err := newDirOutput("job-1", appending(path))
	must(t, err)
	must(t, o.Abort())
	if links == 0 {
		t.Error("no file was linked")
	}
}

func TestSwapRefuses(t *testing.T) {
	t.Chdir(t.TempDir())
	home := t.TempDir()
	t.Setenv("HOME", home)
	put := func(names ...string) string {
		out := filepath.Join(t.TempDir(), "out")
		must(t, os.Mkdir(out, 0o777))
		for _, name := range names {
			must(t, os.MkdirAll(filepath.Dir(filepath.Join(out, name)), 0o777))
			must(t, os.WriteFile(filepath.Join(out, name), nil, 0o666))
		}
		return out
	}
	here, err := os.Getwd()
	must(t, err)
	link := filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink(put(), link))
	for _, c := range []struct {
		path, replace, extend string // the reasons; empty if the output may do it
	}{
		{"/", "root of a file system", "root of a file system"},
		{"/dev", "root of a file system", "root of a file system"},
		{home, "home directory", "home directory"},
		{here, "working directory", "working directory"},
		{link, "symbolic link", "symbolic link"},
		{put("file") + "/file", "not a directory", "not a directory"},
		{put("data.csv"), "no file _SUCCESS", ""},
		{put("_SUCCESS", "part-0.csv", "notes.txt"), "notes.txt is not part of an output", ""},
		{put("_SUCCESS", ".DS_Store", "x=1/.DS_Store"), "", ""},
		{put("_SUCCESS", "src/part-0.csv"), "src is not part of an output", "src is not part of an output"},
		{put("_SUCCESS", "day=1/notes.txt"), "day=1/notes.txt is not part", ""},
		{put("_SUCCESS", "day=1/part-0.csv", "._SUCCESS.crc", ".part-0.csv.crc", "_quarantine.jsonl"), "", ""},
		{put(), "", ""},
	} {
		for mode, want := range map[plan.Mode]string{plan.Replace: c.replace, plan.Append: c.extend} {
			loc := plan.Location{Path: c.path, Mode: mode}
			for _, err := range []error{Vacant(loc), Stage("job-1", loc)} {
				if want != "" {
					faulttest.Want(t, err, fault.Permanent, c.path, want)
				} else if err != nil {
					t.Errorf("%s is refused: %v", c.path, err)
				}
			}
			if o, err := AdoptOutput("job-1", loc); want == "" && errors.Join(err, o.Abort()) != nil {
				t.Error(err)
			}
		}
	}
}

// A job replaces only what was there when it began, and only as long as nothing else is in it.
func TestReplacesWhatWasThere(t *testing.T) {
	for name, change := range map[string]func(path string){
		"another output": func(path string) { publishText(t, "job-2", replacing(path), "other") },
		"a strange file": func(path string) { must(t, os.WriteFile(filepath.Join(path, "notes.txt"), nil, 0o666)) },
	} {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "out")
			publishText(t, "job-0", at(path), "old")
			o, err := NewOutput("job-1", replacing(path))
			must(t, err)
			part := writePart(t, o, "a", 0, "new")
			change(path)
			faulttest.Want(t, o.Publish([]plan.Part{part}), fault.Permanent, path)
			if got, _ := filepath.Glob(filepath.Join(path, "*job-1*")); len(got) > 0 {
				t.Errorf("it was replaced: %v", got)
			}
			must(t, o.Abort())
		})
	}
}

func TestReplacesNothingThatAppeared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "out")
		o, err := NewOutput("job-1", replacing(path))
		must(t, err)
		part := writePart(t, o, "a", 0, "new")
		publishText(t, "job-0", at(path), "old")
		faulttest.Want(t, o.Publish([]plan.Part{part}), fault.Permanent, path, "run the job again")
		if err := o.Publish([]plan.Part{part}); !errors.Is(err, manifest.ErrConflict) {
			t.Errorf("no conflict: %v", err)
		}
		wantParts(t, kinds[0], path, "old")
		must(t, os.RemoveAll(path))
		must(t, o.Publish([]plan.Part{part}))
		wantParts(t, kinds[0], path, "new")
	})
}

func TestSwapKeepsPermissions(t *testing.T) {
	for name, mode := range modes {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "out")
			publishText(t, "job-0", at(path), "old")
			must(t, os.Chmod(path, 0o750|fs.ModeSetgid))
			before, err := os.Stat(path)
			must(t, err)
			publishText(t, "job-1", mode.loc(path), "new")
			after, err := os.Stat(path)
			must(t, err)
			if after.Mode() != before.Mode() {
				t.Errorf("the mode is %v, was %v", after.Mode(), before.Mode())
			}
		})
	}
}

func TestSwapKeepsPermissionsOfPartitions(t *testing.T) {
	cases := map[string]plan.Mode{"replace": plan.Replace, "append": plan.Append, "partitions": plan.Append}
	for name, mode := range cases {
		hookfs.RunOnFakeClock(t, name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "out")
			loc := at(path)
			loc.Mode, loc.By = mode, []string{"a", "b"}
			write := func(job string, directories ...string) {
				entry := ledger.Proposal{Commit: job, Seen: ledger.Unseen, Partitions: name == "partitions"}
				loc.Update = &plan.Update{Commit: job, Entry: entry.Encode()}
				o, err := newDirOutput(job, loc)
				must(t, err)
				must(t, o.Publish([]plan.Part{writeDirectories(t, o, "a", 0, directories...)}))
			}
			write("job-0", "a=1/b=1")
			want := map[string]fs.FileMode{"a=1": 0o710, "a=1/b=1": 0o700}
			for dir, mode := range want {
				must(t, os.Chmod(filepath.Join(path, dir), mode))
			}
			write("job-1", "a=1/b=1", "a=2/b=1")
			for dir, mode := range want {
				info, err := os.Stat(filepath.Join(path, dir))
				must(t, err)
				if info.Mode().Perm() != mode {
					t.Errorf("the mode of %s is %v, was %v", dir, info.Mode(), mode)
				}
			}
		})
	}
}

func TestSwapOnSimpleFileSystem(t *testing.T) {
	for name, unsupported := range map[string]hookfs.Op{"exchange": hookfs.OpExchange, "links": hookfs.OpLink} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "out")
			publishText(t, "job-0", at(path), "old")
			hookfs.Use(t, hookfs.Failing(vfs.OS{}, unsupported, unix.EINVAL))
			_, err := newDirOutput("job-1", replacing(path))
			faulttest.Want(t, err, fault.Permanent, path, "can't exchange directories", "remove the output first")
			faulttest.Want(t, Stage("job-1", replacing(path)), fault.Permanent, path, "can't exchange directories")
			wantAlone(t, path, "out")
		})
	}
}

func TestAppendToFilesOfOthers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	publishText(t, "job-0", at(path), "old")
	must(t, os.Chmod(path+"/part-00000.txt", 0o400))
	hookfs.Use(t, hookfs.New(vfs.OS{}, hookfs.OpLink, func(c hookfs.Call) error {
		if filepath.Base(c.From) == "part-00000.txt" {
			return &os.LinkError{Op: "link", Old: c.From, New: c.Path, Err: unix.EPERM}
		}
		return c.Perform()
	}))
	_, err := newDirOutput("job-1", appending(path))
	faulttest.Want(t, err, fault.Permanent, path+"/part-00000.txt", "can't be linked")
	wantAlone(t, path, "out")
}

// The code of a job can leave pipes and links where the master publishes. The master neither waits at them nor follows them.
func TestPublishFollowsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pipe := func(path string) error { return errors.Join(os.RemoveAll(path), unix.Mkfifo(path, 0o600)) }
		link := func(path string) error {
			return errors.Join(os.Rename(path, path+".old"), os.Symlink(filepath.Base(path)+".old", path))
		}
		for name, mode := range modes {
			for what, leave := range map[string]func(output string) error{
				"a pipe as manifest": func(output string) error { return pipe(filepath.Join(output, manifest.Name)) },
				"a link as manifest": func(output string) error { return link(filepath.Join(output, manifest.Name)) },
				"a link as output":   link,
				"a pipe as note":     func(output string) error { return pipe(filepath.Join(StagingDirectory("job-1", output), previousName)) },
			} {
				path, parts, quarantine := stagedOver(t, mode.loc)
				must(t, leave(path))
				o, err := AdoptOutput("job-1", mode.loc(path))
				must(t, err)
				unread := what == "a pipe as note" && name == "append"
				if err := o.Publish(parts, quarantine...); (err == nil) != unread {
					t.Errorf("%s, with %s: %v", name, what, err)
				}
			}
		}
	})
}

// In the last moment before the exchange, the output becomes a link to a directory that jobs must not see.
func TestAppendLinksNothingHidden(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, parts, quarantine := stagedOver(t, appending)
		hidden := t.TempDir()
		must(t, os.WriteFile(filepath.Join(hidden, "secret"), nil, 0o600))
		hookfs.Use(t, hookfs.BeforeSwap(path, func() {
			must(t, errors.Join(os.Rename(path, path+".old"), os.Symlink(hidden, path)))
		}))
		o, err := AdoptOutput("job-1", appending(path))
		must(t, err)
		must(t, o.Publish(parts, quarantine...))
		if _, err := os.Lstat(filepath.Join(path, "secret")); !localfs.IsMissing(err) {
			t.Errorf("the output has the hidden file: %v", err)
		}
	})
}

// Races are file systems for concurrent publishers on a fake clock. Those that wait for the lock get it before the
// winner removes the old directory, or while it does.
var Races = []vfs.FS{
	vfs.OS{},
	hookfs.New(vfs.OS{}, hookfs.OpLock, func(c hookfs.Call) error {
		if locked, _ := c.File.TryLock(); !locked {
			time.Sleep(ListTime)
		}
		return c.Perform()
	}),
}
