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
// returns zero if a sample shows that too few values repeat.
func worthwhileEntries(v *flat.Values) int {
	n := v.Len()
	most := n / 2
	if n < minSampledValues {
		return most
	}
	if len(v.Bytes) >= longStringBytes*n {
		most = n - n/8
	}
	runs, distinct := estimateRuns(v), most
	if v.Width > 0 { // a short run of numbers is compressed to about one number, so only runs that recur gain
		distinct = min(most, runs-runs/4)
	}
	if runs <= max(n/longRun, distinct) || runsRecur(v, runs, distinct) {
		return most
	}
	return 0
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

// runsRecur reports whether a sample of the runs has about as many repeats as it would with so many distinct values.
//
// If n runs have d distinct values, a sample of m is expected to have at least m²/2n * (n/d - 1) equal pairs. So the
// sample needs to grow only with the square root of n.
func runsRecur(v *flat.Values, runs, distinct int) bool {
	const expectedPairs = 48
	enoughPairs := min(32, runs-distinct)
	n := v.Len()
	size := int(math.Sqrt(float64(2 * expectedPairs * runs * distinct / (runs - distinct))))
	step := max(n/size, 1)
	seen := keyTable{factor: goldenRatio}
	seen.reserve(n / step)
	defer seen.recycle()
	var key [1]uint64
	for i, at := 0, 0; i < n/step; i++ {
		if at = nextRun(v, max(at, sampledAt(i, step))); at == n {
			break
		}
		if seen.add(keysOf(key[:], v, at)[0]); i-len(seen.keys) >= enoughPairs {
			return true
		}
	}
	return false
}

// nextRun returns the first position after at that has another value, or the number of values.
func nextRun(v *flat.Values, at int) int {
	value, n := v.At(at), v.Len()
	for at++; at < n && bytes.Equal(v.At(at), value); {
		at++
	}
	return at
}

// sampledAt returns a position among the ith step values. It is irregular, since the values may have a period.
func sampledAt(i, step int) int {
	hash := uint64(i) * goldenRatio
	hash = (hash ^ hash>>32) * goldenRatio
	return i*step + int(hash>>32*uint64(step)>>32)
}
