package parquet

import (
	"encoding/binary"
	"errors"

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
	d := 0
	for s < len(src) {
		d, s = unsnappyShort(dst, src, d, s) // it leaves at least one element
		tag := int(src[s])
		kind, length := tag&3, tag>>2+1
		extra := [4]int{max(length-60, 0), 1, 2, 4}[kind] // bytes of the length or of the offset
		if s += 1 + extra; s > len(src) {
			return errSnappy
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
		case length > len(dst)-d, kind == 0 && length > len(src)-s, kind != 0 && (offset == 0 || offset > d):
			return errSnappy
		case kind == 0:
			s += copy(dst[d:], src[s:s+length])
		default:
			for done := 0; done < length; {
				done += copy(dst[d+done:d+length], dst[d-offset:d+done])
			}
		}
		d += length
	}
	if d != len(dst) {
		return errSize
	}
	return nil
}
