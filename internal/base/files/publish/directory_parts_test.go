package publish

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs/hookfs"
)

// writeDirectories writes a part with a file for each directory.
func writeDirectories(t *testing.T, o Output, attempt string, partition int, directories ...string) plan.Part {
	t.Helper()
	d := NewDirectoryParts(o, attempt, partition)
	for _, dir := range directories {
		w, err := d.Create(".")
		must(t, err)
		_, err = w.Write([]byte(dir))
		must(t, err)
		must(t, d.Add(dir, w))
	}
	p, err := d.Commit()
	must(t, err)
	return p
}

func wantDirectories(t *testing.T, path string, directories ...string) {
	t.Helper()
	m, err := readManifest(path)
	must(t, err)
	for i, dir := range directories {
		name := fmt.Sprintf("%s/part-%05d.txt", dir, i)
		if text, err := os.ReadFile(filepath.Join(path, name)); err != nil || string(text) != dir || m.Parts[i].Name != name {
			t.Errorf("%s has %q, %v", name, text, err)
		}
	}
	if len(m.Parts) != len(directories) {
		t.Errorf("there are %d parts, want %d", len(m.Parts), len(directories))
	}
}

func TestDirectoriesAfterDeath(t *testing.T) {
	hookfs.Deaths(t, func(t *testing.T, m *hookfs.Mortal) {
		path := filepath.Join(t.TempDir(), "out")
		must(t, Stage("job-1", at(path)))
		o, err := JoinOutput("job-1", at(path))
		must(t, err)
		parts := []plan.Part{writeDirectories(t, o, "a", 0, "x=1/y=1", "x=2/y=1"), writeDirectories(t, o, "b", 1, "x=1/y=2"), writeDirectories(t, o, "a", 2)}
		writeDirectories(t, o, "loser", 1, "x=1/y=2")
		first, err := AdoptOutput("job-1", at(path))
		must(t, err)
		if err := publishAs(m, first, parts); err != nil && !errors.Is(err, hookfs.ErrDied) {
			t.Fatalf("published with %v", err)
		}
		second, err := AdoptOutput("job-1", at(path))
		must(t, err)
		for range 2 { // the lists are gone the second time
			must(t, second.Publish(parts))
			wantDirectories(t, path, "x=1/y=1", "x=2/y=1", "x=1/y=2")
			wantAlone(t, path, "out")
		}
	})
}

func TestDirectoriesAreChecked(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	o, err := NewOutput("job-1", at(path))
	must(t, err)
	defer o.Abort()
	list := filepath.Join(o.(*dirOutput).staging.dir, "a.00000")
	part := writeDirectories(t, o, "a", 0, "../escape")
	faulttest.Want(t, o.Publish([]plan.Part{part}), fault.Permanent, `"../escape"`, "not a part of an output")
	must(t, os.WriteFile(list, nil, 0o666))
	faulttest.Want(t, o.Publish([]plan.Part{part}), fault.Permanent, list, "checksum")
}

func TestDiscardedDirectories(t *testing.T) {
	o, err := NewOutput("job-1", at(filepath.Join(t.TempDir(), "out")))
	must(t, err)
	defer o.Abort()
	d := NewDirectoryParts(o, "a", 0)
	w, err := d.Create(".")
	must(t, err)
	must(t, d.Add("x=1", w))
	_, err = d.Commit()
	must(t, err)
	must(t, d.Discard())
	if left, err := os.ReadDir(o.(*dirOutput).staging.dir); err != nil || len(left) != 1 { // its lock
		t.Errorf("left are %v, %v", left, err)
	}
}

func TestTooManyDirectories(t *testing.T) {
	o, err := NewOutput("job-1", plan.Location{Path: "mem:" + t.Name()})
	must(t, err)
	d := NewDirectoryParts(o, "a", 0)
	d.created = plan.MaxFiles - 2 // each file allocates a large buffer
	for range 2 {
		w, err := d.Create(".")
		must(t, err)
		must(t, d.Add("x=1", w))
	}
	_, err = d.Create(".")
	faulttest.Want(t, err, fault.Permanent, "more than 10000 files", "fewer values")
}

// TestNothingAppended publishes an output without files twice, as two masters may do.
func TestNothingAppended(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loc := at(filepath.Join(t.TempDir(), "out"))
		loc.Mode, loc.By = plan.Append, []string{"x"}
		for i, directories := range [][]string{{"x=1"}, nil} {
			job := fmt.Sprint("job-", i)
			must(t, Stage(job, loc))
			o, err := JoinOutput(job, loc)
			must(t, err)
			part := writeDirectories(t, o, "a", 0, directories...)
			if part.Count() != len(directories) {
				t.Errorf("%d files, want %d", part.Count(), len(directories))
			}
			for range 2 {
				o, err := AdoptOutput(job, loc)
				must(t, err)
				must(t, o.Publish([]plan.Part{part}))
				if m, err := readManifest(loc.Path); err != nil || len(m.Parts) != 1 || m.Job != job {
					t.Errorf("after %s: %+v, %v", job, m, err)
				}
			}
		}
	})
}

// A publisher of an empty result stalls until a later job has replaced the output, and a late begin has staged the job again.
func TestStalePublisherOfNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loc := replacing(filepath.Join(t.TempDir(), "out"))
		publishText(t, "job-0", loc, "old")
		must(t, Stage("job-1", loc))
		attempt, err := JoinOutput("job-1", loc)
		must(t, err)
		parts := []plan.Part{writeDirectories(t, attempt, "a", 0), writeDirectories(t, attempt, "a", 1)}
		o, err := AdoptOutput("job-1", loc)
		must(t, err)
		stale := o.(*adoptedOutput)
		must(t, stale.Abort())
		publishText(t, "job-2", loc, "later")
		must(t, Stage("job-1", loc))
		if stale.makeVisible(parts, nil) == nil {
			t.Error("the aborted job is published")
		}
		wantParts(t, kinds[0], loc.Path, "later")
	})
}

// A part without files need not have a list.
func TestEmptyResultWithoutList(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	o, err := NewOutput("job-1", at(path))
	must(t, err)
	must(t, o.Publish([]plan.Part{{Name: partfile.Name("a", 0) + plan.ListMark}}))
	wantDirectories(t, path)
}
