package textio

import (
	"iter"
	"math/bits"
	"strings"
	"unicode/utf8"
	"unsafe"
)

// Words returns the words of a text, as strings.FieldsSeq does, but faster: engine.FlatMap(lines, textio.Words).
func Words(text string) iter.Seq[string] {
	return func(yield func(string) bool) { splitWords(text, yield) }
}

// searchBytes is how much of a line is searched at a time: one bit of a uint64 for each byte.
const searchBytes = 64

// splitWords finds all separators in a block first, which avoids a mispredicted branch for each word.
func splitWords(line string, yield func(string) bool) {
	start := 0 // of the current word
	for at := 0; at < len(line); at += searchBytes {
		for ends := separatorMask(line, at); ends != 0; ends &= ends - 1 {
			end := at + bits.TrailingZeros64(ends)
			if c := line[end]; c >= utf8.RuneSelf { // white space may be outside of ASCII
				strings.FieldsSeq(line[start:])(yield)
				return
			} else if !asciiSpace[c] {
				continue
			}
			if end > start && !yield(line[start:end]) {
				return
			}
			start = end + 1
		}
	}
	if start < len(line) {
		yield(line[start:])
	}
}

// separatorMask returns a bit for each byte of the block that begins at the given place. It is set if the byte may end a word.
//
// It loads a whole block, also beyond the line's end, to avoid a branch on the length. The extra bytes may belong to another
// object, which the race detector and checkptr would report. They are readable because they are in the same page.
//
//go:norace
//go:nocheckptr
func separatorMask(line string, at int) uint64 {
	const page = 4 << 10
	rest := line[at:]
	p := unsafe.Pointer(unsafe.StringData(rest))
	if len(rest) < searchBytes && uintptr(p)%page > page-searchBytes {
		var short [searchBytes]byte
		copy(short[:], rest)
		p = unsafe.Pointer(&short)
	}
	w := (*[searchBytes / 8]uint64)(p)
	ends := separatorBits(w[0]) | separatorBits(w[1])<<8 | separatorBits(w[2])<<16 | separatorBits(w[3])<<24 | separatorBits(w[4])<<32 | separatorBits(w[5])<<40 | separatorBits(w[6])<<48 | separatorBits(w[7])<<56
	return ends & (1<<uint(len(rest)) - 1)
}

// separatorBits returns a bit for each of eight bytes. It is set for control characters, spaces, and bytes outside of ASCII.
func separatorBits(b uint64) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	const gather = 0x0002040810204081 // moves the top bit of each byte to the highest byte
	return ((^((b &^ tops) + (0x7f-' ')*ones) | b) & tops) * gather >> 56
}

var asciiSpace = [256]bool{'\t': true, '\n': true, '\v': true, '\f': true, '\r': true, ' ': true}
