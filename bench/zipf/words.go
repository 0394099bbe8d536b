package zipf

import "math/rand/v2"

// Words draws single words, for text inside other records.
type Words struct {
	words vocabulary
	ranks sampler
}

// NewWords returns a vocabulary of n words.
func NewWords(n int) Words { return Words{words: newVocabulary(n), ranks: newSampler(n)} }

// Append appends n words to b, with spaces between them.
func (w Words) Append(b []byte, n int, random rand.Source) []byte {
	for i := range n {
		if i > 0 {
			b = append(b, ' ')
		}
		drawn := &w.words[w.ranks.draw(random)-1]
		b = append(b, drawn.letters[:drawn.size]...)
	}
	return b
}

// Rank draws a number from 1 to n, in proportion to its inverse.
func Rank(n int, random rand.Source) int { return int(newSampler(n).draw(random)) }
