package storage

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// statsAtOnce is how many files of a directory are looked at in parallel. On a network file system, each takes a round trip.
const statsAtOnce = 8

// stream walks a directory that may have millions of consumed files, without holding its entries. Users remove such files at any time.
func (w *walk) stream(d directory, parents []fs.FileInfo) error {
	dir, err := os.OpenFile(d.path, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	for {
		entries, err := dir.ReadDir(entriesAtOnce)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err = cmp.Or(err, context.Cause(w.ctx)); err != nil {
			return err
		}
		for _, e := range w.dropConsumed(int(dir.Fd()), d, entries) {
			if err := w.entry(d, e, parents); err != nil && (!isMissing(err) || !isRemoved(filepath.Join(d.path, e.Name()))) {
				return err
			}
		}
	}
}

// dropConsumed returns the entries of an open directory without the regular files that are consumed. It spares them most of the
// work of entry.
func (w *walk) dropConsumed(dir int, d directory, entries []fs.DirEntry) []fs.DirEntry {
	if w.filter.list.Len() == 0 {
		return entries
	}
	target := strings.TrimSuffix(d.target, "/") + "/"
	var lookups sync.WaitGroup
	for some := range slices.Chunk(entries, entriesAtOnce/statsAtOnce) {
		lookups.Go(func() {
			for i, e := range some {
				var stat unix.Stat_t
				wanted := e.Type().IsRegular() && (w.glob == "" || w.named.Matches(filepath.Join(d.rel, e.Name())))
				if !wanted || unix.Fstatat(dir, e.Name(), &stat, unix.AT_SYMLINK_NOFOLLOW) != nil { // entry reports the error
					continue
				}
				if w.filter.has(&file{Info: Info{Size: stat.Size}, target: target + e.Name(), stamp: stamp{written: stat.Mtim.Sec, nanos: stat.Mtim.Nsec}}) {
					some[i] = nil
				}
			}
		})
	}
	lookups.Wait()
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e == nil })
}

// isRemoved reports whether nothing has a name, not even a dangling link.
func isRemoved(path string) bool {
	_, err := os.Lstat(path)
	return isMissing(err)
}
