// Package audience creates files that are no more readable than the places their data belongs in. A job's checkpoints,
// for example, lie outside its outputs, whose permissions therefore don't protect them. It restricts files, and never
// a directory, which may be the user's. The rules: docs/guide/outputs.md.
package audience

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

// The permissions of one class of users.
const read, write, search fs.FileMode = 4, 2, 1

// group is the class of users to which the middle bits of a mode apply.
type group struct {
	id         int
	accessList string
}

var nobody = group{id: -1}

// groupOf returns the group of a file if that has some permissions, and otherwise nobody.
func groupOf(path string, info fs.FileInfo, needed fs.FileMode) group {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && info.Mode()>>3&needed == needed {
		return group{int(stat.Gid), platform.AccessList(path)}
	}
	return nobody
}

// Create makes a new file that only those users can read who can read all models. A model is the absolute path of a
// file or a directory, which need not exist yet. Any other text stands for a place with unknown permissions, such as a
// database. The file is then shared only with a group that may write to its directory.
func Create(path string, flag int, models []string) (vfs.File, error) {
	flag |= os.O_CREATE | os.O_EXCL
	var limits []group
	for _, model := range models {
		limits = append(limits, limitsOf(model, filepath.Dir(path))...)
	}
	switch limits = slices.Compact(limits); {
	case len(limits) == 0:
		return vfs.OpenFile(path, flag, 0o666)
	case len(limits) > 1 || limits[0] == nobody: // no mode can express the intersection of two groups
		return vfs.OpenFile(path, flag, 0o600)
	}
	return createFor(limits[0], path, flag)
}

// limitsOf returns the groups that a reader of a model must be in, or nobody if it can't tell. It ignores the
// directories that protect dir too. It bypasses package vfs, because only the operating system has permissions.
func limitsOf(model, dir string) (limits []group) {
	dir, _, err := resolve(dir)
	if !filepath.IsAbs(model) {
		info, err := os.Stat(dir)
		if err != nil {
			return []group{nobody}
		}
		return []group{groupOf(dir, info, write)}
	}
	path, isModel, failed := resolve(model)
	if err != nil || failed != nil {
		return []group{nobody}
	}
	for ; path != "/" && !strings.HasPrefix(dir+"/", path+"/"); path = filepath.Dir(path) {
		info, err := os.Stat(path)
		if err != nil {
			return []group{nobody}
		}
		var needed fs.FileMode
		if info.IsDir() {
			needed = search
		}
		if isModel {
			needed |= read
			isModel = false
		}
		if everyone := needed<<3 | needed; info.Mode()&everyone != everyone {
			limits = append(limits, groupOf(path, info, needed))
		}
	}
	return limits
}

// resolve returns the real path of a file, or else of the closest existing directory above it.
func resolve(path string) (resolved string, exists bool, _ error) {
	resolved, err := filepath.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) && path != filepath.Dir(path) {
		resolved, _, err = resolve(filepath.Dir(path))
		return resolved, false, err
	}
	return resolved, true, err
}

// createFor makes a file for its owner and a group, as far as the umask allows. If this user may not give it that
// group, it stays private.
func createFor(g group, path string, flag int) (vfs.File, error) {
	f, err := vfs.OpenFile(path, flag, 0o660)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && groupOf(path, info, 0) == g {
		return f, nil
	}
	// A member of the wrong group may have opened the empty file.
	if err := errors.Join(err, f.Close(), vfs.Remove(path)); err != nil {
		return nil, err
	}
	f, err = vfs.OpenFile(path, flag, 0o600)
	if f, ok := f.(vfs.OSFile); ok && f.Chown(-1, g.id) == nil && platform.SetAccessList(path, g.accessList) == nil {
		f.Chmod(info.Mode().Perm()) //nolint:errcheck // only the group's members lose by that, and they get an error
	}
	return f, err
}
