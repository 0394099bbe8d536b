// Package flat holds the values of one column in plain slices. Package parquet decodes pages into them, and package cast converts them.
package flat

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/zerocopy"
)

// Values are decoded values of a column, without nulls: those of a fixed width one after another, or strings with their offsets. A bool is
// a byte.
type Values struct {
	Width   int     // of a value in bytes; zero for strings
	Fixed   []byte  // values of a fixed width
	Offsets []int32 // one more than there are strings
	Bytes   []byte  // of the strings
}

// NewValues returns no values of the given width.
func NewValues(width int) *Values {
	v := &Values{Width: width}
	if width == 0 {
		v.Offsets = []int32{0}
	}
	return v
}

// Len returns the number of values.
func (v *Values) Len() int {
	if v.Width == 0 {
		return len(v.Offsets) - 1
	}
	return len(v.Fixed) / v.Width
}

// Size returns the bytes of the values.
func (v *Values) Size() int { return len(v.Fixed) + 4*len(v.Offsets) + len(v.Bytes) }

// Reset drops the values and keeps the memory.
func (v *Values) Reset() {
	v.Fixed, v.Bytes = v.Fixed[:0], v.Bytes[:0]
	if v.Width == 0 {
		v.Offsets = v.Offsets[:1]
	}
}

// Truncate keeps the first n values.
func (v *Values) Truncate(n int) {
	if v.Fixed = v.Fixed[:n*v.Width]; v.Width == 0 {
		v.Offsets, v.Bytes = v.Offsets[:n+1], v.Bytes[:v.Offsets[n]]
	}
}

// String returns a string of the values. It is valid until Reset.
func (v *Values) String(i int) []byte { return v.Bytes[v.Offsets[i]:v.Offsets[i+1]] }

// TextBytes returns the length of the strings with the given numbers.
func (v *Values) TextBytes(at []uint32) (bytes int) {
	offsets := v.Offsets
	for _, i := range at {
		bytes += int(offsets[i+1] - offsets[i])
	}
	return bytes
}

// At returns the bytes of a value of any width.
func (v *Values) At(i int) []byte {
	if v.Width == 0 {
		return v.String(i)
	}
	return v.Fixed[i*v.Width : (i+1)*v.Width]
}

// Append adds a string.
func (v *Values) Append(s []byte) {
	v.Bytes = append(v.Bytes, s...)
	v.Offsets = append(v.Offsets, int32(len(v.Bytes)))
}

// Add adds a value of any width.
func (v *Values) Add(value []byte) {
	if v.Width == 0 {
		v.Append(value)
	} else {
		copy(v.Extend(1), value)
	}
}

// Extend adds n values of a fixed width, with any content, and returns their bytes.
func (v *Values) Extend(n int) []byte {
	have := len(v.Fixed)
	v.Fixed = slices.Grow(v.Fixed, n*v.Width)[:have+n*v.Width]
	return v.Fixed[have:]
}

// Zeros adds n values that are zero or empty.
func (v *Values) Zeros(n int) {
	if v.Width > 0 {
		clear(v.Extend(n))
		return
	}
	for range n {
		v.Offsets = append(v.Offsets, int32(len(v.Bytes)))
	}
}

// Extend adds n values, with any content, of a type of the Values' width, and returns them.
func Extend[E any](v *Values, n int) []E {
	return zerocopy.Slice[E](v.Extend(n))
}

// StringColumn returns an Arrow column over memory of the Go heap, so it need not be released.
func StringColumn(offsets []int32, data []byte) *array.String {
	buffers := []*memory.Buffer{
		nil, memory.NewBufferBytes(arrow.Int32Traits.CastToBytes(offsets)), memory.NewBufferBytes(data),
	}
	return array.NewStringData(array.NewData(arrow.BinaryTypes.String, len(offsets)-1, buffers, nil, 0, 0))
}
