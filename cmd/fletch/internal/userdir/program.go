package userdir

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/xdg"
)

// programTTL is how long a program is kept after its last use.
const programTTL = 24 * time.Hour

// Program returns the path of the program with a SHA-256. If the cache has no intact copy, write has to create the program as a new
// file, and to check its sum. Adding a program removes those that were not used for a day.
func Program(sum string, write func(path string) error) (path string, err error) {
	cache, err := xdg.Cache()
	if err != nil {
		return "", err
	}
	dir, now := filepath.Join(cache, "programs"), time.Now()
	path = filepath.Join(dir, sum)
	if touch(path, now) == nil && intact(path, sum) {
		return path, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	removeUnused(dir, now.Add(-programTTL))
	tempDir, err := os.MkdirTemp(dir, "new-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tempDir)) }()
	temp := filepath.Join(tempDir, "program")
	if err := write(temp); err != nil {
		return "", err
	}
	return path, os.Rename(temp, path)
}

// touch records a use of a program. It skips most uses, because a new time makes the cached sum obsolete.
func touch(path string, now time.Time) error {
	if info, err := os.Stat(path); err != nil || now.Sub(info.ModTime()) < sumTTL {
		return err
	}
	return os.Chtimes(path, now, now)
}

// intact reports whether a file is executable and has the given SHA-256.
func intact(path, sum string) bool {
	if unix.Access(path, unix.X_OK) != nil {
		return false
	}
	found, err := ProgramSum(path)
	return err == nil && found == sum
}

// removeUnused removes what was last changed before a time. It removes what it can: a later call tries again.
func removeUnused(dir string, before time.Time) {
	entries, _ := os.ReadDir(dir) //nolint:errcheck // see above
	for _, e := range entries {
		if info, err := e.Info(); err == nil && info.ModTime().Before(before) {
			_ = os.RemoveAll(filepath.Join(dir, e.Name())) //nolint:errcheck // see above
		}
	}
}
