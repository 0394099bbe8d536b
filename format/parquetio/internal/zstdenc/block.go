package zstdenc

import (
	"math/bits"
	"slices"
)

// minMatch is the length of the shortest match that the format has.
const minMatch = 3

// sequence stands for some literals, followed by a copy of length bytes from offset bytes earlier.
type sequence struct{ literals, length, offset uint32 }

// block is a part of the input, divided into sequences. The literals that these leave over end it.
type block struct {
	literals  []byte
	sequences []sequence
	buffer    []byte // for the literals
}

// matcher makes a block of data[from:]. Matches may refer to the data before it.
type matcher func(b *block, data []byte, from int)

// margin is how far from the end of a block the matchers stop, so that they can load whole words.
const margin = 16

// set makes this the block of some data with the given sequences.
func (b *block) set(data []byte, sequences []sequence) {
	if b.sequences = sequences; len(sequences) == 0 {
		b.literals = data
		return
	}
	b.buffer = slices.Grow(b.buffer[:0], len(data))[:len(data)]
	out, from, to := b.buffer, 0, 0
	for _, s := range sequences {
		if s.literals <= margin { // a copy of a known size takes no call, and each sequence begins before the margin
			*(*[margin]byte)(out[to : to+margin : to+margin]) = [margin]byte(data[from : from+margin : from+margin])
		} else {
			copy(out[to:], data[from:from+int(s.literals)])
		}
		from, to = from+int(s.literals+s.length), to+int(s.literals)
	}
	b.literals = append(out[:to], data[from:]...)
}

// matchEnd returns the first position from at on whose byte differs from that offset bytes earlier. It may stop
// within the last word of the data.
func matchEnd(data []byte, at, offset int) int {
	for ; at+8 <= len(data); at += 8 {
		if differ := load64(data, at) ^ load64(data, at-offset); differ != 0 {
			return at + bits.TrailingZeros64(differ)>>3
		}
	}
	return at
}
