package disktest

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func writeTwo(dir string) error {
	f, err := os.Create(filepath.Join(dir, "new"))
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Sync(); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), filepath.Join(dir, "old")); err != nil {
		return err
	}
	return unix.Fdatasync(int(f.Fd()))
}

func TestSyncs(t *testing.T) {
	Syncs(t, writeTwo, "n?w", "old")
}

func TestRunBreaksOneSync(t *testing.T) {
	for i, want := range [][]string{{"new"}, {"new", "old"}} {
		if have, err := run(t, writeTwo, i); !errors.Is(err, unix.EIO) || !slices.Equal(have, want) {
			t.Errorf("synced are %q, want %q: %v", have, want, err)
		}
	}
}
