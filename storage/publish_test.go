package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/engine/plan"
)

// TestErrorsSayWhatIsPublished breaks the disk at each step of publishing, in one process and in a master.
func TestErrorsSayWhatIsPublished(t *testing.T) {
	for name, loc := range map[string]func(string) plan.Location{"create": at, "replace": replacing, "append": appending} {
		for _, shared := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, shared %t", name, shared), func(t *testing.T) {
				t.Parallel()
				fast := systemDisk
				fast.syncDir, fast.listed = func(string) error { return nil }, func() {}
				deathsOn(t, map[string]disk{"": fast}, func(t *testing.T, d disk, m *mortal) {
					path := filepath.Join(t.TempDir(), "out")
					if name != "create" {
						must(t, os.Mkdir(path, 0o777))
						must(t, errors.Join(os.WriteFile(path+"/part-00000.txt", nil, 0o666), os.WriteFile(path+"/"+manifestName, nil, 0o666)))
					}
					o, parts := committedOn(t, loc(path), shared, d, m)
					err := o.Publish(parts)
					found, unread := readManifest(path)
					must(t, unread)
					if published := found.Job == "job-1"; published != (err == nil || errors.Is(err, ErrPublished)) || errors.Is(err, ErrMaybePublished) {
						t.Errorf("published: %t, but the error is %v", published, err)
					}
					o.Abort()
				})
			})
		}
	}
}

// committedOn returns an output with a committed part. Its disk fails from now on as m says.
func committedOn(t *testing.T, loc plan.Location, shared bool, d disk, m *mortal) (Output, []plan.Part) {
	if !shared {
		o, err := newDirOutput("job-1", loc, d)
		must(t, err)
		parts := []plan.Part{writePart(t, o, "a", 0, "new")}
		o.disk = m.disk(d)
		return o, parts
	}
	must(t, stage("job-1", loc, d))
	executor, err := joinOutput("job-1", loc, d)
	must(t, err)
	o, err := adoptOutput("job-1", loc, m.disk(d))
	must(t, err)
	return o, []plan.Part{writePart(t, executor, "a", 0, "new")}
}

// TestReplacedAfterPublishing lets a master repeat the work of another one, after a second job has replaced the output.
func TestReplacedAfterPublishing(t *testing.T) {
	path, parts := staged(t)
	o, err := AdoptOutput("job-1", at(path))
	must(t, err)
	must(t, o.Publish(parts))
	publish(t, "job-2", replacing(path), "next")
	if err := o.Publish(parts); !errors.Is(err, ErrMaybePublished) {
		t.Errorf("published again with %v", err)
	}
}

// TestLateFilesAreKept can't link a file that another program adds just before an output is swapped.
func TestLateFilesAreKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	publish(t, "job-0", at(path), "old")
	d := systemDisk
	d.exchange = func(a, b string) error {
		if b == path {
			must(t, os.WriteFile(filepath.Join(path, "late.txt"), nil, 0o666))
		}
		return systemDisk.exchange(a, b)
	}
	d.link = func(from, to string) error {
		if filepath.Base(to) == "late.txt" {
			return errDied
		}
		return os.Link(from, to)
	}
	o, err := newDirOutput("job-1", appending(path), d)
	must(t, err)
	err = o.Publish([]plan.Part{writePart(t, o, "a", 0, "new")})
	must(t, o.Abort())
	kept := filepath.Join(filepath.Dir(path), ".out.before-job-1")
	if !errors.Is(err, ErrPublished) || !strings.Contains(err.Error(), kept) || !exists(filepath.Join(kept, "late.txt")) {
		t.Errorf("published with %v", err)
	}
}

// TestLateFilesAfterRetry lets the disk fail just after the swap, and recover before a master tries again.
func TestLateFilesAfterRetry(t *testing.T) {
	for _, renames := range []bool{true, false} {
		path := filepath.Join(t.TempDir(), "out")
		publish(t, "job-0", at(path), "old")
		broken := systemDisk
		broken.exchange = func(a, b string) error {
			must(t, os.WriteFile(filepath.Join(path, "late.txt"), nil, 0o666))
			return systemDisk.exchange(a, b)
		}
		broken.link = func(from, to string) error {
			if filepath.Base(to) == "late.txt" {
				return errDied
			}
			return os.Link(from, to)
		}
		if !renames {
			broken.renameNoReplace = func(string, string) error { return errDied }
		}
		must(t, Stage("job-1", appending(path)))
		executor, err := JoinOutput("job-1", appending(path))
		must(t, err)
		parts := []plan.Part{writePart(t, executor, "a", 0, "new")}
		unused := filepath.Join(StagingDirectory("job-1", path), swapName+randomHex()) // a master has died while it assembled this
		must(t, errors.Join(os.Mkdir(unused, 0o777), os.WriteFile(unused+"/twice.txt", nil, 0o666)))
		for try, d := range []disk{broken, broken, systemDisk} {
			o, err := adoptOutput("job-1", appending(path), d)
			must(t, err)
			if err := o.Publish(parts); errors.Is(err, ErrPublished) != (try < 2) || try == 2 && err != nil {
				t.Errorf("renames %t, try %d: %v", renames, try, err)
			}
		}
		beside, err := os.ReadDir(filepath.Dir(path))
		if late, twice := exists(path+"/late.txt"), exists(path+"/twice.txt"); !late || twice || len(beside) != 1 || err != nil {
			t.Errorf("renames %t: has the late file: %t, an unpublished one: %t; there is %v, %v", renames, late, twice, beside, err)
		}
	}
}
