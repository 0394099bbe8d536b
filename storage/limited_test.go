package storage

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/plan"
	"fletch/internal/sys/disktest"
	"fletch/internal/sys/vfs"
)

// Outputs are published as a whole, and nothing remains, also on file systems and kernels that lack features of most
// machines.
func TestLesserFileSystems(t *testing.T) {
	type system func(t *testing.T, f func())
	refusing := func(errno unix.Errno, calls ...uint32) system {
		return func(t *testing.T, f func()) { disktest.Refusing(t, errno, calls, f) }
	}
	withoutDirSync := func(errno unix.Errno) system {
		return func(t *testing.T, f func()) { disktest.WithoutDirSync(t, errno, f) }
	}
	for name, on := range map[string]system{
		"NFS":                       disktest.OnNFS,
		"no lock daemon":            refusing(unix.ENOLCK, unix.SYS_FLOCK),
		"no locks":                  refusing(unix.EOPNOTSUPP, unix.SYS_FLOCK),
		"no fsync of directories":   withoutDirSync(unix.EINVAL),
		"none and ENOTSUP":          withoutDirSync(unix.ENOTSUP),
		"renames that replace":      refusing(unix.EINVAL, unix.SYS_RENAMEAT2),
		"a container's old seccomp": refusing(unix.EPERM, unix.SYS_RENAMEAT2),
		"no hard links":             refusing(unix.EPERM, unix.SYS_LINKAT),
		"hard links in one folder":  refusing(unix.EXDEV, unix.SYS_LINKAT),
		"too many hard links":       refusing(unix.EMLINK, unix.SYS_LINKAT),
	} {
		t.Run(name, func(t *testing.T) {
			parent := t.TempDir()
			lockNewDir, shared := filepath.Join(parent, "own"), filepath.Join(parent, "shared")
			var err error
			on(t, func() { err = errors.Join(publishOwn(lockNewDir), publishShared(shared)) })
			must(t, err)
			wantParts(t, kinds[0], lockNewDir, "mine")
			wantParts(t, kinds[0], shared, "ours")
			if left, err := os.ReadDir(parent); err != nil || len(left) != 2 {
				t.Errorf("there are %v, %v", left, err)
			}
		})
	}
}

// publishOwn does what a job in one process does.
func publishOwn(path string) error {
	temp, release, err := TempDir(filepath.Dir(path))
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(temp, "spilled"), []byte("data"), 0o600); err != nil {
		return err
	}
	o, err := NewOutput("job-1", plan.Location{Path: path, Suffix: ".txt"})
	if err != nil {
		return err
	}
	part, err := commitPart(o, "mine")
	return errors.Join(err, o.Publish([]plan.Part{part}), o.Abort(), release())
}

// publishShared does what the processes of a cluster do.
func publishShared(path string) error {
	loc := plan.Location{Path: path, Suffix: ".txt"}
	if err := Stage("job-1", loc); err != nil {
		return err
	}
	executor, err := JoinOutput("job-1", loc)
	if err != nil {
		return err
	}
	part, err := commitPart(executor, "ours")
	if err != nil {
		return err
	}
	master, err := AdoptOutput("job-1", loc)
	if err != nil {
		return err
	}
	return errors.Join(master.Publish([]plan.Part{part}), master.Abort())
}

func commitPart(o Output, text string) (plan.Part, error) {
	w, err := o.Create("a", 0)
	if err != nil {
		return plan.Part{}, err
	}
	if _, err := w.Write([]byte(text)); err != nil {
		return plan.Part{}, err
	}
	return w.Commit()
}

// A directory that its owner could not lock is not removed by a process whose kernel has locks.
func TestUnlockedDirectoryIsNotSwept(t *testing.T) {
	parent := t.TempDir()
	var dir string
	var release func() error
	var err error
	disktest.Refusing(t, unix.ENOLCK, []uint32{unix.SYS_FLOCK}, func() { dir, release, err = TempDir(parent) })
	must(t, err)
	SweepTemp(parent)
	if !exists(dir) {
		t.Error("the directory of a living process was swept")
	}
	must(t, release())
	if exists(dir) {
		t.Error("the directory was not removed")
	}
}

// Some file systems can't rename a directory while a file in it is open.
func TestStagingWithoutRenamesOfOpenFiles(t *testing.T) {
	parent := t.TempDir()
	path := filepath.Join(parent, "out")
	use(t, hook(vfs.OS{}, opRenameNoReplace, func(c call) error {
		if exists(filepath.Join(c.from, lockName)) {
			return &os.LinkError{Op: "rename", Old: c.from, New: c.path, Err: unix.EBUSY}
		}
		return c.perform()
	}))
	loc := plan.Location{Path: path, Suffix: ".txt"}
	o, err := newDirOutput("job-1", loc)
	must(t, err)
	if _, err := newDirOutput("job-1", loc); err == nil {
		t.Error("one job has begun an output twice")
	}
	must(t, o.Publish([]plan.Part{writePart(t, o, "a", 0, "zero")}))
	wantParts(t, kinds[0], path, "zero")
	if left, err := os.ReadDir(parent); err != nil || len(left) != 1 {
		t.Errorf("there are %v, %v", left, err)
	}
}

// A directory that can't be renamed before its removal is removed nevertheless.
func TestSweepsWithoutRenames(t *testing.T) {
	parent := t.TempDir()
	dir, _, err := TempDir(parent)
	must(t, err)
	must(t, os.WriteFile(dir+deadSuffix, nil, 0o600)) // a directory can't replace it
	must(t, heldIn(t, dir).Close())
	SweepTemp(parent)
	if exists(dir) {
		t.Error("the directory of a dead process is still there")
	}
}

// heldIn returns the lock that this process holds in a directory.
func heldIn(t *testing.T, dir string) *os.File {
	t.Helper()
	for key := range locks.Range {
		lock := key.(vfs.OSFile).File
		if filepath.Dir(lock.Name()) == dir {
			return lock
		}
	}
	t.Fatalf("nobody holds %s", dir)
	return nil
}

// TestHalfRemoved has a process die while it removes a directory whose lock file is already gone.
func TestHalfRemoved(t *testing.T) {
	parent := t.TempDir()
	dir, release, err := TempDir(parent)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "data"), nil, 0o600))
	disktest.Refusing(t, unix.EIO, []uint32{unix.SYS_UNLINKAT}, func() { err = release() })
	if !errors.Is(err, unix.EIO) {
		t.Errorf("error %v", err)
	}
	locks, err := filepath.Glob(filepath.Join(parent, "*", lockName))
	if err != nil || len(locks) != 1 {
		t.Fatalf("there are the lock files %v, %v", locks, err)
	}
	must(t, os.Remove(locks[0]))
	SweepTemp(parent)
	if left, err := os.ReadDir(parent); err != nil || len(left) > 0 {
		t.Errorf("left are %v, %v", left, err)
	}
}
