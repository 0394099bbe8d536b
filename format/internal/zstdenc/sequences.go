package zstdenc

import (
	"math/bits"
	"slices"
)

// The fields of a sequence, in the order in which a block describes their codes.
const (
	literalsField = iota
	offsetField
	lengthField
	fields
)

var maxLogs = [fields]int{literalsField: 9, offsetField: 8, lengthField: 9}

// sequenceCodes writes the sequences of a block (RFC 8878, section 3.1.1.3.2).
type sequenceCodes struct {
	coded  []codedSequence
	counts [fields]symbolCounts
	codes  [fields]fseCode
}

// codedSequence has a symbol for the range of each field, and extra bits for the places within these ranges.
type codedSequence struct {
	extra     uint64
	symbols   [fields]uint8
	extraBits uint8
}

// lengthScale has the symbols of short lengths. After these, there is a symbol for each power of two.
type lengthScale [1 << shortLog]struct{ symbol, extraBits uint8 }

const shortLog = 7

var (
	literalsScale = newLengthScale(16, 1, 1, 1, 1, 2, 2, 3, 3, 4, 6)
	matchScale    = newLengthScale(32, 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5)
)

// newLengthScale takes the number of symbols without extra bits, and the extra bits of the following ones.
func newLengthScale(exact int, extraBits ...uint8) (s lengthScale) {
	length := 0
	for symbol, n := range slices.Concat(make([]uint8, exact), extraBits) {
		for range 1 << n {
			s[length].symbol, s[length].extraBits = uint8(symbol), n
			length++
		}
	}
	return s
}

// of returns the symbol of a length, and how many of the length's low bits have to follow.
func (s *lengthScale) of(length uint32) (symbol, extraBits uint8) {
	if length < 1<<shortLog {
		return s[length].symbol, s[length].extraBits
	}
	log := uint8(bits.Len32(length) - 1)
	return s[len(s)-1].symbol + 1 + log - shortLog, log
}

// count finds the symbols of the sequences.
func (c *sequenceCodes) count(sequences []sequence) {
	const sameOffset, recentOffsets = 1, 3 // the first numbers stand for the offsets of earlier sequences
	coded := slices.Grow(c.coded[:0], len(sequences))[:len(sequences)]
	c.coded, c.counts = coded, [fields]symbolCounts{}
	previous := uint32(0) // the previous block may be stored raw, so its offsets don't count
	for i, s := range sequences {
		offset := s.offset + recentOffsets
		if s.offset == previous && s.literals > 0 {
			offset = sameOffset
		}
		previous = s.offset
		literals, literalsBits := literalsScale.of(s.literals)
		length, lengthBits := matchScale.of(s.length - minMatch)
		offsetBits := uint8(bits.Len32(offset|1) - 1)

		out := &coded[i]
		out.symbols[literalsField], out.symbols[offsetField], out.symbols[lengthField] = literals, offsetBits, length
		out.extra, out.extraBits = uint64(offset&^(1<<(offsetBits&31))), offsetBits+lengthBits+literalsBits
		if lengthBits+literalsBits > 0 {
			out.extra = withLowBits(withLowBits(out.extra, s.length-minMatch, lengthBits), s.literals, literalsBits)
		}
		c.counts[literalsField][literals%maxSymbols]++
		c.counts[offsetField][offsetBits%maxSymbols]++
		c.counts[lengthField][length%maxSymbols]++
	}
}

// withLowBits shifts the n low bits of a value into a word.
func withLowBits(word uint64, value uint32, n uint8) uint64 {
	return word<<(n&63) | uint64(value)&(1<<(n&63)-1)
}

// estimateBits returns about how large the sequences are that were counted last.
func (c *sequenceCodes) estimateBits() (n int) {
	for field := range fields {
		n += entropyBits(c.counts[field][:])
	}
	for i := range c.coded {
		n += int(c.coded[i].extraBits)
	}
	return n
}

// appendSequences adds the second half of a block. It returns false if that is too short for some decoders.
func (c *sequenceCodes) appendSequences(dst []byte, sequences []sequence) (_ []byte, ok bool) {
	if dst = appendSequenceCount(dst, len(sequences)); len(sequences) == 0 {
		return dst, true
	}
	c.count(sequences)
	const singleSymbol, described = 1, 2
	modes, leastEnd := len(dst), 0
	dst = append(dst, 0)
	for field := range fields {
		code := &c.codes[field]
		if code.build(&c.counts[field], maxLogs[field]); code.log == 0 {
			dst[modes] |= singleSymbol << (6 - 2*field)
			dst = append(dst, byte(code.last))
		} else {
			dst[modes] |= described << (6 - 2*field)
			leastEnd = len(dst) + minCodedBytes
			dst = code.appendDescription(dst)
		}
	}
	dst = c.appendStream(dst)
	return dst, len(dst) >= leastEnd
}

func appendSequenceCount(dst []byte, n int) []byte {
	switch {
	case n < 0x80:
		return append(dst, byte(n))
	case n < 0x7f00:
		return append(dst, 0x80|byte(n>>8), byte(n))
	}
	return appendUint(append(dst, 0xff), n-0x7f00, 2)
}

// appendStream adds the bits of the sequences, from the last to the first.
func (c *sequenceCodes) appendStream(dst []byte) []byte {
	const maxSequenceBytes = 10
	coded := c.coded
	buf, w := beginBits(dst, maxSequenceBytes*len(coded))
	last := &coded[len(coded)-1]
	literals := c.codes[literalsField].begin(last.symbols[literalsField])
	offset := c.codes[offsetField].begin(last.symbols[offsetField])
	length := c.codes[lengthField].begin(last.symbols[lengthField])
	w = w.add(last.extra, uint(last.extraBits)).flush(buf)
	for i := len(coded) - 2; i >= 0; i-- {
		var shed uint64
		var n uint
		s := &coded[i]
		offset, shed, n = c.codes[offsetField].encode(offset, s.symbols[offsetField])
		w = w.add(shed, n)
		length, shed, n = c.codes[lengthField].encode(length, s.symbols[lengthField])
		w = w.add(shed, n)
		literals, shed, n = c.codes[literalsField].encode(literals, s.symbols[literalsField])
		if w = w.add(shed, n); w.bits+uint(s.extraBits) > 63 {
			w = w.flush(buf)
		}
		w = w.add(s.extra, uint(s.extraBits)).flush(buf)
	}
	w = w.add(c.codes[lengthField].end(length))
	w = w.add(c.codes[offsetField].end(offset))
	return w.add(c.codes[literalsField].end(literals)).endMarked(buf)
}
