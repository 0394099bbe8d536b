package publish

import (
	"errors"
	"io/fs"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// unreadable is a file system that can't tell whether the files with a name exist.
func unreadable(name string) vfs.FS {
	return hookfs.New(vfs.OS{}, hookfs.OpLookUp, func(c hookfs.Call) error {
		if filepath.Base(c.Path) == name {
			return unix.EIO
		}
		return c.Perform()
	})
}

func wantIOError(t *testing.T, fsys vfs.FS, do func() error) {
	t.Helper()
	if err := hookfs.RunOn(fsys, do); !errors.Is(err, unix.EIO) {
		t.Errorf("got %v, want the I/O error", err)
	}
}

func TestCommitSurvivesFailedLookUps(t *testing.T) {
	for _, name := range []string{"part-00000-old.txt", leases.KeptName, manifest.Name, "out"} {
		t.Run(name, func(t *testing.T) {
			withOutput(t, func(t *testing.T, path string) {
				o, parts := beginRun(t, path, "new", nil)
				must(t, errors.Join(o.Keep(false), o.staging.lock.Unlock())) // its process dies
				commit := func() error {
					SweepOutput(path)
					finisher, err := AdoptOutput("new", namedRun(path, "new"))
					if err != nil {
						return err
					}
					return finisher.Publish(parts)
				}
				wantIOError(t, unreadable(name), commit)
				must(t, commit())
				wantRuns(t, path, "old", "new")
			})
		})
	}
}

func TestFailedLookUpPassesNoCheck(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		o, _ := beginRun(t, path, "new", nil)
		defer o.Abort()
		wantIOError(t, unreadable("out"), func() error { _, _, err := o.acquire(); return err })
		wantIOError(t, unreadable("out"), func() error { _, err := OpenLedger(t.Context(), o.loc); return err })
		wantIOError(t, unreadable(leases.ExpiredName), func() error { return o.staging.Evict("new") })
		wantIOError(t, unreadable(leases.ExpiredName), func() error { return o.Keep(true) })

		wantIOError(t, unreadable("b"), func() error { return localfs.RenameIfAbsent(path+"/a", path+"/b") })
	})
}

// The publisher of a visible commit may have died before its sync.
func TestFoundCommitIsSynced(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		loc := namedRun(path, "retry")
		loc.Update.Run = "old"
		o, err := newDirOutput("retry", loc)
		must(t, err)
		defer o.Abort()
		parts := []plan.Part{writePart(t, o, "a", 0, "again")}
		noSync := hookfs.New(vfs.OS{}, hookfs.OpSyncDir, func(c hookfs.Call) error {
			if c.Path == filepath.Dir(path) {
				return unix.EIO
			}
			return nil
		})
		wantIOError(t, noSync, func() error { return o.Publish(parts) })
		wantIOError(t, noSync, func() error { _, err := OpenLedger(t.Context(), loc); return err })
		wantIOError(t, noSync, func() error { _, err := PublishedBy(t.Context(), path, "old"); return err })
	})
}

func TestCommitIsFoundOnReadOnlyMount(t *testing.T) {
	withOutput(t, func(t *testing.T, path string) {
		readOnly := hookfs.New(vfs.OS{}, hookfs.OpSyncDir, func(hookfs.Call) error { return unix.EROFS })
		must(t, hookfs.RunOn(readOnly, func() error { _, err := PublishedBy(t.Context(), path, "old"); return err }))
	})
}

// staleMount is an NFS mount whose directories another machine has removed.
type staleMount struct{ vfs.OS }

func (staleMount) OpenFile(string, int, fs.FileMode) (vfs.File, error) { return nil, unix.ESTALE }

func TestStaleReservationHasNoHolder(t *testing.T) {
	hookfs.Use(t, staleMount{})
	if holder, err := new(staging).holder(); holder != "" || err != nil {
		t.Errorf("got %q, %v", holder, err)
	}
}
