// Package flock takes locks on files by path. Unlike internal/sys/flock, it allows the holder to remove the locked file. This package is not an API.
package flock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"fletch/internal/coord/backoff"
	"fletch/internal/sys/flock"
)

// Take creates the file if necessary and locks it. Closing the file releases the lock, and so does the end of the
// process. The holder may remove the file; a process that waits for the lock then creates a new file.
func Take(ctx context.Context, path string) (*os.File, error) {
	pauses := backoff.Backoff{First: time.Millisecond, Max: 20 * time.Millisecond}
	for {
		if f, err := Try(path); f != nil || err != nil {
			return f, err
		}
		if err := pauses.Wait(ctx); err != nil {
			return nil, err
		}
	}
}

// Try is like Take, but returns nil if another process holds the lock.
func Try(path string) (*os.File, error) {
	for {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
		if err != nil {
			return nil, err
		}
		locked, err := flock.Try(f)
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
