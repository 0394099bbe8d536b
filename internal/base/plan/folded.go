package plan

import "math/bits"

// Folded describes the records that went into the combiners of an exchange. What a combiner writes depends on its memory and on how much its
// task reads. This does not, so it may decide what an output looks like.
type Folded struct {
	Exchange int // node
	Records  int64
	// Grows is set if accumulators point to memory, so that their size is unknown.
	Grows bool
	// Keys is a HyperLogLog sketch of the keys (Flajolet et al., 2007), with a standard error of 13%. Each register has its rank in the high
	// byte, and below it the size of a key of that rank with its accumulator. So the registers are also a sample of these sizes.
	Keys [1 << registerBits]uint32
}

const (
	registerBits = 6
	sizeBits     = 24
	maxKeySize   = 1<<sizeBits - 1
)

// AddKey adds a key by its hash. Bytes is its size with its accumulator.
func (f *Folded) AddKey(hash uint64, bytes int) {
	rank := uint32(bits.LeadingZeros64(hash<<registerBits)) + 1
	r := &f.Keys[hash>>(64-registerBits)]
	*r = max(*r, rank<<sizeBits|uint32(min(bytes, maxKeySize)))
}

// Add adds what another combiner of the exchange has folded.
func (f *Folded) Add(other *Folded) {
	f.Exchange, f.Records, f.Grows = other.Exchange, AddCapped(f.Records, other.Records), f.Grows || other.Grows
	for i, r := range other.Keys {
		f.Keys[i] = max(f.Keys[i], r)
	}
}

// linearCounts is the number of keys that leaves a number of registers empty, in the mean: 64 ln(64/empty). A table gives the same result on every
// processor, which math.Log does not promise.
var linearCounts = func() (counts [len(Folded{}.Keys) + 1]int64) {
	const one = 1 << 32
	empty, keys := int64(len(counts)-1)*one, int64(0)
	for n := len(counts) - 1; n > 0; n-- {
		for ; empty > int64(n)*one; keys++ {
			empty -= empty >> registerBits
		}
		counts[n] = keys
	}
	return counts
}()

// Estimate returns about how many different keys there are, and their mean size.
func (f *Folded) Estimate() (keys, keyBytes int64) {
	const registers, maxRank = int64(len(f.Keys)), 40
	var sum, sizes, empty int64 // sum is that of 2^-rank, in units of 2^-maxRank
	for _, r := range f.Keys {
		sum, sizes = sum+1<<(maxRank-min(r>>sizeBits, maxRank)), sizes+int64(r&maxKeySize)
		if r == 0 {
			empty++
		}
	}
	if empty == registers {
		return 0, 0
	}
	keys = registers * registers * 709 / 1000 << maxRank / sum // 0.709 corrects the bias of 64 registers
	if keys <= 5*registers/2 && empty > 0 {
		keys = linearCounts[empty]
	}
	return keys, sizes / (registers - empty)
}
