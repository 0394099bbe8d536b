package exec

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
)

// maxProcessBytes ends a batch of ProcessBatch early, so that many large records in a row do not exhaust the memory.
const maxProcessBytes = 8 << 20

// ProcessBatch returns the stream that calls a function with up to n records at a time, and feeds what it emits to another stream. The records
// wait in columns, because the function before may use their memory again. Each call gets its own copies.
func ProcessBatch(t *Task, node, n int, from, typ *Type, f func(*Feed) func(first unsafe.Pointer, n int), to Stream) Stream {
	if t.Search != nil { // a failure has to belong to the current record
		n = 1
	}
	feed := NewFeed(t, node, "emit", typ, to)
	call := f(feed)
	var level int64
	b := NewBatcher(t, node, portFunc(func(rec arrow.Record, _ []uint32) error {
		d, recs := from.codec.NewDecoder(), from.Make(int(rec.NumRows()))
		if err := d.Reset(rec); err != nil {
			return t.Blame(err, nil)
		}
		d.Read(recs.First, 0, d.Len())
		due := t.countMade(&level, int(batch.SizeOf(rec)))
		feed.Begin()
		call(recs.First, d.Len())
		if feed.End() && feed.Flush() && due {
			t.dropViews()
		}
		return nil
	}), from.codec)
	b.inner, b.limit = true, maxProcessBytes
	return Stream{Finish: b.Write, Consume: t.Each(from, func(one Vector) bool {
		if !feed.More() {
			return false
		}
		if t.AbortOn(b.AddRows(one.First, 1)); b.builder.Len() == n {
			t.AbortOn(b.Write())
		}
		return feed.More()
	})}
}
