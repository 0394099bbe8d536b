package join

import (
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/plan"
)

// The inputs of a join.
const (
	leftSide = iota
	rightSide
)

// Operator joins two inputs by their keys, which have the same types. Its results come in an unspecified order, which depends on which input is
// in memory.
type Operator struct {
	Node int
	In   [2]*keyed.Side
	Out  *exec.Type
	// Result stores the result of two records at out, which may hold an earlier one. A record without a match is paired with nil. If Result
	// is nil, the results are the left records.
	Result func(out, left, right unsafe.Pointer)
	// Moves is set if Result only copies the two records. It does the same for many pairs, the left records first.
	Moves *[2]layout.Moves
	// Residual is a further condition without which two records with equal keys don't match. It may be nil.
	Residual func(left, right unsafe.Pointer) bool
	// Chain is the multi-way join to which this one belongs. SharedKeys returns the records of two of its exchanges, each with the keys
	// that both have. They are not set for other joins.
	Chain      plan.Chain
	SharedKeys func(to, from int) (in, of *keyed.Side)
	// RightFromSource is set if each task gets the same right records in every run, in the same order.
	RightFromSource bool
	// Constant says for each input of a join in a loop whether it is the same in all rounds. At most one is.
	Constant [2]bool

	Pairs   bool    // each left record makes a result with each right record of its key
	Matched bool    // each left record whose key is on the right makes one result
	Alone   [2]bool // by input: each record whose key is not in the other input makes a result
}

// Lookups returns the inputs that each task may read whole. No result may depend on whether another task has a match for them.
func (j *Operator) Lookups() (inputs []int) {
	for side := range j.In {
		if !j.marks(side) {
			inputs = append(inputs, side)
		}
	}
	return inputs
}

// Filtered returns the inputs whose records have no effect without a match.
func (j *Operator) Filtered() (inputs []int) {
	for side, alone := range j.Alone {
		if !alone {
			inputs = append(inputs, side)
		}
	}
	return inputs
}

// Attach makes the join the code of its node, and of the writing sides of its two exchanges.
func (j *Operator) Attach(p exec.Program) {
	op := p[j.Node]
	op.Join, op.Probe, op.Lookup, op.Filtered, op.Repeats = j.Run, j.Probe, j.Lookups(), j.Filtered(), true
	if j.Result != nil {
		op.Changes, op.Results = true, exec.Returned
	}
	for side, exchange := range op.Inputs {
		p[exchange].Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
			return j.Scatter(t, side, port, partitions)
		}
	}
}

// marks reports whether records of an input make results of their own, depending on whether they have a match.
func (j *Operator) marks(side int) bool { return j.Alone[side] || side == leftSide && j.Matched }

// Run joins two sources. It reads both in turn, always from the one that has read less, until one of them ends. That is the
// smaller one. It stays in memory, and the other one streams past a table of its keys. If the share has no room for that, both
// are split into buckets that fit.
func (j *Operator) Run(t *exec.Task, left, right exec.Source, to exec.Stream) error {
	to = j.results(t, to)
	if side := slices.Index(j.Constant[:], true); side >= 0 {
		return j.runInLoop(t, side, [2]exec.Source{left, right}, to)
	}
	return j.run(t, left, right, exec.NewOutput(t, j.Node, j.Out, to))
}

func (j *Operator) run(t *exec.Task, left, right exec.Source, out *exec.Output) error {
	l, r := &joinInput{task: t, memory: taskMemory{t}, src: left}, &joinInput{task: t, memory: taskMemory{t}, src: right}
	defer l.release()
	defer r.release()
	granted, err := fillBoth(l, r)
	switch {
	case err != nil:
		return err
	case granted && r.ended && r.take(j.tableBytes(rightSide, r.rows, r.bytes)-r.bytes):
		return j.hash(t, rightSide, r, l, out)
	case granted && l.ended && l.take(j.tableBytes(leftSide, l.rows, l.bytes)-l.bytes):
		return j.hash(t, leftSide, l, r, out)
	default:
		return (&graceJoin{task: t, join: j, out: out}).run(l, r)
	}
}

// hash joins one input, the build side, which it holds in memory, with the other one, the probe side. The memory has been taken.
func (j *Operator) hash(t *exec.Task, side int, build *joinInput, probe exec.Source, out *exec.Output) error {
	table, err := j.newTable(t, nil, side, build)
	defer table.release()
	if err != nil {
		return err
	}
	return j.stream(t, table, probe, out)
}

// stream joins a table with the other input.
func (j *Operator) stream(t *exec.Task, table *joinTable, probe exec.Source, out *exec.Output) error {
	p, err := j.newProber(t, table, out)
	if err != nil {
		return err
	}
	err = exec.Vectors(t, probe, p.in.Type, func(first unsafe.Pointer, _, n int) bool {
		return p.probe(exec.NewVector(first, n)) && !p.settled()
	})
	if err == nil && out.More() {
		p.finish()
	}
	return err
}

// ofChunk returns the join for a chunk of one input, which meets the whole other input. It can't tell whether a record of that has a
// match. The chunks of the left input make the pairs.
func (j *Operator) ofChunk(side int) *Operator {
	chunk := *j
	chunk.Alone[1-side] = false
	if side == rightSide {
		chunk.Pairs, chunk.Matched = false, false
	}
	return &chunk
}
