package storage

import (
	"fmt"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/sys/vfs"
)

// stdinName stands for standard input wherever a file is named: in ranges, in errors and in the quarantine.
const stdinName = "standard input"

// stdin is the file of SetStdin, or nil. Like standard input itself, it belongs to the whole process.
var stdin atomic.Pointer[os.File]

// SetStdin makes the pattern - name a regular file that holds all of standard input. The file is listed and opened under the name "standard
// input". The caller keeps f open until it calls SetStdin(nil). Package local does this for the jobs that it runs.
func SetStdin(f *os.File) { stdin.Store(f) }

// stdinOf returns the file of SetStdin if name stands for it, and otherwise nil.
func stdinOf(name string) *os.File {
	if name != stdinName {
		return nil
	}
	return stdin.Load()
}

func listStdin() (listing, error) {
	f := stdin.Load()
	if f == nil {
		return listing{}, fault.Permanentf("the input - is standard input, which only a job that runs in one process can read: name a file (if it is named -, write ./-)")
	}
	info, err := f.Stat()
	if err != nil {
		return listing{}, listError(err)
	}
	listed := localFile("", info, "", false)
	listed.Name = stdinName
	return listing{files: []file{listed}}, nil
}

// openLocal opens the file at path, unless name stands for standard input.
func openLocal(name, path string) (vfs.File, error) {
	f := stdinOf(name)
	if f == nil {
		return vfs.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	}
	fd, err := unix.FcntlInt(f.Fd(), unix.F_DUPFD_CLOEXEC, 0) // the file may have no path
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", name, err)
	}
	return vfs.OSFile{File: os.NewFile(uintptr(fd), name)}, nil
}
