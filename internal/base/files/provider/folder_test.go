package provider

import (
	"errors"
	"os"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

func TestPutOverADirectory(t *testing.T) {
	f := LocalFolder{dir: t.TempDir()}
	must(t, os.Mkdir(f.path("name"), 0o777))
	err := f.Put(t.Context(), "name", []byte("text"))
	faulttest.Want(t, err, fault.Permanent, f.path("name"), "remove that directory")
	must(t, os.Remove(f.path("name")))
	must(t, f.Put(t.Context(), "name", []byte("text")))
}

// pausedFS calls meanwhile before its first rename.
type pausedFS struct {
	vfs.OS
	meanwhile *func()
}

func (p pausedFS) Rename(from, to string, mode vfs.RenameMode) error {
	meanwhile := *p.meanwhile
	*p.meanwhile = func() {}
	meanwhile()
	return p.OS.Rename(from, to, mode)
}

// A call stalls after it has compared the content, until another one has changed that.
func TestStalledSwap(t *testing.T) {
	for _, next := range []string{"stale", ""} {
		f, old := LocalFolder{dir: t.TempDir()}, []byte("old")
		must(t, f.Swap(t.Context(), "name", nil, old))
		faster := func() { must(t, f.Swap(t.Context(), "name", old, []byte("faster"))) }
		restore := vfs.Use(pausedFS{meanwhile: &faster})
		err := f.Swap(t.Context(), "name", old, []byte(next))
		restore()
		if is, _ := f.Load(t.Context(), "name"); !errors.Is(err, plan.ErrConflict) || string(is) != "faster" {
			t.Errorf("the swap to %q returns %v, and the file has %q", next, err, is)
		}
	}
}
