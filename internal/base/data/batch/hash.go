package batch

import (
	"encoding/binary"
	"math/bits"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
)

// HashVersion names the function that HashOf and Normalise compute over a key's normalised bytes. Partitions depend on it: a key goes to
// the same partition in every process, release and machine with this version.
const HashVersion = 1

// The odd constants of the multiply-and-fold hash, from wyhash (Wang Yi, https://github.com/wangyi-fudan/wyhash).
const (
	secret0 = 0xa0761d6478bd642f
	secret1 = 0xe7037ed1a0b428db
	secret2 = 0x8ebc6af09c88c6e3
)

// fold multiplies to 128 bits and folds the halves together.
func fold(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}

// hashWords hashes a key of at most 15 bytes in its two words. If one factor of a product is zero, the other word would be lost, so it is
// added again.
func hashWords(lo, hi uint64) uint64 {
	return fold(fold(lo^secret0, hi^secret1)^hi, secret2)
}

// hashLong hashes a key of more than 15 bytes.
func hashLong(s string) uint64 {
	p, left, seed := unsafe.Pointer(unsafe.StringData(s)), len(s), uint64(len(s))^secret2
	for ; left > 16; p, left = unsafe.Add(p, 16), left-16 {
		x, y := load64(p), load64(unsafe.Add(p, 8))
		seed = fold(x^secret0^seed, y^secret1) ^ (seed + x + bits.RotateLeft64(y, 23))
	}
	// The rest has 1 to 16 bytes. They are the end of the key's last two words, and become words as a short key does.
	last := unsafe.Add(unsafe.Pointer(unsafe.StringData(s)), len(s)-16)
	x, y, surplus := load64(last), load64(unsafe.Add(last, 8)), uint(16-left)*8
	lo, hi := x>>surplus|y<<(64-surplus)|y>>(surplus-64), y>>surplus^uint64(min(left, 15)+1)<<56
	return hashLast(seed, lo, hi)
}

func hashLast(seed, lo, hi uint64) uint64 {
	return fold(fold(lo^secret0^seed, hi^secret1)^hi^seed, secret2)
}

// HashBytes returns the hash of a normalised key.
func HashBytes(key []byte) uint64 {
	s := zerocopy.String(key)
	if len(s) > 15 {
		return hashLong(s)
	}
	return wordsOfString(s).Hash
}

// Partition returns the partition, below n, of a key with this hash. It uses the low half of the hash, while a hash table uses the high
// bits. So the keys of one partition still spread over a table.
func Partition(hash uint64, n int) uint32 {
	return uint32(uint64(uint32(hash)) * uint64(n) >> 32)
}

// wordsOfString packs and hashes a key of at most 15 bytes.
func wordsOfString(s string) Words {
	var v Vector
	var w [1]Words
	v.Words = w[:]
	v.strings(unsafe.Pointer(&s), 0)
	return w[0]
}

// strings packs and hashes the strings at base, base+stride, ... A short string becomes its bytes in memory order, followed by zeroes. The
// last byte is the length plus one, so that no key is all zero, and a key differs from its extension by zero bytes.
func (v *Vector) strings(base unsafe.Pointer, stride uintptr) {
	for i := range v.Words {
		s := *(*string)(unsafe.Add(base, uintptr(i)*stride))
		n := len(s)
		if n > 15 {
			v.setLong(i, s)
			continue
		}
		var lo, hi uint64
		if canOverread(s) {
			keep := &firstBytes[n&15]
			lo, hi = overread(s)
			lo, hi = lo&keep[0], hi&keep[1]
		} else {
			var b [16]byte
			copy(b[:], s)
			lo, hi = load64(unsafe.Pointer(&b)), load64(unsafe.Pointer(&b[8]))
		}
		hi |= uint64(n+1) << 56
		w := &v.Words[i]
		w.Lo, w.Hi, w.Hash = lo, hi, hashWords(lo, hi)
	}
}

// firstBytes has the masks that keep the first bytes of two words, by the number of these bytes.
var firstBytes = func() (masks [16][2]uint64) {
	for n := range masks {
		masks[n] = [2]uint64{1<<(8*min(n, 8)) - 1, 1<<(8*max(n-8, 0)) - 1}
	}
	return masks
}()

func load64(p unsafe.Pointer) uint64 { return binary.LittleEndian.Uint64((*[8]byte)(p)[:]) }
func load32(p unsafe.Pointer) uint64 { return uint64(binary.LittleEndian.Uint32((*[4]byte)(p)[:])) }
