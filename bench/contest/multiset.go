package contest

import "hash/maphash"

// multiset represents byte strings in any order: their number and the sums of two hashes. Equal multisets mean equal
// strings with equal numbers of repetitions.
type multiset struct {
	size   int64
	hashes [2]uint64
}

// seeds are the seeds of the two hashes in this process.
var seeds = [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

func (m *multiset) add(b []byte) (hashes [2]uint64) {
	m.size++
	for i, seed := range seeds {
		hashes[i] = maphash.Bytes(seed, b)
		m.hashes[i] += hashes[i]
	}
	return hashes
}
