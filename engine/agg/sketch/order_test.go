package sketch

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"fletch/test/seed"
)

// grouped adds values to states and merges these, in a random tree.
func grouped(r *rand.Rand, encode library, values []uint64, leaf int) (s state) {
	if len(values) <= leaf {
		for _, v := range values {
			s.add(encode, v)
		}
		return s
	}
	cut := r.IntN(len(values) + 1)
	s.merge(encode, grouped(r, encode, values[:cut], leaf))
	s.merge(encode, grouped(r, encode, values[cut:], leaf))
	return s
}

// sameInAnyOrder checks that all orders and groupings of values have the result of the library for their given order.
func sameInAnyOrder(t *testing.T, r *rand.Rand, encode library, values []uint64, result func(state) []uint64) {
	t.Helper()
	want := result(state{Recent: values})
	for _, leaf := range []int{len(values), 3000, 300, 20} {
		values = slices.Clone(values)
		r.Shuffle(len(values), func(i, j int) { values[i], values[j] = values[j], values[i] })
		if got := result(grouped(r, encode, values, leaf)); !slices.Equal(got, want) {
			t.Errorf("%d values in groups of up to %d come to %v, want %v", len(values), leaf, got, want)
		}
	}
}

func TestDistinctInAnyOrder(t *testing.T) {
	r, hashes := seed.Rand(t), make([]uint64, 30_000)
	for i := range hashes {
		hashes[i] = r.Uint64()
	}
	border, _ := slices.BinarySearchFunc(hashes, 0, func(hash uint64, _ int) int {
		s := ofHashes(state{Recent: hashes[:slices.Index(hashes, hash)]})
		s.Estimate()
		encoded, _ := s.MarshalBinary()
		return -int(encoded[3]) // 1 if it is sparse
	})
	if border < 5000 || border > 10_000 {
		t.Fatalf("the sketch is dense from %d values", border)
	}
	for _, n := range []int{0, 1, 255, 256, 257, 2000, border - 100, border - 1, border, border + 1, border + 100, border + 200, len(hashes)} {
		sameInAnyOrder(t, r, encodeHashes, slices.Concat(hashes[:n], hashes[:n/3]), func(s state) []uint64 { return []uint64{ofHashes(s).Estimate()} })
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
			sameInAnyOrder(t, r, encodeFloats, values, func(s state) (all []uint64) {
				for p := range 21 {
					v, _ := ofFloats(s).GetValueAtQuantile(float64(p) / 20)
					all = append(all, math.Float64bits(v))
				}
				return all
			})
		}
	}
}
