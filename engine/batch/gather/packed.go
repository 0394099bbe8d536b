package gather

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
)

// Pack appends the rows in packed form: the buffers of the columns, depth first, without metadata or padding. For few rows, that is much
// cheaper to write and to read than an Arrow message. Layout: docs/format/shuffle.md.
func (b *Builder) Pack(dst []byte) []byte { return b.columns.pack(dst) }

func (all columns) pack(dst []byte) []byte {
	for _, c := range all {
		dst = c.pack(dst)
	}
	return dst
}

func (v *validity) pack(dst []byte) []byte {
	if v.nulls == 0 {
		return append(dst, 0)
	}
	return append(append(dst, 1), v.bits...)
}

// packOffsets appends the offsets of a column. One without rows may or may not have its first offset yet.
func packOffsets(dst []byte, offsets []int32) []byte {
	if len(offsets) == 0 {
		offsets = noOffsets
	}
	return append(dst, arrow.Int32Traits.CastToBytes(offsets)...)
}

func (c *boolean) pack(dst []byte) []byte  { return append(c.valid.pack(dst), c.values.bits...) }
func (c *fixed[W]) pack(dst []byte) []byte { return append(c.valid.pack(dst), c.raw()...) }
func (c *list) pack(dst []byte) []byte {
	return c.child.pack(packOffsets(c.valid.pack(dst), c.offsets))
}
func (c *fixedList) pack(dst []byte) []byte { return c.child.pack(c.valid.pack(dst)) }
func (c *structure) pack(dst []byte) []byte { return c.children.pack(c.valid.pack(dst)) }

func (c *binary) pack(dst []byte) []byte {
	return append(packOffsets(c.valid.pack(dst), c.offsets), c.values...)
}

// Unpack makes the Source a view of the packed rows at the start of b, and returns the bytes after them. Unless it fails, every row can be
// read.
func (s *Source) Unpack(b []byte, rows int) (rest []byte, err error) {
	u := unpacker{rest: b}
	for i := range s.columns {
		u.column(&s.columns[i], rows)
	}
	if u.err != nil {
		return nil, fmt.Errorf("%d packed rows: %w", rows, u.err)
	}
	return u.rest, nil
}

// unpacker reads packed columns. After an error, it returns no more bytes.
type unpacker struct {
	rest []byte
	err  error
}

func (u *unpacker) column(v *view, rows int) {
	v.bit, v.valid = 0, nil
	if nulls := u.take(1); u.err == nil && nulls[0] != 0 {
		v.valid = u.take((rows + 7) / 8)
	}
	switch v.kind {
	case arrow.BOOL:
		v.values = u.take((rows + 7) / 8)
	case arrow.STRING, arrow.BINARY:
		v.values = u.take(u.offsets(v, rows))
	case arrow.LIST:
		u.column(&v.children[0], u.offsets(v, rows))
	case arrow.FIXED_SIZE_LIST:
		u.column(&v.children[0], rows*v.size)
	case arrow.STRUCT:
		for i := range v.children {
			u.column(&v.children[i], rows)
		}
	default:
		v.values = u.take(rows * v.width)
	}
}

// offsets reads the offsets of v and returns the last one.
func (u *unpacker) offsets(v *view, rows int) int {
	v.offsets = arrow.Int32Traits.CastFromBytes(u.take(4 * (rows + 1)))
	if u.err == nil && (v.offsets[0] != 0 || !slices.IsSorted(v.offsets)) {
		u.err = errors.New("decreasing offsets")
	}
	if u.err != nil {
		return 0
	}
	return int(v.offsets[rows])
}

func (u *unpacker) take(n int) (b []byte) {
	if u.err == nil && uint(n) > uint(len(u.rest)) {
		u.err = io.ErrUnexpectedEOF
	}
	if u.err == nil {
		b, u.rest = u.rest[:n:n], u.rest[n:]
	}
	return b
}
