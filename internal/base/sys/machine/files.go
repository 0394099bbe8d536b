package machine

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

const (
	blockBytes = 512  // the unit of Stat_t.Blocks
	leastBytes = 4096 // that a file counts for, because empty ones can fill a file system too
)

// StoredBytes returns the disk space of the files at or below a path. It follows no symbolic link, and skips what vanishes or can't be read.
func StoredBytes(path string) (bytes int64) {
	_ = filepath.WalkDir(path, func(path string, e fs.DirEntry, err error) error { //nolint:errcheck // the function returns none
		var s unix.Stat_t
		if err == nil && !e.IsDir() && unix.Lstat(path, &s) == nil {
			bytes += max(s.Blocks*blockBytes, leastBytes) / int64(max(s.Nlink, 1))
		}
		return nil
	})
	return bytes
}

// UnlinkedBytes returns the disk space of the files that were deleted below dir, but are open in a process or its descendants.
func UnlinkedBytes(pid int, dir string) (bytes int64) {
	seen := map[uint64]bool{}
	for p := range tree(pid) {
		entries, _ := os.ReadDir(p.dir() + "/fd") //nolint:errcheck // it has ended
		for _, e := range entries {
			link := p.dir() + "/fd/" + e.Name()
			var s unix.Stat_t
			// The name comes first, because another file system may hang.
			if name, err := os.Readlink(link); err == nil && strings.HasPrefix(name, dir+"/") && unix.Stat(link, &s) == nil && s.Nlink == 0 && !seen[s.Ino] {
				seen[s.Ino], bytes = true, bytes+s.Blocks*blockBytes
			}
		}
	}
	return bytes
}
