// Package regular opens files in directories that the code of a job can write to. Masters and agents see more than that code does, so they
// must not follow a link that it has left there, nor block on a named pipe.
package regular

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// Open opens a file for reading. It fails unless the last element of the path is a regular file.
func Open(path string) (*os.File, error) { return OpenWith(os.OpenFile, path) }

// OpenWith is Open for another file system.
func OpenWith[F fs.File](openFile func(string, int, fs.FileMode) (F, error), path string) (none F, _ error) {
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
