package jobinput_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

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
	defer func(types []string) { localfs.LocalTypes = types }(localfs.LocalTypes)
	localfs.LocalTypes = nil
	j := newIngest(t, "plain", "../target")
	must(t, os.Symlink("../target", j.in+"/link"))
	j.run("link plain")
	j.put("other", "new")
	var opened sync.Map
	hookfs.Use(t, openingFS{opened: &opened})
	j.list()
	for name, want := range map[string]bool{"plain": false, "link": false, "target": false, "new": true} {
		if _, got := opened.Load(name); got != want {
			t.Errorf("%s is opened: %t", name, got)
		}
	}
}
