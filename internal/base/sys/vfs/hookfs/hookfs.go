// Package hookfs intercepts the operations of package vfs, so that a test can fail one, act before it, or let a process
// die at it.
package hookfs

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/vfs"
)

// Use replaces the file system until the test ends. That affects the whole process, so the test can't be parallel.
func Use(t *testing.T, fsys vfs.FS) { t.Cleanup(vfs.Use(fsys)) }

// RunOn replaces the file system during one call.
func RunOn(fsys vfs.FS, do func() error) error {
	defer vfs.Use(fsys)()
	return do()
}

// Op is a set of file operations.
type Op int

// The operations.
const (
	OpCreate Op = 1 << iota
	OpWrite
	OpSync
	OpSyncDir
	OpMkdir
	OpLink
	OpRename
	OpRenameNoReplace
	OpExchange
	OpRemove // a file or an empty directory
	OpRemoveAll
	OpLock
	OpLookUp // Lstat or EvalSymlinks
)

// Call is an operation that a hook has intercepted.
type Call struct {
	From    string // the old name in a link or a rename
	Path    string
	File    vfs.File // nil unless the operation is one of its methods
	Perform func() error
}

// New returns a file system that calls instead in place of some operations of base.
func New(base vfs.FS, ops Op, instead func(Call) error) vfs.FS { return &hookedFS{base, ops, instead} }

// Failing returns a file system on which some operations fail without an effect.
func Failing(base vfs.FS, ops Op, err error) vfs.FS {
	return New(base, ops, func(Call) error { return err })
}

// WithoutSyncs saves time in tests that publish hundreds of outputs.
func WithoutSyncs(base vfs.FS) vfs.FS {
	return New(base, OpSync|OpSyncDir, func(Call) error { return nil })
}

// Before lets another process, which has no hooks, act before some operations. It is for tests with one goroutine.
func Before(ops Op, other func(Call)) vfs.FS {
	return New(vfs.OS{}, ops, func(c Call) error {
		defer vfs.Use(vfs.OS{})()
		other(c)
		return c.Perform()
	})
}

// BeforeSwap is before for the exchanges of an output.
func BeforeSwap(path string, other func()) vfs.FS {
	return Before(OpExchange, func(c Call) {
		if c.Path == path {
			other()
		}
	})
}

// StallOnce calls stall before the first of some operations on the entries of a directory.
func StallOnce(ops Op, dir string, stall func()) vfs.FS {
	stalled := false
	return New(vfs.OS{}, ops, func(c Call) error {
		if filepath.Dir(cmp.Or(c.From, c.Path)) == dir && !stalled {
			stalled = true
			stall()
		}
		return c.Perform()
	})
}

// Linkless is a file system without hard links and without renames that refuse to replace a file.
var Linkless = Failing(Failing(vfs.OS{}, OpLink, unix.EPERM), OpRenameNoReplace, errors.ErrUnsupported)

// FileSystems are those with and without hard links, by name.
var FileSystems = map[string]vfs.FS{"hard links": vfs.OS{}, "no hard links": Linkless}

type hookedFS struct {
	vfs.FS
	ops     Op
	instead func(Call) error
}

func (h *hookedFS) do(o Op, c Call, perform func() error) error {
	if h.ops&o == 0 {
		return perform()
	}
	c.Perform = perform
	return h.instead(c)
}

func (h *hookedFS) OpenFile(path string, flag int, perm os.FileMode) (vfs.File, error) {
	var o Op
	if flag&os.O_CREATE != 0 {
		o = OpCreate
	}
	var f vfs.File
	err := h.do(o, Call{Path: path}, func() (err error) {
		f, err = h.FS.OpenFile(path, flag, perm)
		return err
	})
	if err == nil {
		return &hookedFile{f, h}, nil
	}
	if f != nil {
		f.Close() //nolint:errcheck // the hook has failed the call
	}
	return nil, err
}

func (h *hookedFS) Lstat(path string) (info os.FileInfo, err error) {
	err = h.do(OpLookUp, Call{Path: path}, func() error { info, err = h.FS.Lstat(path); return err })
	return info, err
}

func (h *hookedFS) EvalSymlinks(path string) (target string, err error) {
	err = h.do(OpLookUp, Call{Path: path}, func() error { target, err = h.FS.EvalSymlinks(path); return err })
	return target, err
}

func (h *hookedFS) Mkdir(path string, perm os.FileMode) error {
	return h.do(OpMkdir, Call{Path: path}, func() error { return h.FS.Mkdir(path, perm) })
}

func (h *hookedFS) Link(from, to string) error {
	return h.do(OpLink, Call{From: from, Path: to}, func() error { return h.FS.Link(from, to) })
}

func (h *hookedFS) Rename(from, to string, mode vfs.RenameMode) error {
	ops := [...]Op{vfs.Replace: OpRename, vfs.NoReplace: OpRenameNoReplace, vfs.Exchange: OpExchange}
	return h.do(ops[mode], Call{From: from, Path: to}, func() error { return h.FS.Rename(from, to, mode) })
}

func (h *hookedFS) Remove(path string) error {
	return h.do(OpRemove, Call{Path: path}, func() error { return h.FS.Remove(path) })
}

func (h *hookedFS) Rmdir(path string) error {
	return h.do(OpRemove, Call{Path: path}, func() error { return h.FS.Rmdir(path) })
}

func (h *hookedFS) RemoveAll(path string) error {
	return h.do(OpRemoveAll, Call{Path: path}, func() error { return h.FS.RemoveAll(path) })
}

type hookedFile struct {
	vfs.File
	fsys *hookedFS
}

func (f *hookedFile) do(o Op, perform func() error) error {
	return f.fsys.do(o, Call{Path: f.Name(), File: f.File}, perform)
}

func (f *hookedFile) Write(p []byte) (n int, err error) {
	err = f.do(OpWrite, func() error { n, err = f.File.Write(p); return err })
	return n, err
}

func (f *hookedFile) Sync() error {
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return f.do(OpSyncDir, f.File.Sync)
	}
	return f.do(OpSync, f.File.Sync)
}

func (f *hookedFile) TryLock() (locked bool, err error) {
	err = f.do(OpLock, func() error { locked, err = f.File.TryLock(); return err })
	return locked, err
}

// RunOnFakeClock is t.Run for a test that swaps outputs, each of which would take publish.ListTime.
func RunOnFakeClock(t *testing.T, name string, test func(t *testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}
