package storage

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"fletch/internal/sys/vfs"
)

// refresh opens the directories from the parent of an output down to dir, so that NFS forgets which names were missing
// in them. It ignores errors, because the lookup that follows meets those that matter.
func refresh(output, dir string) {
	if dir != filepath.Dir(output) && dir != filepath.Dir(dir) {
		refresh(output, filepath.Dir(dir))
	}
	if opened, err := vfs.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NONBLOCK, 0); err == nil {
		defer opened.Close()
		vfs.Revalidate(opened)
	}
}

// lstatCurrent is Lstat for a name in an output or beside it, which another machine may have just made.
func lstatCurrent(output, path string) (fs.FileInfo, error) {
	refresh(output, filepath.Dir(path))
	return vfs.Lstat(path)
}
