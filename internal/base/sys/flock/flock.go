// Package flock takes exclusive advisory locks on files. Closing the file releases its lock, and so does the end of
// the process, even if it is killed.
package flock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/base/coord/backoff"
)

// Try locks f. It returns false if the lock is held through another open file, in this process or in another.
func Try(f *os.File) (bool, error) {
	switch err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); {
	case errors.Is(err, unix.EWOULDBLOCK):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("lock %s: %w", f.Name(), err)
	}
	return true, nil
}

// Release unlocks f and closes it. Use it if the next holder does not wait for the lock: after Close alone, a child
// process that another goroutine is starting keeps the lock until it calls exec.
func Release(f *os.File) error {
	unix.Flock(int(f.Fd()), unix.LOCK_UN) //nolint:errcheck // it fails on a file system without locks
	return f.Close()
}

// Wait locks f, or returns the cause of ctx's end. It polls, because a blocking flock can't be cancelled.
func Wait(ctx context.Context, f *os.File) error {
	pauses := backoff.Backoff{First: time.Millisecond, Max: 20 * time.Millisecond}
	for {
		if locked, err := Try(f); locked || err != nil {
			return err
		}
		if err := pauses.Wait(ctx); err != nil {
			return err
		}
	}
}
