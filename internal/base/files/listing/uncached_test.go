package listing

import (
	"io/fs"
	"maps"
	"os"
	"testing"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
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
	defer func(types []string) { localfs.LocalTypes = types }(localfs.LocalTypes)
	localfs.LocalTypes = nil
	for _, stats := range []map[string]fs.FileInfo{
		{root + "/in/a.txt": stale}, {root + "/in/a.txt": nil}, {root + "/in": nil, root + "/in/a.txt": nil},
	} {
		for _, pattern := range []string{"/in", "/in/a.txt", "/in/*.txt", "/*/"} {
			var found plan.Found
			err := hookfs.RunOn(cachingFS{stats: maps.Clone(stats)}, func() (err error) {
				_, found, err = Find(t.Context(), []string{root + pattern})
				return err
			})
			if err != nil || found.Bytes != 5000 {
				t.Errorf("%s with the cache %v: %d bytes, %v", pattern, stats, found.Bytes, err)
			}
		}
	}
}
