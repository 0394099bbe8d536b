package rowhash

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"fletch/internal/base/data/batch"
)

// Rows is the most rows that one call hashes.
const Rows = 256

// The constants are those of wyhash. A null is hashed as the value absent.
const (
	offset     = 0xa0761d6478bd642f
	multiplier = 0xe7037ed1a0b428db
	absent     = 0x8ebc6af09c88c6e3
)

// Mix returns the hash of a row after one more value. Hashes that are added up need one further call after the row's
// last value, because a single multiplication keeps too much of the structure of small numbers.
func Mix(hash, value uint64) uint64 {
	hi, lo := bits.Mul64(hash^value^offset, multiplier)
	return hi ^ lo
}

// mixBytes is Mix for a string of bytes.
func mixBytes(hash uint64, b []byte) uint64 {
	n := len(b)
	hash += uint64(n) * multiplier // a small difference could cancel one between the bytes
	switch {
	case n == 0:
		return Mix(hash, 0)
	case n < 4:
		return Mix(hash, uint64(b[0])|uint64(b[n>>1])<<8|uint64(b[n-1])<<16)
	case n <= 8:
		return Mix(hash, uint64(binary.LittleEndian.Uint32(b))|uint64(binary.LittleEndian.Uint32(b[n-4:]))<<32)
	case n <= 16:
		return Mix(Mix(hash, binary.LittleEndian.Uint64(b)), binary.LittleEndian.Uint64(b[n-8:]))
	}
	return Mix(hash, batch.HashBytes(b))
}

// mixFixed mixes a value of a fixed width into each hash. The values are stride bytes apart.
func mixFixed(hashes []uint64, first unsafe.Pointer, stride, width uintptr) {
	switch width {
	case 1:
		mixNumbers[uint8](hashes, first, stride)
	case 2:
		mixNumbers[uint16](hashes, first, stride)
	case 4:
		mixNumbers[uint32](hashes, first, stride)
	case 8:
		mixNumbers[uint64](hashes, first, stride)
	default:
		for i := range hashes {
			hashes[i] = mixBytes(hashes[i], unsafe.Slice((*byte)(unsafe.Add(first, uintptr(i)*stride)), width))
		}
	}
}

func mixNumbers[E uint8 | uint16 | uint32 | uint64](hashes []uint64, first unsafe.Pointer, stride uintptr) {
	for i := range hashes {
		hashes[i] = Mix(hashes[i], uint64(*(*E)(unsafe.Add(first, uintptr(i)*stride))))
	}
}
