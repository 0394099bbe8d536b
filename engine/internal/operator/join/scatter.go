package join

import (
	"slices"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
)

// Scatter returns the stream that writes one input of the join to its exchange. If the plan says so, it drops most records whose keys are
// not in the other input. It drops those without a key in any case, because they would all go to one partition. If only the keys of
// the input matter, it drops those that it has just seen, provided that these are the same in every run: see keyFilter.
func (j *Operator) Scatter(t *exec.Task, side int, port exec.Port, partitions int) exec.Stream {
	exchanges, in := t.Program()[j.Node].Inputs, j.In[side]
	to := keyed.Scatter(t, exchanges[side], port, partitions, in)
	if j.Alone[side] {
		return j.receive(t, side, to)
	}
	if side == rightSide && !j.Pairs && j.Residual == nil && j.RightFromSource {
		to = exec.Stream{Consume: selecting(in.Type, unrepeated(t, in), to.Consume), Finish: to.Finish}
	}
	if in.Valid != nil {
		var numbers [exec.VectorRows]int32
		hasKey := func(v exec.Vector) []int32 { return withKeys(in, v.First, exec.Numbers(numbers[:len(v.Rows)])) }
		to = exec.Stream{Consume: selecting(in.Type, hasKey, to.Consume), Finish: to.Finish}
	}
	if t.FiltersJoin && slices.Contains(t.Stage().Sides, exchanges[1-side]) {
		f := &keyFilter{task: t, node: exchanges[side], other: exchanges[1-side], in: in, of: j.In[1-side], size: filterSize{filterLog, partLog}}
		f.constant = j.Constant[1-side]
		to = f.feed(to)
	}
	return j.receive(t, side, to)
}

// unrepeated returns the function that chooses the records of a vector whose keys it has not just seen.
func unrepeated(t *exec.Task, in *keyed.Side) func(exec.Vector) []int32 {
	t.Share.Must(recentBytes)
	t.AtEnd(func() { t.Share.Give(recentBytes) })
	recent, keyer := new(recentKeys), in.NewKeyer()
	var keys batch.Vector
	var numbers [exec.VectorRows]int32
	return func(v exec.Vector) []int32 {
		keyer.Normalise(&keys, v.First, len(v.Rows))
		kept := numbers[:0]
		for i := range v.Rows {
			if recent.add(&keys, i) {
				kept = append(kept, int32(i))
			}
		}
		return kept
	}
}
