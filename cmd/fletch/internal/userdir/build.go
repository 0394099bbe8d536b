package userdir

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"fletch/internal/base/sys/flock"
	"fletch/internal/base/sys/xdg"
)

// LockName is the name of the lock in the directory of a Build. The file holds the directory of the package.
const LockName = "lock"

// Build is the locked directory for one kind of build of a package.
type Build struct {
	Dir  string
	lock *os.File
}

// LockBuild makes the directory if necessary, and locks it until Unlock. The package is given by its absolute directory, or by an
// import path and the directory in which that is valid. Builds of packages that no longer exist are removed.
func LockBuild(ctx context.Context, kind, at, importPath string) (*Build, error) {
	cache, err := xdg.Cache()
	if err != nil {
		return nil, err
	}
	hash := sha256.Sum256([]byte(strings.TrimSuffix(at+"\x00"+importPath, "\x00")))
	dir := filepath.Join(cache, kind, hex.EncodeToString(hash[:8]))
	var lock *os.File
	for lock == nil {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, fmt.Errorf("make a directory for the built job: %w: choose another with XDG_CACHE_HOME", err)
		}
		// Another process may remove the directory concurrently.
		if lock, err = flock.WaitPath(ctx, filepath.Join(dir, LockName)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	if err := os.WriteFile(lock.Name(), []byte(at), 0o600); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	removeStale(filepath.Dir(dir))
	return &Build{dir, lock}, nil
}

// removeStale removes the directories below parent whose package no longer exists, unless they are in use. It removes what it can: a later
// build tries again.
func removeStale(parent string) {
	builds, err := filepath.Glob(filepath.Join(parent, "*", LockName))
	if err != nil {
		return
	}
	for _, path := range builds {
		pkg, err := os.ReadFile(path)
		if err != nil || len(pkg) == 0 {
			continue
		}
		if _, err := os.Stat(string(pkg)); !errors.Is(err, os.ErrNotExist) {
			continue
		}
		if lock, err := flock.TryPath(path); lock != nil && err == nil {
			_ = os.RemoveAll(filepath.Dir(path)) //nolint:errcheck // see above
			_ = lock.Close()                     //nolint:errcheck // nothing was written to it
		}
	}
}

// Unlock releases the directory.
func (b *Build) Unlock() error { return b.lock.Close() }
