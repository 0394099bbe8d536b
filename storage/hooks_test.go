package storage

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/sys/vfs"
)

// use replaces the file system until the test ends. That affects the whole process, so the test can't be parallel.
func use(t *testing.T, fsys vfs.FS) { t.Cleanup(vfs.Use(fsys)) }

// runOn replaces the file system during one call.
func runOn(fsys vfs.FS, do func() error) error {
	defer vfs.Use(fsys)()
	return do()
}

// op is a set of file operations.
type op int

const (
	opCreate op = 1 << iota
	opWrite
	opSync
	opSyncDir
	opMkdir
	opLink
	opRename
	opRenameNoReplace
	opExchange
	opRemove // a file or an empty directory
	opRemoveAll
	opLock
	opLookUp // Lstat or EvalSymlinks
)

// call is an operation that a hook has intercepted.
type call struct {
	from    string // the old name in a link or a rename
	path    string
	file    vfs.File // nil unless the operation is one of its methods
	perform func() error
}

// hook returns a file system that calls instead in place of some operations of base.
func hook(base vfs.FS, ops op, instead func(call) error) vfs.FS { return &hookedFS{base, ops, instead} }

func failing(base vfs.FS, ops op, err error) vfs.FS {
	return hook(base, ops, func(call) error { return err })
}

// withoutSyncs saves time in tests that publish hundreds of outputs.
func withoutSyncs(base vfs.FS) vfs.FS {
	return hook(base, opSync|opSyncDir, func(call) error { return nil })
}

// before lets another process, which has no hooks, act before some operations. It is for tests with one goroutine.
func before(ops op, other func(call)) vfs.FS {
	return hook(vfs.OS{}, ops, func(c call) error {
		defer vfs.Use(vfs.OS{})()
		other(c)
		return c.perform()
	})
}

// beforeSwap is before for the exchanges of an output.
func beforeSwap(path string, other func()) vfs.FS {
	return before(opExchange, func(c call) {
		if c.path == path {
			other()
		}
	})
}

// stallOnce calls stall before the first of some operations on the entries of a directory.
func stallOnce(ops op, dir string, stall func()) vfs.FS {
	stalled := false
	return hook(vfs.OS{}, ops, func(c call) error {
		if filepath.Dir(cmp.Or(c.from, c.path)) == dir && !stalled {
			stalled = true
			stall()
		}
		return c.perform()
	})
}

// linkless is a file system without hard links and without renames that refuse to replace a file.
var linkless = failing(failing(vfs.OS{}, opLink, unix.EPERM), opRenameNoReplace, errors.ErrUnsupported)

var fileSystems = map[string]vfs.FS{"hard links": vfs.OS{}, "no hard links": linkless}

// races are file systems for concurrent publishers on a fake clock. Those that wait for the lock get it before the
// winner removes the old directory, or while it does.
var races = []vfs.FS{
	vfs.OS{},
	hook(vfs.OS{}, opLock, func(c call) error {
		if locked, _ := c.file.TryLock(); !locked {
			time.Sleep(listTime)
		}
		return c.perform()
	}),
}

type hookedFS struct {
	vfs.FS
	ops     op
	instead func(call) error
}

func (h *hookedFS) do(o op, c call, perform func() error) error {
	if h.ops&o == 0 {
		return perform()
	}
	c.perform = perform
	return h.instead(c)
}

func (h *hookedFS) OpenFile(path string, flag int, perm os.FileMode) (vfs.File, error) {
	var o op
	if flag&os.O_CREATE != 0 {
		o = opCreate
	}
	var f vfs.File
	err := h.do(o, call{path: path}, func() (err error) {
		f, err = h.FS.OpenFile(path, flag, perm)
		return err
	})
	if err == nil {
		return &hookedFile{f, h}, nil
	}
	if f != nil {
		f.Close()
	}
	return nil, err
}

func (h *hookedFS) Lstat(path string) (info os.FileInfo, err error) {
	err = h.do(opLookUp, call{path: path}, func() error { info, err = h.FS.Lstat(path); return err })
	return info, err
}

func (h *hookedFS) EvalSymlinks(path string) (target string, err error) {
	err = h.do(opLookUp, call{path: path}, func() error { target, err = h.FS.EvalSymlinks(path); return err })
	return target, err
}

func (h *hookedFS) Mkdir(path string, perm os.FileMode) error {
	return h.do(opMkdir, call{path: path}, func() error { return h.FS.Mkdir(path, perm) })
}

func (h *hookedFS) Link(from, to string) error {
	return h.do(opLink, call{from: from, path: to}, func() error { return h.FS.Link(from, to) })
}

func (h *hookedFS) Rename(from, to string, mode vfs.RenameMode) error {
	ops := [...]op{vfs.Replace: opRename, vfs.NoReplace: opRenameNoReplace, vfs.Exchange: opExchange}
	return h.do(ops[mode], call{from: from, path: to}, func() error { return h.FS.Rename(from, to, mode) })
}

func (h *hookedFS) Remove(path string) error {
	return h.do(opRemove, call{path: path}, func() error { return h.FS.Remove(path) })
}

func (h *hookedFS) Rmdir(path string) error {
	return h.do(opRemove, call{path: path}, func() error { return h.FS.Rmdir(path) })
}

func (h *hookedFS) RemoveAll(path string) error {
	return h.do(opRemoveAll, call{path: path}, func() error { return h.FS.RemoveAll(path) })
}

type hookedFile struct {
	vfs.File
	fsys *hookedFS
}

func (f *hookedFile) do(o op, perform func() error) error {
	return f.fsys.do(o, call{path: f.Name(), file: f.File}, perform)
}

func (f *hookedFile) Write(p []byte) (n int, err error) {
	err = f.do(opWrite, func() error { n, err = f.File.Write(p); return err })
	return n, err
}

func (f *hookedFile) Sync() error {
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return f.do(opSyncDir, f.File.Sync)
	}
	return f.do(opSync, f.File.Sync)
}

func (f *hookedFile) TryLock() (locked bool, err error) {
	err = f.do(opLock, func() error { locked, err = f.File.TryLock(); return err })
	return locked, err
}
