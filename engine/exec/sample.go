package exec

import (
	"math"
	"math/rand/v2"
)

// Sample returns the stream that passes on each record with the given probability. The choice follows from the seed and the
// place of a record in the input. So it is the same in every attempt if the order of the records is, which it is not after a
// join.
func Sample(t *Task, typ *Type, fraction float64, seed uint64, to Stream) Stream {
	s := &skips{source: *rand.NewPCG(seed, uint64(t.Ordinal)), log: math.Log1p(-fraction)}
	s.skip()
	RestoreOnFailure(t, s)
	return Stream{Consume: func(v Vector) bool {
		at := 0
		for s.left < int64(len(v.Rows)-at) {
			at += int(s.left) + 1
			s.skip()
			if !to.Consume(v.cut(typ, at-1, at)) {
				return false
			}
		}
		s.left -= int64(len(v.Rows) - at)
		return true
	}}
}

// skips draws the number of records between two chosen ones, which has a geometric distribution. That takes one random number
// per chosen record, not per record.
type skips struct {
	source rand.PCG
	log    float64 // of the probability that a record is not chosen
	left   int64
}

func (s *skips) skip() {
	n := math.Floor(math.Log(1-rand.New(&s.source).Float64()) / s.log)
	if !(n < 1<<62) { // if no record is to be chosen, n is infinite or, for zero by zero, NaN
		n = 1 << 62
	}
	s.left = int64(n)
}
