package parquet

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
)

var errPage = Damagef("the values of a page end too early: the file is damaged")

// hybrid decodes unsigned integers of a fixed width that are packed into bits or written as runs of equal ones. Levels and the numbers of
// dictionary entries are written so.
type hybrid struct {
	data  []byte
	width int    // in bits
	left  int    // values of the current run
	equal bool   // they are equal
	value uint32 // if they are equal
	bit   int    // otherwise: where the next one begins in run
	run   []byte
}

// next begins a run.
func (h *hybrid) next() error {
	head, n := binary.Uvarint(h.data)
	if n <= 0 {
		return errPage
	}
	h.data = h.data[n:]
	size := (h.width + 7) / 8
	if h.equal = head&1 == 0; h.equal {
		head = min(head>>1, math.MaxInt32)
	} else { // groups of eight; the last run may be cut off after the last value
		head = min(head>>1, math.MaxInt32/8) * 8
		size = int(min(head/8*uint64(h.width), uint64(len(h.data))))
	}
	if head == 0 || size > len(h.data) {
		return errPage
	}
	h.left, h.run, h.bit = int(head), h.data[:size], 0
	h.data = h.data[size:]
	if h.equal {
		h.value = 0
		for i, b := range h.run {
			h.value |= uint32(b) << (8 * i)
		}
	}
	return nil
}

// unpack fills dst with the next integers.
func unpack[E uint8 | uint32](h *hybrid, dst []E) error {
	for len(dst) > 0 {
		if h.left == 0 {
			if dst = dst[shortRuns(h, dst):]; len(dst) == 0 {
				break
			}
			if err := h.next(); err != nil {
				return err
			}
		}
		n := min(h.left, len(dst))
		some := dst[:n]
		if h.equal {
			some[0] = E(h.value)
			for done := 1; done < n; done *= 2 {
				copy(some[done:], some[:done])
			}
		} else {
			if h.bit+n*h.width > 8*len(h.run) {
				return errPage
			}
			unpackRun(some, h.run, h.bit, h.width)
			h.bit += n * h.width
		}
		h.left -= n
		dst = dst[n:]
	}
	return nil
}

// shortRuns decodes whole runs of up to 63 equal integers, of which columns with nulls or in clusters have many, and returns the number of
// integers. It may overwrite the rest of dst.
func shortRuns[E uint8 | uint32](h *hybrid, dst []E) (done int) {
	const size, block = unsafe.Sizeof(uint64(0)), 64
	data, bytes, each := h.data, (h.width+7)/8, int(unsafe.Sizeof(E(0)))
	for len(data) > 4 && data[0]&0x81 == 0 && data[0] != 0 && len(dst)-done >= block {
		value := E(uint64(binary.LittleEndian.Uint32(data[1:])) & (1<<(8*bytes&63) - 1))
		word, end := uint64(value)*(math.MaxUint64/uint64(^E(0))), done+int(data[0]>>1)
		for ; done < end; done += block / each {
			to := (*[block / size]uint64)(unsafe.Pointer(&dst[done]))
			to[0], to[1], to[2], to[3], to[4], to[5], to[6], to[7] = word, word, word, word, word, word, word, word
		}
		done, data = end, data[1+bytes:]
	}
	h.data = data
	return done
}

// unpackRun is unpackBits with faster loops for groups of eight integers, which begin at a byte.
func unpackRun[E uint8 | uint32](dst []E, src []byte, bit, width int) {
	done := 0
	for done < len(dst) && (bit+done*width)%8 != 0 {
		done++
	}
	unpackBits(dst[:done], src, bit, width)
	switch rest, from := dst[done:], src[(bit+done*width)/8:]; {
	case unsafe.Sizeof(E(0)) == 4 && width > 0:
		done += unpackGroups(zerocopy.Slice[uint32](zerocopy.SliceBytes(rest)), from, width)
	case width == 1: // the levels of a column that can be null
		const ones = 0x0101010101010101
		for i, b := range from[:len(rest)/8] {
			spread := (uint64(b)*ones&0x8040201008040201 + 0x7f*ones) >> 7 & ones
			binary.LittleEndian.PutUint64(zerocopy.SliceBytes(rest)[8*i:], spread)
		}
		done += len(rest) &^ 7
	}
	unpackBits(dst[done:], src, bit+done*width, width)
}

// unpackBits fills dst with integers of up to 32 bits, the first of which begins at the given bit of src.
func unpackBits[E uint8 | uint32](dst []E, src []byte, bit, width int) {
	if width == 0 || len(dst) == 0 {
		clear(dst)
		return
	}
	mask := uint64(1)<<width - 1
	i := 0
	if fast := 8*(len(src)-8) - bit; fast >= 0 { // an integer may then be loaded with the bytes around it
		from, end := unsafe.Pointer(unsafe.SliceData(src)), min(len(dst), fast/width+1)
		for shift := uint(width) & 63; width <= 14 && i+4 <= end; i += 4 { // one load has 57 bits from any bit on
			word, four := *(*uint64)(unsafe.Add(from, bit>>3))>>(bit&7), (*[4]E)(dst[i:])
			four[0] = E(word & mask)
			four[1] = E(word >> shift & mask)
			four[2] = E(word >> shift >> shift & mask)
			four[3] = E(word >> shift >> shift >> shift & mask)
			bit += 4 * width
		}
		for ; i < end; i++ {
			dst[i] = E(*(*uint64)(unsafe.Add(from, bit>>3)) >> (bit & 7) & mask)
			bit += width
		}
	}
	for ; i < len(dst); i++ {
		var last [8]byte
		copy(last[:], src[min(bit>>3, len(src)):])
		dst[i] = E(binary.LittleEndian.Uint64(last[:]) >> (bit & 7) & mask)
		bit += width
	}
}

// Levels fills dst with the levels that data begins with, and returns the rest. In a DataPage the length of the levels is before them;
// otherwise data has nothing else.
func Levels(dst []uint8, most uint8, encoding Encoding, data []byte, prefixed bool) (rest []byte, err error) {
	width := bits.Len8(most)
	if encoding == BitPacked && prefixed {
		size := (len(dst)*width + 7) / 8
		if size > len(data) {
			return nil, errPage
		}
		unpackBigEndian(dst, data, width)
		return data[size:], checkLevels(dst, most)
	}
	if prefixed {
		if len(data) < 4 || uint64(binary.LittleEndian.Uint32(data)) > uint64(len(data)-4) {
			return nil, errPage
		}
		size := int(binary.LittleEndian.Uint32(data))
		data, rest = data[4:4+size], data[4+size:]
	}
	if err := unpack(&hybrid{data: data, width: width}, dst); err != nil {
		return nil, err
	}
	return rest, checkLevels(dst, most)
}

// AllAre reports whether n levels are equal to most, by their first run alone. It returns the data after them, as Levels does.
func AllAre(most uint8, n int, data []byte, prefixed bool) (rest []byte, all bool) {
	if prefixed {
		if len(data) < 4 || uint64(binary.LittleEndian.Uint32(data)) > uint64(len(data)-4) {
			return nil, false
		}
		size := int(binary.LittleEndian.Uint32(data))
		data, rest = data[4:4+size], data[4+size:]
	}
	h := &hybrid{data: data, width: bits.Len8(most)}
	return rest, h.next() == nil && h.equal && h.value == uint32(most) && h.left >= n
}

// unpackBigEndian is for the oldest encoding of levels, which has the first bit of a level first.
func unpackBigEndian(dst []uint8, data []byte, width int) {
	for i := range dst {
		var v uint8
		for bit := i * width; bit < (i+1)*width; bit++ {
			v = v<<1 | data[bit>>3]>>(7-bit&7)&1
		}
		dst[i] = v
	}
}

func checkLevels(levels []uint8, most uint8) error {
	valid := 0
	for level := range int(most) + 1 {
		valid += bytes.Count(levels, []byte{byte(level)})
	}
	if valid < len(levels) {
		return Damagef("a page has levels that its column does not have: the file is damaged")
	}
	return nil
}
