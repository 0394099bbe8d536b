package localfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"

	"fletch/fault"
)

// IsUnseen reports whether err says that a name is missing, or is hidden from this user.
func IsUnseen(err error) bool { return IsMissing(err) || errors.Is(err, os.ErrPermission) }

// IsGone reports whether a file was removed. NFS says ESTALE if another machine has done that, and
// another file may have the name by now.
func IsGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ESTALE) }

// OfMachine marks errors from the file system of an input or output as specific to this machine. The file system may be
// read-only, stale or forbidden to the user only here.
func OfMachine(err error) error {
	if fault.ClassOf(err) != fault.Retryable {
		return err
	}
	return fault.OfMachine(err)
}

// IsFull reports whether a disk or a quota is full.
func IsFull(err error) bool { return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) }

// ExplainFull adds the remedy to the error of an output whose disk is full.
func ExplainFull(err error) error {
	if IsFull(err) {
		return fmt.Errorf("write the output: the disk or quota is full: free some space: %w", err)
	}
	return err
}

// IsMissing reports whether err says that a file or a directory above it does not exist.
func IsMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ENOTDIR)
}
