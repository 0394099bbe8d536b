package trust

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/platform"
)

// onReadOnlyVolume reports whether a file, or its directory, is a read-only mount of its own. Container platforms provide secrets in this way,
// with modes such as 0644 that the container can't change. The mount then decides who can read the file.
//
// A read-only file system alone is not enough: systemd's ProtectSystem shows a daemon all of / or /etc like that.
func onReadOnlyVolume(f *os.File) bool {
	if !platform.FileSystemOfOpen(f.Fd()).ReadOnly {
		return false
	}
	dir := filepath.Dir(f.Name())
	return isMountPoint(f.Name()) || dir != "/" && dir != "/etc" && isMountPoint(dir)
}

func isMountPoint(path string) bool {
	if is, known := platform.IsMountRoot(path, 0); known {
		return is
	}
	var file, parent unix.Stat_t // before Linux 5.8, only the device tells
	return unix.Stat(path, &file) == nil && unix.Stat(filepath.Dir(path), &parent) == nil && file.Dev != parent.Dev
}
