package local

import (
	"slices"
	"testing"

	"fletch/internal/base/text/spelling"
)

// TestMisspelt checks the suggestions, and that variables which may belong to others are ignored.
func TestMisspelt(t *testing.T) {
	have := misspelt([]string{"FLETCH_MEMROY=1GB", "FLETCH_TEMP=/x", "FLETCH_PARTITION=3", "FLETCH_MEMORY=1GB", "FLETCH_MASTER=a:1", "FLETCH_CONFIG=x", "FLETCH_ID=x", "MEMROY=1"})
	want := []spelling.Stray{
		{Name: "FLETCH_MEMROY", Similar: "FLETCH_MEMORY"}, {Name: "FLETCH_TEMP", Similar: "FLETCH_TMP"}, {Name: "FLETCH_PARTITION", Similar: "FLETCH_PARTITIONS"},
	}
	if !slices.Equal(have, want) {
		t.Errorf("%v, want %v", have, want)
	}
}

func TestBlockBytes(t *testing.T) {
	for _, test := range []struct{ memoryMiB, wantMiB int64 }{{100, 20}, {256, 32}, {12 << 10, 1536}} {
		c := Config{MemoryBytes: test.memoryMiB << 20}
		if got := c.blockBytes() >> 20; got != test.wantMiB {
			t.Errorf("%+v: blocks get %d MiB", test, got)
		}
	}
}
