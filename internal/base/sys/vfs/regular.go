package vfs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// OpenRegular opens a file for reading, and fails unless the last element of the path is a regular file. Use it in
// directories that a job's code can write to: masters and agents see more than that code does, so they must not follow
// a link that it has left there, nor block on a named pipe.
func OpenRegular(path string) (File, error) { return openRegular(OpenFile, path) }

// OpenRegularOS is OpenRegular for scratch files, which are always those of the operating system.
func OpenRegularOS(path string) (*os.File, error) { return openRegular(os.OpenFile, path) }

func openRegular[F fs.File](openFile func(string, int, fs.FileMode) (F, error), path string) (none F, _ error) {
	f, err := openFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return none, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is not a regular file", path)
	}
	if err != nil {
		return none, errors.Join(err, f.Close())
	}
	return f, nil
}
