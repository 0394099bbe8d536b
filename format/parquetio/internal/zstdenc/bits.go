package zstdenc

import (
	"encoding/binary"
	"slices"
)

// bitWriter is the end of a stream of bits in a buffer. It is passed by value, so that loops keep it in registers.
type bitWriter struct {
	word uint64 // the bits that are not flushed, the earliest lowest
	bits uint   // their number, at most 63
	at   int    // where they belong
}

// beginBits returns dst with room for a stream of at most size bytes, and the writer of that stream.
func beginBits(dst []byte, size int) ([]byte, bitWriter) {
	return slices.Grow(dst, size+spareBytes)[:len(dst)+size+spareBytes], bitWriter{at: len(dst)}
}

// add adds a value that has at most n bits.
func (w bitWriter) add(value uint64, n uint) bitWriter {
	return bitWriter{w.word | value<<(w.bits&63), w.bits + n, w.at}
}

// flush leaves at most seven bits in the writer.
func (w bitWriter) flush(buf []byte) bitWriter {
	binary.LittleEndian.PutUint64(buf[w.at:w.at+8:w.at+8], w.word)
	return bitWriter{w.word >> (w.bits & 56), w.bits & 7, w.at + int(w.bits>>3)}
}

// end fills the last byte with zeros, and returns the buffer up to it.
func (w bitWriter) end(buf []byte) []byte {
	w.flush(buf)
	return buf[:w.at+int(w.bits+7)/8]
}

// endMarked ends a stream that is decoded backwards, from its last set bit.
func (w bitWriter) endMarked(buf []byte) []byte { return w.flush(buf).add(1, 1).end(buf) }

// appendUint adds the n lowest bytes of a number.
func appendUint(dst []byte, value, n int) []byte {
	for i := range n {
		dst = append(dst, byte(value>>(8*i)))
	}
	return dst
}

func load64(data []byte, at int) uint64 { return binary.LittleEndian.Uint64(data[at : at+8 : at+8]) }
