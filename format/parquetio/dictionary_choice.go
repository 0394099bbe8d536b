package parquetio

import (
	"bytes"
	"math"

	"fletch/format/internal/flat"
)

const (
	// minSampledValues is the size of a page from which a sample costs much less than trying a dictionary.
	minSampledValues = 1 << 10
	// longRun is the length from which runs of equal numbers are as small with a dictionary, and faster to read.
	longRun = 32
	// longStringBytes is the mean length from which even a few repeated strings pay for the indices of all.
	longStringBytes = 16
)

// worthwhileEntries returns how many distinct values the first page of a column may have for a dictionary to pay. It
// returns zero if a sample shows that there are more.
func worthwhileEntries(v *flat.Values) int {
	n := v.Len()
	most := n / 2
	if n < minSampledValues {
		return most
	}
	if len(v.Bytes) >= longStringBytes*n {
		most = n - n/8
	}
	switch runs := estimateRuns(v); {
	case runs <= n/longRun, v.Width == 0 && runs <= most:
		return most
	case !repeatsEnough(v, most):
		return 0
	case v.Width > 0: // a short run of numbers is compressed to about one number
		return max(runs/2, n/longRun)
	}
	return most
}

// estimateRuns returns about how many values differ from the previous one.
func estimateRuns(v *flat.Values) int {
	const sample = 128
	step, changes := (v.Len()-1)/sample, 0
	for i := range sample {
		at := sampledAt(i, step)
		changes += one(!bytes.Equal(v.At(at), v.At(at+1)))
	}
	return v.Len() * changes / sample
}

// repeatsEnough reports whether a sample has about as many repeats as it would with so many distinct values.
//
// If n values have d distinct ones, a sample of m is expected to have at least m²/2n * (n/d - 1) equal pairs. So the
// sample needs to grow only with the square root of n.
func repeatsEnough(v *flat.Values, distinct int) bool {
	const expectedPairs, enoughPairs = 48, 32
	n := v.Len()
	size := int(math.Sqrt(float64(2 * expectedPairs * n * distinct / (n - distinct))))
	step := max(n/size, 1)
	seen := keyTable{factor: goldenRatio}
	seen.reserve(n / step)
	defer seen.recycle()
	var key [1]uint64
	for i := range n / step {
		if seen.add(keysOf(key[:], v, sampledAt(i, step))[0]); i-len(seen.keys) >= enoughPairs {
			return true
		}
	}
	return false
}

// sampledAt returns a position among the ith step values. It is irregular, since the values may have a period.
func sampledAt(i, step int) int {
	hash := uint64(i) * goldenRatio
	hash = (hash ^ hash>>32) * goldenRatio
	return i*step + int(hash>>32*uint64(step)>>32)
}
