package engine

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Convergence says how a loop has ended.
type Convergence struct {
	Rounds    int  // that have run
	Converged bool // false if the loop has ended only because it reached its maximum
}

// Iterate applies body to a dataset repeatedly, inside one job. The first round gets initial, and each later one the dataset next of the
// round before. The loop ends when all values of done are true or there are none, or after maxRounds. Iterate returns the last next, and a
// dataset with one Convergence. See docs/guide/resume.md#iterate-until-done.
//
// body is called once, to declare the operators of a round. It may use other datasets of the job, which are computed and shuffled only
// once. What it computes from state can leave it only through next and done. A record that fails in a round is never quarantined.
//
// A process keeps constant inputs, or the tables of their joins, between rounds if memory permits. They take
// at most a sixteenth of --memory, and broadcast ones an eighth. The summary shows each stage's totals over all rounds.
func Iterate[T any](initial Dataset[T], maxRounds int, body func(state Dataset[T]) (next Dataset[T], done Dataset[bool])) (Dataset[T], Dataset[Convergence]) {
	round := func(state dataset) (dataset, *dataset) {
		next, done := body(Dataset[T]{d: state})
		return next.d, &done.d
	}
	result, outcome := initial.d.iterate("Iterate", reflect.TypeFor[T](), maxRounds, body != nil, round)
	return Dataset[T]{d: result}, Dataset[Convergence]{d: outcome}
}

// Repeat is [Iterate] for exactly n rounds. It returns the dataset that the last round makes, or initial if n is zero.
func Repeat[T any](initial Dataset[T], n int, body func(state Dataset[T]) Dataset[T]) Dataset[T] {
	round := func(state dataset) (dataset, *dataset) { return body(Dataset[T]{d: state}).d, nil }
	result, _ := initial.d.iterate("Repeat", reflect.TypeFor[T](), n, body != nil, round)
	return Dataset[T]{d: result}
}

// iterate adds a loop. If done is nil, it runs all of its rounds.
func (in dataset) iterate(
	name string, typ reflect.Type, rounds int, isGiven bool, body func(dataset) (next dataset, done *dataset),
) (result, outcome dataset) {
	head := in.forward(name, typ)
	j := head.job
	if head.require(isGiven, "the function is nil"); rounds == 0 || !isGiven {
		return in, FromSlice(j, []Convergence{{}}).d
	}
	outer := j.loop
	j.loop = &loop{name: name, head: head.node, kept: map[int]dataset{}, varies: map[int]bool{head.node: true}}
	defer func() {
		j.dropLookupsOfRounds()
		j.loop = outer
	}()
	next, done := body(head)
	if next.job != j || done != nil && done.job != j {
		head.require(false, "the function must return datasets of its job")
		return in, FromSlice(j, []Convergence{{}}).d
	}
	next = next.inEachRound(typ)
	votes, wantsMore := next, exec.Once
	if done != nil {
		votes, wantsMore = done.inEachRound(reflect.TypeFor[bool]()), exec.AnyFalse
	}
	result = next.forward(name+".next", typ)
	outcome = votes.gather(name+".done", reflect.TypeFor[Convergence](), plan.MakesOrder)
	op := outcome.op()
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream {
		return wantsMore(exec.RoundRobin(t, outcome.node, port, outcome.typ, 1), unsafe.Pointer(&Convergence{}))
	}
	op.Pull = func(t *exec.Task, _ exec.Source, to exec.Stream) error {
		to.Consume(exec.NewVector(unsafe.Pointer(&Convergence{t.Rounds, t.Converged}), 1))
		return nil
	}
	head.op().Loop = &plan.Loop{Rounds: rounds, Next: result.node, Done: outcome.node}
	return result, outcome
}

// loop is an Iterate whose body is being declared.
type loop struct {
	name   string
	head   int
	kept   map[int]dataset // by node: the exchange that keeps its records for all rounds
	varies map[int]bool    // by node, as far as it is known: its records change from round to round
}

// varies reports whether a node depends on the state of the current loop.
func (j *Job) varies(node int) bool {
	if j.loop == nil || node < j.loop.head {
		return false
	}
	varies, known := j.loop.varies[node]
	if !known {
		varies = slices.ContainsFunc(slices.Concat(j.ops[node].Inputs, j.ops[node].Sides), j.varies)
		j.loop.varies[node] = varies
	}
	return varies
}

// inEachRound returns the dataset for an operator that has to read all of it in each round of the current loop. If some of its records come
// from a stage that need not run again, they pass an exchange that keeps them. Otherwise each round would repeat that stage.
func (in dataset) inEachRound(typ reflect.Type) dataset {
	j := in.job
	if !j.hasConstantRoot(in.node, map[int]bool{}) {
		return in
	}
	if _, ok := j.loop.kept[in.node]; !ok {
		j.loop.kept[in.node] = in.forward(j.loop.name+".keep", typ)
	}
	return j.loop.kept[in.node]
}

func (j *Job) hasConstantRoot(node int, seen map[int]bool) bool {
	op := j.ops[node]
	if op.Kind != plan.Narrow {
		isKept := j.loop != nil && op.Forwards() && j.loop.kept[op.Inputs[0]].node == node
		return !j.varies(node) && !isKept
	}
	if seen[node] {
		return false
	}
	seen[node] = true
	return slices.ContainsFunc(op.Inputs, func(in int) bool { return j.hasConstantRoot(in, seen) })
}

// beside returns the dataset for an operator whose side input is computed from another one.
func (in dataset) beside(side dataset) dataset {
	if in.job == nil || side.job != in.job || in.typ == nil || !in.job.varies(side.node) {
		return in
	}
	return in.inEachRound(in.typ.Codec().Type())
}
