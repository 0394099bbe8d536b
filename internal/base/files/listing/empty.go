package listing

import (
	"errors"
	"io"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/sys/vfs"
)

// IsEmptyDirectory reports whether a pattern names a directory on a disk that has no entries at all, or is a glob in
// one. A hidden file may be a delivery that is under way. A store can't tell an empty directory from a wrong name.
func IsEmptyDirectory(pattern string) bool {
	path, err := localfs.Path(pattern)
	if err != nil || provider.SchemeOf(pattern) != "" && provider.SchemeOf(pattern) != "file" {
		return false
	}
	if _, err := localfs.StatCurrent(path); err != nil && glob.Is(path) && doublestar.ValidatePattern(path) {
		path, _ = doublestar.SplitPattern(path)
	}
	dir, err := vfs.OpenDir(path)
	if err != nil {
		return false
	}
	defer dir.Close()
	vfs.Revalidate(dir)
	_, err = dir.Readdirnames(1)
	return errors.Is(err, io.EOF)
}
