package jsontext

import (
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/zerocopy"
)

// Reserve is asked before a buffer of the given size is allocated. Its error ends the reading. The buffers are those of
// the columns that Take returns next.
type Reserve func(bytes int) error

// maxKeptBytes limits the buffers that follow a large record.
const maxKeptBytes = 1 << 20

// buffer collects values of a fixed size. What it hands over is never reused, because user code may keep strings that
// point into it.
type buffer[E any] struct {
	values  []E
	reserve Reserve
	hint    int // how many values the last buffer had
}

// grow makes room for n more values.
func (b *buffer[E]) grow(n int) error {
	if len(b.values)+n <= cap(b.values) {
		return nil
	}
	const least = 64
	size := max(len(b.values)+n, 2*cap(b.values), least)
	if b.values == nil {
		size = max(size, b.hint+b.hint/8)
	}
	if err := b.reserve(size * int(unsafe.Sizeof(*new(E)))); err != nil {
		return err
	}
	grown := make([]E, len(b.values), size)
	copy(grown, b.values)
	b.values = grown
	return nil
}

func (b *buffer[E]) add(v E) error {
	if len(b.values) == cap(b.values) {
		if err := b.grow(1); err != nil {
			return err
		}
	}
	b.values = append(b.values, v)
	return nil
}

// resize drops values, or adds zeros.
func (b *buffer[E]) resize(n int) error {
	if old := len(b.values); n > old {
		if err := b.grow(n - old); err != nil {
			return err
		}
		clear(b.values[old:n])
	}
	b.values = b.values[:n]
	return nil
}

// take hands over the values and starts again.
func (b *buffer[E]) take() *memory.Buffer {
	b.hint = min(len(b.values), maxKeptBytes/int(unsafe.Sizeof(*new(E))))
	out := memory.NewBufferBytes(zerocopy.SliceBytes(slices.Clip(b.values)))
	b.values = nil
	return out
}

// offsets has where values of varying length end, after a zero. That is left out until there is a value.
type offsets struct{ buffer[int32] }

func newOffsets(reserve Reserve) offsets { return offsets{buffer[int32]{reserve: reserve}} }

// end adds a value that ends at an offset.
func (o *offsets) end(at int) error {
	if len(o.values) == 0 {
		if err := o.add(0); err != nil {
			return err
		}
	}
	return o.add(int32(at))
}

// keep drops values, or adds empty ones. It returns where the last one ends. After an error in reading, there may be
// data beyond that.
func (o *offsets) keep(n int) (end int, err error) {
	o.values = o.values[:min(n+1, len(o.values))]
	if len(o.values) > 0 {
		end = int(o.values[len(o.values)-1])
	}
	for err == nil && max(len(o.values)-1, 0) < n {
		err = o.end(end)
	}
	return end, err
}

func (o *offsets) take() *memory.Buffer {
	if len(o.values) == 0 {
		o.values = make([]int32, 1)
	}
	return o.buffer.take()
}
