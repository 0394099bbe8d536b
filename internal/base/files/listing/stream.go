package listing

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

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
)

// statsAtOnce is how many files of a directory are looked at in parallel. On a network file system, each takes a round trip.
const statsAtOnce = 8

// stream walks a directory that may have millions of consumed files, without holding its entries. Users remove such files at any time.
func (w *walk) stream(d directory, parents []fs.FileInfo) error {
	dir, err := vfs.OpenFile(d.path, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	for {
		entries, err := dir.ReadDir(w.filter.list.Batch())
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err = cmp.Or(err, context.Cause(w.ctx)); err != nil {
			return err
		}
		for _, e := range w.dropConsumed(dir, d, entries) {
			if err := w.entry(d, e, parents); err != nil && (!localfs.IsMissing(err) || !localfs.IsRemoved(filepath.Join(d.path, e.Name()))) {
				return err
			}
		}
	}
}

// dropConsumed returns the entries of an open directory without the regular files that are consumed. It spares them most of the
// work of entry.
func (w *walk) dropConsumed(dir vfs.File, d directory, entries []fs.DirEntry) []fs.DirEntry {
	if w.filter.list.Len() == 0 {
		return entries
	}
	target := strings.TrimSuffix(d.target, "/") + "/"
	queries := make([]consumed.Query, len(entries))
	var stats sync.WaitGroup
	for n := range min(statsAtOnce, len(entries)) {
		stats.Go(func() {
			for i := n; i < len(entries); i += statsAtOnce {
				queries[i].Index = -1
				name := entries[i].Name()
				if !entries[i].Type().IsRegular() || w.glob != "" && !w.named.Matches(filepath.Join(d.rel, name)) {
					continue
				}
				size, modified, err := dir.StatEntry(name)
				if err != nil { // entry reports it
					continue
				}
				f := File{Size: size, target: target + name, stamp: localfs.StampAt(modified)}
				queries[i] = consumed.Query{Entry: f.Entry(), Index: i}
			}
		})
	}
	stats.Wait()
	queries = slices.DeleteFunc(queries, func(q consumed.Query) bool { return q.Index < 0 })
	w.filter.findAll(queries)
	for _, q := range queries {
		if q.Same {
			entries[q.Index] = nil
		}
	}
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e == nil })
}
