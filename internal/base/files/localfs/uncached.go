package localfs

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"fletch/internal/base/sys/vfs"
)

// Refresh opens the directories from the parent of an output down to dir, so that NFS forgets which names were missing
// in them. It ignores errors, because the lookup that follows meets those that matter.
func Refresh(output, dir string) {
	if dir != filepath.Dir(output) && dir != filepath.Dir(dir) {
		Refresh(output, filepath.Dir(dir))
	}
	if opened, err := vfs.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NONBLOCK, 0); err == nil {
		defer opened.Close()
		vfs.Revalidate(opened)
	}
}

// LstatCurrent is Lstat for a name in an output or beside it, which another machine may have just made.
func LstatCurrent(output, path string) (fs.FileInfo, error) {
	Refresh(output, filepath.Dir(path))
	return vfs.Lstat(path)
}

// LocalTypes are file systems that only this machine changes.
var LocalTypes = []string{"ext2", "ext3", "ext4", "xfs", "btrfs", "zfs", "f2fs", "tmpfs", "overlay"}

// IsShared reports whether other machines may change an existing path, so that what this one has cached may be stale.
func IsShared(path string) bool { return !slices.Contains(LocalTypes, vfs.MountOf(path).Type) }

// StatCurrent is Stat for an input that another machine may have made since this one has found it missing.
func StatCurrent(path string) (fs.FileInfo, error) {
	info, err := vfs.Stat(path)
	dir := filepath.Dir(path)
	if !IsMissing(err) || dir == path {
		return info, err
	}
	if _, err := StatCurrent(dir); err == nil && IsShared(dir) {
		Refresh(dir, dir)
		// FUSE looks a missing name up again only for a call that would create it.
		vfs.Link("/", path) //nolint:errcheck // it always fails, because a directory can't have hard links
	}
	return vfs.Stat(path)
}

// StatOpened is Stat for a regular file that another machine may have just written.
func StatOpened(path string) (fs.FileInfo, error) {
	_, info, err := ReadRevalidated(path, 0)
	return info, err
}

// ReadRevalidated returns the description and the beginning of such a file.
func ReadRevalidated(path string, maxBytes int64) ([]byte, fs.FileInfo, error) {
	f, err := vfs.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	vfs.Revalidate(f)
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxBytes))
	return text, info, err
}
