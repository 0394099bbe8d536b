package parquet

import (
	"encoding/binary"
	"math"

	"fletch/format/internal/flat"
)

// delta decodes integers that are written as differences, in blocks of packed bits.
type delta struct {
	data       []byte
	left       int // values that are to come
	block      int // values of a block
	perBlock   int // miniblocks of a block
	value      int64
	first      bool // value is the first one and was not returned yet
	smallest   int64
	widths     []byte // of the miniblocks that are left in the block
	mini       []byte // the current miniblock
	bit, width int    // in mini: where the next difference begins, and its bits
	inMini     int    // differences that are left in mini
}

func newDelta(data []byte) (*delta, error) {
	d := &delta{data: data, first: true}
	block, perBlock, total := d.uvarint(), d.uvarint(), d.uvarint()
	d.value = d.varint()
	if d.data == nil || block == 0 || block > math.MaxInt32 || perBlock == 0 || perBlock > block || block%(8*perBlock) != 0 || total > math.MaxInt32 {
		return nil, Damagef("the head of delta-encoded values makes no sense: the file is damaged")
	}
	d.block, d.perBlock, d.left = int(block), int(perBlock), int(total)
	return d, nil
}

// uvarint returns zero and drops the data if that ends too early.
func (d *delta) uvarint() uint64 {
	v, n := binary.Uvarint(d.data)
	if n <= 0 {
		d.data = nil
		return 0
	}
	d.data = d.data[n:]
	return v
}

func (d *delta) varint() int64 {
	v := d.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

// miniblock begins the next miniblock.
func (d *delta) miniblock() error {
	if len(d.widths) == 0 {
		d.smallest = d.varint()
		if len(d.data) < d.perBlock {
			return errPage
		}
		d.widths, d.data = d.data[:d.perBlock], d.data[d.perBlock:]
	}
	d.inMini, d.width = d.block/d.perBlock, int(d.widths[0])
	d.widths = d.widths[1:]
	if d.width > 64 {
		return errPage
	}
	size := min(d.inMini/8*d.width, len(d.data)) // the last one may be cut off after the last value
	d.mini, d.data, d.bit = d.data[:size], d.data[size:], 0
	return nil
}

// next fills dst with the next integers.
func (d *delta) next(dst []int64) error {
	if len(dst) > d.left {
		return errPage
	}
	d.left -= len(dst)
	if d.first && len(dst) > 0 {
		dst[0], d.first = d.value, false
		dst = dst[1:]
	}
	for len(dst) > 0 {
		if d.inMini == 0 {
			if err := d.miniblock(); err != nil {
				return err
			}
		}
		some := dst[:min(len(dst), d.inMini)]
		if d.bit+len(some)*d.width > 8*len(d.mini) {
			return errPage
		}
		for i := range some {
			d.value += d.smallest + int64(bitsAt(d.mini, d.bit, d.width))
			d.bit += d.width
			some[i] = d.value
		}
		d.inMini -= len(some)
		dst = dst[len(some):]
	}
	return nil
}

// bitsAt returns up to 64 bits.
func bitsAt(data []byte, bit, width int) uint64 {
	if width == 0 {
		return 0
	}
	var near [16]byte
	var low, high uint64
	if at := bit >> 3; at+9 <= len(data) {
		low, high = binary.LittleEndian.Uint64(data[at:]), uint64(data[at+8])
	} else {
		copy(near[:], data[at:])
		low, high = binary.LittleEndian.Uint64(near[:]), uint64(near[8])
	}
	v := low >> (bit & 7)
	if bit&7 != 0 {
		v |= high << (64 - bit&7)
	}
	return v & (math.MaxUint64 >> (64 - width))
}

// rest returns the data after the last integer, without decoding the integers.
func (d delta) rest() ([]byte, error) {
	for left := d.left - 1; left > 0; left -= d.inMini {
		if err := d.miniblock(); err != nil {
			return nil, err
		}
	}
	return d.data, nil
}

// deltaNumbers are the values of an Int32 or Int64 column.
type deltaNumbers struct {
	*delta
	buffer [256]int64
}

func newDeltaNumbers(data []byte, count int) (Decoder, error) {
	if count == 0 {
		return &plainFixed{}, nil
	}
	d, err := newDelta(data)
	return &deltaNumbers{delta: d}, err
}

func (d *deltaNumbers) Decode(dst *flat.Values, n, _ int) (int, error) {
	for left := n; left > 0; {
		some := d.buffer[:min(left, len(d.buffer))]
		if err := d.next(some); err != nil {
			return 0, err
		}
		if dst.Width == 8 {
			copy(flat.Extend[int64](dst, len(some)), some)
		} else {
			for i, out := 0, flat.Extend[int32](dst, len(some)); i < len(some); i++ {
				out[i] = int32(some[i])
			}
		}
		left -= len(some)
	}
	return n, nil
}

// deltaLengths decodes DELTA_LENGTH_BYTE_ARRAY: all lengths, then the strings.
type deltaLengths struct {
	lengths *delta
	data    []byte
}

func newDeltaLengths(data []byte, count int) (Decoder, error) {
	if count == 0 {
		return &plainStrings{}, nil
	}
	lengths, err := newDelta(data)
	if err != nil {
		return nil, err
	}
	d := &deltaLengths{lengths: lengths}
	d.data, err = lengths.rest()
	return d, err
}

// next returns the next string, which is a part of the page.
func (d *deltaLengths) next() ([]byte, error) {
	var length [1]int64
	if err := d.lengths.next(length[:]); err != nil {
		return nil, err
	}
	if length[0] < 0 || length[0] > int64(len(d.data)) {
		return nil, errPage
	}
	s := d.data[:length[0]]
	d.data = d.data[length[0]:]
	return s, nil
}

func (d *deltaLengths) Decode(dst *flat.Values, n, most int) (done int, err error) {
	for ; done < n && len(dst.Bytes) <= most; done++ {
		s, err := d.next()
		if err != nil {
			return done, err
		}
		dst.Append(s)
	}
	return done, nil
}

// deltaStrings decodes DELTA_BYTE_ARRAY: strings that share a prefix with the previous one. They may also be the values of a
// FixedLenByteArray.
type deltaStrings struct {
	prefixes *delta
	suffixes *deltaLengths
	last     []byte
}

func newDeltaStrings(data []byte, count int) (Decoder, error) {
	if count == 0 {
		return &plainStrings{}, nil
	}
	prefixes, err := newDelta(data)
	if err != nil {
		return nil, err
	}
	rest, err := prefixes.rest()
	if err != nil {
		return nil, err
	}
	lengths, err := newDelta(rest)
	if err != nil {
		return nil, err
	}
	d := &deltaStrings{prefixes: prefixes, suffixes: &deltaLengths{lengths: lengths}}
	d.suffixes.data, err = lengths.rest()
	return d, err
}

func (d *deltaStrings) Decode(dst *flat.Values, n, most int) (done int, err error) {
	for ; done < n && len(dst.Bytes) <= most; done++ {
		var prefix [1]int64
		if err := d.prefixes.next(prefix[:]); err != nil {
			return done, err
		}
		suffix, err := d.suffixes.next()
		if err != nil {
			return done, err
		}
		if prefix[0] < 0 || prefix[0] > int64(len(d.last)) {
			return done, errPage
		}
		d.last = append(d.last[:prefix[0]], suffix...)
		if dst.Width == 0 {
			dst.Append(d.last)
		} else if len(d.last) == dst.Width {
			dst.Fixed = append(dst.Fixed, d.last...)
		} else {
			return done, errPage
		}
	}
	return done, nil
}
