package sketch

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"fletch/test/seed"
)

type accumulator[S any] interface {
	*S
	add(word uint64)
	merge(other S)
}

// grouped adds values to accumulators and merges these, in a random tree.
func grouped[S any, P accumulator[S]](r *rand.Rand, values []uint64, leaf int) (s S) {
	if len(values) <= leaf {
		for _, v := range values {
			P(&s).add(v)
		}
		return s
	}
	cut := r.IntN(len(values) + 1)
	P(&s).merge(grouped[S, P](r, values[:cut], leaf))
	P(&s).merge(grouped[S, P](r, values[cut:], leaf))
	return s
}

// sameInAnyOrder checks that all orders and groupings of values have the result of a reference.
func sameInAnyOrder[S any, P accumulator[S]](t *testing.T, r *rand.Rand, values []uint64, reference S, result func(S) []uint64) {
	t.Helper()
	want := result(reference)
	for _, leaf := range []int{len(values), 3000, 300, 20} {
		values = slices.Clone(values)
		r.Shuffle(len(values), func(i, j int) { values[i], values[j] = values[j], values[i] })
		if got := result(grouped[S, P](r, values, leaf)); !slices.Equal(got, want) {
			t.Errorf("%d values in groups of up to %d come to %v, want %v", len(values), leaf, got, want)
		}
	}
}

func TestDistinctInAnyOrder(t *testing.T) {
	r, hashes := seed.Rand(t), make([]uint64, 30_000)
	for i := range hashes {
		hashes[i] = r.Uint64()
	}
	for _, n := range []int{0, 1, 2, 3, 300, exactLimit - 1, exactLimit, exactLimit + 1, exactLimit + 100, 2*exactLimit + 1, len(hashes)} {
		reference := distinct{N: n}
		if n > exactLimit {
			reference.encode((&distinct{Recent: hashes[:n]}).sketch())
		}
		sameInAnyOrder(t, r, slices.Concat(hashes[:n], hashes[:n/3]), reference, func(d distinct) []uint64 { return []uint64{uint64(d.estimate())} })
	}
}

func TestQuantilesInAnyOrder(t *testing.T) {
	r := seed.Rand(t)
	for _, draw := range []func() float64{
		r.NormFloat64,
		func() float64 { return float64(r.IntN(5) - 1) },
		func() float64 { return math.Exp(20 * r.NormFloat64()) },
		func() float64 { return math.Float64frombits(r.Uint64()) },
	} {
		for _, n := range []int{1, 255, 256, 257, 4000} {
			values := make([]uint64, n)
			for i := range values {
				values[i] = math.Float64bits(draw())
			}
			sameInAnyOrder(t, r, values, samples{Recent: values}, func(s samples) (all []uint64) {
				for p := range 21 {
					v, _ := ofFloats(s).GetValueAtQuantile(float64(p) / 20)
					all = append(all, math.Float64bits(v))
				}
				return all
			})
		}
	}
}
