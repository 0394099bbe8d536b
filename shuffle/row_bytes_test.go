package shuffle

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/internal/base/data/gather"
)

// TestSizesFollowFromRows writes rows of all kinds of columns. However they are divided into batches and frames, and wherever these are, the
// sizes of the partitions are the sums of their rows' sizes.
func TestSizesFollowFromRows(t *testing.T) {
	schema := arrow.NewSchema([]arrow.Field{
		{Name: "flag", Type: arrow.FixedWidthTypes.Boolean},
		{Name: "text", Type: arrow.BinaryTypes.String, Nullable: true},
		{Name: "list", Type: arrow.ListOf(arrow.PrimitiveTypes.Int16)},
		{Name: "pair", Type: arrow.FixedSizeListOf(2, arrow.PrimitiveTypes.Int64)},
		{Name: "both", Type: arrow.StructOf(arrow.Field{Name: "a", Type: arrow.PrimitiveTypes.Int32}, arrow.Field{Name: "b", Type: arrow.BinaryTypes.String})},
	}, nil)
	const (
		row  = `{"flag":true,"text":"four","list":[1,2,3],"pair":[1,2],"both":{"a":1,"b":"x"}}`
		none = `{"flag":false,"text":null,"list":[],"pair":[1,2],"both":{"a":1,"b":""}}`
		// Each row, its flag, text, list, pair and both.
		rowSize  = 1 + 1 + (4 + 4) + (4 + 3*2) + 16 + (4 + 4 + 1)
		noneSize = 1 + 1 + 4 + 4 + 16 + (4 + 4)
	)
	rec, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader("["+strings.Repeat(row+","+none+",", 200)+row+"]"))
	if err != nil {
		t.Fatal(err)
	}
	parts := make([]uint32, rec.NumRows())
	for i := range parts {
		parts[i] = uint32(i % 2)
	}
	want := []int64{201 * rowSize, 200 * noneSize, 0}
	if got := RowBytes(rec); got != want[0]+want[1] {
		t.Errorf("the record has %d bytes, want %d", got, want[0]+want[1])
	}
	source := gather.NewSource(schema)
	if err := source.Reset(rec.NewSlice(1, rec.NumRows())); err != nil {
		t.Fatal(err)
	}
	if got, want := source.RowBytes(0, 2)+source.RowBytes(2, 400), want[0]+want[1]-rowSize; got != want {
		t.Errorf("the rows after the first have %d bytes, want %d", got, want)
	}
	sched := startScheduler(t)
	for _, config := range []Config{{MemoryBytes: math.MaxInt64}, {BufferBytes: 1, FrameBytes: 1}, {FrameBytes: 700}} {
		for _, step := range []int64{1, 7, rec.NumRows()} {
			s := newStore(t, config)
			err := sched.run(func(c *coro.Coroutine) error {
				w, err := s.NewWriter(c, shareOf(c), "a")
				if err != nil {
					return err
				}
				port, err := w.Port(1, schema, len(want))
				if err != nil {
					return err
				}
				for from := int64(0); from < rec.NumRows(); from += step {
					to := min(from+step, rec.NumRows())
					if err := port.Write(rec.NewSlice(from, to), parts[from:to]); err != nil {
						return err
					}
				}
				out, err := w.Commit()
				if err == nil && !slices.Equal(out[0].Bytes, want) {
					t.Errorf("%+v, %d rows at a time: the sizes are %v, want %v", config, step, out[0].Bytes, want)
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			closeStore(t, s)
		}
	}
}
