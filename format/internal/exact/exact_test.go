package exact

import (
	"math"
	"math/big"
	"testing"
)

// edges returns the powers of two with their neighbours, and some fractions.
func edges() (all []*big.Rat) {
	for _, bits := range []uint{0, 7, 8, 15, 16, 24, 31, 32, 53, 63, 64, 100} {
		for _, beside := range []*big.Rat{big.NewRat(-1, 1), big.NewRat(-1, 2), new(big.Rat), big.NewRat(1, 1)} {
			v := new(big.Rat).SetInt(new(big.Int).Lsh(big.NewInt(1), bits))
			v.Add(v, beside)
			all = append(all, v, new(big.Rat).Neg(v))
		}
	}
	return all
}

// as returns a number as an N, if it is one. It does not use the code under test.
func as[N Number](r *big.Rat) (N, bool) {
	switch any(N(0)).(type) {
	case float32:
		f, ok := r.Float32()
		return N(f), ok
	case float64:
		f, ok := r.Float64()
		return N(f), ok
	}
	if r.Sign() < 0 {
		n := N(r.Num().Int64())
		return n, r.IsInt() && r.Num().IsInt64() && n < 0 && int64(n) == r.Num().Int64()
	}
	n := N(r.Num().Uint64())
	return n, r.IsInt() && r.Num().IsUint64() && n >= 0 && uint64(n) == r.Num().Uint64()
}

func convertEdges[S, D Number](t *testing.T) {
	for _, r := range edges() {
		want, fits := as[D](r)
		if v, is := as[S](r); is {
			if got, ok := Convert[D](v); ok != fits || ok && got != want {
				t.Errorf("the %T %v is the %T %v, %t", v, v, got, got, ok)
			}
		}
	}
}

func convertFrom[S Number](t *testing.T) {
	for _, test := range []func(*testing.T){
		convertEdges[S, int8], convertEdges[S, int32], convertEdges[S, int64], convertEdges[S, uint8], convertEdges[S, uint32], convertEdges[S, uint64],
		convertEdges[S, float32], convertEdges[S, float64],
	} {
		test(t)
	}
	for _, r := range edges() {
		cents := new(big.Rat).Mul(r, big.NewRat(100, 1)).Num()
		want, fits := as[S](r)
		if got, ok := FromDecimal[S](cents, 2); (r.IsInt() || !isFloat[S]()) && (ok != fits || ok && got != want) {
			t.Errorf("the decimal %s is the %T %v, %t", r.FloatString(2), got, got, ok)
		}
		if got, ok := ToDecimal(want, 2); fits && (!ok || got.BigInt().Cmp(cents) != 0) {
			t.Errorf("the %T %v is %v cents, %t", want, want, got.BigInt(), ok)
		}
	}
}

func TestEdges(t *testing.T) {
	for _, test := range []func(*testing.T){
		convertFrom[int8], convertFrom[int32], convertFrom[int64], convertFrom[uint16], convertFrom[uint64], convertFrom[float32], convertFrom[float64],
	} {
		test(t)
	}
}

func fits[V any](_ V, ok bool) bool { return ok }

func TestFractions(t *testing.T) {
	huge := Power(Digits - 1).Num()
	for i, test := range []struct{ got, want bool }{
		{fits(Convert[float32](math.NaN())), true},
		{fits(Convert[float32](math.Inf(-1))), true},
		{fits(Convert[float32](1e300)), false},
		{fits(Convert[float32](0.1)), false},
		{fits(Convert[int64](math.NaN())), false},
		{fits(Convert[int64](math.Inf(-1))), false},
		{fits(ToDecimal(math.NaN(), 2)), false},
		{fits(ToDecimal(math.Inf(1), 2)), false},
		{fits(ToDecimal(19.99, 2)), true},
		{fits(ToDecimal(float32(19.99), 2)), true},
		{fits(ToDecimal(19.991, 2)), false},
		{fits(FromDecimal[float32](big.NewInt(1999), 2)), true},
		{fits(FromDecimal[float32](big.NewInt(1999999999), 2)), false},
		{fits(FromDecimal[float64](big.NewInt(100000000000000001), 18)), false},
		{fits(FromDecimal[int8](big.NewInt(12), -1)), true},
		{fits(FromDecimal[int8](big.NewInt(13), -1)), false},
		{fits(Rescale(big.NewInt(-150), 2, 1)), true},
		{fits(Rescale(big.NewInt(-151), 2, 1)), false},
		{fits(Rescale(huge, 30, 0)), true},
		{fits(Rescale(huge, 0, 1)), false},
	} {
		if test.got != test.want {
			t.Errorf("case %d: %t", i, test.got)
		}
	}
	if f, _ := FromDecimal[float64](big.NewInt(-1999), 2); f != -19.99 {
		t.Error(f)
	}
}
