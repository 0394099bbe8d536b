package exec

import (
	"encoding/binary"
	"math/bits"
	"strings"
	"unicode/utf8"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
)

// Words returns the stream that feeds the words of strings to another stream. It makes no call for each word, as a FlatMap has to.
func Words(t *Task, node int, to Stream) Stream {
	s := &wordSplitter{out: func(words []string, rows []int32) bool {
		t.MaybeYield()
		return to.Consume(Vector{First: unsafe.Pointer(&words[0]), Rows: rows})
	}}
	return Stream{Consume: func(v Vector) bool {
		t.op = node
		return s.vector(unsafe.Slice((*string)(v.First), len(v.Rows)), v.Rows)
	}}
}

// searchBytes is how much of a line is searched at a time: one bit of a uint64 for each byte.
const searchBytes = 64

// wordSplitter splits lines as strings.Fields does.
type wordSplitter struct {
	out  func(words []string, rows []int32) bool
	more bool
	n    int
	full bool // a full vector has been passed on
	// A block may add its words to a vector that is nearly full.
	words [VectorRows + searchBytes]string
	rows  [VectorRows + searchBytes]int32
}

func (s *wordSplitter) vector(lines []string, rows []int32) bool {
	s.n, s.more = 0, true // a failure downstream may have left words
	for i := 0; i < len(lines) && s.more; i++ {
		s.split(lines[i], rows[i])
	}
	more := s.more && (s.n == 0 || s.out(s.words[:s.n], s.rows[:s.n]))
	if s.full { // later lines may have too few words to overwrite these, which are views
		s.n, s.full = len(s.words), false
	}
	clear(s.words[:s.n])
	return more
}

// split adds the words of a line. It finds all separators in a block first, which avoids a mispredicted branch for each word.
func (s *wordSplitter) split(line string, row int32) {
	start := 0 // of the current word
	for at := 0; at < len(line) && s.more; at += searchBytes {
		n := s.n
		for ends := separatorMask(line, at); ends != 0; ends &= ends - 1 {
			end := at + bits.TrailingZeros64(ends)
			if c := line[end]; c >= utf8.RuneSelf {
				s.added(n)
				s.splitRunes(line[start:], row)
				return
			} else if !asciiSpace[c] {
				continue
			}
			if end > start {
				s.words[n], s.rows[n] = line[start:end], row
				n++
			}
			start = end + 1
		}
		s.added(n)
	}
	if start < len(line) {
		s.add(line[start:], row)
	}
}

// splitRunes looks at each rune, as white space may be outside of ASCII.
func (s *wordSplitter) splitRunes(line string, row int32) {
	for word := range strings.FieldsSeq(line) {
		if s.add(word, row); !s.more {
			return
		}
	}
}

func (s *wordSplitter) add(word string, row int32) {
	s.words[s.n], s.rows[s.n] = word, row
	s.added(s.n + 1)
}

// added notes that there are n words, and passes on a full vector.
func (s *wordSplitter) added(n int) {
	if s.n = n; n >= VectorRows {
		s.pass()
	}
}

func (s *wordSplitter) pass() {
	s.more = s.more && s.out(s.words[:VectorRows], s.rows[:VectorRows])
	s.full = true
	copy(s.rows[:], s.rows[VectorRows:s.n])
	s.n = copy(s.words[:], s.words[VectorRows:s.n])
}

// separatorMask returns a bit for each byte of the block that begins at the given place. It is set if the byte may end a word.
func separatorMask(line string, at int) uint64 {
	if len(line) < searchBytes {
		var padded [searchBytes]byte
		copy(padded[:], line)
		return blockMask(&padded) & (1<<len(line) - 1)
	}
	from := min(at, len(line)-searchBytes) // the last block overlaps the previous one
	return blockMask((*[searchBytes]byte)(zerocopy.StringBytes(line)[from:])) >> (at - from)
}

func blockMask(b *[searchBytes]byte) uint64 {
	return separatorBits(b[:]) | separatorBits(b[8:])<<8 | separatorBits(b[16:])<<16 | separatorBits(b[24:])<<24 |
		separatorBits(b[32:])<<32 | separatorBits(b[40:])<<40 | separatorBits(b[48:])<<48 | separatorBits(b[56:])<<56
}

// separatorBits returns a bit for each of eight bytes. It is set for control characters, spaces, and bytes outside of ASCII.
func separatorBits(text []byte) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	const gather = 0x0002040810204081 // moves the top bit of each byte to the highest byte
	b := binary.LittleEndian.Uint64(text)
	return ((^((b &^ tops) + (0x7f-' ')*ones) | b) & tops) * gather >> 56
}

var asciiSpace = [256]bool{'\t': true, '\n': true, '\v': true, '\f': true, '\r': true, ' ': true}
