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

// So many of the shortest lengths are their own symbols.
const exactLiterals, exactMatches = 16, 32

var (
	literalsScale = newLengthScale(exactLiterals, 1, 1, 1, 1, 2, 2, 3, 3, 4, 6)
	matchScale    = newLengthScale(exactMatches, 1, 1, 1, 1, 2, 2, 3, 3, 4, 4, 5)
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

// addLength returns the symbol of a length, and shifts the length's low bits into the extra bits.
func (s *codedSequence) addLength(scale *lengthScale, length uint32) (symbol uint8) {
	r := scale[min(length, 1<<shortLog-1)]
	if length >= 1<<shortLog {
		r.extraBits = uint8(bits.Len32(length) - 1)
		r.symbol += r.extraBits - (shortLog - 1)
	}
	s.extra = s.extra<<r.extraBits | uint64(length)&(1<<r.extraBits-1)
	s.extraBits += r.extraBits
	return r.symbol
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
		out, offsetBits := &coded[i], uint8(bits.Len32(offset|1)-1)
		out.extra, out.extraBits = uint64(offset&^(1<<(offsetBits&31))), offsetBits
		literals, length := uint8(s.literals), uint8(s.length-minMatch)
		if s.literals >= exactLiterals || s.length-minMatch >= exactMatches {
			length = out.addLength(&matchScale, s.length-minMatch)
			literals = out.addLength(&literalsScale, s.literals)
		}
		out.symbols[literalsField], out.symbols[offsetField], out.symbols[lengthField] = literals, offsetBits, length
		c.counts[literalsField][literals%maxSymbols]++
		c.counts[offsetField][offsetBits%maxSymbols]++
		c.counts[lengthField][length%maxSymbols]++
	}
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

// states has the state of each field's code.
type states struct{ literals, offset, length uint32 }

// appendStream adds the bits of the sequences, from the last to the first.
func (c *sequenceCodes) appendStream(dst []byte) []byte {
	const maxSequenceBytes = 10
	buf, w := beginBits(dst, maxSequenceBytes*len(c.coded))
	earlier, last := c.coded[:len(c.coded)-1], &c.coded[len(c.coded)-1]
	s := states{
		literals: c.codes[literalsField].begin(last.symbols[literalsField]),
		offset:   c.codes[offsetField].begin(last.symbols[offsetField]),
		length:   c.codes[lengthField].begin(last.symbols[lengthField]),
	}
	w = w.add(last.extra, uint(last.extraBits)).flush(buf)
	w, s = c.addSequences(w, buf, earlier, s)
	w = w.add(c.codes[lengthField].end(s.length))
	w = w.add(c.codes[offsetField].end(s.offset))
	return w.add(c.codes[literalsField].end(s.literals)).endMarked(buf)
}

// fewExtraBits fit into a flushed bitWriter together with the bits of all states.
const fewExtraBits = 63 - 7 - fields*maxStateLog

// addSequences adds sequences to a writer that is flushed.
func (c *sequenceCodes) addSequences(w bitWriter, buf []byte, coded []codedSequence, s states) (bitWriter, states) {
	for i := len(coded) - 1; i >= 0; i-- {
		var shed uint64
		var n uint
		next := &coded[i]
		s.offset, shed, n = c.codes[offsetField].encode(s.offset, next.symbols[offsetField])
		w = w.add(shed, n)
		s.length, shed, n = c.codes[lengthField].encode(s.length, next.symbols[lengthField])
		w = w.add(shed, n)
		s.literals, shed, n = c.codes[literalsField].encode(s.literals, next.symbols[literalsField])
		if w = w.add(shed, n); next.extraBits > fewExtraBits {
			w = w.flush(buf)
		}
		w = w.add(next.extra, uint(next.extraBits)).flush(buf)
	}
	return w, s
}
