package plugins

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// FileVersion returns a text that changes when the file at a path is replaced or written. It includes the time of the last change to the inode,
// which no program can set.
func FileVersion(path string) (string, error) {
	var s unix.Stat_t
	if err := unix.Stat(path, &s); err != nil {
		return "", &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return fmt.Sprintf("%x-%x-%x-%x-%x", s.Dev, s.Ino, s.Size, s.Mtim.Nano(), s.Ctim.Nano()), nil
}
