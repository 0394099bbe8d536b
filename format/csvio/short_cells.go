package csvio

import (
	"encoding/binary"
	"math/bits"
	"sync"
	"unsafe"
)

// shortCellBytes is the most that shortCells writes for a cell.
const shortCellBytes = 24

// fourDigits has the digits of each number below 10,000, the first one in the lowest byte.
var fourDigits = sync.OnceValue(func() *[1e4]uint32 {
	all := new([1e4]uint32)
	for i := range all {
		all[i] = uint32(digitsOf(uint64(i)) >> 32)
	}
	return all
})

// shortCells writes cells of a row at an offset of a buffer, each followed by the delimiter, for as long as they
// are empty, plain texts of up to 16 bytes or positive numbers of up to eight digits. It returns the new offset and the
// other cells. Its loop has no calls, so it keeps all in registers.
func shortCells(buf unsafe.Pointer, at int, cells []*cell, row int, four *[1e4]uint32) (int, []*cell) {
	const zeros = '0' * ones
	for ; len(cells) > 0; cells = cells[1:] {
		c, to := cells[0], (*[shortCellBytes]byte)(unsafe.Add(buf, at))
		var whole, fraction uint64
		switch {
		case c.sparse && c.isAbsent(row):
			if c.null != "" {
				return at, cells
			}
			to[0], at = c.delimiter, at+1
			continue
		case c.kind == text:
			from, n := int(c.offsets[row]), int(c.offsets[row+1]-c.offsets[row])
			if !c.clean || uint(n) > 16 || from+16 > len(c.data) || int8(c.data[from]) <= ' ' || c.data[from] == '\\' {
				return at, cells
			}
			*(*[16]byte)(to[:]) = [16]byte(c.data[from:])
			to[n], at = c.delimiter, at+n+1
			continue
		case c.kind == int32s:
			whole = uint64(c.ints32[row])
		case c.kind == int64s:
			whole = uint64(c.ints64[row])
		case c.kind == float64s: // see appendFloat
			v := c.floats[row]
			millionths := int64(v*1e6 + 0.5)
			if v < 1e-4 || v >= 1e6 || float64(millionths)/1e6 != v {
				return at, cells
			}
			whole, fraction = uint64(millionths)/1e6, uint64(millionths)%1e6
		default:
			return at, cells
		}
		if whole >= 1e8 {
			return at, cells
		}
		digits := uint64(four[uint32(whole)/1e4]) | uint64(four[uint32(whole)%1e4])<<32
		leading := bits.TrailingZeros64(digits|1<<56) & 56
		binary.LittleEndian.PutUint64(to[:], (digits|zeros)>>leading)
		n := 8 - leading/8
		if fraction != 0 {
			digits = uint64(four[uint32(fraction)/1e4])>>16 | uint64(four[uint32(fraction)%1e4])<<16
			binary.LittleEndian.PutUint64(to[n:], (digits|zeros)<<8|'.')
			n += 1 + (bits.Len64(digits)+7)/8
		}
		to[n], at = c.delimiter, at+n+1
	}
	return at, nil
}
