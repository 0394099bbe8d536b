package gather

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// Unpacker turns packed rows into records. It joins several sets of rows in one record, because operators have a fixed
// cost for each.
type Unpacker struct {
	schema *arrow.Schema
	source *Source
	added  []packed
	rows   int
	bytes  int
	pieces [][]byte // of the buffer that is being joined
}

// NewUnpacker returns an Unpacker for rows of schema.
func NewUnpacker(schema *arrow.Schema) *Unpacker {
	return &Unpacker{schema: schema, source: NewSource(schema)}
}

// Add adds the packed rows in b, which may end with up to seven bytes of padding. It checks that every row can be read, and
// adds nothing otherwise. The caller must never change b.
func (u *Unpacker) Add(b []byte, rows int) error {
	p := packed{rest: b}
	p.check(u.source.columns, rows)
	if p.err == nil && len(p.rest) >= 8 {
		p.err = errors.New("more columns than the schema has")
	}
	if p.err != nil {
		return fmt.Errorf("%d packed rows: %w", rows, p.err)
	}
	u.added = append(u.added, packed{rest: b, rows: rows})
	u.rows += rows
	u.bytes += len(b)
	return nil
}

// Rows returns the number of rows that have been added and not taken.
func (u *Unpacker) Rows() int { return u.rows }

// Bytes returns their size, which must stay below 2 GiB.
func (u *Unpacker) Bytes() int { return u.bytes }

// Take returns the rows as a record. If they were added at once, its buffers are views of the packed bytes, and need not be
// aligned. Otherwise they are copies without spare capacity.
func (u *Unpacker) Take() arrow.Record {
	counts := make([]int, len(u.added))
	for i, p := range u.added {
		counts[i] = p.rows
	}
	columns := make([]arrow.Array, len(u.source.columns))
	for i := range columns {
		columns[i] = array.MakeFromData(u.column(&u.source.columns[i], counts))
	}
	rec := array.NewRecord(u.schema, columns, int64(u.rows))
	clear(u.added)
	clear(u.pieces)
	u.added, u.rows, u.bytes = u.added[:0], 0, 0
	return rec
}

// column reads the next column. Counts has its length in each set of rows.
func (u *Unpacker) column(v *view, counts []int) arrow.ArrayData {
	valid := u.validity(counts)
	switch v.kind {
	case arrow.BOOL:
		var values bitmap
		for i, n := range counts {
			values.appendRange(u.added[i].take(bitmapBytes(n)), 0, n)
		}
		return valid.new(v.typ, nil, values.bits)
	case arrow.STRING, arrow.BINARY:
		offsets, lengths := u.offsets(counts, valid.rows)
		return valid.new(v.typ, nil, offsets, u.values(lengths, 1))
	case arrow.LIST:
		offsets, elements := u.offsets(counts, valid.rows)
		return valid.new(v.typ, u.children(v, elements), offsets)
	case arrow.FIXED_SIZE_LIST:
		elements := make([]int, len(counts))
		for i, n := range counts {
			elements[i] = n * v.size
		}
		return valid.new(v.typ, u.children(v, elements))
	case arrow.STRUCT:
		return valid.new(v.typ, u.children(v, counts))
	default:
		return valid.new(v.typ, nil, u.values(counts, v.width))
	}
}

func (u *Unpacker) children(v *view, counts []int) []arrow.ArrayData {
	children := make([]arrow.ArrayData, len(v.children))
	for i := range children {
		children[i] = u.column(&v.children[i], counts)
	}
	return children
}

func (u *Unpacker) validity(counts []int) (valid validity) {
	for i, n := range counts {
		valid.appendRange(u.added[i].validity(n), 0, n)
	}
	return valid
}

func (u *Unpacker) values(counts []int, width int) []byte {
	if len(counts) == 1 {
		return u.added[0].take(counts[0] * width)
	}
	u.pieces = u.pieces[:0]
	for i, n := range counts {
		u.pieces = append(u.pieces, u.added[i].take(n*width))
	}
	return bytes.Join(u.pieces, nil)
}

// offsets reads the offsets of a column with the given total of rows. It also returns the last offset of each set.
func (u *Unpacker) offsets(counts []int, rows int) (_ []byte, ends []int) {
	var all []int32
	if len(counts) != 1 {
		all = make([]int32, 1, rows+1)
	}
	ends = make([]int, len(counts))
	for i, n := range counts {
		offsets := u.added[i].offsets(n)
		if ends[i] = int(offsets[n]); all == nil {
			all = offsets
		} else {
			appendOffsets(&all, offsets)
		}
	}
	return arrow.Int32Traits.CastToBytes(all), ends
}

// packed reads a set of packed rows. After an error, it returns no more bytes.
type packed struct {
	rest []byte
	rows int
	err  error
}

// check moves past columns of the given length.
func (p *packed) check(columns []view, rows int) {
	if rows > math.MaxInt32 {
		p.err = errors.New("too many values")
	}
	for i := 0; i < len(columns) && p.err == nil; i++ {
		p.validity(rows)
		switch v := &columns[i]; v.kind {
		case arrow.BOOL:
			p.take(bitmapBytes(rows))
		case arrow.STRING, arrow.BINARY:
			p.take(p.checkOffsets(rows))
		case arrow.LIST:
			p.check(v.children, p.checkOffsets(rows))
		case arrow.FIXED_SIZE_LIST:
			p.check(v.children, rows*v.size)
		case arrow.STRUCT:
			p.check(v.children, rows)
		default:
			p.take(rows * v.width)
		}
	}
}

// checkOffsets moves past the offsets of a column, and returns the last one.
func (p *packed) checkOffsets(rows int) int {
	offsets := p.offsets(rows)
	if p.err == nil && (offsets[0] != 0 || !slices.IsSorted(offsets)) {
		p.err = errors.New("decreasing offsets")
	}
	if p.err != nil {
		return 0
	}
	return int(offsets[rows])
}

// validity returns the bitmap of the next column, or nil if it has none.
func (p *packed) validity(rows int) []byte {
	if flag := p.take(1); p.err != nil || flag[0] == 0 {
		return nil
	}
	return p.take(bitmapBytes(rows))
}

func (p *packed) offsets(rows int) []int32 {
	return arrow.Int32Traits.CastFromBytes(p.take(4 * (rows + 1)))
}

func (p *packed) take(n int) (b []byte) {
	if p.err == nil && uint(n) > uint(len(p.rest)) {
		p.err = io.ErrUnexpectedEOF
	}
	if p.err == nil && n > 0 {
		b, p.rest = p.rest[:n:n], p.rest[n:]
	}
	return b
}
