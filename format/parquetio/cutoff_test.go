//go:build !race

package parquetio

import (
	"testing"

	"fletch/engine"
	"fletch/test/seed"
)

// TestTopNReadsLess needs orders that are recognised as getters, which the race detector may prevent.
func TestTopNReadsLess(t *testing.T) {
	all, path := drawHits(seed.Rand(t), 6000), t.TempDir()+"/hits"
	writeHits(t, path, all, 500, 500)
	for i, orders := range hitOrders {
		rows, _ := mostRead(t, engine.TopN(Read[hit](engine.NewJob("top"), path), 5, orders[1].order))
		if getter := i < len(hitOrders)-1; (rows < 2000) != getter {
			t.Errorf("order %d decodes %d rows", i, rows)
		}
	}
}
