// Package tempdir makes directories that another process removes once their owner has ended. A lock in the directory
// tells it when.
package tempdir

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
)

var tempName = regexp.MustCompile(`^fletch-[0-9a-f]{16}(\.dead)?$`)

// New makes a directory fletch-<random> in parent, and removes those that dead processes left there. If parent is
// empty, it uses the system's directory for temporary files. Only this user can enter the new directory. release
// removes it with its content. It also removes the parent directories that New had to make, if they are empty by
// then.
func New(parent string) (dir string, release func() error, err error) {
	if parent == "" {
		parent = System()
	}
	parent = filepath.Clean(parent)
	existing := localfs.ExistingAbove(parent)
	if err := vfs.MkdirAll(parent, 0o777); err != nil {
		removeEmpty(parent, existing)
		return "", nil, fmt.Errorf("make the directory for temporary files: %w", err)
	}
	SweepAll(parent)
	o, err := Claim(func() (string, error) { return MkdirRandom(filepath.Join(parent, "fletch-")) })
	if err != nil {
		removeEmpty(parent, existing)
		return "", nil, fmt.Errorf("make a directory for temporary files: %w", err)
	}
	return o.Dir, func() error {
		defer removeEmpty(parent, existing)
		return o.Remove()
	}, nil
}

// removeEmpty removes those of dir and the directories above it that are empty, up to one that stays.
func removeEmpty(dir, stays string) {
	for ; dir != stays; dir = filepath.Dir(dir) {
		vfs.Rmdir(dir) //nolint:errcheck // it is in use, or was never made
	}
}

// SweepAll removes the directories that dead processes left in parent. If parent is empty, it uses the system's
// directory for temporary files.
func SweepAll(parent string) {
	if parent == "" {
		parent = System()
	}
	Sweep(parent, func(string) error { return nil }, tempName.MatchString)
}

// System returns the system's directory for large temporary files: TMPDIR, or /tmp, or /var/tmp if /tmp is in
// memory. The directory must not be in memory, because it takes what does not fit there.
func System() string {
	if os.Getenv("TMPDIR") != "" {
		return os.TempDir()
	}
	return onDisk(InMemory, os.TempDir(), "/var/tmp")
}

// onDisk returns the first writable directory that is not in memory, or else the first one.
func onDisk(inMemory func(dir string) bool, dirs ...string) string {
	for _, dir := range dirs {
		if !inMemory(dir) && vfs.Access(dir, unix.W_OK|unix.X_OK) == nil {
			return dir
		}
	}
	return dirs[0]
}

// InMemory reports whether a directory's files are in memory (tmpfs).
func InMemory(dir string) bool { return platform.FileSystemOf(dir).InMemory }
