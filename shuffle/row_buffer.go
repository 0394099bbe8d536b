package shuffle

import (
	"slices"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/gather"
)

// rowBuffer holds the rows of a port in the order of their arrival, until there are enough for a frame of each partition.
type rowBuffer struct {
	rows      *gather.Builder
	parts     []uint32 // of the rows
	selection gather.Selection
}

// placeBytes is what a row takes in parts and in the selection.
const placeBytes = 8

// add adds at least one row. The buffer will be flushed when it has limit bytes.
func (b *rowBuffer) add(src *gather.Source, parts []uint32, limit int64) {
	n := int64(len(parts))
	batches := limit/(src.Bytes()+placeBytes*n) + 1 // like this one
	b.rows.AppendAll(src, batches*src.Bytes())
	if have := len(b.parts); have+len(parts) > cap(b.parts) {
		b.parts = slices.Grow(b.parts, max(min(3*have, int(batches*n)-have), len(parts)))
	}
	b.parts = append(b.parts, parts...)
}

// bytes returns the size of the rows and their places.
func (b *rowBuffer) bytes() int64 { return b.rows.Bytes() + placeBytes*int64(len(b.parts)) }

// capacity returns the memory of the buffer, including what the selection will need.
func (b *rowBuffer) capacity() int64 {
	parts := 4 * int64(cap(b.parts))
	return b.rows.Capacity() + parts + max(parts, b.selection.Capacity())
}

func (b *rowBuffer) reset() {
	b.rows.Reset()
	b.parts = b.parts[:0]
}

func (b *rowBuffer) free() {
	b.rows.Free()
	*b = rowBuffer{rows: b.rows}
}

// maxSpareBytes limits the buffer that a port leaves, which no budget counts.
const maxSpareBytes = 16 << 20

// spareBuffers passes the empty buffer of a port on to the next one with the same schema. For a small task, growing a new
// one would take longer than filling it. The garbage collector frees those that nothing takes.
type spareBuffers struct {
	pools sync.Map // a *sync.Pool of *rowBuffer, by *arrow.Schema
}

func (s *spareBuffers) pool(schema *arrow.Schema) *sync.Pool {
	pool, _ := s.pools.LoadOrStore(schema, new(sync.Pool))
	return pool.(*sync.Pool)
}

// take returns an empty buffer of at most the given capacity.
func (s *spareBuffers) take(schema *arrow.Schema, room int64) (*rowBuffer, error) {
	if b, ok := s.pool(schema).Get().(*rowBuffer); ok && b.capacity() <= room {
		return b, nil
	}
	rows, err := gather.NewBuilder(schema)
	return &rowBuffer{rows: rows}, err
}

func (s *spareBuffers) put(schema *arrow.Schema, b *rowBuffer) {
	if b.capacity() <= maxSpareBytes {
		s.pool(schema).Put(b)
	}
}
