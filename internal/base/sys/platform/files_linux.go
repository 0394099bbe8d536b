//go:build !fletch_posix

package platform

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// DescriptorPath returns the link in /proc.
func DescriptorPath(fd uintptr) (path string, ok bool) {
	return fmt.Sprintf("/proc/self/fd/%d", fd), true
}

// Access respects access control lists.
func Access(dir int, path string, mode uint32) error {
	err := unix.Faccessat2(dir, path, mode, unix.AT_EACCESS)
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) {
		// The kernel is older than Linux 5.8, or seccomp forbids the call. With a flag, unix.Faccessat would check only
		// the mode.
		return unix.Faccessat(dir, path, mode, 0)
	}
	return err
}

// IsMountRoot also knows bind mounts, but nothing before Linux 5.8.
func IsMountRoot(path string, flags int) (is, known bool) {
	var stat unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, flags, unix.STATX_BASIC_STATS, &stat) != nil {
		return false, false
	}
	return stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0, stat.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT != 0
}

// Revalidate calls statx with AT_STATX_FORCE_SYNC.
func Revalidate(fd uintptr) {
	const flags = unix.AT_EMPTY_PATH | unix.AT_STATX_FORCE_SYNC
	unix.Statx(int(fd), "", flags, unix.STATX_BASIC_STATS, new(unix.Statx_t)) //nolint:errcheck // so would the next call
}

// Mounts reads the table in /proc.
func Mounts(proc Proc) ([]byte, error) { return proc.ReadFile("/proc/self/mounts") }

const accessName, defaultName = "system.posix_acl_access", "system.posix_acl_default"

// AccessList returns the extended attribute with the list.
func AccessList(path string) string { return attribute(path, accessName) }

// SetAccessList sets or removes that attribute.
func SetAccessList(path, list string) error { return setAttribute(path, accessName, list) }

// CopyAccessLists copies the directory's own list, and the one for new files in it. It removes those that the new
// directory has only inherited.
func CopyAccessLists(from, to string) error {
	return errors.Join(SetAccessList(to, AccessList(from)), setAttribute(to, defaultName, attribute(from, defaultName)))
}

// attribute returns an empty string if there is none.
func attribute(path, name string) string {
	value := make([]byte, 64<<10)
	n, err := unix.Getxattr(path, name, value)
	if err != nil {
		return ""
	}
	return string(value[:n])
}

func setAttribute(path, name, value string) error {
	switch value {
	case attribute(path, name):
		return nil
	case "":
		return unix.Removexattr(path, name)
	}
	return unix.Setxattr(path, name, []byte(value), 0)
}

// HasMarks is true, because the locks of fcntl are independent of those of flock.
const HasMarks = true

// Mark takes a read lock with fcntl.
func Mark(fd uintptr) {
	unix.FcntlFlock(fd, unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_RDLCK}) //nolint:errcheck // it has no such locks
}

// Marked looks for such a lock.
func Marked(fd uintptr) bool {
	mark := unix.Flock_t{Type: unix.F_WRLCK}
	return unix.FcntlFlock(fd, unix.F_OFD_GETLK, &mark) == nil && mark.Type == unix.F_RDLCK
}

// HasWriter asks for a read lease, which Linux refuses on such a file. It tells only the file's owner and root, and
// network file systems also refuse leases for other reasons.
func HasWriter(fd uintptr) bool {
	var system unix.Statfs_t
	if unix.Fstatfs(int(fd), &system) != nil {
		return false
	}
	switch system.Type {
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC:
		return false
	}
	_, err := unix.FcntlInt(fd, unix.F_SETLEASE, unix.F_RDLCK)
	if err == nil {
		unix.FcntlInt(fd, unix.F_SETLEASE, unix.F_UNLCK) //nolint:errcheck // closing the file releases it too
	}
	return errors.Is(err, unix.EAGAIN)
}

// Allocate writes nothing.
func Allocate(f *os.File, offset, bytes int64) error {
	return unix.Fallocate(int(f.Fd()), 0, offset, bytes)
}

// PunchHole frees the page cache too.
func PunchHole(f *os.File, offset, bytes int64) error {
	return unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, bytes)
}

// StartWriting calls sync_file_range.
func StartWriting(f *os.File) {
	unix.SyncFileRange(int(f.Fd()), 0, 0, unix.SYNC_FILE_RANGE_WRITE) //nolint:errcheck // the sync reports errors
}

// MemoryFile returns a memfd.
func MemoryFile(name string) (*os.File, error) {
	fd, err := unix.MemfdCreate(name, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), name), nil
}

func inMemory(s *unix.Statfs_t) bool { return s.Type == unix.TMPFS_MAGIC || s.Type == unix.RAMFS_MAGIC }
