package storage

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"

	"fletch/internal/sys/audience"
	"fletch/internal/sys/vfs"
)

// diskFile is a PartFile in a file system.
type diskFile struct{ vfs.File }

// createFile makes a new file. An existing one is an error. models are those of audience.Create.
func createFile(path string, models ...string) (diskFile, error) {
	f, err := audience.Create(path, os.O_WRONLY, models)
	return diskFile{f}, err
}

// writeFile makes a new file with a content, and syncs it to the drive.
func writeFile(path string, content []byte) error {
	f, err := createFile(path)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}

// Sync leaves the file in the drive's cache, which is flushed before the commit point.
func (f diskFile) Sync() error { return vfs.SyncToDrive(f.File) }

func (f diskFile) Remove() error {
	if err := vfs.Remove(f.Name()); !isMissing(err) && !isGone(err) {
		return err
	}
	return nil
}

// isTaken reports whether something has a name. The error means that the file system could not tell.
func isTaken(path string) (bool, error) {
	_, err := vfs.Lstat(path)
	if isMissing(err) {
		return false, nil
	}
	return err == nil, err
}

// isUnseen reports whether err says that a name is missing, or is hidden from this user.
func isUnseen(err error) bool { return isMissing(err) || errors.Is(err, os.ErrPermission) }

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
	if taken, err := isTaken(to); err != nil {
		return err
	} else if taken {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: unix.EEXIST}
	}
	return vfs.Rename(from, to, vfs.Replace)
}
