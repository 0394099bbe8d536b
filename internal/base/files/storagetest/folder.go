package storagetest

import (
	"bytes"
	"errors"
	"maps"
	"testing"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// TestFolder checks that the folders in root, which must be empty, do what provider.Folder promises.
func TestFolder(t *testing.T, root string) {
	ctx := t.Context()
	fill := func(below string, names ...string) provider.Folder {
		f, err := provider.OpenFolder(ctx, root, below)
		must(t, err)
		for _, name := range names {
			must(t, f.Put(ctx, name, []byte("in "+below)))
		}
		return f
	}
	fill("fetch/10", "a-beside")
	fill("fetch/1/a-dir", "a-below")
	f := fill("fetch/1", "a-1", "a-2", "a-unwanted", ".b")
	wantListed := func(prefix string, want map[string]int64) {
		t.Helper()
		got := map[string]int64{}
		for file, err := range f.List(ctx, prefix, func(name string) bool { return name != "a-unwanted" }) {
			must(t, err)
			got[file.Name] = file.Size
		}
		if !maps.Equal(got, want) {
			t.Errorf("the files that begin with %q are %v, want %v", prefix, got, want)
		}
	}
	must(t, f.Put(ctx, "a-2", []byte("new")))
	wantListed("a-", map[string]int64{"a-1": 10, "a-2": 3})
	for size, want := range []string{"", "n", "ne", "new"} {
		if got, err := f.Get(ctx, provider.Info{Name: "a-2", Size: int64(size)}); err != nil || string(got) != want {
			t.Errorf("read %q, %v; want %q", got, err, want)
		}
	}
	must(t, f.Delete(ctx, "a-1", "missing", "a-2"))
	must(t, f.Delete(ctx, "a-1"))
	if _, err := f.Get(ctx, provider.Info{Name: "a-2", Size: 3}); !errors.Is(err, provider.ErrGone) {
		t.Errorf("read a deleted file: %v", err)
	}
	wantListed("", map[string]int64{".b": 10})
	testSwap(t, f)

	// A large file is uploaded in parts.
	large := bytes.Repeat([]byte("0123456789"), 2<<20)
	for name, end := range map[string]func(provider.FolderFile) error{"c-kept": provider.FolderFile.Commit, "c-discarded": provider.FolderFile.Discard} {
		file, err := f.Create(name)
		must(t, err)
		_, err = file.Write(large)
		must(t, errors.Join(err, end(file)))
	}
	wantListed("c-", map[string]int64{"c-kept": int64(len(large))})
	must(t, f.Remove(ctx, "c-")) // it is not empty
	file, err := f.Open(ctx, "c-kept")
	must(t, err)
	middle := make([]byte, 4)
	_, err = file.ReadAt(middle, 15_000_003)
	if must(t, errors.Join(err, file.Close())); string(middle) != "3456" {
		t.Errorf("read %q", middle)
	}
	if _, err := f.Open(ctx, "c-discarded"); !errors.Is(err, provider.ErrGone) {
		t.Errorf("open a discarded file: %v", err)
	}
}

// testSwap lets another writer change a file between Load and Swap: first a new file, and then an existing one.
func testSwap(t *testing.T, f provider.Folder) {
	ctx := t.Context()
	for _, faster := range []string{"first", "second"} {
		old, err := f.Load(ctx, "d")
		must(t, err)
		must(t, f.Swap(ctx, "d", old, []byte(faster)))
		err = f.Swap(ctx, "d", old, []byte("stale"))
		if got, unread := f.Load(ctx, "d"); !errors.Is(err, plan.ErrConflict) || string(got) != faster {
			t.Errorf("the stale write returns %v, and the file has %q, %v; want %q", err, got, unread, faster)
		}
	}
}
