package parquet

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// maxReserved is the most room that is made for strings before they are there.
const maxReserved = 1 << 20

// reserve makes room for n strings of about the given length.
func reserve(v *flat.Values, n, length int) {
	if v.Width == 0 && n <= maxReserved/4 {
		v.Offsets = slices.Grow(v.Offsets, n)
		if size := min(n*max(length+1, 1)+spareBytes, maxReserved); v.Bytes == nil {
			v.Bytes = bufpool.Unzeroed(size)[:0]
		} else {
			v.Bytes = slices.Grow(v.Bytes, size)
		}
	}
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

// Pick adds to v the values of src that have the given numbers, all of which exist.
func Pick(v, src *flat.Values, at []uint32) {
	if v.Width == 0 && v.Bytes == nil {
		v.Bytes = bufpool.Unzeroed(src.TextBytes(at) + spareBytes)[:0]
	}
	if _, err := gather(v, src, at, math.MaxInt32); err != nil {
		panic(err)
	}
}

// gather adds to v the entries of a dictionary that have the given numbers. Strings end once there are more than most bytes of them.
func gather(v, dict *flat.Values, entries []uint32, most int) (n int, err error) {
	if err := checkEntries(entries, dict); err != nil {
		return 0, err
	}
	switch v.Width {
	case 0:
		return gatherStrings(v, dict, entries, most), nil
	case 4:
		pick(flat.Extend[uint32](v, len(entries)), zerocopy.Slice[uint32](dict.Fixed), entries)
	case 8:
		pick(flat.Extend[uint64](v, len(entries)), zerocopy.Slice[uint64](dict.Fixed), entries)
	case 16:
		pick(flat.Extend[[2]uint64](v, len(entries)), zerocopy.Slice[[2]uint64](dict.Fixed), entries)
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

func checkEntries(entries []uint32, dict *flat.Values) error {
	if len(entries) > 0 && int(greatest(entries)) >= dict.Len() {
		return Damagef("a page refers to entry %d of a dictionary that has %d: the file is damaged", greatest(entries), dict.Len())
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
func gatherStrings(v, dict *flat.Values, entries []uint32, most int) (n int) {
	v.Offsets, dict.Bytes = slices.Grow(v.Offsets, len(entries)), slices.Grow(dict.Bytes, spareBytes)
	for n < len(entries) && len(v.Bytes) <= most {
		if n += gatherShort(v, dict, entries[n:], most); n == len(entries) || len(v.Bytes) > most {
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
func gatherShort(v, dict *flat.Values, entries []uint32, most int) (n int) {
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
func AppendPlain(dst []byte, v *flat.Values, t Type) []byte {
	switch {
	case t == Boolean:
		return appendBits(dst, v.Fixed, 1)[:len(dst)+(len(v.Fixed)+7)/8]
	case v.Width > 0:
		return append(dst, v.Fixed...)
	}
	const short = 32 // a copy of a known size takes no call; the next string overwrites the surplus
	at, text, start := len(dst), v.Bytes, int(v.Offsets[0])
	dst = slices.Grow(dst, v.Size()+short)[:at+v.Size()+short]
	for _, end := range v.Offsets[1:] {
		n, out := int(end)-start, (*[4 + short]byte)(dst[at:])
		if binary.LittleEndian.PutUint32(out[:], uint32(n)); n <= short && start+short <= len(text) {
			in := (*[short]byte)(text[start:])
			*(*[16]byte)(out[4:]), *(*[16]byte)(out[20:]) = [16]byte(in[:]), [16]byte(in[16:])
		} else {
			copy(dst[at+4:], text[start:end])
		}
		at, start = at+4+n, int(end)
	}
	return dst[:at]
}
