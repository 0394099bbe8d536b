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

// price is a job's own decimal type.
type price struct {
	amount float64
	text   string
}

func (p price) Float64() float64             { return p.amount }
func (p price) String() string               { return p.text }
func (p price) MarshalJSON() ([]byte, error) { return []byte(p.text), nil }

func TestDecimalWithItsOwnText(t *testing.T) {
	for _, text := range []string{"12.25", "12.2", "12", "1225", "$12.25"} {
		if v, ok := valueOf(price{12.25, text}); !ok || v.Kind != Float || v.Float != 12.25 {
			t.Errorf("12.25, printed as %s, is compared as %v", text, v)
		}
	}
	if v, _ := valueOf(price{1 << 60, "1152921504606846977.00"}); v.Int != 1<<60+1 {
		t.Errorf("an exact text is compared as %v", v)
	}
}
