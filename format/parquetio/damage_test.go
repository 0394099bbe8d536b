package parquetio

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/format/source"
	"fletch/local"
)

// TestDamagedPage keeps whole row groups, although the damaged one has a sound batch. How long that is depends on the memory.
func TestDamagedPage(t *testing.T) {
	const groupRows = batchRows * 3 / 2
	type row struct{ N int64 }
	r, groups := rand.New(rand.NewPCG(1, 1)), make([][][]row, 2)
	for i := range 2 * groupRows / 1024 {
		page := make([]row, 1024)
		for k := range page {
			page[k].N = r.Int64()
		}
		groups[i%2] = append(groups[i%2], page)
	}
	_, content := fileOf(t, groups, func(*writer) {})
	footer := len(content) - 8 - int(binary.LittleEndian.Uint32(content[len(content)-8:]))
	clear(content[footer-12_000 : footer])
	path := t.TempDir() + "/a.parquet"
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := local.CollectWith(t.Context(), Read[row](engine.NewJob("damaged"), path, source.KeepBeforeDamage()), local.Config{MaxFailedRecords: 1})
	if err != nil || !slices.Equal(got, slices.Concat(groups[0]...)) {
		t.Errorf("%d rows, want %d: %v", len(got), groupRows, err)
	}
}
