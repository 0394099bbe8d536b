package provider

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
)

// Local is the Opener for the local file system.
type Local struct{}

// openFile is an open regular file.
type openFile struct {
	vfs.File
	opened fs.FileInfo // when the file was opened
}

func (f *openFile) Size() int64 { return f.opened.Size() }

// Open refuses everything except regular files. It does not wait for a writer of a named pipe.
func (Local) Open(_ context.Context, name string) (File, error) {
	path, err := localfs.Path(name)
	if err != nil {
		return nil, err
	}
	f, err := openLocal(name, path)
	switch {
	case localfs.IsMissing(err):
		if err := RefuseAnnexLink(path); err != nil {
			return nil, err
		}
		return nil, fault.OfMachine(fault.WithClass(fault.User,
			fmt.Errorf("input %s does not exist on this machine: all machines need it under this name until the job has ended%.0w", path, fs.ErrNotExist)))
	case errors.Is(err, fs.ErrPermission):
		return nil, fault.OfMachine(fault.WithClass(fault.User, fmt.Errorf("this user may not read the input %s: grant the permission: %w", path, err)))
	case err != nil:
		return nil, localfs.OfMachine(err)
	}
	info, err := f.Stat()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	if !info.Mode().IsRegular() {
		return nil, errors.Join(NotRegular(path, info.Mode()), f.Close())
	}
	return &openFile{File: f, opened: info}, nil
}

// NotRegular returns the error for an input that is no regular file.
func NotRegular(path string, mode fs.FileMode) error {
	kind := "special file"
	switch {
	case mode.IsDir():
		kind = "directory"
	case mode&fs.ModeNamedPipe != 0:
		return fault.Permanentf("input %s is a named pipe: only regular files can be read by name; send it to standard input, and name the input -", path)
	case mode&fs.ModeSocket != 0:
		kind = "socket"
	case mode&fs.ModeDevice != 0:
		kind = "device"
	}
	return fault.Permanentf("input %s is a %s: only regular files can be read", path, kind)
}
