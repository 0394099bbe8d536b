package batch

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// decimalCode holds decimals of one scale. Most have few digits, and a key of up to 15 bytes needs no memory of its own in a table. So the
// bytes that only repeat the sign are left out, and the first byte counts the others: 0x80 plus their number, with all bits flipped if
// the decimal is negative. The others are big-endian in two's complement.
type decimalCode struct{}

func (decimalCode) size() int { return 0 }

func (decimalCode) encode(dst []byte, p unsafe.Pointer) []byte {
	v := (*decimal128.Num)(p)
	hi, lo := uint64(v.HighBits()), v.LowBits()
	sign := uint64(v.HighBits() >> 63) // all bits are one for a negative number
	n := (bits.Len64(lo^sign) + 7) / 8
	if hi != sign {
		n = 8 + (bits.Len64(hi^sign)+7)/8
	}
	var all [16]byte
	binary.BigEndian.PutUint64(all[:], hi)
	binary.BigEndian.PutUint64(all[8:], lo)
	return append(append(dst, byte(0x80+n)^byte(sign)), all[16-n:]...)
}

func (decimalCode) decode(src []byte, p unsafe.Pointer) []byte {
	count, fill := src[0], byte(0)
	if count < 0x80 {
		count, fill = ^count, 0xff
	}
	n := int(count - 0x80)
	var all [16]byte
	for i := range 16 - n {
		all[i] = fill
	}
	copy(all[16-n:], src[1:])
	*(*decimal128.Num)(p) = decimal128.New(int64(binary.BigEndian.Uint64(all[:])), binary.BigEndian.Uint64(all[8:]))
	return src[1+n:]
}
