package provider

import (
	"fmt"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/vfs"
)

// StdinName stands for standard input wherever a file is named: in ranges, in errors and in the quarantine.
const StdinName = "standard input"

// stdin is the file of SetStdin, or nil. Like standard input itself, it belongs to the whole process.
var stdin atomic.Pointer[os.File]

// SetStdin makes the pattern - name a regular file that holds all of standard input. The file is listed and opened under the name "standard
// input". The caller keeps f open until it calls SetStdin(nil). Package local does this for the jobs that it runs.
func SetStdin(f *os.File) { stdin.Store(f) }

// StdinOf returns the file of SetStdin if name stands for it, and otherwise nil.
func StdinOf(name string) *os.File {
	if name != StdinName {
		return nil
	}
	return stdin.Load()
}

// openLocal opens the file at path, unless name stands for standard input.
func openLocal(name, path string) (vfs.File, error) {
	f := StdinOf(name)
	if f == nil {
		return vfs.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	}
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0) // the file may have no path
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, err)
	}
	return vfs.OSFile{File: os.NewFile(uintptr(fd), name)}, nil
}
