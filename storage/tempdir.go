package storage

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"

	"fletch/internal/sys/platform"
	"fletch/internal/sys/vfs"
)

var tempName = regexp.MustCompile(`^fletch-[0-9a-f]{16}(\.dead)?$`)

// TempDir makes a directory fletch-<random> in parent, and removes those that dead processes left there. If parent is
// empty, it uses the system's directory for temporary files. Only this user can enter the new directory. release
// removes it with its content. It also removes the parent directories that TempDir had to make, if they are empty by
// then.
func TempDir(parent string) (dir string, release func() error, err error) {
	if parent == "" {
		parent = SystemTemp()
	}
	made, err := makeAll(parent)
	if err != nil {
		removeEmpty(made)
		return "", nil, fmt.Errorf("make the directory for temporary files: %w", err)
	}
	SweepTemp(parent)
	o, err := claim(func() (string, error) { return mkdirRandom(filepath.Join(parent, "fletch-")) })
	if err != nil {
		removeEmpty(made)
		return "", nil, fmt.Errorf("make a directory for temporary files: %w", err)
	}
	return o.dir, func() error {
		err := o.remove()
		removeEmpty(made)
		return err
	}, nil
}

// makeAll makes a directory and the missing directories above it. It returns those it made, the outermost first.
func makeAll(dir string) (made []string, err error) {
	_, err = vfs.Stat(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, vfs.MkdirAll(dir, 0o777) // returns the reason if dir is not a directory
	}
	if above := filepath.Dir(dir); above != dir {
		if made, err = makeAll(above); err != nil {
			return made, err
		}
	}
	if err := vfs.MkdirAll(dir, 0o777); err != nil { // another process may have made it in the meantime
		return made, err
	}
	return append(made, dir), nil
}

// removeEmpty removes directories from the last to the first, and stops at one that is in use.
func removeEmpty(dirs []string) {
	for i := len(dirs) - 1; i >= 0 && vfs.Remove(dirs[i]) == nil; i-- {
	}
}

// SweepTemp removes the directories that dead processes left in parent. If parent is empty, it uses the system's
// directory for temporary files.
func SweepTemp(parent string) {
	if parent == "" {
		parent = SystemTemp()
	}
	sweep(parent, func(string) error { return nil }, tempName.MatchString)
}

// SystemTemp returns the system's directory for large temporary files: TMPDIR, or /tmp, or /var/tmp if /tmp is in
// memory. The directory must not be in memory, because it takes what does not fit there.
func SystemTemp() string {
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

func randomHex() string {
	var b [8]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}
