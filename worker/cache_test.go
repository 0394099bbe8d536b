package worker

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/cluster/plugins"
)

// TestCacheYieldsToJobs checks that the files of ended jobs stay only on a disk with room.
func TestCacheYieldsToJobs(t *testing.T) {
	for size, want := range map[int64][]string{100 << 20: {"needed", "new"}, 10 << 30: {"needed", "ended", "new"}} {
		dir := t.TempDir()
		store, err := plugins.NewCache(dir)
		if err != nil {
			t.Fatal(err)
		}
		sum := func(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }
		texts := []string{"needed", "ended", "new"}
		var at time.Time // before the job that uses the last one
		for _, text := range texts {
			at = time.Now()
			if err := store.Put(t.Context(), sum(text), int64(len(text)), strings.NewReader(text)); err != nil {
				t.Fatal(err)
			}
		}
		if err := collect(store, func() (int64, int64) { return size, size }, map[string][]string{sum("needed"): {"job"}}, at); err != nil {
			t.Fatal(err)
		}
		kept := slices.DeleteFunc(texts, func(text string) bool { _, ok := store.Path(sum(text)); return !ok })
		if !slices.Equal(kept, want) {
			t.Errorf("a disk of %d MiB keeps %v, want %v", size>>20, kept, want)
		}
	}
}
