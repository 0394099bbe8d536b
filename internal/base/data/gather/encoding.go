package gather

import (
	"bytes"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/zerocopy"
)

// Each packed byte is checksummed twice, and may be written, sent and read. So packing leaves out what is cheap to restore
// while the values are copied anyway. These flags begin each packed column.
const (
	// flagNulls means that a validity bitmap follows.
	flagNulls = 1 << iota
	// flagNarrow means that numbers are cut to a window, or that strings have a byte for their length instead of an offset.
	flagNarrow
	// flagKey means that the values are those of the record's first column, as a key is usually a copy of a field.
	flagKey
)

// window is the bytes in which the values of a column may differ. Its width is 0, 1, 2, 4 or 8.
type window struct{ offset, width int }

// windowBytes is the size of a packed window.
const windowBytes = 2

func (w window) fits(valueWidth int) bool {
	return w.width <= 8 && w.width&(w.width-1) == 0 && w.offset+w.width <= valueWidth
}

// chooseEncodings sets the flags of columns. Key is the record's first column, or nil for the elements of a list.
func chooseEncodings(columns []view, key *view) {
	for i := range columns {
		v := &columns[i]
		if v.flags = 0; v.valid != nil {
			v.flags = flagNulls
		}
		switch {
		case v.kind == arrow.STRUCT:
			chooseEncodings(v.children, key)
		case v.children != nil && !v.flat():
			chooseEncodings(v.children, nil)
		case v.mayRepeat(key) && slices.Equal(v.offsets, key.offsets) && bytes.Equal(v.usedValues(), key.usedValues()):
			v.flags |= flagKey
		case v.isText() && allShort(v.offsets):
			v.flags |= flagNarrow
		case v.width > 0 && v.rows > 0:
			if v.window = windowOf(v.values, v.width); v.window.width < v.width {
				v.flags |= flagNarrow
			}
		}
	}
}

func (v *view) isText() bool { return v.kind == arrow.STRING || v.kind == arrow.BINARY }

// mayRepeat reports whether a column may have flagKey.
func (v *view) mayRepeat(key *view) bool {
	return key != nil && v != key && (v.isText() && key.isText() || v.width > 0 && v.width == key.width)
}

func (v *view) usedValues() []byte {
	if v.isText() {
		return v.values[v.offsets[0]:v.offsets[v.rows]]
	}
	return v.values
}

// allShort reports whether the length of each string fits into a byte.
func allShort(offsets []int32) bool {
	lengths, start := int32(0), offsets[0]
	for _, end := range offsets {
		lengths, start = lengths|(end-start), end
	}
	return lengths < 256
}

// windowOf returns the window of some values. It has their whole width if there is no narrower one.
func windowOf(values []byte, width int) window {
	const blockBytes = 4 << 10  // floats and hashes are given up after one block
	var first, differ [2]uint64 // as many values as fit
	firstBytes, differBytes := (*[16]byte)(unsafe.Pointer(&first)), (*[16]byte)(unsafe.Pointer(&differ))
	for i := range firstBytes {
		firstBytes[i] = values[i%width]
	}
	var w window
	for block := range slices.Chunk(values, blockBytes) {
		differ[0], differ[1] = differences(zerocopy.Slice[[2]uint64](block), first[0], first[1], differ[0], differ[1])
		for i, b := range block[len(block)&^15:] {
			differBytes[i] |= b ^ firstBytes[i]
		}
		if w = windowAround(differBytes, width); w.width == width {
			break
		}
	}
	return w
}

// differences adds to x and y the bits in which pairs differ from a and b.
func differences(pairs [][2]uint64, a, b, x, y uint64) (uint64, uint64) {
	for i := range pairs {
		x |= pairs[i][0] ^ a
		y |= pairs[i][1] ^ b
	}
	return x, y
}

// windowAround returns the smallest window with all bytes that are not zero in some adjacent values.
func windowAround(values *[16]byte, width int) window {
	lo, hi := width, 0
	for i, b := range values {
		if at := i & (width - 1); b != 0 {
			lo, hi = min(lo, at), max(hi, at+1)
		}
	}
	if hi == 0 {
		return window{}
	}
	n := 1 << bits.Len(uint(hi-lo-1))
	return window{min(lo, width-n), n}
}

// windowLoops move the windows of values that are stride bytes apart, by the width of the window.
var windowLoops = [...]struct {
	gather func(to, values []byte, stride int, rows []uint32)
	spread func(values, from []byte, stride int)
}{
	1:  {gatherWindows[uint8], spreadWindows[uint8]},
	2:  {gatherWindows[uint16], spreadWindows[uint16]},
	4:  {gatherWindows[uint32], spreadWindows[uint32]},
	8:  {gatherWindows[uint64], spreadWindows[uint64]},
	16: {gatherWindows[[2]uint64], nil},
}

func gatherWindows[W any](to, values []byte, stride int, rows []uint32) {
	windows := zerocopy.Slice[W](slices.Clip(to))[:len(rows)]
	for i, r := range rows {
		windows[i] = *(*W)(unsafe.Pointer(&values[int(r)*stride]))
	}
}

func spreadWindows[W any](values, from []byte, stride int) {
	for i, w := range zerocopy.Slice[W](from) {
		*(*W)(unsafe.Pointer(&values[i*stride])) = w
	}
}
