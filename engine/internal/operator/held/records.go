// Package held keeps the records of a sort or a grouping in memory, and returns them in any order.
//
// Records are decoded once, a vector at a time, when their batch arrives. Decoding them in their final order would take
// a call and a cache miss for each field. The operators order only mergesort.Rows, and they take the memory.
package held

import (
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/mergesort"
)

// Records holds batches. A batch is added in steps: Add, and then Keep and AddKeys for its rows in their order.
type Records struct {
	task    *exec.Task
	typ     *exec.Type
	order   Order
	listed  func(rec unsafe.Pointer) int64 // what decoding has allocated; nil if it never does
	batches []heldBatch
	copied  int64  // the most bytes that decoding a record copies, by the averages of the batches
	tied    bool   // the tails of long keys have been needed
	scratch []byte // a key

	fetched [exec.VectorRows]unsafe.Pointer
	late    layout.Values // where Fetch decodes the records that were not kept
	loader  loader
	loaded  byte // see loader.load
}

// New returns an empty set of records. The order may be zero.
func New(t *exec.Task, typ *exec.Type, order Order) *Records {
	return &Records{task: t, typ: typ, order: order, listed: batch.RowListed(typ.Type), loader: newLoader(typ.Type, 2)}
}

// At returns mergesort.Row.At for a row of a batch.
func At(batch, row int) uint64 { return uint64(batch)<<32 | uint64(row) }

// Batches returns the number of batches.
func (r *Records) Batches() int { return len(r.batches) }

func (r *Records) last() *heldBatch { return &r.batches[len(r.batches)-1] }

// RetainsLast reports whether the last batch has been retained, because its records are not kept decoded.
func (r *Records) RetainsLast() bool { return r.last().rec != nil }

// Add adds a batch, which still belongs to the caller.
func (r *Records) Add(rec arrow.Record) error {
	r.batches = append(r.batches, heldBatch{rows: int(rec.NumRows()), bytes: exec.BatchOverhead})
	b, size := r.last(), int64(r.typ.Size)
	r.copied = max(r.copied, r.typ.CopiedBytes(rec))
	if !r.keepsDecoded(rec) {
		rec.Retain()
		b.rec, b.decoder = rec, r.typ.Codec().NewDecoder()
		b.bytes += batch.SizeOf(rec)
		return b.decoder.Reset(rec)
	}
	for _, column := range rec.Columns() {
		b.keepTexts(column.Data())
	}
	if r.typ.Codec().HasShortKeys() {
		b.keepText(rec.Column(0).Data().Buffers()[1])
	}
	if r.listed != nil {
		b.decoded = r.typ.Make(b.rows).First
		b.bytes += size * rec.NumRows()
	} else { // the garbage collector need not scan them: their strings are views of b.texts
		b.pooled = bufpool.Get(int(size) * b.rows)
		b.decoded = unsafe.Pointer(unsafe.SliceData(b.pooled))
		b.bytes += int64(cap(b.pooled))
	}
	return nil
}

// keepsDecoded reports whether the records of a batch are worth their memory. Otherwise they are decoded again when they
// are fetched. That costs little for large records, and others can take many times the size of their columns, such as those
// with maps, codecs or skipped fields.
func (r *Records) keepsDecoded(rec arrow.Record) bool {
	const maxRecordBytes, maxGrowth = 1 << 10, 5
	size := int64(r.typ.Size)
	return !r.typ.Codec().Converts() && size+r.typ.CopiedBytes(rec) <= maxRecordBytes &&
		size*rec.NumRows() <= maxGrowth*batch.SizeOf(rec)
}

// Keep takes n records of the last batch, which the caller has decoded from the given row on.
func (r *Records) Keep(first unsafe.Pointer, from, n int) {
	b := r.last()
	if b.decoder != nil {
		return
	}
	to := r.typ.Values(b.decoded).At(from)
	if r.listed == nil {
		size := uintptr(n) * r.typ.Size
		copy(unsafe.Slice((*byte)(to), size), unsafe.Slice((*byte)(first), size))
		return
	}
	r.typ.CopyAll(to, first, n)
	for i := range n {
		b.bytes += r.listed(r.typ.Values(first).At(i))
	}
}

// LastBytes returns the memory of the last batch so far.
func (r *Records) LastBytes() int64 { return r.last().bytes + r.last().tailBytes() }

// FetchLimit returns how many records may be fetched at a time.
func (r *Records) FetchLimit() int { return exec.CopiedRows(r.copied + int64(r.typ.Size)) }

// Fetch returns the addresses of some records, which are valid until its next call. It loads the records into the
// processor's cache together, so that their misses overlap.
func (r *Records) Fetch(rows []mergesort.Row) []unsafe.Pointer {
	r.task.CountRun(int64(len(rows)) * r.copied)
	recs := r.fetched[:len(rows)]
	for i, row := range rows {
		b, number := &r.batches[row.At>>32], int(uint32(row.At))
		if b.decoder == nil {
			recs[i] = r.typ.Values(b.decoded).At(number)
			continue
		}
		if r.late.First == nil {
			r.late = r.typ.Make(r.FetchLimit())
		}
		recs[i] = r.late.At(i)
		b.decoder.Read(recs[i], number, 1)
	}
	r.loaded = r.loader.load(recs)
	return recs
}

// Release releases the first n batches. The others are numbered from zero afterwards.
func (r *Records) Release(n int) {
	for i := range n {
		r.batches[i].release()
	}
	r.batches = slices.Delete(r.batches, 0, n)
	clear(r.fetched[:])
	r.late = layout.Values{}
}
