package zipf

import (
	"math/bits"
	"math/rand/v2"
)

// sampler draws ranks from 1 to n in proportion to 1/rank, exactly and without a table. It proposes an octave [2^b,
// 2^(b+1)) and a rank in it, both uniformly. So rank k of octave b is proposed in proportion to 2^-b. The sampler
// accepts it with the probability 2^b/k. Between two and three out of four proposals are accepted.
type sampler struct {
	n       uint64
	octaves uint64
}

func newSampler(n int) sampler {
	return sampler{n: uint64(n), octaves: uint64(bits.Len(uint(n)))}
}

func (s sampler) draw(random rand.Source) uint64 {
	for {
		b, fraction := bits.Mul64(random.Uint64(), s.octaves)
		base := uint64(1) << b
		k := base + fraction>>(64-b)
		// The low half decides about acceptance. The octave and the rank use only the high bits, because there are at
		// most 32 octaves.
		coin := fraction & (1<<32 - 1)
		if k <= s.n && coin*k < base<<32 {
			return k
		}
	}
}
