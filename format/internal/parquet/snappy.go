package parquet

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/klauspost/compress/snappy"
)

var errSnappy = errors.New("it is not valid Snappy data")

// unsnappy decodes a block. Columns give short literals and copies in no regular order, for which the library's decoder is slow.
func unsnappy(dst, src []byte) error {
	size, s := binary.Uvarint(src)
	if s <= 0 || size != uint64(len(dst)) {
		return errSize
	}
	if !vectors {
		_, err := snappy.Decode(dst, src)
		return err
	}
	_, err := (&snappyBlock{src: src, s: s, size: len(dst)}).decode(dst, 0, true)
	return err
}

// snappyBlock is the position in the elements of a block.
type snappyBlock struct {
	src     []byte
	s       int
	size    int // when it is decoded
	literal int // bytes of the last element that did not fit
}

// elementBytes is the most that is written for one element, unless that is a long literal.
const elementBytes = 72

// errFar means that a copy begins before dst.
var errFar = fmt.Errorf("%w: a copy begins before the page", errSnappy)

// decode continues at dst[d:], and returns the new position. If last is set, the block must end with dst. Otherwise it stops within elementBytes of
// the end of dst.
func (b *snappyBlock) decode(dst []byte, d int, last bool) (int, error) {
	src, s := b.src, b.s
	for {
		n := copy(dst[d:], src[s:s+b.literal])
		if d, s, b.literal = d+n, s+n, b.literal-n; b.literal == 0 {
			d, s = unsnappyShort(dst, src, d, s, 3*b.size > 8*len(src))
		}
		switch b.s = s; {
		case last && s == len(src) && d == len(dst), !last && d >= len(dst)-elementBytes:
			return d, nil
		case b.literal > 0:
			return d, errSnappy
		case s == len(src):
			return d, errSize
		}
		tag := int(src[s])
		kind, length := tag&3, tag>>2+1
		extra := [4]int{max(length-60, 0), 1, 2, 4}[kind] // bytes of the length or of the offset
		if s += 1 + extra; s > len(src) {
			return d, errSnappy
		}
		var number [4]byte
		copy(number[:], src[s-extra:s])
		offset := int(binary.LittleEndian.Uint32(number[:]))
		if kind == 0 && extra > 0 {
			length = offset + 1
		} else if kind == 1 {
			length, offset = tag>>2&7+4, tag>>5<<8|offset
		}
		switch {
		case kind == 0 && length <= len(src)-s:
			b.literal = length
		case kind == 0, offset == 0, length > len(dst)-d:
			return d, errSnappy
		case offset > d:
			return d, errFar
		default:
			for from, end := d-offset, d+length; d < end; {
				d += copy(dst[d:end], dst[from:d])
			}
		}
	}
}
