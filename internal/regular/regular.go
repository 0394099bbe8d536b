// Package regular opens files in directories that the code of a job can write to. Masters and agents see more than that code does, so they
// must not follow a link that it has left there, nor block on a named pipe.
package regular

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// Open opens a file for reading. It fails unless the last element of the path is a regular file.
func Open(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", path)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Read returns the contents of a regular file, up to limit bytes.
func Read(path string, limit int64) ([]byte, error) {
	f, err := Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, limit))
}

// OpenDir opens a directory. It fails if the last element of the path is a link.
func OpenDir(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_DIRECTORY, 0)
}

// PathOf returns a path that refers to an open directory, even after that was renamed or replaced.
func PathOf(dir *os.File) string { return fmt.Sprintf("/proc/self/fd/%d", dir.Fd()) }
