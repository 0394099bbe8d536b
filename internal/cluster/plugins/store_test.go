package plugins

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"fletch/fault"
	"fletch/internal/base/sys/disktest"
)

// content is what stands for a plugin; large enough for several writes.
var content = bytes.Repeat([]byte("plugin "), 20_000)

func sumOf(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

func newStore(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := NewStore(dir)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func namesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func TestStore(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "plugins")
	s := newStore(t, dir)
	sum := sumOf(content)
	if path, ok := s.Path(sum); ok {
		t.Fatalf("an empty store has %s", path)
	}
	if err := s.Put(t.Context(), sum, int64(len(content)), bytes.NewReader(content)); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*Store{s, newStore(t, dir)} { // it is there after a restart, too
		path, ok := s.Path(sum)
		if !ok {
			t.Fatal("the store does not have what was put")
		}
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, content) {
			t.Fatalf("the store has other bytes (%v)", err)
		}
		// A reader that fails is not read.
		if err := s.Put(t.Context(), sum, int64(len(content)), iotest.ErrReader(errors.New("read"))); err != nil {
			t.Errorf("what the store has is read again: %v", err)
		}
	}
}

func TestStoreRefuses(t *testing.T) {
	sum, size := sumOf(content), int64(len(content))
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	broken := errors.New("the connection broke")
	tests := []struct {
		name  string
		ctx   context.Context
		sum   string
		size  int64
		r     io.Reader
		want  string
		class fault.Class
	}{
		{"other bytes", nil, sumOf([]byte("x")), size, bytes.NewReader(content), "its SHA-256 is " + sum, fault.Retryable},
		{"too few bytes", nil, sum, size + 1, bytes.NewReader(content), "it has 140000 instead of 140001 bytes", fault.Retryable},
		{"too many bytes", nil, sum, size - 1, io.MultiReader(bytes.NewReader(content), iotest.ErrReader(errors.New("it was read on"))), "more than the expected 139999 bytes", fault.Retryable},
		{"a broken connection", nil, sum, size, io.MultiReader(bytes.NewReader(content[:70_000]), iotest.ErrReader(broken)), "the connection broke", fault.Retryable},
		{"cancelled", cancelled, sum, size, bytes.NewReader(content), "context canceled", fault.Cancelled},
		{"too large", nil, sum, MaxStoredBytes + 1, bytes.NewReader(content), "but a plugin may have at most", fault.Permanent},
		{"negative", nil, sum, -1, bytes.NewReader(content), "but a plugin may have at most", fault.Permanent},
		{"a path", nil, "../" + sum[3:], size, bytes.NewReader(content), "is not a SHA-256", fault.Permanent},
		{"upper case", nil, strings.ToUpper(sum), size, bytes.NewReader(content), "is not a SHA-256", fault.Permanent},
		{"no name", nil, "", size, bytes.NewReader(content), "is not a SHA-256", fault.Permanent},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			s := newStore(t, dir)
			ctx := test.ctx
			if ctx == nil {
				ctx = t.Context()
			}
			err := s.Put(ctx, test.sum, test.size, test.r)
			if err == nil || !strings.Contains(err.Error(), test.want) || fault.ClassOf(err) != test.class {
				t.Errorf("error %v (%v), want %q (%v)", err, fault.ClassOf(err), test.want, test.class)
			}
			if names := namesIn(t, dir); len(names) > 0 {
				t.Errorf("left behind: %v", names)
			}
			if path, ok := s.Path(test.sum); ok {
				t.Errorf("the store has %s", path)
			}
		})
	}
}

// TestStoreAtOnce puts one plugin several times at once.
func TestStoreAtOnce(t *testing.T) {
	dir := t.TempDir()
	s := newStore(t, dir)
	sum := sumOf(content)
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			// It comes byte by byte in part, so that the copies overlap.
			r := io.MultiReader(iotest.OneByteReader(bytes.NewReader(content[:1000])), bytes.NewReader(content[1000:]))
			if err := s.Put(t.Context(), sum, int64(len(content)), r); err != nil {
				t.Error(err)
			}
			if path, ok := s.Path(sum); !ok {
				t.Error("the store does not have what was put")
			} else if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, content) {
				t.Errorf("the store has other bytes (%v)", err)
			}
		})
	}
	wg.Wait()
	if names := namesIn(t, dir); len(names) != 1 || names[0] != sum {
		t.Errorf("the directory has %v", names)
	}
}

func TestStoreSweeps(t *testing.T) {
	dir := t.TempDir()
	foreign := filepath.Join(dir, "README")
	for _, path := range []string{filepath.Join(dir, ".put-123"), filepath.Join(dir, ".left-123"), foreign} {
		if err := os.WriteFile(path, []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := newStore(t, dir)
	if err := s.Collect(func(string) bool { return false }, time.Now()); err != nil {
		t.Fatal(err)
	}
	if names := namesIn(t, dir); len(names) != 1 || names[0] != "README" {
		t.Errorf("the directory has %v, want README alone", names)
	}
}

// leave leaves text at a place of the store.
func leave(t *testing.T, s *Store, text []byte) (place string) {
	t.Helper()
	place, err := s.Place()
	if err == nil {
		err = os.WriteFile(place, text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return place
}

func TestTake(t *testing.T) {
	dir := t.TempDir()
	s := newStore(t, dir)
	sum := sumOf(content)
	for range 2 { // the second time the store has it
		if err := s.Take(t.Context(), leave(t, s, content), sum, int64(len(content))); err != nil {
			t.Fatal(err)
		}
		path, _ := s.Path(sum)
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, content) {
			t.Fatalf("the store has other bytes (%v)", err)
		}
		if names := namesIn(t, dir); len(names) != 1 {
			t.Fatalf("the directory has %v", names)
		}
	}
}

func TestTakeRefuses(t *testing.T) {
	sum, size := sumOf(content), int64(len(content))
	outside := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(outside, content, 0o600); err != nil {
		t.Fatal(err)
	}
	link := func(t *testing.T, s *Store) string {
		place, err := s.Place()
		if err == nil {
			err = os.Symlink(outside, place)
		}
		if err != nil {
			t.Fatal(err)
		}
		return place
	}
	tests := []struct {
		name  string
		sum   string
		size  int64
		place func(*testing.T, *Store) string
		want  string
	}{
		{"other bytes", sumOf([]byte("x")), size, func(t *testing.T, s *Store) string { return leave(t, s, content) }, "its SHA-256 is " + sum},
		{"too few bytes", sum, size + 1, func(t *testing.T, s *Store) string { return leave(t, s, content) }, "it has 140000 instead of 140001 bytes"},
		{"too many bytes", sum, size - 1, func(t *testing.T, s *Store) string { return leave(t, s, content) }, "more than the expected 139999 bytes"},
		{"another path", sum, size, func(*testing.T, *Store) string { return outside }, `"file" is no place for a plugin`},
		{"a symbolic link", sum, size, link, "too many levels of symbolic links"},
		{"nothing", sum, size, func(*testing.T, *Store) string { return "/.left-1" }, "no such file"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			s := newStore(t, t.TempDir())
			if err := s.Take(t.Context(), test.place(t, s), test.sum, test.size); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v, want %q", err, test.want)
			}
			if path, ok := s.Path(test.sum); ok {
				t.Errorf("the store has %s", path)
			}
		})
	}
	if text, err := os.ReadFile(outside); err != nil || !bytes.Equal(text, content) {
		t.Errorf("the file outside has changed: %v", err)
	}
}

func TestCollect(t *testing.T) {
	const grace = time.Hour
	dir := t.TempDir()
	s := newStore(t, dir)
	var sums []string
	for _, text := range []string{"needed", "asked for", "old", "new"} {
		sum := sumOf([]byte(text))
		if err := s.Put(t.Context(), sum, int64(len(text)), strings.NewReader(text)); err != nil {
			t.Fatal(err)
		}
		sums = append(sums, sum)
	}
	past := time.Now().Add(-2 * grace)
	for _, sum := range sums[:3] {
		if err := os.Chtimes(filepath.Join(dir, sum), past, past); err != nil {
			t.Fatal(err)
		}
	}
	if _, ok := s.Path(sums[1]); !ok {
		t.Fatal("the store lost a plugin")
	}
	forgotten, fresh := leave(t, s, content), leave(t, s, content)
	if err := os.Chtimes(forgotten, past, past); err != nil {
		t.Fatal(err)
	}
	needed := func(sum string) bool { return sum == sums[0] }
	if err := s.Collect(needed, time.Now().Add(-grace)); err != nil {
		t.Fatal(err)
	}
	for i, want := range []bool{true, true, false, true} {
		if _, ok := s.Path(sums[i]); ok != want {
			t.Errorf("plugin %d: kept %t, want %t", i, ok, want)
		}
	}
	if names := namesIn(t, dir); slices.Contains(names, filepath.Base(forgotten)) || !slices.Contains(names, filepath.Base(fresh)) {
		t.Errorf("the directory has %v, want %s but not %s", names, fresh, forgotten)
	}
	if err := s.Collect(needed, time.Now()); err != nil {
		t.Fatal(err)
	}
	if names := namesIn(t, dir); len(names) != 1 || names[0] != sums[0] {
		t.Errorf("the directory has %v, want what is needed alone", names)
	}
}

func TestRemoveSparesWhatWasRequested(t *testing.T) {
	s, sum := newStore(t, t.TempDir()), sumOf(content)
	if err := s.Put(t.Context(), sum, int64(len(content)), bytes.NewReader(content)); err != nil {
		t.Fatal(err)
	}
	for _, requested := range []bool{true, false} {
		listed, err := s.List()
		if err != nil || len(listed) != 1 || listed[0].Size != int64(len(content)) {
			t.Fatalf("%v, %v", listed, err)
		}
		if requested {
			s.Path(sum)
		}
		if removed, err := s.Remove(listed[0]); err != nil || removed == requested {
			t.Errorf("requested %t: removed %t, %v", requested, removed, err)
		}
	}
}

// A quorum of masters answers for a plugin, so it has to outlive their machines. A worker can have it again.
func TestStoreIsSynced(t *testing.T) {
	put := func(open func(dir string) (*Store, error)) func(dir string) error {
		return func(dir string) error {
			s, err := open(dir)
			if err != nil {
				return err
			}
			return s.Put(context.Background(), sumOf(content), int64(len(content)), bytes.NewReader(content))
		}
	}
	disktest.Syncs(t, put(NewStore), ".put-*", ".")
	disktest.Syncs(t, func(dir string) error {
		s, err := NewStore(dir)
		if err != nil {
			return err
		}
		return s.Take(context.Background(), leave(t, s, content), sumOf(content), int64(len(content)))
	}, ".left-*", ".")
	disktest.Syncs(t, put(NewCache))
}
