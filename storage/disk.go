package storage

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/durable"
	"fletch/internal/vfs"
)

// disk holds the operations of an output that may fail on a full or broken disk, or during which a process may die. Tests
// replace them.
type disk struct {
	create          func(path string) (PartFile, error) // makes a new file; an existing one is an error
	mkdir           func(path string) error
	link            func(from, to string) error
	rename          func(from, to string) error // replaces an existing file or empty directory
	renameNoReplace func(from, to string) error
	exchange        func(a, b string) error // swaps two directories atomically
	syncDir         func(path string) error
	remove          func(path string) error      // removes a directory with its content
	tryLock         func(vfs.File) (bool, error) // also succeeds if this file has the lock already
	listed          func()                       // waits for readers to finish listing a replaced directory
}

// listTime is how long a reader may take to list a directory after it was replaced. Then its files are removed one by one,
// and the reader would see only some of them.
const listTime = 200 * time.Millisecond

var systemDisk = disk{
	create: func(path string) (PartFile, error) {
		f, err := vfs.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o666)
		if err != nil {
			return nil, err
		}
		return diskFile{f}, nil
	},
	mkdir:           func(path string) error { return vfs.Mkdir(path, 0o777) },
	link:            vfs.Link,
	rename:          func(from, to string) error { return vfs.Rename(from, to, vfs.Replace) },
	renameNoReplace: renameNoReplace,
	exchange:        func(a, b string) error { return vfs.Rename(a, b, vfs.Exchange) },
	syncDir:         durable.SyncDir,
	remove:          vfs.RemoveAll,
	tryLock:         vfs.File.TryLock,
	listed:          func() { time.Sleep(listTime) },
}

type diskFile struct{ vfs.File }

func (f diskFile) Remove() error {
	if err := vfs.Remove(f.Name()); err != nil && !isMissing(err) {
		return err
	}
	return nil
}

// renameNoReplace renames a directory unless the new name is taken. Some network and FUSE file systems can't guarantee
// that. On these it checks the name first and renames then. The worst that can happen is that it replaces an empty
// directory that appears in between.
func renameNoReplace(from, to string) error {
	err := vfs.Rename(from, to, vfs.NoReplace)
	if errors.Is(err, errors.ErrUnsupported) {
		return renameIfAbsent(from, to)
	}
	return err
}

func renameIfAbsent(from, to string) error {
	if _, err := vfs.Lstat(to); err == nil {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: unix.EEXIST}
	}
	return vfs.Rename(from, to, vfs.Replace)
}
