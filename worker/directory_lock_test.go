package worker

import (
	"path/filepath"
	"testing"

	"fletch/internal/base/sys/flock/flocktest"
)

func TestCloseUnlocksDuringFork(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		d, err := openDirectory(dir, "", "")
		if err != nil {
			t.Fatal(err)
		}
		flocktest.Inherit(t, filepath.Join(dir, "lock"))
		if err := d.close(); err != nil {
			t.Fatal(err)
		}
	}
}
