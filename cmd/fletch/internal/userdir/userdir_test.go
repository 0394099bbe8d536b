package userdir

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Each kind of build of each package has its own lock.
func TestLockBuild(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	seen := map[string]bool{}
	a, b := t.TempDir(), t.TempDir()
	for _, b := range [][3]string{{"jobs", a}, {"jobs", b}, {"plugins", a}, {"plugins", a, "fletch/examples/wordcount"}} {
		build, err := LockBuild(t.Context(), b[0], b[1], b[2])
		if err != nil {
			t.Fatal(err)
		}
		if seen[build.Dir] || filepath.Dir(build.Dir) != filepath.Join(cache, "fletch", b[0]) {
			t.Errorf("%v is built in %s", b, build.Dir)
		}
		seen[build.Dir] = true
		defer build.Unlock()
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := LockBuild(ctx, "jobs", a, ""); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a second lock: %v", err)
	}
}

// TestStaleBuilds builds packages that disappear. What is left of them is removed with the next build, except while it is in use.
func TestStaleBuilds(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var builds []*Build
	for range 2 {
		pkg := t.TempDir()
		b, err := LockBuild(t.Context(), "jobs", pkg, "")
		if err != nil {
			t.Fatal(err)
		}
		builds = append(builds, b)
		if err := os.Remove(pkg); err != nil {
			t.Fatal(err)
		}
	}
	if err := builds[0].Unlock(); err != nil {
		t.Fatal(err)
	}
	defer builds[1].Unlock()
	next, err := LockBuild(t.Context(), "jobs", t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer next.Unlock()
	if _, err := os.Stat(builds[0].Dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the first one is still there: %v", err)
	}
	for _, b := range []*Build{builds[1], next} {
		if _, err := os.Stat(b.Dir); err != nil {
			t.Error(err)
		}
	}
}
