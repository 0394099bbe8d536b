package parquetio

import (
	"math"
	"os"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/internal/base/data/purego"
	"fletch/local"
	"fletch/test/gobuild"
	"fletch/test/seed"
)

// TestTopNReadsLess needs orders that are recognised as getters, which only an ordinary build promises.
func TestTopNReadsLess(t *testing.T) {
	all, path := drawHits(seed.Rand(t), 6000), t.TempDir()+"/hits"
	writeHits(t, path, all, 500, 500)
	promised := gobuild.Optimized() && !purego.Enabled
	for i, orders := range hitOrders {
		rows, _ := mostRead(t, engine.TopN(Read[hit](engine.NewJob("top"), path), 5, orders[1].order))
		getter, skipped := i < len(hitOrders)-1, rows < 2000
		if skipped != getter && (skipped || promised) {
			t.Errorf("order %d decodes %d rows", i, rows)
		}
	}
}

// TestTopNAboveLeastInteger has a row group whose statistics give a cutoff that excludes nothing.
func TestTopNAboveLeastInteger(t *testing.T) {
	type row struct{ N int64 }
	_, content := fileOf(t, [][][]row{{{{1}, {math.MinInt64}, {2}}}}, nil)
	path := t.TempDir() + "/rows"
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
	got, err := local.Collect(t.Context(), engine.TopN(Read[row](engine.NewJob("top"), path), 2, engine.Desc(func(r row) int64 { return r.N })))
	if !slices.Equal(got, []row{{2}, {1}}) {
		t.Errorf("the greatest are %v, want 2 and 1: %v", got, err)
	}
}
