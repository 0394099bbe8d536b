// Package localfs has what reading and publishing both need of a mounted file system: what its errors mean, the stamps
// of files, timeouts, and ways past the caches of NFS and FUSE. It knows paths, not inputs or outputs.
package localfs

import (
	"errors"
	"hash/crc32"
	"os"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/sys/audience"
	"fletch/internal/base/sys/vfs"
)

// File is a partfile.File in a file system.
type File struct{ vfs.File }

// Create makes a new file. An existing one is an error. models are those of audience.Create.
func Create(path string, models ...string) (File, error) {
	f, err := audience.Create(path, os.O_WRONLY, models)
	return File{f}, err
}

// WriteFile makes a new file with a content, and syncs it to the drive.
func WriteFile(path string, content []byte) error {
	f, err := Create(path)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Sync(), f.Close())
}

// Sync leaves the file in the drive's cache, which is flushed before the commit point.
func (f File) Sync() error { return vfs.SyncToDrive(f.File) }

// Remove removes the closed file. A missing one is not an error.
func (f File) Remove() error {
	if err := vfs.Remove(f.Name()); !IsMissing(err) && !IsGone(err) {
		return err
	}
	return nil
}

// IsTaken reports whether something has a name. The error means that the file system could not tell.
func IsTaken(path string) (bool, error) {
	_, err := vfs.Lstat(path)
	if IsMissing(err) {
		return false, nil
	}
	return err == nil, err
}

// RenameNoReplace renames a directory unless the new name is taken. Some network and FUSE file systems can't guarantee
// that. On these it checks the name first and renames then. The worst that can happen is that it replaces an empty
// directory that appears in between.
func RenameNoReplace(from, to string) error {
	err := vfs.Rename(from, to, vfs.NoReplace)
	if errors.Is(err, errors.ErrUnsupported) {
		return RenameIfAbsent(from, to)
	}
	return err
}

// RenameIfAbsent is the fallback of RenameNoReplace.
func RenameIfAbsent(from, to string) error {
	if taken, err := IsTaken(to); err != nil {
		return err
	} else if taken {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: unix.EEXIST}
	}
	return vfs.Rename(from, to, vfs.Replace)
}

// CopyPermissions gives a new directory the mode and the group of the one that it replaces.
func CopyPermissions(from, to string) error {
	err := vfs.CopyPermissions(from, to)
	if errors.Is(err, vfs.ErrGroup) {
		return fault.Permanentf("the new directory can't have the group of the old one, so others could lose access: "+
			"remove the old one first: %w", err)
	}
	return err
}

// Castagnoli is the table for the checksums of parts and stamps.
var Castagnoli = crc32.MakeTable(crc32.Castagnoli)
