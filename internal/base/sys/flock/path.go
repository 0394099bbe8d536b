package flock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"fletch/internal/base/coord/backoff"
)

// WaitPath creates the file if necessary and locks it. The holder may remove the file; a process that waits for the
// lock then creates a new file.
func WaitPath(ctx context.Context, path string) (*os.File, error) {
	pauses := backoff.Backoff{First: time.Millisecond, Max: 20 * time.Millisecond}
	for {
		if f, err := TryPath(path); f != nil || err != nil {
			return f, err
		}
		if err := pauses.Wait(ctx); err != nil {
			return nil, err
		}
	}
}

// TryPath is like WaitPath, but returns nil if another process holds the lock.
func TryPath(path string) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return nil, err
		}
		locked, err := Try(f)
		if locked && isAt(f, path) {
			return f, nil
		}
		if closeErr := f.Close(); closeErr != nil || !locked && err == nil {
			return nil, closeErr
		}
		if err != nil && !errors.Is(err, syscall.EINTR) {
			return nil, fmt.Errorf("%w: use a file system with locks, such as a local disk", err)
		}
	}
}

// isAt reports whether the file is still at its path.
func isAt(f *os.File, path string) bool {
	opened, err := f.Stat()
	if err != nil {
		return false
	}
	named, err := os.Stat(path)
	return err == nil && os.SameFile(opened, named)
}
