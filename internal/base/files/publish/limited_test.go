package publish

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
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
	temp, release, err := tempdir.New(filepath.Dir(path))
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

// Some file systems can't rename a directory while a file in it is open.
func TestStagingWithoutRenamesOfOpenFiles(t *testing.T) {
	parent := t.TempDir()
	path := filepath.Join(parent, "out")
	hookfs.Use(t, hookfs.New(vfs.OS{}, hookfs.OpRenameNoReplace, func(c hookfs.Call) error {
		if exists(filepath.Join(c.From, tempdir.LockName)) {
			return &os.LinkError{Op: "rename", Old: c.From, New: c.Path, Err: unix.EBUSY}
		}
		return c.Perform()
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
