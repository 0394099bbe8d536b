package plan

import (
	"math/rand/v2"
	"testing"
)

func TestFoldedEstimatesKeys(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int64{0, 1, 3, 50, 150, 1000, 300_000} {
		var all, odd, even Folded
		for i := range n {
			hash, size := random.Uint64(), 10+int(i%21)
			all.AddKey(hash, size)
			[]*Folded{&even, &odd}[i%2].AddKey(hash, size)
			if i%3 == 0 { // another combiner has it too
				odd.AddKey(hash, size)
			}
		}
		if odd.Add(&even); odd != all {
			t.Errorf("the sketch of %d keys depends on the combiners", n)
		}
		if keys, size := all.Estimate(); keys < n*6/10 || keys > n*14/10 || n > 0 && (size < 10 || size > 30) {
			t.Errorf("%d keys are estimated as %d, of %d bytes", n, keys, size)
		}
	}
}
