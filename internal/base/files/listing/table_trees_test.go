package listing

import (
	"fmt"
	"os"
	"testing"
)

// TestListStopsAmongDirectories looks into a directory such as metadata/ that has only subdirectories. There may be millions.
func TestListStopsAmongDirectories(t *testing.T) {
	dir := t.TempDir() + "/"
	for i := range EntriesAtOnce + 1 {
		must(t, os.Mkdir(fmt.Sprint(dir, i), 0o777))
	}
	if files, more, err := (diskTree{}).List(t.Context(), dir, 1); len(files) > 0 || !more || err != nil {
		t.Errorf("%d files, stopped early: %t, %v", len(files), more, err)
	}
}
