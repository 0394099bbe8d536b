package publish

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/sys/vfs"
)

// mounted is a file system whose table of mounts is the file at a path.
type mounted struct {
	vfs.OS
	table string
}

func (m mounted) OpenFile(path string, flag int, perm os.FileMode) (vfs.File, error) {
	if path == "/proc/self/mounts" {
		path = m.table
	}
	return m.OS.OpenFile(path, flag, perm)
}

func mountedAs(t *testing.T, how string) vfs.FS {
	table := filepath.Join(t.TempDir(), "mounts")
	must(t, os.WriteFile(table, fmt.Appendln(nil, "server:/ /", how, "0 0"), 0o600))
	return mounted{table: table}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
