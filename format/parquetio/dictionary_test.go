package parquetio

import (
	"encoding/binary"
	"testing"

	"fletch/format/internal/flat"
)

// The bitmap may only refuse a page that the dictionary would refuse too.
func TestMostlyDistinct(t *testing.T) {
	const n = 20_000
	for _, width := range []int{0, 4, 8} {
		for distinct, want := range map[uint64]bool{10: false, n / 2: false, n * 6 / 10: true, n: true} {
			values := flat.NewValues(width)
			for i := range uint64(n) {
				if b := binary.LittleEndian.AppendUint64(nil, i%distinct); width == 0 {
					values.Append(b)
				} else {
					values.Fixed = append(values.Fixed, b[:width]...)
				}
			}
			if got := newDictionary(width).mostlyDistinct(values); got != want {
				t.Errorf("%d distinct values of width %d: %v", distinct, width, got)
			}
		}
	}
}
