package vfs

import "io/fs"

// OpenFile calls FS.OpenFile.
func OpenFile(path string, flag int, perm fs.FileMode) (File, error) {
	return current().OpenFile(path, flag, perm)
}

// Stat calls FS.Stat.
func Stat(path string) (fs.FileInfo, error) { return current().Stat(path) }

// Lstat calls FS.Lstat.
func Lstat(path string) (fs.FileInfo, error) { return current().Lstat(path) }

// Readlink calls FS.Readlink.
func Readlink(path string) (string, error) { return current().Readlink(path) }

// Access calls FS.Access.
func Access(path string, mode uint32) error { return current().Access(path, mode) }

// IsMountPoint calls FS.IsMountPoint.
func IsMountPoint(path string) bool { return current().IsMountPoint(path) }

// Mkdir calls FS.Mkdir.
func Mkdir(path string, perm fs.FileMode) error { return current().Mkdir(path, perm) }

// Link calls FS.Link.
func Link(from, to string) error { return current().Link(from, to) }

// Rename calls FS.Rename.
func Rename(from, to string, mode RenameMode) error { return current().Rename(from, to, mode) }

// Remove calls FS.Remove.
func Remove(path string) error { return current().Remove(path) }

// Rmdir calls FS.Rmdir.
func Rmdir(path string) error { return current().Rmdir(path) }

// RemoveAll calls FS.RemoveAll.
func RemoveAll(path string) error { return current().RemoveAll(path) }

// CopyPermissions calls FS.CopyPermissions.
func CopyPermissions(from, to string) error { return current().CopyPermissions(from, to) }
