package clickbench

import (
	"math"
	"math/rand/v2"
)

// random is a source of random numbers that is cheap to create. Each user, page and phrase has its own, so its attributes need no table.
type random struct{ pcg rand.PCG }

// newRandom returns the same sequence for the same arguments.
func newRandom(seed uint64, keys ...int) (r random) {
	r.pcg.Seed(seed, seed)
	for _, key := range keys {
		r.pcg.Seed(r.next(), uint64(key))
	}
	return r
}

func (r *random) next() uint64          { return r.pcg.Uint64() }
func (r *random) float() float64        { return float64(r.next()>>11) / (1 << 53) }
func (r *random) below(n int) int       { return int(r.float() * float64(n)) }
func (r *random) chance(p float64) bool { return r.float() < p }

// flag returns 1 with the probability p, and otherwise 0.
func (r *random) flag(p float64) int {
	if r.chance(p) {
		return 1
	}
	return 0
}

// zipf returns a rank below n. The probability of rank k is roughly proportional to 1/(k+1).
func (r *random) zipf(n int) int {
	return min(n, int(math.Exp(r.float()*math.Log(float64(n+1))))) - 1
}

// longTail returns a rank below n, with more rare ranks than zipf has. A skew of 1 is uniform.
func (r *random) longTail(n, skew float64) int { return int(n * math.Pow(r.float(), skew)) }
