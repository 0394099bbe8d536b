package parquet

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"unsafe"

	"fletch/format/internal/input"
)

// Values are decoded values of a column, without nulls: those of a fixed width one after another, or strings with their offsets. A Boolean is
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

// String returns a string of the values. It is valid until Reset.
func (v *Values) String(i int) []byte { return v.Bytes[v.Offsets[i]:v.Offsets[i+1]] }

// At returns the bytes of a value of any width.
func (v *Values) At(i int) []byte {
	if v.Width == 0 {
		return v.String(i)
	}
	return v.Fixed[i*v.Width : (i+1)*v.Width]
}

// maxReserved is the most room that is made for strings before they are there.
const maxReserved = 1 << 20

// reserve makes room for n strings of about the given length.
func (v *Values) reserve(n, length int) {
	if v.Width == 0 && n <= maxReserved/4 {
		v.Offsets = slices.Grow(v.Offsets, n)
		if size := min(n*(length+1)+spareBytes, maxReserved); v.Bytes == nil {
			v.Bytes = input.Unzeroed(size)[:0]
		} else {
			v.Bytes = slices.Grow(v.Bytes, size)
		}
	}
}

// Append adds a string.
func (v *Values) Append(s []byte) {
	v.Bytes = append(v.Bytes, s...)
	v.Offsets = append(v.Offsets, int32(len(v.Bytes)))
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
	return Cast[E](v.Extend(n))
}

// Cast views bytes as values, with their capacity. The bytes must have the alignment of E.
func Cast[E any](b []byte) []E {
	size := int(unsafe.Sizeof(*new(E)))
	return unsafe.Slice((*E)(unsafe.Pointer(unsafe.SliceData(b))), cap(b)/size)[:len(b)/size]
}

// Bytes is the reverse of Cast.
func Bytes[E any](values []E) []byte {
	size := int(unsafe.Sizeof(*new(E)))
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), cap(values)*size)[:len(values)*size]
}

// spareBytes are copied for any string that is not longer, because a copy of a known size takes no call and no branch. The next value
// overwrites the surplus. So that many bytes have to exist from the beginning of the string on, and of its copy.
const spareBytes = 48

func copySpare(to, from unsafe.Pointer) {
	dst, src := (*[spareBytes / 16][16]byte)(to), (*[spareBytes / 16][16]byte)(from)
	dst[0] = src[0]
	dst[1] = src[1]
	dst[2] = src[2]
}

// Pick adds the values of src that have the given numbers, all of which exist.
func (v *Values) Pick(src *Values, at []uint32) {
	v.reserve(len(at), len(src.Bytes)/max(src.Len(), 1))
	if _, err := v.gather(src, at, math.MaxInt32); err != nil {
		panic(err)
	}
}

// gather adds the entries of a dictionary that have the given numbers. Strings end once there are more than most bytes of them.
func (v *Values) gather(dict *Values, entries []uint32, most int) (n int, err error) {
	if err := checkEntries(entries, dict); err != nil {
		return 0, err
	}
	switch v.Width {
	case 0:
		return v.gatherStrings(dict, entries, most), nil
	case 4:
		pick(Extend[uint32](v, len(entries)), Cast[uint32](dict.Fixed), entries)
	case 8:
		pick(Extend[uint64](v, len(entries)), Cast[uint64](dict.Fixed), entries)
	case 16:
		pick(Extend[[2]uint64](v, len(entries)), Cast[[2]uint64](dict.Fixed), entries)
	default:
		out, width := v.Extend(len(entries)), v.Width
		for _, e := range entries {
			if from := dict.Fixed[int(e)*width:]; width < 16 && len(from) >= 16 && len(out) >= 16 {
				*(*[16]byte)(out) = [16]byte(from) // a copy of a known size takes no call; the next value overwrites the surplus
			} else {
				copy(out, from[:width])
			}
			out = out[width:]
		}
	}
	return len(entries), nil
}

func checkEntries(entries []uint32, dict *Values) error {
	if len(entries) > 0 && int(greatest(entries)) >= dict.Len() {
		return fmt.Errorf("a page refers to entry %d of a dictionary that has %d: the file is damaged", greatest(entries), dict.Len())
	}
	return nil
}

// pick copies entries, all of which the dictionary has.
func pick[E any](dst, dict []E, entries []uint32) {
	from, size := unsafe.Pointer(unsafe.SliceData(dict)), unsafe.Sizeof(dict[0])
	dst = dst[:len(entries)]
	for ; len(entries) >= 4 && len(dst) >= 4; dst, entries = dst[4:], entries[4:] {
		dst[0] = *(*E)(unsafe.Add(from, uintptr(entries[0])*size))
		dst[1] = *(*E)(unsafe.Add(from, uintptr(entries[1])*size))
		dst[2] = *(*E)(unsafe.Add(from, uintptr(entries[2])*size))
		dst[3] = *(*E)(unsafe.Add(from, uintptr(entries[3])*size))
	}
	for i, e := range entries {
		dst[i] = dict[e]
	}
}

// gatherStrings is pick for strings. It also stops once there are more than most bytes.
func (v *Values) gatherStrings(dict *Values, entries []uint32, most int) (n int) {
	v.Offsets, dict.Bytes = slices.Grow(v.Offsets, len(entries)), slices.Grow(dict.Bytes, spareBytes)
	for n < len(entries) && len(v.Bytes) <= most {
		if n += v.gatherShort(dict, entries[n:], most); n == len(entries) || len(v.Bytes) > most {
			break
		}
		s := dict.String(int(entries[n]))
		if room := len(s) + spareBytes; cap(v.Bytes)-len(v.Bytes) < room {
			v.Bytes = slices.Grow(v.Bytes, room+min(len(v.Bytes), most))
		}
		v.Append(s)
		n++
	}
	return n
}

// gatherShort adds strings for as long as they are short and there is room for them. Its loop has no calls, so it keeps all in
// registers.
func (v *Values) gatherShort(dict *Values, entries []uint32, most int) (n int) {
	have, at, last := len(v.Offsets), len(v.Bytes), min(cap(v.Bytes)-spareBytes, most)
	ends, starts := v.Offsets[have:][:len(entries)], dict.Offsets
	from, to := unsafe.Pointer(unsafe.SliceData(dict.Bytes)), unsafe.Pointer(unsafe.SliceData(v.Bytes))
	for ; n < len(entries) && at <= last; n++ {
		e := uint(entries[n])
		if e+1 >= uint(len(starts)) || starts[e+1]-starts[e] > spareBytes {
			break
		}
		lo, hi := starts[e], starts[e+1]
		copySpare(unsafe.Add(to, at), unsafe.Add(from, lo))
		at += int(hi - lo)
		ends[n] = int32(at)
	}
	v.Bytes, v.Offsets = v.Bytes[:at], v.Offsets[:have+n]
	return n
}

// AppendPlain adds the values in the encoding PLAIN.
func (v *Values) AppendPlain(dst []byte, t Type) []byte {
	switch {
	case t == Boolean:
		return appendBits(dst, v.Fixed, 1)[:len(dst)+(len(v.Fixed)+7)/8]
	case v.Width > 0:
		return append(dst, v.Fixed...)
	}
	for i := range v.Len() {
		s := v.String(i)
		dst = append(binary.LittleEndian.AppendUint32(dst, uint32(len(s))), s...)
	}
	return dst
}
