package storage

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"fletch/internal/plan"
	"fletch/internal/sys/vfs"
)

// cachingFS is a network file system on which Stat keeps giving its first answer, until a link is tried.
type cachingFS struct {
	vfs.OS
	stats map[string]fs.FileInfo // nil: missing
}

func (c cachingFS) Stat(path string) (fs.FileInfo, error) {
	info, cached := c.stats[path]
	switch {
	case !cached:
		return c.OS.Stat(path)
	case info == nil:
		return nil, fs.ErrNotExist
	}
	return info, nil
}

func (c cachingFS) Link(from, to string) error {
	delete(c.stats, to)
	return c.OS.Link(from, to)
}

func TestListingRevalidates(t *testing.T) {
	root := tree(t, "in/a.txt")
	stale, err := os.Stat(root + "/in/a.txt")
	must(t, err)
	must(t, os.WriteFile(root+"/in/a.txt", make([]byte, 5000), 0o666))
	defer func(types []string) { localTypes = types }(localTypes)
	localTypes = nil
	for _, stats := range []map[string]fs.FileInfo{
		{root + "/in/a.txt": stale}, {root + "/in/a.txt": nil}, {root + "/in": nil, root + "/in/a.txt": nil},
	} {
		for _, pattern := range []string{"/in", "/in/a.txt", "/in/*.txt", "/*/"} {
			var found plan.Found
			err := runOn(cachingFS{stats: maps.Clone(stats)}, func() (err error) {
				_, found, err = Find(t.Context(), []string{root + pattern})
				return err
			})
			if err != nil || found.Bytes != 5000 {
				t.Errorf("%s with the cache %v: %d bytes, %v", pattern, stats, found.Bytes, err)
			}
		}
	}
}

// openingFS notes the files that are opened.
type openingFS struct {
	vfs.OS
	opened *sync.Map
}

func (o openingFS) OpenFile(path string, flag int, perm fs.FileMode) (vfs.File, error) {
	o.opened.Store(filepath.Base(path), true)
	return o.OS.OpenFile(path, flag, perm)
}

func TestListingOpensNoConsumedFile(t *testing.T) {
	defer func(types []string) { localTypes = types }(localTypes)
	localTypes = nil
	j := newIngest(t, "plain", "../target")
	must(t, os.Symlink("../target", j.in+"/link"))
	j.run("link plain")
	j.put("other", "new")
	var opened sync.Map
	use(t, openingFS{opened: &opened})
	j.list()
	for name, want := range map[string]bool{"plain": false, "link": false, "target": false, "new": true} {
		if _, got := opened.Load(name); got != want {
			t.Errorf("%s is opened: %t", name, got)
		}
	}
}
