package userdir

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fletch/internal/cluster/plugins"
)

// programs gives a test an empty cache. get returns the path of the program that consists of a text, and whether it had to be written.
func programs(t *testing.T) (get func(text string) (path string, written bool)) {
	t.Helper()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	return func(text string) (path string, written bool) {
		t.Helper()
		path, err := Program(fmt.Sprintf("%x", sha256.Sum256([]byte(text))), func(path string) error {
			written = true
			return os.WriteFile(path, []byte(text), 0o755)
		})
		if err != nil {
			t.Fatal(err)
		}
		if found, err := os.ReadFile(path); err != nil || string(found) != text {
			t.Fatalf("program %q: %q, %v", text, found, err)
		}
		return path, written
	}
}

func TestProgramIsWrittenUnlessIntact(t *testing.T) {
	get := programs(t)
	path, _ := get("a program")
	for what, change := range map[string]func() error{
		"intact":         func() error { return nil },
		"truncated":      func() error { return os.Truncate(path, 3) },
		"not executable": func() error { return os.Chmod(path, 0o600) },
	} {
		if err := change(); err != nil {
			t.Fatal(err)
		}
		if _, written := get("a program"); written == (what == "intact") {
			t.Errorf("%s: written again: %t", what, written)
		}
	}
}

// TestProgramKeepsItsVersion checks that using a program does not make its cached sum obsolete.
func TestProgramKeepsItsVersion(t *testing.T) {
	get := programs(t)
	path, _ := get("a program")
	before, errBefore := plugins.FileVersion(path)
	get("a program")
	if after, err := plugins.FileVersion(path); errors.Join(errBefore, err) != nil || after != before {
		t.Errorf("version %s became %s: %v", before, after, errors.Join(errBefore, err))
	}
}

// TestProgramsAreRemoved keeps neither a program that was not used for long, nor one that could not be written.
func TestProgramsAreRemoved(t *testing.T) {
	get := programs(t)
	old := time.Now().Add(-2 * programTTL)
	unused, _ := get("unused")
	used, _ := get("used")
	if err := errors.Join(os.Chtimes(unused, old, old), os.Chtimes(used, old, old)); err != nil {
		t.Fatal(err)
	}
	get("used")
	damaged := errors.New("damaged")
	if _, err := Program("00", func(path string) error { return errors.Join(os.WriteFile(path, nil, 0o600), damaged) }); !errors.Is(err, damaged) {
		t.Errorf("a damaged program: %v", err)
	}
	if left, err := filepath.Glob(filepath.Dir(used) + "/*"); err != nil || !slices.Equal(left, []string{used}) {
		t.Errorf("%q are left: %v", left, err)
	}
}
