//go:build darwin || (linux && fletch_posix)

package platform

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// DescriptorPath returns a path by which the system reaches an open file, whatever has become of its name. ok is false
// if the system has no such paths.
func DescriptorPath(uintptr) (path string, ok bool) { return "", false }

// Access returns an error unless this user has the permissions in mode for a path, which is relative to dir.
func Access(dir int, path string, mode uint32) error {
	return unix.Faccessat(dir, path, mode, unix.AT_EACCESS)
}

// IsMountRoot reports whether a path is the root of a mount, if that is known. flags are those of fstatat.
func IsMountRoot(path string, flags int) (is, known bool) {
	var file, parent unix.Stat_t
	above := filepath.Join(path, "..")
	known = unix.Fstatat(unix.AT_FDCWD, path, &file, flags) == nil && unix.Stat(above, &parent) == nil
	return known && (file.Dev != parent.Dev || file.Ino == parent.Ino), known
}

// Revalidate makes a network file system ask its server about an open file, if the system has a call for that.
func Revalidate(uintptr) {}

// Mounts returns the table of mounted file systems, in the format of fstab.
func Mounts(Proc) ([]byte, error) { return nil, errors.ErrUnsupported }

// AccessList returns a file's access control list, if it has one of POSIX's. Otherwise it returns an empty string.
func AccessList(string) string { return "" }

// SetAccessList gives a file a result of AccessList.
func SetAccessList(_, _ string) error { return nil }

// CopyAccessLists gives a directory the access control lists of another one, if the system has POSIX's lists.
func CopyAccessLists(_, _ string) error { return nil }

// HasMarks says whether Mark works. It needs a second kind of lock that ignores those of flock. On macOS, the locks of
// fcntl and flock conflict, so a mark would fail exactly when it is needed.
const HasMarks = false

// Mark takes a shared lock on an open file that is independent of flock, if the file system has such locks.
func Mark(uintptr) {}

// Marked reports whether another open file has a mark.
func Marked(uintptr) bool { return false }

// HasWriter reports whether a process is known to have an open file open for writing.
func HasWriter(uintptr) bool { return false }

// Allocate gives a file that ends at offset so many more bytes, with room for them on the disk.
func Allocate(f *os.File, offset, bytes int64) error {
	zeros := make([]byte, min(bytes, 1<<20))
	for end := offset + bytes; offset < end; offset += int64(len(zeros)) {
		if _, err := f.WriteAt(zeros[:min(int64(len(zeros)), end-offset)], offset); err != nil {
			return err
		}
	}
	return nil
}

// PunchHole frees the disk space of a part of a file, which then reads as zeros.
func PunchHole(_ *os.File, _, _ int64) error { return errors.ErrUnsupported }

// StartWriting lets the disk begin to write a file, so that a later sync waits less.
func StartWriting(*os.File) {}

// MemoryFile returns a new file in memory, without a path.
func MemoryFile(string) (*os.File, error) { return nil, errors.ErrUnsupported }

func inMemory(*unix.Statfs_t) bool { return false }
