package vfs_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"fletch/internal/base/sys/vfs"
)

func TestOpenRegular(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("file", nil, 0o600), os.Symlink("file", "link"), syscall.Mkfifo("pipe", 0o600), os.Symlink(".", "here")); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"file": true, filepath.Join("here", "file"): true, "link": false, "pipe": false, ".": false} {
		f, err := vfs.OpenRegularOS(name)
		if err == nil {
			err = f.Close()
		}
		if (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
