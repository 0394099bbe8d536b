package zstdenc

import (
	"math"
	"math/rand/v2"

	"github.com/zeebo/xxh3"
)

// A sample is a sixteenth of a section, within these limits. Fewer values than minSampleValues would say too little.
const minSampleBytes, maxSampleBytes, minSampleValues = 4 << 10, 32 << 10, 16

// matcherFor returns the faster matcher, unless the other one makes the section clearly smaller.
func (e *Encoder) matcherFor(s Section) matcher {
	size := min(max(len(s.Data)/16, minSampleBytes), maxSampleBytes, len(s.Data))
	if s.Stride > minMatch && size >= minSampleValues*s.Stride {
		sample := Section{s.Data[(len(s.Data)-size)/2/s.Stride*s.Stride:][:size], s.Stride}
		// The sample can't show what a search gains from distant repeats, so these take a trial of the whole section.
		if e.neighboursSuffice(sample) && (!valuesRecur(s) || e.neighboursSuffice(s)) {
			return neighbours(s.Stride).match
		}
	}
	e.searcher.reset(len(s.Data))
	return e.searcher.match
}

// neighboursSuffice reports whether comparing neighbours makes a section about as small as searching does.
func (e *Encoder) neighboursSuffice(s Section) bool {
	const maxNumberBytes = 16
	e.searcher.reset(len(s.Data))
	searched := e.estimateBits(e.searcher.match, s.Data)
	// Strings that shrink to a byte each, such as numbered names, are searched quickly. Their best matches are far
	// back, where the last digits were the same.
	if s.Stride > maxNumberBytes && searched < 8*len(s.Data)/s.Stride {
		return false
	}
	return e.estimateBits(neighbours(s.Stride).match, s.Data) <= searched+searched/32
}

// estimateBits returns about how large data is after compression, without the descriptions of its codes.
func (e *Encoder) estimateBits(match matcher, data []byte) (n int) {
	for from := 0; from < len(data); from += maxBlockBytes {
		match(&e.block, data[:min(from+maxBlockBytes, len(data))], from)
		var literals byteCounts
		literals.add(e.block.literals)
		e.codes.count(e.block.sequences)
		n += entropyBits(literals[:]) + e.codes.estimateBits()
	}
	return n
}

// valuesRecur reports whether many stretches of values occur more than once, at any distance. Runs don't count.
//
// If each of n values occurs twice, m probes are expected to find m²/2n equal pairs. So few probes are needed.
func valuesRecur(s Section) bool {
	const expectedPairs, enoughPairs = 24, 6
	const minStretchBytes = 32 // shorter ones recur by chance among small numbers, and gain little
	stretch := max(s.Stride, minStretchBytes)
	step := max(int(math.Sqrt(float64(len(s.Data)/s.Stride/(2*expectedPairs)))), 1)
	var seen [1 << 12]uint32
	var random rand.PCG // the values may have a period; the fixed seed keeps frames reproducible
	for at, pairs := 0, 0; pairs < enoughPairs; {
		at += (1 + int(random.Uint64()>>32*uint64(2*step-1)>>32)) * s.Stride
		if at = matchEnd(s.Data, at, s.Stride) / s.Stride * s.Stride; at+stretch > len(s.Data) {
			return false
		}
		hash := uint32(xxh3.Hash(s.Data[at : at+stretch]))
		slot := hash % uint32(len(seen))
		if seen[slot] == hash {
			pairs++
		}
		seen[slot] = hash
	}
	return true
}
