// Package audience creates files that are no more readable than the places their data belongs in. A job's checkpoints,
// for example, lie outside its outputs, whose permissions therefore don't protect them. It restricts files, and never
// a directory, which may be the user's. The rules: docs/reference/outputs.md.
package audience

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"fletch/internal/sys/vfs"
)

// The permissions of one class of users.
const (
	read   fs.FileMode = 4
	write  fs.FileMode = 2
	search fs.FileMode = 1
)

// audience is who may read a file besides its owner.
type audience struct {
	limited bool // otherwise the umask alone decides
	nobody  bool
	group   group // if it is limited, and not to nobody
}

// Create makes a new file that only those users can read who can read all models. A model is the absolute path of a
// file or a directory, which need not exist yet. Any other text stands for a place with unknown permissions, such as a
// database. The file is then shared only with a group that may write to its directory.
func Create(path string, flag int, models []string) (vfs.File, error) {
	flag |= os.O_CREATE | os.O_EXCL
	switch a := of(filepath.Dir(path), models); {
	case a.nobody:
		return vfs.OpenFile(path, flag, 0o600)
	case a.limited:
		return createFor(a.group, path, flag)
	}
	return vfs.OpenFile(path, flag, 0o666)
}

// of returns the audience of a file in dir. In doubt, that is nobody.
func of(dir string, models []string) (a audience) {
	if len(models) == 0 {
		return a
	}
	dir, _, err := resolve(dir)
	for i := 0; i < len(models) && err == nil; i++ {
		if filepath.IsAbs(models[i]) {
			err = a.limitToReaders(models[i], dir)
		} else {
			err = a.limitToWriters(dir)
		}
	}
	a.nobody = a.nobody || err != nil
	return a
}

// resolve returns the real path of a file, or else of the closest existing directory above it.
func resolve(path string) (resolved string, exists bool, _ error) {
	resolved, err := vfs.EvalSymlinks(path)
	if errors.Is(err, fs.ErrNotExist) && path != filepath.Dir(path) {
		resolved, _, err = resolve(filepath.Dir(path))
		return resolved, false, err
	}
	return resolved, true, err
}

// limitToReaders looks at a model and at the directories above it, except those that protect dir as well.
func (a *audience) limitToReaders(model, dir string) error {
	path, isModel, err := resolve(model)
	if err != nil {
		return err
	}
	for ; path != "/" && !strings.HasPrefix(dir+"/", path+"/"); path = filepath.Dir(path) {
		info, err := vfs.Stat(path)
		if err != nil {
			return err
		}
		needed := search
		if isModel && info.IsDir() {
			needed = read | search
		} else if isModel {
			needed = read
		}
		isModel = false
		groupMay := info.Mode()>>3&needed == needed
		if othersMay := info.Mode()&needed == needed; !groupMay || !othersMay {
			a.limitTo(groupOf(path, info), groupMay)
		}
	}
	return nil
}

func (a *audience) limitToWriters(dir string) error {
	info, err := vfs.Stat(dir)
	if err == nil {
		a.limitTo(groupOf(dir, info), info.Mode()>>3&write != 0)
	}
	return err
}

// limitTo excludes all users outside a group, and those in it unless it is admitted. No mode can express the
// intersection of two groups.
func (a *audience) limitTo(g group, admitted bool) {
	a.nobody = a.nobody || !admitted || a.limited && a.group != g
	a.limited = true
	a.group = g
}
