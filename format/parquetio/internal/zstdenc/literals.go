package zstdenc

import "encoding/binary"

const (
	// minCodedLiterals is the least number of literals that can pay for the description of a code.
	minCodedLiterals = 64
	// A code must save one byte in minSaving, because it costs the writer and each reader time.
	minSaving = 32
)

// appendLiterals adds the first half of a block (RFC 8878, section 3.1.1.3.1).
func (h *huffmanCode) appendLiterals(dst, literals []byte) []byte {
	if len(literals) >= minCodedLiterals {
		var counts byteCounts
		counts.estimate(literals)
		switch total, symbols, _ := summarize(counts[:]); {
		case symbols == 1:
			return append(appendLiteralsHeader(dst, repeatedBlock, len(literals)), literals[0])
		case entropyBits(counts[:])/8 < total-total/minSaving:
			h.build(&counts)
			if coded, ok := h.appendCoded(dst, literals); ok {
				return coded
			}
		}
	}
	return append(appendLiteralsHeader(dst, rawBlock, len(literals)), literals...)
}

// appendLiteralsHeader begins n literals without a code.
func appendLiteralsHeader(dst []byte, kind, n int) []byte {
	if n < 1<<5 {
		return append(dst, byte(n<<3|kind))
	}
	return appendUint(dst, n<<4|3<<2|kind, 3)
}

// appendCoded adds the code, and the literals in four streams. It returns false if that saves nothing.
func (h *huffmanCode) appendCoded(dst, literals []byte) (_ []byte, ok bool) {
	const headerBytes, sizeBits, streams = 5, 18, 4
	start := len(dst)
	if dst, ok = h.appendDescription(appendUint(dst, 0, headerBytes)); !ok {
		return nil, false
	}
	sizes, each := len(dst), (len(literals)+streams-1)/streams
	dst = appendUint(dst, 0, 2*(streams-1))
	for i := range streams - 1 {
		before := len(dst)
		dst = h.appendStream(dst, literals[i*each:][:each])
		binary.LittleEndian.PutUint16(dst[sizes+2*i:], uint16(len(dst)-before))
	}
	dst = h.appendStream(dst, literals[(streams-1)*each:])
	size := len(dst) - start - headerBytes
	appendUint(dst[:start], (size<<sizeBits|len(literals))<<4|3<<2|compressedBlock, headerBytes)
	return dst, size < len(literals)
}
