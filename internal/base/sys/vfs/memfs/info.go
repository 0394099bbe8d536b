package memfs

import (
	"io/fs"
	"strings"
	"syscall"
	"time"

	"fletch/internal/base/sys/platform"
)

// info implements fs.FileInfo with a copy of a node.
type info struct {
	name string
	node node
}

func (n *node) info(name string) fs.FileInfo { return &info{name, *n} }

func (i *info) Name() string       { return i.name }
func (i *info) Size() int64        { return int64(len(i.node.content)) }
func (i *info) ModTime() time.Time { return i.node.modified }
func (i *info) IsDir() bool        { return i.node.isDir() }

func (i *info) Mode() fs.FileMode {
	if i.IsDir() {
		return fs.ModeDir | 0o777
	}
	return 0o666
}

func (i *info) Sys() any {
	stat := &syscall.Stat_t{Ino: uint64(i.node.inode)}
	*platform.ChangeTime(stat) = syscall.NsecToTimespec(i.node.changed.UnixNano())
	return stat
}

// dirEntry implements fs.DirEntry.
type dirEntry struct {
	parent *file
	name   string
	isDir  bool
}

func (e dirEntry) Name() string { return e.name }
func (e dirEntry) IsDir() bool  { return e.isDir }

func (e dirEntry) Type() fs.FileMode {
	if e.isDir {
		return fs.ModeDir
	}
	return 0
}

// Info describes what has the entry's path now, as in package os.
func (e dirEntry) Info() (fs.FileInfo, error) {
	return e.parent.process.Lstat(strings.TrimSuffix(e.parent.path, "/") + "/" + e.name)
}
