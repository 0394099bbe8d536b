package flock

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitPath(t *testing.T) { synctest.Test(t, testWaitPath) }

func testWaitPath(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	first, err := WaitPath(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := WaitPath(ctx, path); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("a lock was taken twice: %v", err)
	}
	// The holder removes the file. A lock on the removed file protects nothing.
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if isAt(first, path) {
		t.Error("the removed file is still reported at its path")
	}
	second, err := WaitPath(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	if isAt(first, path) || !isAt(second, path) {
		t.Error("the new file and the removed one are confused")
	}
	if err := errors.Join(first.Close(), second.Close()); err != nil {
		t.Fatal(err)
	}
}
