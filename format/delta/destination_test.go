package delta

import (
	"errors"
	"io/fs"
	"syscall"
	"testing"
	"time"

	"fletch/format/internal/tablesink"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

// A writer has died between the link and the sync of its commit.
func TestHeadSurvivesACrash(t *testing.T) {
	disk, d := memfs.New(time.Now), destination{name: "/table"}
	t.Cleanup(vfs.Use(disk.Process(nil)))
	check(vfs.MkdirAll("/table"+logDir, 0o777))
	check(vfs.WriteFile("/draft", []byte(create), 0o666))
	disk.Flush()
	check(vfs.Link("/draft", "/table/"+inLog(0, "json")))
	must(d.Open(t.Context()))
	disk.Crash(0)
	if _, err := d.Open(t.Context()); err != nil {
		t.Error(err)
	}
}

// unlistable is a file system that fails to open a directory once.
type unlistable struct {
	vfs.OS
	dir string
}

func (u *unlistable) OpenFile(path string, flag int, perm fs.FileMode) (vfs.File, error) {
	if path == u.dir {
		u.dir = ""
		return nil, syscall.EIO
	}
	return u.OS.OpenFile(path, flag, perm)
}

func TestCreateNeedsAListing(t *testing.T) {
	dir := string(newLake(t))
	t.Cleanup(vfs.Use(&unlistable{dir: dir}))
	if err := (&destination{name: dir}).Create(t.Context(), new(tablesink.Definition)); !errors.Is(err, syscall.EIO) {
		t.Errorf("got %v, want the I/O error", err)
	}
}
