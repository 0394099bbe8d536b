package gather

import (
	"bytes"
	"fmt"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// Unpacker turns packed pieces into records. It joins several pieces in one record, because operators have a fixed cost for
// each.
type Unpacker struct {
	source      *Source
	limit       int
	parsed      []packedColumn // piece after piece
	pieces      int
	rows, bytes int

	next   int             // the index in each piece of the column that is unpacked next
	column []*packedColumn // the current one, in each piece
	joined [][]byte
}

// NewUnpacker returns an Unpacker for rows of schema. It refuses pieces that unpack to more than limit bytes.
func NewUnpacker(schema *arrow.Schema, limit int) *Unpacker {
	return &Unpacker{source: NewSource(schema), limit: limit}
}

// Add adds a packed piece, which may end with up to seven bytes of padding. It checks that every row can be read, and adds
// nothing otherwise. The caller must never change b.
func (u *Unpacker) Add(b []byte, rows int) error {
	p := parser{rest: b, parsed: u.parsed, first: len(u.parsed)}
	switch p.columns(u.source.columns, rows, u.source.key()); {
	case p.err != nil:
		return fmt.Errorf("%d packed rows: %w", rows, p.err)
	case len(p.rest) >= 8:
		return fmt.Errorf("%d packed rows have more columns than the schema", rows)
	case p.bytes > u.limit:
		return fmt.Errorf("%d packed rows have %d bytes, at most %d", rows, p.bytes, u.limit)
	}
	u.parsed = p.parsed
	u.pieces++
	u.rows += rows
	u.bytes += p.bytes
	return nil
}

// Rows returns the number of rows that have been added and not taken.
func (u *Unpacker) Rows() int { return u.rows }

// Bytes returns the memory that it takes to unpack them, which must stay below 2 GiB.
func (u *Unpacker) Bytes() int { return u.bytes + len(u.parsed)*int(unsafe.Sizeof(packedColumn{})) }

// Take returns the rows of at least one piece as a record, whose buffers have no spare capacity.
func (u *Unpacker) Take() arrow.Record {
	columns := make([]arrow.Array, len(u.source.columns))
	for i := range columns {
		columns[i] = array.MakeFromData(u.unpack(&u.source.columns[i]))
	}
	rec := array.NewRecord(u.source.schema, columns, int64(u.rows))
	clear(u.parsed)
	clear(u.joined)
	u.parsed, u.pieces, u.rows, u.bytes, u.next = u.parsed[:0], 0, 0, 0, 0
	return rec
}

// unpack unpacks the next column with its children.
func (u *Unpacker) unpack(v *view) arrow.ArrayData {
	var valid validity
	u.column = u.column[:0]
	for i := u.next; i < len(u.parsed); i += len(u.parsed) / u.pieces {
		c := &u.parsed[i]
		u.column = append(u.column, c)
		valid.appendRange(c.valid, 0, c.rows)
	}
	u.next++
	switch v.kind {
	case arrow.BOOL:
		var values bitmap
		for _, c := range u.column {
			values.appendRange(c.values, 0, c.rows)
		}
		return valid.new(v.typ, nil, values.bits)
	case arrow.STRING, arrow.BINARY:
		return valid.new(v.typ, nil, u.offsets(valid.rows), u.texts())
	case arrow.LIST:
		offsets := u.offsets(valid.rows)
		return valid.new(v.typ, u.children(v), offsets)
	case arrow.FIXED_SIZE_LIST, arrow.STRUCT:
		return valid.new(v.typ, u.children(v))
	default:
		return valid.new(v.typ, nil, u.numbers(valid.rows, v.width))
	}
}

func (u *Unpacker) children(v *view) []arrow.ArrayData {
	children := make([]arrow.ArrayData, len(v.children))
	for i := range children {
		children[i] = u.unpack(&v.children[i])
	}
	return children
}

// texts returns the bytes of the current column's strings. A view would keep its whole piece in memory, although only its
// own length counts. So they are copied unless they are most of a single piece.
func (u *Unpacker) texts() []byte {
	if first := u.column[0].values; u.pieces == 1 && len(first) >= u.bytes*3/4 {
		return first
	}
	u.joined = u.joined[:0]
	for _, c := range u.column {
		u.joined = append(u.joined, c.values)
	}
	return bytes.Join(u.joined, nil)
}

func (u *Unpacker) numbers(rows, width int) []byte {
	all := bufpool.Unzeroed(rows * width)
	rest := all
	for _, c := range u.column {
		if c.narrow {
			c.widen(rest[:c.rows*width], width)
		} else {
			copy(rest, c.values)
		}
		rest = rest[c.rows*width:]
	}
	return all
}

// widen restores narrow numbers.
func (c *packedColumn) widen(to []byte, width int) {
	for n := copy(to, c.head[windowBytes:]); n < len(to); {
		n += copy(to[n:], to[:n])
	}
	if w := c.window(); len(c.values) > 0 {
		windowLoops[w.width].spread(to[w.offset:], c.values, width)
	}
}

func (u *Unpacker) offsets(rows int) []byte {
	all := append(zerocopy.Slice[int32](bufpool.Unzeroed(4 * (rows + 1)))[:0], 0)
	for _, c := range u.column {
		if !c.narrow {
			appendOffsets(&all, zerocopy.Slice[int32](c.head))
			continue
		}
		end := all[len(all)-1]
		ends := growOffsets(&all, c.rows)
		for i, length := range c.head[:len(ends)] {
			end += int32(length)
			ends[i] = end
		}
	}
	return arrow.Int32Traits.CastToBytes(all)
}
