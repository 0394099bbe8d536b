package memfs

import (
	"cmp"
	"syscall"

	"fletch/internal/base/sys/vfs"
)

// The operations on names. They return the error numbers of Linux, and their callers hold the disk's lock.

// add gives a node another name, which must be free.
func (d *Disk) add(path string, n *node) error {
	if path == "/" {
		return syscall.EEXIST
	}
	e, there, err := d.locate(path)
	if err != nil || there != nil {
		return cmp.Or[error](err, syscall.EEXIST)
	}
	if e.dir.removed {
		return syscall.ENOENT
	}
	d.apply(change{e: n})
	return nil
}

func (d *Disk) link(from, to string) error {
	n, err := d.find(from)
	if err != nil {
		return err
	}
	if e, there, err := d.locate(to); err == nil && there == nil && !e.dir.removed && n.isDir() {
		return syscall.EPERM
	}
	return d.add(to, n)
}

func (d *Disk) rename(from, to string, mode vfs.RenameMode) error {
	source, moved, errFrom := d.locate(from)
	target, there, errTo := d.locate(to)
	switch err := cmp.Or(errFrom, errTo); {
	case err != nil:
		return err
	case moved == nil, target.dir.removed, mode == vfs.Exchange && there == nil:
		return syscall.ENOENT
	case mode == vfs.NoReplace && there != nil:
		return syscall.EEXIST
	case moved.contains(target.dir), mode == vfs.Exchange && there.contains(source.dir):
		return syscall.EINVAL
	case moved == there:
		return nil
	case mode == vfs.Exchange, there == nil:
		d.apply(change{source: there, target: moved})
		return nil
	case there.contains(source.dir):
		return syscall.ENOTEMPTY
	case there.isDir() && !moved.isDir():
		return syscall.EISDIR
	case moved.isDir() && !there.isDir():
		return syscall.ENOTDIR
	case len(there.entries) > 0:
		return syscall.ENOTEMPTY
	}
	there.removed = there.isDir()
	d.apply(change{source: nil, target: moved})
	return nil
}

func (d *Disk) remove(path string, onlyDir bool) error {
	e, n, err := d.locate(path)
	switch {
	case err != nil:
		return err
	case n == nil:
		return syscall.ENOENT
	case onlyDir && !n.isDir():
		return syscall.ENOTDIR
	case len(n.entries) > 0:
		return syscall.ENOTEMPTY
	}
	n.removed = n.isDir()
	d.apply(change{e: nil})
	return nil
}
