package bufpool

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// Buffers that are in use have their length, waste little and don't overlap, whatever has been recycled.
func TestBuffersInUseAreSeparate(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var inUse [16][]uint32
	for range 3000 {
		owner, n := random.Uint32N(uint32(len(inUse))), random.IntN(1<<random.IntN(14))
		if slices.ContainsFunc(inUse[owner], func(v uint32) bool { return v != owner }) {
			t.Fatal("a buffer in use was overwritten")
		}
		PutSlice(inUse[owner])
		s := GetSlice[uint32](n)
		if len(s) != n || cap(s) > max(n+n/4, minBytes) {
			t.Fatalf("length %d and capacity %d for %d elements", len(s), cap(s), n)
		}
		inUse[owner] = s[:cap(s)]
		for i := range inUse[owner] {
			inUse[owner][i] = owner
		}
	}
}
