package simulation

import (
	"time"

	"fletch/engine/exec"
	"fletch/internal/machine"
	"fletch/internal/plan"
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

// build is the work for some tables. Waiting attempts share the reads of side inputs. One attempt does the rest.
type build struct {
	total, reads, longestRead time.Duration
	ranges                    int // that were read
}

// elapsed returns how long so many attempts take for the build.
func (b build) elapsed(attempts int) time.Duration {
	return b.total - b.reads + max(b.longestRead, b.reads/time.Duration(min(attempts, b.ranges)))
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

// measure counts the time until end as a build, if the task reads a side input meanwhile.
func (ts *tables) measure(t *exec.Task) (end func()) {
	if ts.measuring { // an upstream operator has called this one
		return func() {}
	}
	ts.measuring = true
	var b build
	open, began := t.SideInput, machine.CPUTime()
	t.SideInput = func(exchange, lo, hi int) (exec.Source, error) {
		opened := machine.CPUTime()
		src, err := open(exchange, lo, hi)
		return &timedSource{Source: src, build: &b, opened: opened}, err
	}
	return func() {
		t.SideInput, ts.measuring = open, false
		if b.total = machine.CPUTime() - began; b.ranges > 0 {
			ts.builds = append(ts.builds, b)
		}
	}
}

// timedSource adds the time for which a range of a side input is open to a build.
type timedSource struct {
	exec.Source
	build  *build
	opened time.Duration
}

func (s *timedSource) Close() error {
	b, took := s.build, machine.CPUTime()-s.opened
	b.ranges, b.reads, b.longestRead = b.ranges+1, b.reads+took, max(b.longestRead, took)
	return s.Source.Close()
}
