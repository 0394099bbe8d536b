package state

import (
	"cmp"
	"maps"
	"slices"

	"fletch/internal/base/plan"
)

// exchange is a snapshot of one exchange: which stages read it and how much was written to it.
type exchange struct {
	node    int
	readers []int // the stages that read it, in full or partition by partition; never changes
	writers []int // likewise
	pieces  bool  // it is a checkpoint, so it has no blocks
	// bytes is what was written, by partition; empty before the first commit. Each task counts once. A second winner
	// after a loss usually writes the same, except for compression, and a plan must not depend on that difference. Once
	// the job has ended, bytes holds only the sum. What the stages of a loop write is in Loop.Written instead.
	bytes []int64
}

// exchangesOf returns the exchanges that the stages write.
func exchangesOf(stages []*Stage, loops []*Loop) []exchange {
	readers, writers := make(map[int][]int), make(map[int][]int)
	for _, s := range stages {
		for k, out := range s.Outputs {
			if !s.Writes[k].IsSink() {
				writers[out] = append(writers[out], s.ID)
			}
		}
		for _, x := range s.Reads() {
			readers[x] = append(readers[x], s.ID)
		}
	}
	for _, l := range loops { // each end decides what the other one has
		readers[l.Next] = slices.Concat(readers[l.Next], readers[l.Done])
		readers[l.Done] = readers[l.Next]
	}
	var exchanges []exchange
	for x, ids := range writers {
		exchanges = append(exchanges, exchange{node: x, readers: readers[x], writers: ids, pieces: stages[ids[0]].KindOf(x) == plan.Pieces})
	}
	slices.SortFunc(exchanges, func(a, b exchange) int { return cmp.Compare(a.node, b.node) })
	return exchanges
}

// exchange returns the index of a node's exchange in j.exchanges. The node must be an exchange that a stage writes.
func (j *Job) exchange(node int) int {
	i, _ := slices.BinarySearchFunc(j.exchanges, node, func(x exchange, node int) int { return cmp.Compare(x.node, node) })
	return i
}

// readsBlocks reports whether the readers of an exchange need the blocks of its writers' winners.
func (j *Job) readsBlocks(node int) bool {
	if l := j.loop(node); l != nil {
		return node == l.Next || node == l.Head && l.Current.Round == 0
	}
	return !j.exchanges[j.exchange(node)].pieces
}

// bytesOf returns the sizes of the partitions that the readers of an exchange get now.
func (j *Job) bytesOf(node int) []int64 {
	bytes := j.exchanges[j.exchange(node)].bytes
	for _, l := range j.Loops {
		if node == l.Head && l.Current.Round > 0 {
			return l.Current.Bytes
		}
		if more := l.Written[node]; more != nil {
			return added(more, bytes)
		}
	}
	return bytes
}

// foldedInto returns what the winners' combiners have folded for an exchange.
func (j *Job) foldedInto(node int) *plan.Folded {
	sum := new(plan.Folded)
	for _, s := range j.writers(node) {
		for t := range s.Tasks() {
			for i := range t.Folded {
				if t.Folded[i].Exchange == node {
					sum.Add(&t.Folded[i])
				}
			}
		}
	}
	return sum
}

// added returns a copy of a, to which b is added. b is not longer.
func added(a, b []int64) []int64 {
	sums := slices.Clone(a)
	for i, n := range b {
		sums[i] += n
	}
	return sums
}

// measure adds what a task of a stage wrote to the sizes of the exchanges' partitions.
func (j *Job) measure(s *Stage, r *plan.Result) *Job {
	if s.Loop != 0 {
		l := *j.loop(s.Loop)
		written := map[int][]int64{}
		maps.Copy(written, l.Written)
		for _, out := range r.Shuffles {
			written[out.Exchange] = added(out.Bytes, written[out.Exchange])
		}
		l.Written = written
		return j.withLoop(&l)
	}
	outputs := r.Shuffles
	for k, out := range s.Outputs {
		if s.Writes[k] != plan.Pieces {
			continue
		}
		bytes, first := make([]int64, s.OutputPartitions[k]), j.firstPiece(s, out)
		for _, p := range r.Parts {
			if p.Sink == out {
				bytes[first+p.Partition] = p.Bytes
			}
		}
		outputs = append(slices.Clip(outputs), plan.ShuffleOutput{Exchange: out, Bytes: bytes})
	}
	if len(outputs) == 0 {
		return j
	}
	after := *j
	after.exchanges = slices.Clone(j.exchanges)
	for _, out := range outputs {
		x := &after.exchanges[j.exchange(out.Exchange)]
		x.bytes = added(out.Bytes, x.bytes)
	}
	return &after
}
