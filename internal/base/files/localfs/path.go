package localfs

import (
	"crypto/rand"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"

	"fletch/fault"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// RealPath returns the absolute path without symbolic links. It is the same for all names of a file, except hard links.
func RealPath(path string) (string, error) {
	if !filepath.IsAbs(path) {
		dir, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = dir + "/" + path // Join would resolve .. without regard to the links in the shell's name for dir
	}
	return vfs.EvalSymlinks(path)
}

// IsRemoved reports whether nothing has a name, not even a dangling link.
func IsRemoved(path string) bool {
	_, err := vfs.Lstat(path)
	return IsMissing(err)
}

// Path turns a name into a clean path.
func Path(name string) (string, error) {
	if name == "" {
		return "", fault.Permanentf("an input or output has no name: give a path")
	}
	path, isURL := strings.CutPrefix(name, "file://")
	if isURL && !strings.HasPrefix(path, "/") {
		return "", fault.Permanentf("%s: a file URL needs an absolute path and therefore three slashes, as in file:///data", name)
	}
	return filepath.Clean(path), nil
}

// ExistingAbove returns dir, or the closest existing directory above it.
func ExistingAbove(dir string) string {
	for {
		if _, err := vfs.Stat(dir); err == nil || dir == filepath.Dir(dir) {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

// SyncUp makes the names in dir durable, and those in the directories above it, up to and including synced.
func SyncUp(dir, synced string) error {
	for ; dir != synced && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if err := durable.SyncDirToDrive(dir); err != nil {
			return err
		}
	}
	return durable.SyncDir(dir)
}

// RandomHex returns 16 digits that make a name unique.
func RandomHex() string {
	var b [8]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}
