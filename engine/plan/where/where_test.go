package where

import (
	"math"
	"testing"
)

// TestCompareIsExact compares integers with the floats that they would be rounded to.
func TestCompareIsExact(t *testing.T) {
	for _, test := range []struct {
		whole Value
		float float64
		want  int
	}{
		{Value{Kind: Int, Int: 1 << 53}, 1 << 53, 0},
		{Value{Kind: Int, Int: 1<<53 + 1}, 1 << 53, 1},
		{Value{Kind: Int, Int: math.MinInt64}, math.MinInt64, 0},
		{Value{Kind: Int, Int: math.MaxInt64}, 1 << 63, -1},
		{Value{Kind: Uint, Uint: 1<<63 + 1}, 1 << 63, 1},
		{Value{Kind: Uint, Uint: math.MaxUint64}, 1 << 64, -1},
		{Value{Kind: Uint}, math.Copysign(0, -1), 0},
	} {
		float := Value{Kind: Float, Float: test.float}
		if got := test.whole.Compare(float); got != test.want || float.Compare(test.whole) != -got {
			t.Errorf("%v and %v: %d, want %d", test.whole, float, got, test.want)
		}
	}
}
