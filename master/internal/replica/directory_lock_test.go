package replica

import (
	"path/filepath"
	"testing"

	"fletch/internal/base/sys/flock/flocktest"
)

func TestCloseUnlocksDuringFork(t *testing.T) {
	dir := t.TempDir()
	for range 2 {
		d, err := openDirectory(dir, identity{Format: format, Cluster: "c", ID: "m1"})
		if err != nil {
			t.Fatal(err)
		}
		flocktest.Inherit(t, filepath.Join(dir, lockName))
		if err := d.close(); err != nil {
			t.Fatal(err)
		}
	}
}
