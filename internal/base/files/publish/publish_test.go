package publish

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// TestErrorsSayWhatIsPublished breaks the disk at each step of publishing, in one process and in a master.
func TestErrorsSayWhatIsPublished(t *testing.T) {
	for name, loc := range map[string]func(string) plan.Location{"create": at, "replace": replacing, "append": appending} {
		for _, shared := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, shared %t", name, shared), func(t *testing.T) {
				hookfs.DeathsOn(t, vfs.OS{}, func(t *testing.T, m *hookfs.Mortal) {
					path := filepath.Join(t.TempDir(), "out")
					if name != "create" {
						must(t, os.Mkdir(path, 0o777))
						must(t, errors.Join(os.WriteFile(path+"/part-00000.txt", nil, 0o666), os.WriteFile(path+"/"+manifest.Name, nil, 0o666)))
					}
					o, parts := withPart(t, loc(path), shared)
					err := publishAs(m, o, parts)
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

// withPart returns an output with a committed part.
func withPart(t *testing.T, loc plan.Location, shared bool) (Output, []plan.Part) {
	open := NewOutput
	if shared {
		open = openShared
	}
	o, err := open("job-1", loc)
	must(t, err)
	return o, []plan.Part{writePart(t, o, "a", 0, "new")}
}

// TestReplacedAfterPublishing lets a master repeat the work of another one, after a second job has replaced the output.
func TestReplacedAfterPublishing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path, parts := staged(t)
		o, err := AdoptOutput("job-1", at(path))
		must(t, err)
		must(t, o.Publish(parts))
		publishText(t, "job-2", replacing(path), "next")
		if err := o.Publish(parts); !errors.Is(err, ErrMaybePublished) {
			t.Errorf("published again with %v", err)
		}
	})
}

// withImmovableLateFile adds late.txt to an output just before it is swapped, and refuses to move that file.
func withImmovableLateFile(t *testing.T, path string) vfs.FS {
	adding := hookfs.BeforeSwap(path, func() { must(t, os.WriteFile(filepath.Join(path, "late.txt"), nil, 0o666)) })
	return hookfs.New(adding, hookfs.OpRenameNoReplace, func(c hookfs.Call) error {
		if filepath.Base(c.Path) == "late.txt" {
			return hookfs.ErrDied
		}
		return c.Perform()
	})
}

// TestLateFilesAreKept can't move a file that another program adds just before an output is swapped.
func TestLateFilesAreKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	publishText(t, "job-0", at(path), "old")
	hookfs.Use(t, withImmovableLateFile(t, path))
	o, err := newDirOutput("job-1", appending(path))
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
	synctest.Test(t, func(t *testing.T) {
		for _, renames := range []bool{true, false} {
			path := filepath.Join(t.TempDir(), "out")
			publishText(t, "job-0", at(path), "old")
			broken := withImmovableLateFile(t, path)
			if !renames {
				broken = hookfs.Failing(broken, hookfs.OpRenameNoReplace, hookfs.ErrDied)
			}
			must(t, Stage("job-1", appending(path)))
			executor, err := JoinOutput("job-1", appending(path))
			must(t, err)
			parts := []plan.Part{writePart(t, executor, "a", 0, "new")}
			unused := filepath.Join(StagingDirectory("job-1", path), swapName+localfs.RandomHex()) // a master has died while it assembled this
			must(t, errors.Join(os.Mkdir(unused, 0o777), os.WriteFile(unused+"/twice.txt", nil, 0o666)))
			for try, fsys := range []vfs.FS{broken, broken, vfs.OS{}} {
				hookfs.Use(t, fsys)
				o, err := AdoptOutput("job-1", appending(path))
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
	})
}
