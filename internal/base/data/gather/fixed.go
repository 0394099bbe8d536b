package gather

import (
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/zerocopy"
)

// fixed is a column of values as wide as W.
type fixed[W uint8 | uint16 | uint32 | uint64 | [2]uint64] struct {
	dt     arrow.DataType
	valid  validity
	values []W
}

func (c *fixed[W]) append(src *view, rows []uint32) {
	c.valid.append(src, rows)
	have := len(c.values)
	c.values = grow(c.values, len(rows))[:have+len(rows)]
	out, values := c.values[have:], zerocopy.Slice[W](src.values)
	for i, r := range rows {
		out[i] = values[r]
	}
}

func (c *fixed[W]) appendAll(src *view, growth float64) {
	c.valid.appendRange(src.valid, src.bit, src.rows)
	c.values = append(reserve(c.values, src.rows, growth), zerocopy.Slice[W](src.values)...)
}

func (c *fixed[W]) bytes() int64    { return c.valid.bytes() + int64(len(c.raw())) }
func (c *fixed[W]) rowBytes() int64 { return int64(len(c.raw())) }
func (c *fixed[W]) capacity() int64 { return c.valid.capacity() + int64(cap(c.values))*width64[W]() }

func (c *fixed[W]) data() arrow.ArrayData { return c.valid.new(c.dt, nil, c.raw()) }

// raw returns the values as bytes.
func (c *fixed[W]) raw() []byte { return zerocopy.SliceBytes(slices.Clip(c.values)) }

func (c *fixed[W]) reset() {
	c.valid.reset()
	c.values = c.values[:0]
}

func width64[W any]() int64 {
	var w W
	return int64(unsafe.Sizeof(w))
}
