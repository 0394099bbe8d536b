package audience

import (
	"errors"
	"io/fs"
	"syscall"

	"fletch/internal/sys/platform"
	"fletch/internal/sys/vfs"
)

// group is the class of users to which the middle bits of a mode apply.
type group struct {
	id         int
	accessList string
}

func groupOf(path string, info fs.FileInfo) group {
	g := group{id: -1, accessList: platform.AccessList(path)}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		g.id = int(stat.Gid)
	}
	return g
}

// createFor makes a file for its owner and a group, as far as the umask allows. If this user may not give it that
// group, it stays private.
func createFor(g group, path string, flag int) (vfs.File, error) {
	f, err := vfs.OpenFile(path, flag, 0o660)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && groupOf(path, info) == g {
		return f, nil
	}
	// A member of the wrong group may have opened the empty file.
	if err := errors.Join(err, f.Close(), vfs.Remove(path)); err != nil {
		return nil, err
	}
	f, err = vfs.OpenFile(path, flag, 0o600)
	if f, ok := f.(vfs.OSFile); ok && f.Chown(-1, g.id) == nil && platform.SetAccessList(path, g.accessList) == nil {
		if err := f.Chmod(info.Mode().Perm()); err != nil {
			return nil, errors.Join(err, f.Close(), vfs.Remove(path))
		}
	}
	return f, err
}
