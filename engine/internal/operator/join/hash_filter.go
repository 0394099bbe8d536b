package join

import "fletch/internal/base/data/batch"

// hashFilter tells that most absent keys are not in a hash table. It is a Bloom filter with both bits of a key in one
// word (Putze, Sanders, Singler: Cache-, Hash- and Space-Efficient Bloom Filters, 2007). At one byte for each key, it
// stays in the processor's caches when the table does not, and lets about 6% of the absent keys pass.
type hashFilter []uint64

func newHashFilter(keys int64) hashFilter { return make(hashFilter, keys/8+1) }

// locate avoids the bits of the hash that choose a partition, in which the keys of a table agree.
func (f hashFilter) locate(hash uint64) (word *uint64, bits uint64) {
	return &f[(hash>>32)*uint64(len(f))>>32], 1<<(hash%64) | 1<<(hash/64%64)
}

func (f hashFilter) add(keys *batch.Vector) {
	for i := range keys.Words {
		word, bits := f.locate(keys.Words[i].Hash)
		*word |= bits
	}
}

// find returns the numbers of the keys that may have been added. It stores them in numbers.
func (f hashFilter) find(keys *batch.Vector, numbers []int32) []int32 {
	n := 0
	for i := range keys.Words {
		if word, bits := f.locate(keys.Words[i].Hash); *word&bits == bits {
			numbers[n] = int32(i)
			n++
		}
	}
	return numbers[:n]
}
