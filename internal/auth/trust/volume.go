package trust

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// onReadOnlyVolume reports whether a file, or its directory, is a read-only mount of its own. Container platforms provide secrets in this way,
// with modes such as 0644 that the container can't change. The mount then decides who can read the file.
//
// A read-only file system alone is not enough: systemd's ProtectSystem shows a daemon all of / or /etc like that.
func onReadOnlyVolume(f *os.File) bool {
	var mount unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &mount) != nil || mount.Flags&unix.ST_RDONLY == 0 {
		return false
	}
	dir := filepath.Dir(f.Name())
	return isMountPoint(f.Name()) || dir != "/" && dir != "/etc" && isMountPoint(dir)
}

func isMountPoint(path string) bool {
	var file, parent unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, 0, &file) != nil {
		return false
	}
	if file.Attributes_mask&unix.STATX_ATTR_MOUNT_ROOT != 0 {
		return file.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
	}
	// Before Linux 5.8, only the device tells.
	return unix.Statx(unix.AT_FDCWD, filepath.Dir(path), 0, 0, &parent) == nil && (file.Dev_major != parent.Dev_major || file.Dev_minor != parent.Dev_minor)
}
