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
	size, offsets := 0, src.offsets
	for _, r := range rows {
		size += int(uint32(offsets[r+1] - offsets[r]))
	}
	at := len(c.values)
	if at+size > math.MaxInt32 {
		panic("gather: a builder outgrows 32-bit offsets")
	}
	c.values = grow(c.values, size+shortBytes)[:at+size]
	ends := growOffsets(&c.offsets, len(rows))
	for i := 0; ; i++ {
		var n int
		n, at = copyShort(unsafe.Pointer(unsafe.SliceData(c.values)), at, ends[i:], src, rows[i:])
		if i += n; i == len(rows) {
			return
		}
		at += copy(c.values[at:], src.values[offsets[rows[i]]:offsets[rows[i]+1]])
		ends[i] = int32(at)
	}
}

// copyShort copies values to an offset in to, up to the first one that is not short. It returns their number and their end. The loop makes
// no call, so its variables stay in registers. The caller has checked that the rows exist, and that to has room for them and shortBytes more.
func copyShort(to unsafe.Pointer, at int, ends []int32, src *view, rows []uint32) (n, end int) {
	offsets, from := unsafe.Pointer(unsafe.SliceData(src.offsets)), unsafe.Pointer(unsafe.SliceData(src.values))
	last := len(src.values) - shortBytes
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
		ends[i] = int32(at)
	}
	return len(rows), at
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

func (c *binary) size() int64 { return int64(unsafe.Sizeof(*c)) }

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

func (c *binary) free() { *c = binary{dt: c.dt} }
