package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"fletch/engine/plan/where"
	"fletch/internal/sys/vfs"
	"fletch/storage/internal/glob"
)

// walk collects the files of one pattern. Within each directory it goes in the order of their names, unless it has a filter.
type walk struct {
	listing
	ctx    context.Context
	named  *glob.Pattern
	where  []where.Condition
	filter *consumedFilter // may be nil
	limit  int             // the walk ends with errEnough at this number of files; zero: never
	swaps  int             // see isSwapped
	parts  partsSeen
}

var errEnough = errors.New("there are more files")

// directory is a directory during the walk.
type directory struct {
	path   string
	rel    string // its name relative to the directory where the walk began
	target string // its real path
	linked bool   // it was reached through a symbolic link
	isLink bool   // it is one itself
}

func (w *walk) begin(path string) error {
	target, err := realPath(path)
	if err != nil {
		return err
	}
	return w.dir(directory{path: path, target: target}, nil)
}

// dir walks one directory. parents are the directories above it.
func (w *walk) dir(d directory, parents []fs.FileInfo) error {
	if err := context.Cause(w.ctx); err != nil {
		return err
	}
	self, err := vfs.Stat(d.path)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(parents, func(p fs.FileInfo) bool { return vfs.SameFile(p, self) }) {
		return nil
	}
	before := w.listing
	changed, err := w.publishedEntries(d, append(parents, self))
	if errors.Is(err, errEnough) || !changed && !isSwapped(d.path, self) {
		return err
	}
	if w.swaps++; w.swaps <= maxSwaps {
		w.listing = before
		return w.dir(d, parents)
	}
	if w.filter != nil && !changed { // the next run finds the rest
		return err
	}
	return fmt.Errorf("other jobs keep changing %s while it is listed: run this one when they have ended", d.path)
}

// maxSwaps is how many directories a walk lists again.
const maxSwaps = 10

// isSwapped reports whether another directory has taken a path. A commit does that, and then empties the old one, so
// its listing may be incomplete.
func isSwapped(path string, listed fs.FileInfo) bool {
	now, err := vfs.Stat(path)
	return err == nil && !vfs.SameFile(listed, now)
}

func (w *walk) entries(d directory, parents []fs.FileInfo) error {
	if w.filter != nil {
		return w.stream(d, parents)
	}
	entries, err := vfs.ReadDir(d.path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := w.entry(d, e, parents); err != nil && !w.defers(d, e, err) {
			return err
		}
	}
	return nil
}

func (w *walk) entry(d directory, e fs.DirEntry, parents []fs.FileInfo) error {
	in := directory{
		path:   filepath.Join(d.path, e.Name()),
		rel:    filepath.Join(d.rel, e.Name()),
		target: filepath.Join(d.target, e.Name()),
		linked: d.linked,
	}
	w.parts.add(e.Name())
	mode, isLink := e.Type(), e.Type()&fs.ModeSymlink != 0
	wanted := w.named.Matches(in.rel)
	enters := (mode.IsDir() || isLink) && w.named.Enters(in.rel, len(parents))
	switch {
	case !wanted && !enters || mode.IsDir() && (isStaging(e.Name()) || where.Excludes(w.where, e.Name())):
		return nil
	case mode.IsDir() && w.named.IgnoresDir(e.Name()), !mode.IsDir() && w.named.Ignores(e.Name()):
		w.leaveOut(in.path)
		return nil
	}
	var info fs.FileInfo
	if isLink || mode.IsRegular() {
		var err error
		if info, err = vfs.Stat(in.path); err == nil && isLink {
			in.linked, in.isLink = true, true
			in.target, err = realPath(in.path)
		}
		if err != nil {
			if !wanted {
				return nil // a dangling link that the glob does not name
			}
			if isMissing(err) {
				return cmp.Or(refuseAnnexLink(in.path), err)
			}
			return err
		}
		mode = info.Mode()
	}
	switch {
	case mode.IsDir() && enters:
		return w.dir(in, parents)
	case mode.IsDir() || !wanted:
		return nil
	case !mode.IsRegular() || glob.IsMarker(e.Name(), info.Size()):
		w.leaveOut(in.path)
		return nil
	}
	f := localFile(in.path, info, in.target, in.linked)
	if w.filter.drops(&f) {
		return nil
	}
	w.files = append(w.files, f)
	if len(w.files) == w.limit {
		return errEnough
	}
	return checkReadable(in.path)
}
