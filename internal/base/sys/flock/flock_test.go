package flock

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func open(t *testing.T, path string) *os.File {
	t.Helper()
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func TestExclusion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "lock")
		first, second := open(t, path), open(t, path)
		if locked, err := Try(first); !locked || err != nil {
			t.Fatalf("Try of a free lock = %t, %v", locked, err)
		}
		if locked, err := Try(second); locked || err != nil {
			t.Fatalf("Try of a held lock = %t, %v", locked, err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := Wait(ctx, second); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("Wait for a held lock = %v", err)
		}
		time.AfterFunc(time.Second, func() { first.Close() })
		if err := Wait(t.Context(), second); err != nil {
			t.Fatalf("Wait for a lock that is released = %v", err)
		}
		if locked, err := Try(open(t, path)); locked || err != nil {
			t.Fatalf("Try after Wait = %t, %v", locked, err)
		}
	})
}

func TestErrorNamesTheFile(t *testing.T) {
	f := open(t, filepath.Join(t.TempDir(), "lock"))
	f.Close()
	if err := Wait(t.Context(), f); err == nil || !strings.Contains(err.Error(), f.Name()) {
		t.Errorf("Wait with a closed file = %v", err)
	}
}
