package durable

import (
	"errors"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// RenameNoReplace renames a file or directory atomically, unless the new name is taken. The error matches
// errors.ErrUnsupported if the file system can't guarantee that.
func RenameNoReplace(from, to string) error {
	err := unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_NOREPLACE)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, unix.EINVAL), errors.Is(err, unix.EPERM): // seccomp returns EPERM
		err = errors.ErrUnsupported
	}
	return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
}

// IsLinkless reports whether the error of a link says that the file system has no hard links, has none between
// directories, or allows too few of them.
func IsLinkless(err error) bool {
	causes := []error{unix.EPERM, unix.EACCES, unix.EINVAL, unix.EXDEV, unix.EMLINK, errors.ErrUnsupported}
	return slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}
