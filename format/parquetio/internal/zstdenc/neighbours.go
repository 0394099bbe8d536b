package zstdenc

import "math/bits"

// neighbours matches each value with the previous one. It is the size of the values.
//
// A match extends in both directions from the boundary between two values. Before it are the high bytes of a
// little-endian number. After it are those of a big-endian number, the length and the prefix of a string, or whole
// values that repeat. All matches have the same offset, which costs almost nothing.
type neighbours int

func (n neighbours) match(b *block, data []byte, from int) {
	stride, sequences := int(n), b.sequences[:0]
	done := from // the end of the last match
	for at := (max(from, stride+7)/stride + 1) * stride; at+margin <= len(data); at += stride {
		before := bits.LeadingZeros64(load64(data, at-8)^load64(data, at-8-stride)) >> 3
		start, end := max(at-before, done), matchEnd(data, at, stride)
		if end-start < minMatch {
			continue
		}
		sequences = append(sequences, sequence{uint32(start - done), uint32(end - start), uint32(stride)})
		if done = end; end-at >= stride {
			at = end - int(uint32(end)%uint32(stride))
		}
	}
	b.set(data[from:], sequences)
}
