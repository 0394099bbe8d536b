package exec

import (
	"sort"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/gather"
)

// Rebatch calls pull, and passes the rows that it adds to out, in batches that end at maxRows or with the row that reaches BatchBytes.
// Files show where batches end, and the ends of a shuffle's batches depend on memory and tasks. With directories, the first column of an added
// batch names the directory of all its rows, and a batch also ends with its directory.
func Rebatch(t *Task, schema *arrow.Schema, directories bool, out func(arrow.Record) error, pull func(add func(arrow.Record) error) error) error {
	const maxRows, builderBytes = 16 << 10, 3 * BatchBytes // buffers grow by doubling
	b, err := gather.NewBuilder(schema)
	if err != nil {
		return err
	}
	t.Share.Must(builderBytes)
	defer t.Share.Give(builderBytes)
	flush := func() error {
		if b.Rows() == 0 {
			return nil
		}
		t.Share.Must(b.Bytes()) // for the copy, which out may retain
		defer t.Share.Give(b.Bytes())
		return out(b.Take(builderBytes))
	}
	source, rows, directory := gather.NewSource(schema), []uint32(nil), ""
	if err := pull(func(rec arrow.Record) error {
		err := source.Reset(rec)
		if err == nil && directories && rec.NumRows() > 0 {
			if name := rec.Column(0).(*array.String).Value(0); name != directory {
				directory, err = strings.Clone(name), flush()
			}
		}
		for lo, end := 0, int(rec.NumRows()); lo < end && err == nil; rows = rows[:0] {
			room := BatchBytes - b.RowBytes()
			for i := range sort.Search(min(end-lo, maxRows-b.Rows()), func(n int) bool { return source.RowBytes(lo, lo+n) >= room }) {
				rows = append(rows, uint32(lo+i))
			}
			b.Append(source, rows)
			if lo += len(rows); b.Rows() == maxRows || b.RowBytes() >= BatchBytes {
				err = flush()
			}
		}
		return err
	}); err != nil {
		return err
	}
	return flush()
}

// EachSlice calls f with slices of a batch and their sizes. A slice has at most limit bytes, or a single row.
func EachSlice(rec arrow.Record, limit int64, f func(some arrow.Record, bytes int64) error) error {
	source := gather.NewSource(rec.Schema())
	err := source.Reset(rec)
	for lo, end := 0, int(rec.NumRows()); lo < end && err == nil; {
		hi := lo + max(sort.Search(end-lo, func(n int) bool { return source.RowBytes(lo, lo+n+1) > limit }), 1)
		some := rec.NewSlice(int64(lo), int64(hi))
		err, lo = f(some, source.RowBytes(lo, hi)), hi
		some.Release()
	}
	return err
}
