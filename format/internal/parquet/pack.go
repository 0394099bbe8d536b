package parquet

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
)

// AppendHybrid adds integers of up to width bits in the encoding of levels and dictionary entries.
func AppendHybrid[E uint8 | uint32](dst []byte, values []E, width int) []byte {
	for len(values) > 0 {
		if n := equal(values); n >= 8 {
			dst = binary.AppendUvarint(dst, uint64(n)<<1)
			for b := 0; b < width; b += 8 {
				dst = append(dst, byte(uint32(values[0])>>b))
			}
			values = values[n:]
			continue
		}
		groups := 1 // of eight, up to a run that is worth it
		for 8*groups < len(values) && !beginsRun(values[8*groups:]) {
			groups++
		}
		dst = binary.AppendUvarint(dst, uint64(groups)<<1|1)
		dst = appendBits(dst, values[:min(8*groups, len(values))], width)
		values = values[min(8*groups, len(values)):]
	}
	return dst
}

// beginsRun reports whether the first 16 values are equal.
func beginsRun[E uint8 | uint32](values []E) bool {
	const n = 16
	if len(values) < n {
		return false
	}
	le, first, second := binary.LittleEndian, zerocopy.SliceBytes(values[:n-1]), zerocopy.SliceBytes(values[1:n])
	last := len(first) - 8
	differ := le.Uint64(first) ^ le.Uint64(second) | (le.Uint64(first[last:]) ^ le.Uint64(second[last:]))
	return differ == 0 && string(first) == string(second)
}

// equal returns how many values are equal to the first one. It compares words with those one value later.
func equal[E uint8 | uint32](values []E) int {
	data, size, at := zerocopy.SliceBytes(values), int(unsafe.Sizeof(E(0))), 0
	for ; at+size+8 <= len(data); at += 8 {
		if differ := binary.LittleEndian.Uint64(data[at:]) ^ binary.LittleEndian.Uint64(data[at+size:]); differ != 0 {
			return (at+bits.TrailingZeros64(differ)/8)/size + 1
		}
	}
	n := at/size + 1
	for n < len(values) && values[n] == values[0] {
		n++
	}
	return n
}

// appendBits packs values, and fills the last group of eight with zeros.
func appendBits[E uint8 | uint32](dst []byte, values []E, width int) []byte {
	const spare = 16 // for stores of whole words
	whole, size := len(values)/8, (len(values)+7)/8*width
	dst = slices.Grow(dst, size+spare)
	out := dst[len(dst):cap(dst)]
	packGroups(out, values[:8*whole], uint(width))
	if rest := values[8*whole:]; len(rest) > 0 {
		var last [8]E
		copy(last[:], rest)
		packGroups(out[whole*width:], last[:], uint(width))
	}
	return dst[:len(dst)+size]
}

// packGroups packs groups of eight values into width bytes each. It may overwrite the following 16 bytes.
func packGroups[E uint8 | uint32](dst []byte, values []E, width uint) {
	le := binary.LittleEndian
	if width > 16 {
		var word uint64
		var have, at uint
		for _, v := range values {
			word, have = word|uint64(v)<<have, have+width
			le.PutUint64(dst[at:], word)
			word, have, at = word>>(have&56), have&7, at+have/8
		}
		return
	}
	for ; len(values) >= 8; values, dst = values[8:], dst[width:] {
		low := four(values[0], values[1], values[2], values[3], width)
		high := four(values[4], values[5], values[6], values[7], width)
		le.PutUint64(dst[8:], high>>(64-4*width))
		le.PutUint64(dst, low|high<<(4*width))
	}
}

// four packs four values of up to 16 bits.
func four[E uint8 | uint32](a, b, c, d E, width uint) uint64 {
	width &= 31
	return ((uint64(d)<<width|uint64(c))<<width|uint64(b))<<width | uint64(a)
}

// AppendLevels adds levels with their length before them, as a DataPage has them.
func AppendLevels(dst []byte, levels []uint8, most uint8) []byte {
	at := len(dst)
	dst = AppendHybrid(append(dst, 0, 0, 0, 0), levels, bits.Len8(most))
	binary.LittleEndian.PutUint32(dst[at:], uint32(len(dst)-at-4))
	return dst
}
