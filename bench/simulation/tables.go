package simulation

import (
	"slices"
	"time"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/machine"
)

// tables measures how long the lookup tables and key filters take to build. It also keeps them for as long as their stage runs on the
// virtual clock, because the engine would drop them after each attempt.
type tables struct {
	stages map[int]*stageTables

	// Of the attempt that really runs:
	current   *stageTables
	builds    []build
	measuring bool
}

// stageTables is what the attempts of one stage share.
type stageTables struct {
	state exec.State
	ready time.Duration // when the tables are complete, on the virtual clock
}

// build is the work for some tables. Waiting attempts share the parts of its steps. One attempt does the rest.
type build struct {
	total time.Duration
	steps [][]time.Duration // the times of their parts
}

// elapsed returns how long so many attempts take for the build.
func (b build) elapsed(attempts int) time.Duration {
	elapsed := b.total
	for _, parts := range b.steps {
		busy := make([]time.Duration, attempts)
		for _, part := range parts {
			busy[slices.Index(busy, slices.Min(busy))] += part
			elapsed -= part
		}
		elapsed += slices.Max(busy)
	}
	return elapsed
}

// observeTables wraps the operators of a program that build tables.
func observeTables(program exec.Program) *tables {
	ts := &tables{stages: map[int]*stageTables{}}
	for _, op := range program {
		if op.Kind != plan.Join {
			continue
		}
		if probe := op.Probe; probe != nil {
			op.Probe = func(t *exec.Task, input int, out exec.Stream) exec.Stream { return ts.observe(t, probe(t, input, out)) }
		}
		for _, exchange := range op.Inputs {
			write := program[exchange].Write
			program[exchange].Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
				return ts.observe(t, write(t, port, partitions))
			}
		}
	}
	return ts
}

// begin precedes each attempt.
func (ts *tables) begin(stage int) *stageTables {
	if ts.stages[stage] == nil {
		ts.stages[stage] = new(stageTables)
	}
	ts.current, ts.builds = ts.stages[stage], nil
	return ts.current
}

// keepOnly drops the tables of the stages that don't run.
func (ts *tables) keepOnly(runs func(stage int) bool) {
	for stage, s := range ts.stages {
		if !runs(stage) {
			s.state.Close()
			delete(ts.stages, stage)
		}
	}
}

// observe measures the calls in which a stream may build a table: Wants, and the first Consume.
func (ts *tables) observe(t *exec.Task, s exec.Stream) exec.Stream {
	t.Shared = &ts.current.state
	wants, consume, first := s.Wants, s.Consume, true
	if wants != nil {
		s.Wants = func() []exec.Wanted {
			defer ts.measure(t)()
			return wants()
		}
	}
	if consume != nil {
		s.Consume = func(v exec.Vector) bool {
			if first {
				first = false
				defer ts.measure(t)()
			}
			return consume(v)
		}
	}
	return s
}

// measure counts the time until end as a build, if the task builds a table meanwhile.
func (ts *tables) measure(t *exec.Task) (end func()) {
	if ts.measuring { // an upstream operator has called this one
		return func() {}
	}
	ts.measuring = true
	var b build
	began := machine.CPUTime()
	t.ObservePart = func(part int) func() {
		if part == 0 {
			b.steps = append(b.steps, nil)
		}
		parts, began := &b.steps[len(b.steps)-1], machine.CPUTime()
		return func() { *parts = append(*parts, machine.CPUTime()-began) }
	}
	return func() {
		t.ObservePart, ts.measuring = nil, false
		if b.total = machine.CPUTime() - began; len(b.steps) > 0 {
			ts.builds = append(ts.builds, b)
		}
	}
}
