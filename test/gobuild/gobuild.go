// Package gobuild builds programs for tests, each only once. This package is not an API.
package gobuild

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"fletch/internal/base/sys/flock"
)

// Cache returns the directory in which tests keep what they have built or installed.
func Cache() (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "fletch-tests"), err
}

// Program builds a main package in a directory, and writes the program to an absolute path. It has go run copy the file,
// because go run keeps what it has linked in the build cache, and go build does not.
func Program(dir, pkg, path string, flags ...string) error {
	args := slices.Concat([]string{"-C", dir, "run", "-exec=cp", "-ldflags=-s -w"}, flags, []string{pkg, path})
	_, err := run(pkg, args...)
	return err
}

// Tool returns the path of a tool that a go.mod file pins.
func Tool(modFile, name string) (string, error) {
	return run(name, "tool", "-modfile="+modFile, "-n", name)
}

// lock waits until no other process or goroutine holds a key. Closing the file releases it. Only the timeout of go test
// limits the wait.
func lock(key string) (*os.File, error) {
	cache, err := Cache()
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Create(filepath.Join(cache, fmt.Sprintf("build-%.8x.lock", sha256.Sum256([]byte(key)))))
	if err != nil {
		return nil, err
	}
	if err := flock.Wait(context.Background(), f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// run runs the go command and returns its output. Commands with the same key take turns: at the same time, each would
// compile everything that is not in the cache yet.
func run(key string, args ...string) (string, error) {
	held, err := lock(key)
	if err != nil {
		return "", err
	}
	defer held.Close()

	var messages strings.Builder
	cmd := exec.Command("go", args...) //nolint:noctx // go test has a deadline
	cmd.Env, cmd.Stderr = append(os.Environ(), "GOGC=400"), &messages
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &messages)
	}
	return strings.TrimSpace(string(out)), nil
}
