package publish

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// theirFiles are the contents of another program's files, by name. An empty one does not exist.
type theirFiles map[string]string

func (files theirFiles) put(t *testing.T, dir string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if text == "" {
			must(t, os.RemoveAll(path))
			continue
		}
		must(t, os.MkdirAll(filepath.Dir(path), 0o777))
		must(t, errors.Join(os.WriteFile(path+".tmp", []byte(text), 0o666), os.Rename(path+".tmp", path)))
	}
}

func (files theirFiles) want(t *testing.T, dir string) {
	t.Helper()
	for name, want := range files {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != want || localfs.IsMissing(err) != (want == "") {
			t.Errorf("%s is %q, want %q: %v", name, got, want, err)
		}
	}
}

// dieAfterSwap appends as the job "dead". meddle runs just before its exchange, and m counts the steps after it.
func dieAfterSwap(t *testing.T, path string, m *hookfs.Mortal, meddle func()) []plan.Part {
	o, parts := beginRun(t, path, "dead", nil)
	must(t, o.Keep(false))
	swapped := false
	dying := hookfs.New(m.Fsys, ^(hookfs.OpLock | hookfs.OpLookUp), func(c hookfs.Call) error {
		if swapped {
			return m.Step(c)
		}
		if swapped = c.Path == path; swapped {
			meddle()
		}
		return c.Perform()
	})
	if err := hookfs.RunOn(dying, func() error { return o.Publish(parts) }); err != nil && !errors.Is(err, ErrPublished) {
		t.Fatal(err)
	}
	must(t, o.Close())
	return parts
}

func TestMergeAfterDeath(t *testing.T) {
	for name, finish := range map[string]func(t *testing.T, path string, parts []plan.Part){
		"next try": func(t *testing.T, path string, parts []plan.Part) {
			o, err := AdoptOutput("dead", namedRun(path, "dead"))
			must(t, err)
			must(t, o.Publish(parts))
		},
		"clean-up": func(t *testing.T, path string, _ []plan.Part) { must(t, Revoke("dead", appending(path))) },
		"next job": func(t *testing.T, path string, _ []plan.Part) { publishText(t, "next", appending(path), "next") },
	} {
		t.Run(name, func(t *testing.T) {
			hookfs.DeathsOn(t, vfs.OS{}, func(t *testing.T, m *hookfs.Mortal) {
				path := filepath.Join(t.TempDir(), "out")
				publishText(t, "old", appending(path), "old")
				theirFiles{"same": "1", "replaced \xff": "1", "deleted": "1", "day=1/a": "1"}.put(t, path)
				changes := theirFiles{"replaced \xff": "2", "deleted": "", "day=1": "", "day=2/a": "2"}
				finish(t, path, dieAfterSwap(t, path, m, func() { changes.put(t, path) }))
				changes.want(t, path)
				theirFiles{"same": "1", "part-00000-old.txt": "old", "part-00001-dead.txt": "dead"}.want(t, path)
				SweepOutput(path)
				wantAlone(t, path, "out")
			})
		})
	}
}

func TestChangesAfterTheSwapWin(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		theirFiles{"a": "1", "b": "1", "c": "1", "d": "1", "edited": "1", "growing": "1"}.put(t, path)
		page := manifest.PageName("1")
		dieAfterSwap(t, path, &hookfs.Mortal{Fsys: vfs.OS{}}, func() {
			theirFiles{"a": "2", "b": "2", "c": "", "e": "2", "edited": "2", page: "2"}.put(t, path)
			must(t, os.Rename(path+"/growing", path+"/renamed"))
		})
		later := theirFiles{"a": "3", "b": "", "c": "3", "d": "", "e": "3"}
		later.put(t, path)
		future := time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)
		for _, file := range []string{path + "/edited", path + "/growing"} {
			must(t, errors.Join(os.WriteFile(file, []byte("3"), 0o666), os.Chtimes(file, future, future)))
		}
		must(t, Revoke("dead", appending(path)))
		later.want(t, path)
		theirFiles{"edited": "3", "growing": "", "renamed": "3", page: ""}.want(t, path)
	})
}

// The files that a clean-up or a user removes from the staging directory stay in the output.
func TestRemovalOfStagingIsNotMerged(t *testing.T) {
	for _, cleanUp := range []bool{true, false} {
		withOutput(t, func(t *testing.T, path string) {
			theirFiles{"theirs": "1"}.put(t, path)
			dieAfterSwap(t, path, &hookfs.Mortal{Fsys: vfs.OS{}}, func() {})
			deleted := theirFiles{"theirs": ""}
			deleted.put(t, path)
			s := processStaging(path, "dead")
			old, err := s.swappedOut()
			must(t, err)
			if cleanUp {
				must(t, s.rescueLateFiles())
			}
			must(t, os.Remove(old[0]+"/part-00000-old.txt"))
			must(t, errors.Join(s.mergeLateFiles(old[0], cleanUp), s.remove()))
			deleted.want(t, path)
			wantRuns(t, path, "old", "dead")
		})
	}
}

func TestFileDeletedBeforeItsLink(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		theirFiles{"theirs": "1"}.put(t, path)
		o, parts := beginRun(t, path, "job", nil)
		hookfs.Use(t, hookfs.Before(hookfs.OpLink, func(hookfs.Call) { theirFiles{"theirs": ""}.put(t, path) }))
		must(t, o.Publish(parts))
		wantRuns(t, path, "old", "job")
	})
}
