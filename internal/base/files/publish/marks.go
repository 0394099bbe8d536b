package publish

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
)

// marklessDir is an open output directory on a system without platform.HasMarks. There, a publisher that has bypassed
// the output's lock makes an empty directory, and locks that:
//
//	.<base>.fletch-<job>/mark-<16 hex digits>-<inode of the output>
//
// Like a mark, this lock ends with its process, and is in place before the publisher looks for rivals: see
// lock.go.
type marklessDir struct {
	vfs.File
	mark vfs.File // nil unless this publisher has bypassed the lock
}

const markName = "mark-"

// markBypass completes the mark of a publisher that has bypassed the lock of previous, which old describes.
func (s *staging) markBypass(previous vfs.File, old fs.FileInfo) error {
	dir, ok := previous.(*marklessDir)
	if !ok {
		return nil
	}
	path := filepath.Join(s.dir, markName+localfs.RandomHex()+inodeSuffix(old))
	if err := vfs.Mkdir(path, 0o777); err != nil {
		return err
	}
	mark, locked, err := lockDir(path) // it waits, because Marked takes this lock for a moment
	if dir.mark = mark; err == nil && !locked {
		return errLocked
	}
	return err
}

// Marked returns true if it can't tell, because then the caller only takes the slower way to its access.
func (d *marklessDir) Marked() bool {
	info, err := d.Stat()
	all, failed := processStagings(d.Name())
	if err != nil || failed != nil {
		return true
	}
	return slices.ContainsFunc(withReservation(d.Name(), all), func(s *staging) bool { return s.mayHaveMarked(info) })
}

func (s *staging) mayHaveMarked(output fs.FileInfo) bool {
	entries, err := vfs.ReadDir(s.dir)
	for _, e := range entries {
		isMark := strings.HasPrefix(e.Name(), markName) && strings.HasSuffix(e.Name(), inodeSuffix(output))
		if isMark && mayBeLocked(filepath.Join(s.dir, e.Name())) {
			return true
		}
	}
	return err != nil && !localfs.IsMissing(err)
}

func mayBeLocked(path string) bool {
	dir, err := vfs.OpenDir(path)
	if err != nil {
		return !localfs.IsMissing(err)
	}
	defer dir.Close()
	free, _ := dir.TryLock() //nolint:errcheck // it is not free then
	return !free || dir.Unlock() != nil
}

// Close ends the mark too.
func (d *marklessDir) Close() error {
	if d.mark == nil {
		return d.File.Close()
	}
	return errors.Join(d.File.Close(), d.mark.Close(), vfs.RemoveAll(d.mark.Name()))
}
