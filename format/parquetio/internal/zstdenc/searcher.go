package zstdenc

import "math/bits"

const (
	// hashedBytes is the length of the shortest match that a search finds.
	hashedBytes = 6
	// repeatedBytes replaces it for the offset of the previous match, which takes almost no bits.
	repeatedBytes = 4
	// maxTableLog keeps the table near the processor.
	maxTableLog = 15
	// The step of a search grows by one for each 1<<patienceLog bytes without a match.
	patienceLog = 5
	// After maxGrowth, the step starts over. Longer or constant steps could pass all recorded positions of a repeat.
	maxGrowth = 1<<8 - 1
	// offsetBytes is how much further a match must reach to pay for a new offset.
	offsetBytes = 4
)

// searcher finds matches through a hash table, and takes the first that it finds.
type searcher struct {
	positions [1 << maxTableLog]uint32 // by the hash of the bytes there
	mask      uint64                   // of the part of the table that is used
}

// reset begins data of a size.
func (s *searcher) reset(size int) {
	s.mask = 1<<min(bits.Len(uint(size)), maxTableLog) - 1
	clear(s.positions[:s.mask+1])
}

func (s *searcher) match(b *block, data []byte, from int) {
	sequences := b.sequences[:0]
	for done, last := from, 1; ; {
		start, offset := s.next(data, done, last)
		if offset == 0 {
			break
		}
		end := matchEnd(data, start+repeatedBytes, offset)
		earliest := done
		if offset == last { // it is only cheap after a literal
			earliest++
		}
		for start > earliest && start > offset && data[start-1] == data[start-1-offset] {
			start--
		}
		sequences = append(sequences, sequence{uint32(start - done), uint32(end - start), uint32(offset)})
		if done, last = end, offset; end+margin < len(data) { // later matches often begin near the end of this one
			s.swap(load64(data, end-2), end-2)
		}
	}
	b.set(data[from:], sequences)
}

// next returns the first match that it finds from a position on. The offset is zero if there is none. It prefers
// the last offset, at which similar values often go on after a few different bytes, unless another is clearly better.
func (s *searcher) next(data []byte, from, last int) (at, offset int) {
	for at = from; at+margin < len(data); at += 2 + (at-from)>>patienceLog&maxGrowth {
		word := load64(data, at)
		first, second := s.swap(word, at), s.swap(word>>8, at+1)
		goesOn := uint32(load64(data, at+2-last)) == uint32(word>>16)
		if hashed(load64(data, first)^word) == 0 && inWindow(at-first) {
			if !goesOn || matchEnd(data, at, at-first) > matchEnd(data, at+2, last)+offsetBytes {
				return at, at - first
			}
		}
		if goesOn {
			return at + 2, last
		}
		if hashed(load64(data, second)^word>>8) == 0 && inWindow(at+1-second) {
			return at + 1, at + 1 - second
		}
	}
	return 0, 0
}

// swap records the position of a word, and returns the last position with the same hash.
func (s *searcher) swap(word uint64, at int) int {
	slot := &s.positions[hashed(word)*0x9e3779b97f4a7c15>>(64-maxTableLog)&s.mask]
	last := *slot
	*slot = uint32(at)
	return int(last)
}

// hashed drops all but the first hashedBytes of a word.
func hashed(word uint64) uint64 { return word << (64 - 8*hashedBytes) }

func inWindow(offset int) bool { return offset > 0 && offset < 1<<maxWindowLog }
