package local

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"fletch/fault"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/sys/vfs"
)

// lockCheckpoints keeps other processes of this machine out of the job's checkpoint directory, because each would remove the other's pieces.
// Where it can't lock, such as in a store, the jobs still have correct results, but one of them fails.
func (p *prepared) lockCheckpoints() (unlock func(), _ error) {
	c := p.graph.Checkpoints
	if c == nil || !filepath.IsAbs(c.Dir) || p.graph.Exclusive() || p.config.tookOver { // then the lease does that
		return func() {}, nil
	}
	_, missing := vfs.Stat(c.Dir)
	vfs.MkdirAll(c.Dir, 0o777) //nolint:errcheck // the begin step explains why it can't be made
	dir, err := vfs.OpenFile(c.Dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return func() {}, nil //nolint:nilerr // likewise
	}
	if locked, err := dir.TryLock(); !locked && err == nil {
		return nil, errors.Join(fault.Permanentf(
			"another job is running, and keeps its checkpoints in %s: wait for it, or choose another directory (--checkpoints)", c.Dir), dir.Close())
	}
	return func() {
		if missing != nil {
			vfs.Rmdir(c.Dir) //nolint:errcheck // it is empty only if the job has not begun
		}
		dir.Unlock() //nolint:errcheck // it fails on a file system without locks
		dir.Close()  //nolint:errcheck // nothing was written
	}, nil
}

// tempDir makes a directory for intermediate data, which release removes.
func (p *prepared) tempDir() (dir string, release func() error, err error) {
	if dir, release, err = tempdir.New(p.config.TempDir); err != nil {
		err = fmt.Errorf("%w: choose another directory for intermediate data (--tmp)", err)
	}
	return dir, release, err
}

// logLeftovers logs intermediate data that could not be removed. That does not change the job's result.
func (p *prepared) logLeftovers(dir string, err error) {
	if err != nil {
		p.config.Log.Warn("could not remove all intermediate data", "dir", dir, "error", err)
	}
}
