package gather

import (
	"math"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
)

// binary is a String or Binary column.
type binary struct {
	dt      arrow.DataType
	valid   validity
	offsets []int32 // one more than rows; none before the first row
	values  []byte
}

// shortBytes is how many bytes are copied at once if source and destination have room for that. A copy of fixed length compiles to a few
// moves, while a short copy of any length is a call.
const shortBytes = 32

func (c *binary) append(src *view, rows []uint32) {
	c.valid.append(src, rows)
	at, size := len(c.values), src.length(rows)
	if at+size > math.MaxInt32 {
		panic("gather: a builder outgrows 32-bit offsets")
	}
	c.values = grow(c.values, size+shortBytes)[:at+size]
	gatherBinary(c.values[:cap(c.values)], at, growOffsets(&c.offsets, len(rows)), src, rows)
}

func (c *binary) appendAll(src *view, growth float64) {
	c.valid.appendRange(src.valid, src.bit, src.rows)
	c.offsets = reserve(c.offsets, len(src.offsets), growth)
	appendOffsets(&c.offsets, src.offsets)
	values := src.values[src.offsets[0]:src.offsets[src.rows]]
	c.values = append(reserve(c.values, len(values), growth), values...)
}

// gatherBinary copies values to an offset in to, stores where each ends, and returns the last end. It may overwrite the
// rest of to. The caller has measured the rows, which checks that they exist.
func gatherBinary[E int32 | byte](to []byte, at int, ends []E, src *view, rows []uint32) int {
	for i := 0; ; i++ {
		var n int
		n, at = copyShort(to, at, ends[i:], src, rows[i:])
		if i += n; i == len(rows) {
			return at
		}
		at += copy(to[at:], src.values[src.offsets[rows[i]]:src.offsets[rows[i]+1]])
		ends[i] = E(at)
	}
}

// copyShort is gatherBinary up to the first value that is not short. It returns their number and their end. The loop makes
// no call, so its variables stay in registers.
func copyShort[E int32 | byte](dst []byte, at int, ends []E, src *view, rows []uint32) (n, end int) {
	offsets, from := unsafe.Pointer(unsafe.SliceData(src.offsets)), unsafe.Pointer(unsafe.SliceData(src.values))
	to, last := unsafe.Pointer(unsafe.SliceData(dst)), len(src.values)-shortBytes
	rows = rows[:min(len(rows), (len(dst)-at)/shortBytes)]
	ends = ends[:len(rows)]
	for i, r := range rows {
		bounds := (*[2]uint32)(unsafe.Add(offsets, 4*uintptr(r)))
		lo, size := int(bounds[0]), int(bounds[1]-bounds[0])
		if size > shortBytes || lo > last {
			return i, at
		}
		// The surplus is overwritten by the next value, or is after the last one.
		source, target := (*[2][shortBytes / 2]byte)(unsafe.Add(from, lo)), (*[2][shortBytes / 2]byte)(unsafe.Add(to, at))
		target[0] = source[0]
		target[1] = source[1]
		at += size
		ends[i] = E(at)
	}
	return len(rows), at
}

// appendOffsets appends the ends of the values that have the offsets src.
func appendOffsets(offsets *[]int32, src []int32) {
	n := len(src) - 1
	ends := growOffsets(offsets, n)
	shift := (*offsets)[len(*offsets)-n-1] - src[0]
	if int(shift)+int(src[n]) > math.MaxInt32 {
		panic("gather: a builder outgrows 32-bit offsets")
	}
	for i, end := range src[1:][:len(ends)] {
		ends[i] = end + shift
	}
}

// growOffsets makes room for the ends of n more values and returns it.
func growOffsets(offsets *[]int32, n int) []int32 {
	if len(*offsets) == 0 {
		*offsets = append(*offsets, 0)
	}
	have := len(*offsets)
	*offsets = grow(*offsets, n)[:have+n]
	return (*offsets)[have:]
}

func (c *binary) bytes() int64 {
	return c.valid.bytes() + int64(4*len(c.offsets)) + int64(len(c.values))
}

func (c *binary) rowBytes() int64 { return int64(4*c.valid.rows + len(c.values)) }

func (c *binary) capacity() int64 {
	return c.valid.capacity() + int64(4*cap(c.offsets)) + int64(cap(c.values))
}

func (c *binary) data() arrow.ArrayData {
	return c.valid.new(c.dt, nil, arrow.Int32Traits.CastToBytes(c.offsets), c.values)
}

func (c *binary) reset() {
	c.valid.reset()
	c.offsets, c.values = c.offsets[:0], c.values[:0]
}
