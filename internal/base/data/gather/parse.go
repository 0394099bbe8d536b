package gather

import (
	"errors"
	"io"
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/zerocopy"
)

// packedColumn is one column of a piece, as views of the packed bytes.
type packedColumn struct {
	rows   int
	narrow bool
	valid  []byte // nil if no row is null
	values []byte
	// head has the offsets of strings and lists. Of a narrow column, it has the strings' lengths, or the window of the
	// numbers and a value with their other bytes.
	head []byte
}

func (c *packedColumn) window() window { return window{int(c.head[0]), int(c.head[1])} }

// unpackedBytes returns about the size of the column's Arrow buffers.
func (c *packedColumn) unpackedBytes(v *view) int {
	if v.isText() || v.kind == arrow.LIST {
		return 4*c.rows + len(c.values)
	}
	return max(c.rows*v.width, len(c.values))
}

// parser cuts a piece into its columns, and checks that every row can be read. After an error, it returns no more bytes.
type parser struct {
	rest   []byte
	parsed []packedColumn // depth first
	first  int            // the index of the piece's first column in parsed
	bytes  int            // of the columns after unpacking
	err    error
}

// columns parses columns of the given length. Key is as for chooseEncodings.
func (p *parser) columns(columns []view, rows int, key *view) {
	if rows > math.MaxInt32 {
		p.err = errors.New("too many values")
	}
	for i := range columns {
		v := &columns[i]
		c := p.column(v, rows, key)
		if p.err != nil {
			return
		}
		p.parsed = append(p.parsed, c)
		p.bytes += c.unpackedBytes(v)
		switch v.kind {
		case arrow.LIST:
			p.columns(v.children, p.lastOffset(c.head), nil)
		case arrow.FIXED_SIZE_LIST:
			p.columns(v.children, rows*v.size, nil)
		case arrow.STRUCT:
			p.columns(v.children, rows, key)
		}
	}
}

// column parses a column without its children.
func (p *parser) column(v *view, rows int, key *view) packedColumn {
	flags := p.take(1)
	if p.err != nil {
		return packedColumn{}
	}
	c := packedColumn{rows: rows, narrow: flags[0]&flagNarrow != 0 && (v.isText() || v.width > 0)}
	if flags[0]&flagNulls != 0 {
		c.valid = p.take(bitmapBytes(rows))
	}
	switch {
	case flags[0]&flagKey != 0 && !v.mayRepeat(key):
		p.err = errors.New("a column repeats one of another type")
	case flags[0]&flagKey != 0:
		first := &p.parsed[p.first]
		c.narrow, c.head, c.values = first.narrow, first.head, first.values
	case v.kind == arrow.BOOL:
		c.values = p.take(bitmapBytes(rows))
	case v.kind == arrow.LIST:
		c.head = p.take(4 * (rows + 1))
	case v.isText() && c.narrow:
		c.head = p.take(rows)
		c.values = p.take(sum(c.head))
	case v.isText():
		c.head = p.take(4 * (rows + 1))
		c.values = p.take(p.lastOffset(c.head))
	case c.narrow:
		if c.head = p.take(windowBytes + v.width); p.err == nil && !c.window().fits(v.width) {
			p.err = errors.New("a window exceeds its values")
		}
		if p.err == nil {
			c.values = p.take(rows * c.window().width)
		}
	default:
		c.values = p.take(rows * v.width)
	}
	return c
}

func sum(lengths []byte) (n int) {
	for _, length := range lengths {
		n += int(length)
	}
	return n
}

// lastOffset checks the offsets of a column, and returns the last one.
func (p *parser) lastOffset(b []byte) int {
	offsets := zerocopy.Slice[int32](b)
	if p.err == nil && (offsets[0] != 0 || !slices.IsSorted(offsets)) {
		p.err = errors.New("decreasing offsets")
	}
	if p.err != nil {
		return 0
	}
	return int(offsets[len(offsets)-1])
}

func (p *parser) take(n int) (b []byte) {
	if p.err == nil && uint(n) > uint(len(p.rest)) {
		p.err = io.ErrUnexpectedEOF
	}
	if p.err == nil && n > 0 {
		b, p.rest = p.rest[:n:n], p.rest[n:]
	}
	return b
}
