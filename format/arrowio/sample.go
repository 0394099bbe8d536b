package arrowio

import "fletch/internal/base/plan"

// sampler chooses the rows of a sample. See plan.Split.OneIn.
type sampler struct {
	oneIn int64
	runs  int64 // that it has seen
}

func newSampler(split plan.Split) *sampler { return &sampler{oneIn: int64(max(split.OneIn, 1))} }

// runBytes is the size of a run of rows in a sample.
const runBytes = 512 << 10

// chosen says which runs of a batch belong to a sample: the first one, and each one that comes oneIn runs after another.
type chosen struct{ first, oneIn, runs int64 }

// choose returns the runs of a batch that are in the sample. A batch without any need not be read.
func (s *sampler) choose(batchBytes int64) chosen {
	c := chosen{oneIn: s.oneIn, runs: max(batchBytes/runBytes, 1)}
	c.first = (s.oneIn/2 - s.runs%s.oneIn + s.oneIn) % s.oneIn
	return c
}

// advance goes to the batch after the one of c.
func (s *sampler) advance(c chosen) { s.runs += c.runs }

func (c chosen) isNothing() bool { return c.first >= c.runs }

// has reports whether the sample has a row of the batch, which has n.
func (c chosen) has(row, n int) bool {
	return c.oneIn == 1 || (int64(row)*c.runs/int64(n))%c.oneIn == c.first
}
