// Package listing finds the files that patterns name, on a disk or through a provider, and cuts them into splits. It
// leaves out what is hidden, not published or already consumed. It knows one source at a time, not jobs.
package listing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"time"

	"github.com/bmatcuk/doublestar/v4"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
	"fletch/internal/base/sys/vfs"
)

// File is a file that a pattern names.
type File struct {
	provider.Info
	stamp     localfs.Stamp
	target    string // its real path; empty if the provider has none
	linked    bool   // it was found through a symbolic link below the same directory
	plain     bool   // as in plan.FileRange
	divisible bool   // likewise
	cut       plan.Cut
	// Version is that of an Object. Local files have a stamp instead.
	Version string
	content string // version without the options of its store, which are not part of the file
	whole   bool   // as in Object
	// multiline says that the records may span several lines; once the file was inspected, that they do.
	multiline bool
	Detail    string // see plan.FileRange
}

func localFile(path string, info fs.FileInfo, target string, linked bool) File {
	if path == provider.StdinName { // a file that happens to have this name
		path = "./" + path
	}
	s := localfs.StampOf(info)
	s.At = time.Now().Add(-20 * time.Millisecond).Unix() // the times of files lag by up to a tick of the kernel
	return File{Name: path, Size: info.Size(), stamp: s, target: target, linked: linked}
}

// listing holds the files that a pattern names.
type listing struct {
	files   []File
	left    int    // the number of names that were left out: ignored ones, and those that are not regular files
	example string // one of them

	// directories are those that a glob has matched, with whether it also matches something in them.
	directories map[string]bool
	// below is the pattern for the files in these. It is set if the glob matches files, but no consumed ones.
	below string

	// On a disk, base is the directory in which the pattern begins, and glob is the rest. Both are empty for a single file.
	base, glob string
	noOutput   map[string]bool // the real paths of directories without a manifest, with a slash at the end
	// Elsewhere, metadata has the manifests that the listing has seen, and the directories that may describe a table.
	metadata map[string]bool
}

func (l *listing) leaveOut(name string) {
	if l.left++; l.example == "" {
		l.example = name
	}
}

// leaveOutAll leaves out the files at some indexes.
func (l *listing) leaveOutAll(at func(i int) bool) {
	kept := l.files[:0]
	for i, f := range l.files {
		if at(i) {
			l.leaveOut(f.Name)
		} else {
			kept = append(kept, f)
		}
	}
	l.files = kept
}

// listDisk finds files by a path, a directory or a glob. A name that exists is never read as a glob. Below a directory, and
// among the matches of a glob, it
//
//   - takes regular files, and follows symbolic links, except links to a directory that contains them;
//   - leaves out sockets, pipes, devices, and empty files that stand for directories;
//   - leaves out names that begin with a dot and files that tools leave next to data, such as _SUCCESS and _temporary,
//     unless the pattern itself names them. So the output of one job can be the input of the next one.
func listDisk(ctx context.Context, pattern string, conditions []where.Condition, filter *ConsumedFilter) (listing, error) {
	path, err := localfs.Path(pattern)
	if err != nil {
		return listing{}, err
	}
	if err := checkPartitionSpelling(path); err != nil {
		return listing{}, err
	}
	w := walk{base: path, ctx: ctx, where: conditions, filter: filter}
	switch info, err := localfs.StatCurrent(path); {
	case err == nil && info.IsDir():
	case err == nil:
		return listFile(pattern, path, info, filter)
	case !localfs.IsMissing(err):
		return listing{}, ListError(err)
	case !glob.Is(path):
		return listing{}, cmp.Or(provider.RefuseAnnexLink(path), missingf(pattern, nil, "input %s does not exist", pattern))
	case !doublestar.ValidatePattern(path):
		return listing{}, fault.Permanentf("input %s is not a valid glob: check its brackets and braces", pattern)
	default:
		w.base, w.glob = doublestar.SplitPattern(path)
		if _, err := localfs.StatCurrent(w.base); localfs.IsMissing(err) {
			return listing{}, missingf(pattern, nil, "input %s: directory %s does not exist", pattern, w.base)
		}
	}
	switch err := w.run(); {
	case err != nil:
		return listing{}, ListError(err)
	case len(w.files) > 0 || filter != nil || w.glob == "" && isEmptyOutput(ctx, path):
		return w.listing, nil
	case w.glob == "":
		return listing{}, missingf(pattern, conditions,
			"input directory %s holds no files%s", pattern, w.whyEmpty(conditions))
	}
	return w.listing, missingf(pattern, conditions,
		"no file matches the input %s%s (* stays within a directory, ** does not)", pattern, w.whyEmpty(conditions))
}

func listFile(pattern, path string, info fs.FileInfo, filter *ConsumedFilter) (listing, error) {
	if !info.Mode().IsRegular() {
		return listing{}, provider.NotRegular(pattern, info.Mode())
	}
	info, err := localfs.StatOpened(path)
	if err != nil {
		return listing{}, ListError(err)
	}
	self, err := vfs.Lstat(path)
	if err != nil {
		return listing{}, ListError(err)
	}
	target, err := localfs.RealPath(path)
	if err != nil {
		return listing{}, ListError(err)
	}
	f := localFile(path, info, target, self.Mode()&fs.ModeSymlink != 0)
	if filter.drops(&f) {
		return listing{}, nil
	}
	return listing{files: []File{f}}, nil
}

// whyEmpty returns the end of the message for an input without files.
func (l *listing) whyEmpty(conditions []where.Condition) (text string) {
	joint := " in directories that can have "
	for i := range conditions {
		text += joint + conditions[i].String()
		joint = " and "
	}
	if l.left > 0 {
		text += fmt.Sprintf(" except %d that are left out, such as %s: hidden files, and files that tools "+
			"leave next to data, are read only if the pattern names them", l.left, l.example)
	}
	return text
}

// missingf returns the error for a pattern that matches no file on this machine. If there are conditions, they may be
// the cause instead.
func missingf(pattern string, conditions []where.Condition, format string, args ...any) error {
	if len(conditions) > 0 {
		return fault.Permanentf(format, args...)
	}
	return fault.Permanentf("%s%.0w", fmt.Sprintf(format, args...), &plan.MissingInputError{Pattern: pattern})
}

// checkReadable finds missing permissions now, instead of in the middle of the job.
func checkReadable(path string) error {
	if err := vfs.Access(path, unix.R_OK); err != nil {
		return &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return nil
}

// ListError classifies an error of the file system during a listing.
func ListError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrPermission):
		return fault.Permanentf("this user may not read the input: grant the permission or name other files: %w", err)
	case localfs.IsMissing(err):
		return fault.Permanentf("the input is a dangling symbolic link, or was removed during the listing: %w", err)
	case errors.Is(err, unix.ELOOP):
		return fault.Permanentf("the input is a symbolic link to itself: remove it: %w", err)
	}
	return fmt.Errorf("list input: %w", err)
}

// MaxListings is how many sources of a job, and how many patterns of a source, are listed at once.
const MaxListings = 32

// Each lists several inputs at once, because each takes round trips to a store. The error is that of the first one
// in order that fails, whatever the timing.
func Each[In, Out any](inputs []In, atOnce int, list func(In) (Out, error)) ([]Out, error) {
	if len(inputs) == 1 {
		found, err := list(inputs[0])
		return []Out{found}, err
	}
	found, errs := make([]Out, len(inputs)), make([]error, len(inputs))
	var failed atomic.Bool
	var g errgroup.Group
	g.SetLimit(atOnce)
	for i := 0; i < len(inputs) && !failed.Load(); i++ {
		g.Go(func() error {
			if found[i], errs[i] = list(inputs[i]); errs[i] != nil {
				failed.Store(true)
			}
			return errs[i]
		})
	}
	if g.Wait() != nil {
		return nil, cmp.Or(errs...)
	}
	return found, nil
}

// UnlessPermanent drops the error of a request that the job need not be able or allowed to make.
func UnlessPermanent(err error) error {
	if fault.ClassOf(err) == fault.Permanent && !fault.IsOfMachine(err) || errors.Is(err, os.ErrPermission) {
		return nil
	}
	return err
}
