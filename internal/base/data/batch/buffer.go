package batch

import (
	"math/bits"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zerocopy"
)

// maxKeptBytes limits the buffers that follow a large record.
const maxKeptBytes = 2 << 20

// buffer is a growing array of E in memory of an Arrow allocator. The method take hands its bytes to an Arrow buffer. It then starts again,
// using the last length as a hint.
type buffer[E any] struct {
	mem  memory.Allocator
	raw  []byte // as allocated
	data []E    // the used part of raw
	hint int    // a little more than the length of the array that was taken last
}

func (b *buffer[E]) size() int {
	var e E
	return int(unsafe.Sizeof(e))
}

// extend adds n values, whose contents are undefined, and returns them.
func (b *buffer[E]) extend(n int) []E {
	old := len(b.data)
	if old+n > cap(b.data) {
		b.grow(old + n)
	}
	b.data = b.data[:old+n]
	return b.data[old:]
}

func (b *buffer[E]) grow(atLeast int) {
	want := max(atLeast, 2*cap(b.data), b.hint, 64/max(b.size(), 1))
	used := len(b.data)
	if b.raw == nil {
		b.raw = b.mem.Allocate(want * b.size())
	} else {
		b.raw = b.mem.Reallocate(want*b.size(), b.raw)
	}
	b.data = zerocopy.Slice[E](b.raw)[:used:want]
}

// bytes is the size of what the buffer holds.
func (b *buffer[E]) bytes() int { return len(b.data) * b.size() }

// take hands over the contents. The caller owns the Arrow buffer.
func (b *buffer[E]) take() *memory.Buffer {
	b.hint = min(len(b.data)+len(b.data)/8, maxKeptBytes/max(b.size(), 1))
	out := memory.NewBufferWithAllocator(b.raw, b.mem)
	out.ResizeNoShrink(b.bytes()) // the allocator gets back all that it gave
	b.raw, b.data = nil, nil
	return out
}

// release returns the memory unused.
func (b *buffer[E]) release() {
	if b.raw != nil {
		b.mem.Free(b.raw)
	}
	b.raw, b.data = nil, nil
}

// bitmap is a growing bitmap, least significant bit first.
type bitmap struct {
	buf buffer[byte]
	n   int // bits
	set int // bits that are one
}

func (b *bitmap) append(v bool) {
	if b.n%8 == 0 {
		b.buf.extend(1)[0] = 0
	}
	if v {
		bitutil.SetBit(b.buf.data, b.n)
		b.set++
	}
	b.n++
}

// appendAll appends n bools.
func (b *bitmap) appendAll(flags layout.Values, n int) {
	i := 0
	for ; i < n && b.n%8 != 0; i++ {
		b.append(*(*bool)(flags.At(i)))
	}
	whole := b.buf.extend((n - i) / 8)
	for k := range whole {
		at := func(bit int) uint8 { return *(*uint8)(flags.At(i + bit)) << bit }
		whole[k] = at(0) | at(1) | at(2) | at(3) | at(4) | at(5) | at(6) | at(7)
		i, b.n, b.set = i+8, b.n+8, b.set+bits.OnesCount8(whole[k])
	}
	for ; i < n; i++ {
		b.append(*(*bool)(flags.At(i)))
	}
}

func (b *bitmap) release() {
	b.n, b.set = 0, 0
	b.buf.release()
}

func (b *bitmap) take() *memory.Buffer {
	b.n, b.set = 0, 0
	return b.buf.take()
}
