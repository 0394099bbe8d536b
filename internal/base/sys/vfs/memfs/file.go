package memfs

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"fletch/internal/base/sys/platform"
)

// file implements vfs.File. The disk's lock guards its fields.
type file struct {
	process *Process
	path    string
	flag    int
	node    *node

	offset         int
	lastName       string // that ReadDir has returned
	locked, marked bool
}

func (f *file) readable() bool { return f.flag&os.O_WRONLY == 0 }
func (f *file) writable() bool { return f.flag&(os.O_WRONLY|os.O_RDWR) != 0 }

func (f *file) open() error {
	d, creates := f.process.disk, f.flag&os.O_CREATE != 0
	n, err := d.find(f.path)
	if creates && (errors.Is(err, fs.ErrNotExist) || f.flag&os.O_EXCL != 0) {
		n = d.newFile()
		err = d.add(f.path, n)
	}
	switch {
	case err != nil:
		return err
	case n.isDir() && (f.writable() || f.flag&(os.O_CREATE|os.O_TRUNC) != 0):
		return syscall.EISDIR
	case !n.isDir() && f.flag&syscall.O_DIRECTORY != 0:
		return syscall.ENOTDIR
	case f.flag&os.O_TRUNC != 0:
		n.content, n.modified, n.changed = nil, d.now(), d.now()
	}
	f.node, d.open[f] = n, true
	return nil
}

func (f *file) call(name string, writes bool, perform func() error) error {
	return f.process.pathCall(Call{name, f.path, writes}, func() error {
		if !f.process.disk.open[f] {
			return fs.ErrClosed
		}
		return perform()
	})
}

func (f *file) Name() string { return f.path }

func (f *file) StablePath() string { return byInode + strconv.Itoa(f.node.inode) }

func (f *file) Read(p []byte) (int, error) {
	n, err := f.read(p, &f.offset)
	if err == nil && n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, err
}

func (f *file) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.read(p, new(int(offset)))
	if err == nil && n < len(p) {
		return n, io.EOF
	}
	return n, err
}

// read advances the offset.
func (f *file) read(p []byte, offset *int) (n int, _ error) {
	err := f.call("read", false, func() error {
		switch {
		case *offset < 0:
			return syscall.EINVAL
		case len(p) == 0:
		case !f.readable():
			return syscall.EBADF
		case f.node.isDir():
			return syscall.EISDIR
		case *offset < len(f.node.content):
			n = copy(p, f.node.content[*offset:])
			*offset += n
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return n, nil
}

func (f *file) Write(p []byte) (int, error) {
	err := f.call("write", true, func() error {
		if !f.writable() {
			return syscall.EBADF
		}
		if len(p) == 0 {
			return nil
		}
		if f.flag&os.O_APPEND != 0 {
			f.offset = len(f.node.content)
		}
		n, now := f.node, f.process.disk.now()
		next := make([]byte, max(len(n.content), f.offset+len(p)))
		copy(next, n.content)
		f.offset += copy(next[f.offset:], p)
		n.content, n.modified, n.changed = next, now, now
		return nil
	})
	if err != nil {
		return 0, err
	}
	return len(p), nil
}

func (f *file) Sync() error {
	return f.call("sync", true, func() error {
		if f.node.synced = f.node.content; f.node.isDir() {
			f.process.disk.syncDir(f.node)
		}
		return nil
	})
}

func (f *file) Close() error {
	return f.call("close", false, func() error {
		delete(f.process.disk.open, f)
		return nil
	})
}

func (f *file) Stat() (found fs.FileInfo, err error) {
	err = f.call("fstat", false, func() error {
		found = f.node.info(filepath.Base(f.path))
		return nil
	})
	return found, err
}

func (f *file) StatEntry(name string) (size int64, modified time.Time, err error) {
	found, err := f.process.Lstat(f.StablePath() + "/" + name)
	if err != nil {
		return 0, time.Time{}, err
	}
	return found.Size(), found.ModTime(), nil
}

// ReadDir returns the entries in the order of their names.
func (f *file) ReadDir(limit int) (entries []fs.DirEntry, err error) {
	err = f.call("readdir", false, func() error {
		switch {
		case !f.node.isDir():
			return syscall.ENOTDIR
		case f.node.removed:
			return syscall.ENOENT
		}
		for _, name := range slices.Sorted(maps.Keys(f.node.entries)) {
			if name > f.lastName && (limit <= 0 || len(entries) < limit) {
				entries, f.lastName = append(entries, dirEntry{f, name, f.node.entries[name].isDir()}), name
			}
		}
		return nil
	})
	if err == nil && limit > 0 && len(entries) == 0 {
		return nil, io.EOF
	}
	return entries, err
}

func (f *file) Readdirnames(limit int) (names []string, _ error) {
	entries, err := f.ReadDir(limit)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

func (f *file) TryLock() (locked bool, err error) {
	err = f.call("lock", false, func() error {
		locked = !f.anyOther(func(other *file) bool { return other.locked })
		f.locked = locked
		return nil
	})
	return locked && err == nil, err
}

func (f *file) Unlock() error {
	return f.call("unlock", false, func() error {
		f.locked = false
		return nil
	})
}

func (f *file) Mark() {
	f.call("mark", false, func() error { //nolint:errcheck // vfs.File has no error for it
		f.marked = platform.HasMarks && f.readable() // a mark is a read lock
		return nil
	})
}

func (f *file) Marked() (marked bool) {
	err := f.call("marked", false, func() error {
		marked = f.anyOther(func(other *file) bool { return other.marked })
		return nil
	})
	return marked && err == nil
}

// anyOther reports whether the node has another open file that matches.
func (f *file) anyOther(matches func(*file) bool) bool {
	for other := range f.process.disk.open {
		if other != f && other.node == f.node && matches(other) {
			return true
		}
	}
	return false
}
