package quantile

import (
	"cmp"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/group"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	_ "fletch/test/seed" // seeds rapid
)

var probabilities = []float64{0.5, 0, 1, 0.5, 0.25, 0.999, 1.0 / 3}

// quantilesOf returns the quantiles of each group, and how many runs they have spilled themselves.
func quantilesOf(t *exec.Task, groups [][]float64) (out [][]float64, runs int, err error) {
	var records []batch.KV[int32, Bundle]
	for key, values := range groups {
		for _, v := range values {
			records = append(records, batch.KV[int32, Bundle]{Key: int32(key), Value: Bundle{orderedBits(v)}})
		}
	}
	codec, spill := optest.CodecOf[batch.KV[int32, Bundle]](), t.Spill.(*optest.MemorySpill)
	g := group.Operator{In: []*keyed.Side{optest.SideOf(codec)}, Out: optest.TypeFor[int64](), Ordered: true, Call: func(*exec.Feed) func(unsafe.Pointer, group.Values, group.Values) {
		q := newQuantiles(t, 0, probabilities)
		return func(_ unsafe.Pointer, values, _ group.Values) {
			before := spill.Runs
			out = append(out, slices.Clone(q.of(values, func(unsafe.Pointer) {})))
			runs += spill.Runs - before
		}
	}}
	err = g.Run(t, exec.Stream{}, optest.NewSource(optest.Arriving(t), codec, records, 2000))
	return out, runs, err
}

// bySorting returns the quantiles of values. NaN is the greatest one.
func bySorting(values []float64) (out []float64) {
	sorted := slices.SortedFunc(slices.Values(values), func(a, b float64) int { return cmp.Compare(-b, -a) })
	for _, p := range probabilities {
		rank, part := math.Modf(float64(p * float64(len(sorted)-1)))
		v := sorted[int(rank)]
		if part > 0 && sorted[int(rank)+1] != v {
			v = float64(v*(1-part)) + float64(sorted[int(rank)+1]*part)
		}
		out = append(out, v)
	}
	return out
}

func sameQuantiles(got [][]float64, groups [][]float64) bool {
	return slices.EqualFunc(got, groups, func(quantiles, values []float64) bool { return slices.Compare(quantiles, bySorting(values)) == 0 })
}

// TestQuantiles has values in orders that make poor pivots, and few different ones, among which are infinities and NaN.
func TestQuantiles(t *testing.T) {
	special := []float64{math.NaN(), math.Inf(-1), -math.MaxFloat64, -1, 0, math.SmallestNonzeroFloat64, math.MaxFloat64, math.Inf(1)}
	rapid.Check(t, func(rt *rapid.T) {
		r, groups := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0)), make([][]float64, 3)
		for g := range groups {
			n, few := rapid.SampledFrom([]int{1, 2, 12, 13, 100, 1024, 1025}).Draw(rt, "n"), 1+r.IntN(len(special))
			shape := rapid.IntRange(0, 4).Draw(rt, "shape")
			for i := range n {
				groups[g] = append(groups[g], [...]float64{r.NormFloat64(), special[r.IntN(few)], float64(i), float64(-i), float64(min(i, n-i))}[shape])
			}
		}
		optest.OnCoroutine(t, func(task *exec.Task) error {
			got, _, err := quantilesOf(task, groups)
			if !sameQuantiles(got, groups) {
				rt.Errorf("got %v for %v", got, groups)
			}
			return err
		})
	})
}

// TestQuantilesInLittleMemory has groups that are larger than the share, before and after a small one. Calls of the spill fail, one at a time.
func TestQuantilesInLittleMemory(t *testing.T) {
	r, groups := rand.New(rand.NewPCG(1, 2)), [][]float64{nil, {3, 1, 2}, nil}
	for range 70_000 {
		groups[0], groups[2] = append(groups[0], r.NormFloat64()), append(groups[2], float64(r.IntN(1000)))
	}
	for at, spill := range optest.FailingSpills(t) {
		err := optest.AttemptOf(t, spill, 1600<<10, new(int), func(task *exec.Task) error {
			got, runs, err := quantilesOf(task, groups)
			if err == nil && (runs == 0 || !sameQuantiles(got, groups)) {
				t.Errorf("got %v from %d runs", got, runs)
			}
			return err
		})
		if failed := spill.Calls >= at; failed && !errors.Is(err, optest.ErrInjected) || !failed && err != nil {
			t.Errorf("call %d of %d fails: error %v", at, spill.Calls, err)
		}
	}
}

func TestSelectNth(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 2000 {
		values := make([]uint64, 1+random.IntN(200))
		different := 1 + random.Uint64N(100)
		for i := range values {
			values[i] = math.MaxUint64 - random.Uint64N(different)
		}
		n, sorted := random.IntN(len(values)), slices.Sorted(slices.Values(values))
		selectNth(values, n)
		if values[n] != sorted[n] || slices.Max(values[:n+1]) != sorted[n] || slices.Min(values[n:]) != sorted[n] {
			t.Fatalf("rank %d is not in its place in %v", n, values)
		}
	}
}
