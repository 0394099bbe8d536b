package minhash

import (
	"math"
	"math/bits"
	"slices"
)

// Signature has Bands times Rows hashes of a text. Two signatures agree in a position with a probability equal to the similarity of
// their texts. A text without words has an empty signature, and is similar to no text.
type Signature []uint64

const (
	unset      = math.MaxUint64 // a position that no shingle has reached
	passShift  = 40             // a hash has the number of its pass above this bit
	blockWords = 512            // how many words are hashed at a time
	golden     = 0x9e3779b97f4a7c15
)

// Signature returns the signature of a text. It allocates only the result, however long the text is.
func (c Config) Signature(text string) Signature {
	c = c.resolved()
	var words, shingles [blockWords]uint64
	n, text := hashWords(words[:], text)
	if n == 0 {
		return nil
	}
	s := slices.Repeat(Signature{unset}, c.Bands*c.Rows)
	length, seed := min(n, c.ShingleWords), mix(c.Seed)
	for n >= length {
		block := shingles[:n-length+1]
		for i := range block {
			h := seed
			for _, word := range words[i : i+length] {
				h = bits.RotateLeft64(h^word, 29) * golden
			}
			block[i] = mix(h)
		}
		s.add(block)
		overlap := copy(words[:], words[len(block):n])
		n, text = hashWords(words[overlap:], text)
		n += overlap
	}
	return s
}

// add adds at least one shingle, and may overwrite the slice.
//
// Classic MinHash hashes each shingle once for each position. Here a pass hashes each shingle to just one position, which keeps the
// smallest hash of the earliest pass. So passes can stop once all positions are set, which a long text achieves in the first. The idea is
// from Dahlgaard, Knudsen and Thorup, "Fast Similarity Sketching" (FOCS 2017).
func (s Signature) add(shingles []uint64) {
	missing, lastPass := len(s), uint64(0)
	if s[0] != unset {
		missing, lastPass = 0, slices.Max(s)>>passShift
	}
	for pass := uint64(0); missing > 0 || pass <= lastPass; pass++ {
		if pass == 16 { // few shingles differ, and hundreds of passes may follow
			slices.Sort(shingles)
			shingles = slices.Compact(shingles)
		}
		for _, shingle := range shingles {
			h := mix(shingle + pass*golden)
			i, _ := bits.Mul64(h, uint64(len(s)))
			if s[i] == unset {
				missing--
			}
			s[i] = min(s[i], pass<<passShift|h&(1<<passShift-1))
		}
	}
}

// Similarity estimates the similarity of two texts, from 0 to 1. The signatures must come from the same Config. With the defaults, the
// standard error is below 0.05.
func (s Signature) Similarity(other Signature) float64 {
	equal := 0
	for i := range min(len(s), len(other)) {
		if s[i] == other[i] {
			equal++
		}
	}
	return float64(equal) / float64(max(len(s), 1))
}

// Buckets returns a hash of each band of a signature that c has made. Two texts match if they have a bucket in common. Different bands
// have different buckets, so a bucket alone is the key by which to group or join.
func (c Config) Buckets(s Signature) []uint64 {
	c = c.resolved()
	buckets := make([]uint64, len(s)/c.Rows)
	for band := range buckets {
		h := mix(uint64(band))
		for _, row := range s[band*c.Rows:][:c.Rows] {
			h = mix(h ^ row)
		}
		buckets[band] = h
	}
	return buckets
}

// mix is the output function of SplitMix64: a permutation in which each bit affects all others.
func mix(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}
