package plan

import (
	"math"
	"math/bits"
)

// AddCapped adds two sizes. A sum that exceeds an int64 becomes the greatest int64, as sizes are estimates.
func AddCapped(a, b int64) int64 {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}

// MulCapped multiplies two sizes in the same way.
func MulCapped(a, b int64) int64 {
	high, low := bits.Mul64(uint64(a), uint64(b))
	if high > 0 || low > math.MaxInt64 {
		return math.MaxInt64
	}
	return int64(low)
}

// CeilDiv divides a by b and rounds up without overflow. Neither may be negative.
func CeilDiv(a, b int64) int64 {
	q := a / b
	if a%b > 0 {
		q++
	}
	return q
}

// Scaled returns n*part/whole, rounded down, without overflow. It returns n if part is not less than whole.
func Scaled(n, part, whole int64) int64 {
	if part >= whole {
		return n
	}
	high, low := bits.Mul64(uint64(n), uint64(part))
	q, _ := bits.Div64(high, low, uint64(whole))
	return int64(q)
}

// Sum adds sizes.
func Sum(sizes []int64) (total int64) {
	for _, n := range sizes {
		total = AddCapped(total, n)
	}
	return total
}

// BytesOf adds the sizes of splits.
func BytesOf(splits []Split) (bytes int64) {
	for i := range splits {
		bytes = AddCapped(bytes, splits[i].Bytes)
	}
	return bytes
}
