package batch

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
)

// integers normalises keys that consist of integers. Each field has the same place in all keys, and short keys are written straight into
// their words.
func (e *RowKeyer) integers(v *Vector, base unsafe.Pointer, stride uintptr) {
	words, size := v.Words, e.layout.integerBytes
	to, outStride := unsafe.Pointer(unsafe.SliceData(words)), unsafe.Sizeof(Words{})
	if size > 15 {
		outStride = uintptr(size + 8)
		e.buf = slices.Grow(e.buf[:0], len(words)*int(outStride))
		to = unsafe.Pointer(unsafe.SliceData(e.buf))
	}
	at := 0
	for _, f := range e.layout.fields {
		bytes := f.code.size()
		integerLoops[bytes].set(keyColumn{unsafe.Add(to, at), unsafe.Add(base, f.offset), stride}, len(words), outStride, f.flip)
		at += bytes
	}
	switch {
	case size < 16:
		keep, tag := firstBytes[size][1], uint64(size+1)<<56
		for i := range words {
			w := &words[i]
			hi := w.Hi&keep | tag
			w.Hi, w.Hash = hi, hashWords(w.Lo, hi)
		}
	case size == 16: // two int64, the most common long key
		long := v.Long[:len(words)]
		for i := range words {
			p, w := unsafe.Add(to, uintptr(i)*outStride), &words[i]
			h := hashLast(16^secret2, load64(p), load64(unsafe.Add(p, 8))^16<<56)
			w.Lo, w.Hi, w.Hash, long[i] = h, LongTag, h, unsafe.String((*byte)(p), 16)
		}
		v.LongBytes = 16 * int64(len(words))
	default:
		for i := range words {
			v.setLong(i, unsafe.String((*byte)(unsafe.Add(to, uintptr(i)*outStride)), size))
		}
	}
}

// integerLoops has the loops for integers by their number of bytes.
var integerLoops = [...]struct {
	put func(c keyColumn, spans []span, flip uint64)
	set func(c keyColumn, n int, outStride uintptr, flip uint64)
	get func(c keyColumn, encoded []string, from int, flip uint64)
}{
	1: {putIntegers[uint8], setIntegers[uint8], getIntegers[uint8]},
	2: {putIntegers[uint16], setIntegers[uint16], getIntegers[uint16]},
	4: {putIntegers[uint32], setIntegers[uint32], getIntegers[uint32]},
	8: {putIntegers[uint64], setIntegers[uint64], getIntegers[uint64]},
}

func putIntegers[T uint8 | uint16 | uint32 | uint64](c keyColumn, spans []span, flip uint64) {
	size := int(unsafe.Sizeof(T(0)))
	for i := range spans {
		c.word(&spans[i], (uint64(*(*T)(c.at(i)))^flip)<<(64-8*size), size)
	}
}

// setIntegers writes n integers that are outStride bytes apart, each as a whole word.
func setIntegers[T uint8 | uint16 | uint32 | uint64](c keyColumn, n int, outStride uintptr, flip uint64) {
	for i := range n {
		binary.BigEndian.PutUint64((*[8]byte)(unsafe.Add(c.buf, uintptr(i)*outStride))[:], (uint64(*(*T)(c.at(i)))^flip)<<(64-8*unsafe.Sizeof(T(0))))
	}
}

func getIntegers[T uint8 | uint16 | uint32 | uint64](c keyColumn, encoded []string, from int, flip uint64) {
	size := int(unsafe.Sizeof(T(0)))
	for i, key := range encoded {
		*(*T)(c.at(i)) = T(loadBig(zerocopy.StringBytes(key)[from:], size) ^ flip)
	}
}
