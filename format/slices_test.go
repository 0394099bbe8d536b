package format_test

import (
	"testing"

	"fletch/engine"
	"fletch/format/sink"
)

// With FileSize, a writer gets batches that begin within their columns.
func TestPartsOfBatches(t *testing.T) {
	type record struct {
		List  engine.Optional[[]int]
		Twice engine.Optional[engine.Optional[engine.Date]]
	}
	records := make([]record, 300)
	for i := range records {
		if i%3 > 0 {
			records[i] = record{engine.Some([]int{i}), engine.Some(engine.Some(engine.Date(i)))}
		}
	}
	for _, format := range formats {
		t.Run(format, func(t *testing.T) {
			expect(t, read[record](write(t, format, records, sink.FileSize(8<<10))), records...)
		})
	}
}
