package scaffold

import (
	"os"
	"path/filepath"

	"golang.org/x/mod/modfile"
)

// The paths in this package are absolute. Symbolic links stay unresolved, as they do when the go tool follows a path in
// go.mod.

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// contains reports whether path is dir or lies below it.
func contains(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel)
}

// relative returns a path as the go.mod or go.work in dir names it.
func relative(dir, path string) string {
	rel, err := filepath.Rel(dir, path)
	switch {
	case err != nil:
		return path
	case modfile.IsDirectoryPath(rel):
		return rel
	}
	return "./" + rel
}

// withoutLinks resolves the symbolic links in the part of a path that exists.
func withoutLinks(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil || path == filepath.Dir(path) {
		return resolved
	}
	return filepath.Join(withoutLinks(filepath.Dir(path)), filepath.Base(path))
}

// resolve is the inverse of relative.
func resolve(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}

// shown returns a path for a message: relative to the working directory, if possible.
func shown(path string) string { return filepath.Clean(relative(workDir(), path)) }

// workDir returns the working directory, or an empty text if it has been removed.
func workDir() string {
	dir, err := os.Getwd()
	if err != nil {
		return ""
	}
	return dir
}
