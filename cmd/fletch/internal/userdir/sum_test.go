package userdir

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestCachedSum takes the sum from the cache until the file is replaced, even by one of the same size and time. It ignores an entry
// that was forgotten or has expired, or that another user has made.
func TestCachedSum(t *testing.T) {
	cache, path := t.TempDir(), filepath.Join(t.TempDir(), "program")
	install := func(text string) (sum string) {
		t.Helper()
		built := time.Unix(1, 0)
		if err := errors.Join(os.WriteFile(path+".new", []byte(text), 0o600), os.Chtimes(path+".new", built, built), os.Rename(path+".new", path)); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%x", sha256.Sum256([]byte(text)))
	}
	hash := func(path string) (string, error) {
		text, err := os.ReadFile(path)
		return fmt.Sprintf("%x", sha256.Sum256(text)), err
	}
	user, later := os.Geteuid(), -time.Minute
	check := func(want string) {
		t.Helper()
		if sum, err := cachedSum(path, user, time.Now().Add(later), hash); err != nil || sum != want {
			t.Errorf("%s, %v, want %s", sum, err, want)
		}
	}
	t.Setenv("XDG_CACHE_HOME", cache)
	one := install("one")
	check(one)
	if _, err := os.Stat(cache + "/fletch/sums"); err == nil {
		t.Error("the sum of a file that has just changed was kept")
	}
	later = time.Minute
	check(one)
	entries, err := filepath.Glob(cache + "/fletch/sums/*")
	if err != nil || len(entries) != 1 {
		t.Fatalf("the cache has %q: %v", entries, err)
	}
	marked := strings.Repeat("0", 64)
	mark := func() {
		t.Helper()
		if err := errors.Join(os.Remove(entries[0]), os.Symlink(marked, entries[0])); err != nil {
			t.Fatal(err)
		}
		check(marked)
	}
	mark()
	ForgetSums()
	check(one)
	mark()
	old := unix.NsecToTimeval(time.Now().Add(-2 * sumTTL).UnixNano())
	if err := unix.Lutimes(entries[0], []unix.Timeval{old, old}); err != nil {
		t.Fatal(err)
	}
	check(one)
	mark()
	user++ // the entry belongs to someone else
	check(one)
	user--
	check(install("two"))
	t.Setenv("XDG_CACHE_HOME", path) // no directory can be made there
	check(install("six"))
}
