package listing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan/where"
	"fletch/internal/base/sys/vfs"
)

// walk collects the files of one pattern. Within each directory it goes in the order of their names, unless it has a filter.
type walk struct {
	listing
	ctx    context.Context
	named  *glob.Pattern
	where  []where.Condition
	filter *ConsumedFilter // may be nil
	limit  int             // the walk ends with errEnough at this number of files; zero: never
	swaps  int             // see isSwapped
	parts  partsSeen
	pruned int // the number of directories that conditions have excluded
}

var errEnough = errors.New("there are more files")

// directory is a directory during the walk.
type directory struct {
	path   string
	rel    string // its name relative to the directory where the walk began
	target string // its real path
	linked bool   // it was reached through a symbolic link
	isLink bool   // it is one itself
	shared bool   // see localfs.IsShared
}

// run walks the base of the listing.
func (w *walk) run() error {
	target, err := localfs.RealPath(w.base)
	if err != nil {
		return err
	}
	w.named = glob.New(w.glob)
	w.directories, w.noOutput = map[string]bool{}, map[string]bool{}
	return w.dir(directory{path: w.base, target: target}, nil)
}

// dir walks one directory. parents are the directories above it.
func (w *walk) dir(d directory, parents []fs.FileInfo) error {
	if err := context.Cause(w.ctx); err != nil {
		return err
	}
	self, err := localfs.StatCurrent(d.path)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(parents, func(p fs.FileInfo) bool { return vfs.SameFile(p, self) }) {
		return nil
	}
	if len(parents) == 0 || d.isLink || vfs.IsMountPoint(d.path) {
		d.shared = localfs.IsShared(d.path)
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
		shared: d.shared,
	}
	w.parts.add(e.Name())
	mode, isLink := e.Type(), e.Type()&fs.ModeSymlink != 0
	wanted := w.named.Matches(in.rel)
	enters := (mode.IsDir() || isLink) && w.named.Enters(in.rel, len(parents))
	mayBeDir := mode.IsDir() || enters
	switch {
	case !wanted && !enters || mode.IsDir() && publish.IsStaging(e.Name()):
		return nil
	case mode.IsDir() && where.Excludes(w.where, e.Name()):
		w.pruned++
		return nil
	case mayBeDir && w.named.IgnoresDir(e.Name()), !mayBeDir && w.named.Ignores(e.Name()):
		w.leaveOut(in.path)
		return nil
	}
	var info fs.FileInfo
	if isLink || mode.IsRegular() {
		var err error
		if info, err = localfs.StatCurrent(in.path); err == nil && isLink {
			in.linked, in.isLink = true, true
			in.target, err = localfs.RealPath(in.path)
		}
		if err != nil {
			if !wanted && !errors.Is(err, fs.ErrPermission) {
				return nil // a dangling link that the glob does not name
			}
			if localfs.IsMissing(err) {
				return cmp.Or(provider.RefuseAnnexLink(in.path), err)
			}
			return err
		}
		mode = info.Mode()
	}
	if mode.IsDir() && wanted && w.glob != "" {
		before := w.met()
		defer func() { w.directories[in.path] = w.met() > before }()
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
	// Consumed files are not opened, because they are many, and may be unreadable by now.
	if mayBeStale := d.shared || isLink; mayBeStale && !w.filter.drops(&f) {
		current, err := localfs.StatOpened(in.path)
		if err != nil {
			return err
		}
		f = localFile(in.path, current, in.target, in.linked)
	}
	if w.filter.drops(&f) {
		return nil
	}
	w.files = append(w.files, f)
	if len(w.files) == w.limit {
		return errEnough
	}
	return checkReadable(in.path)
}

// met returns a number that rises with each file that the walk takes, and with what it omits on purpose.
func (w *walk) met() int { return len(w.files) + w.filter.dropped() + w.pruned }
