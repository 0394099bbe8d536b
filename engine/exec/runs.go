package exec

import (
	"slices"

	"fletch/internal/base/plan"
)

// Runs is a Source that ends after each run of partitions. The stage's root reads each by itself, but the other operators get the records of all.
type Runs interface {
	Source
	// NextRun closes the current run and opens the next one. It returns false after the last.
	NextRun() (bool, error)
}

// SpansRuns reports whether a stage gains from reading Runs, and has the same result: all records go to combiners, which would otherwise start
// over for each run, and through no operator that sees where a run ends.
func (p Program) SpansRuns(stage *plan.Stage) bool {
	return p[stage.Root].Repeats && !slices.ContainsFunc(stage.Nodes, func(id int) bool {
		switch op := p[id]; {
		case op.Kind == plan.Narrow:
			return op.Order != plan.KeepsOrder
		case slices.Contains(stage.Outputs, id):
			return op.Kind != plan.Exchange || !op.Exchange.Combine || op.Holds
		default: // the root, or a lookup and its input
			return op.Holds
		}
	})
}

// drive feeds out from the source of a root, or from the two inputs of a join.
func (op *Operator) drive(t *Task, srcs []Source, out Stream) error {
	if op.Kind == plan.Join {
		return op.Join(t, &input{Source: srcs[0], task: t}, &input{Source: srcs[1], task: t}, out)
	}
	return op.Pull(t, &input{Source: srcs[0], task: t, distant: t.SteppedAside != nil}, out)
}

// driveRuns is drive for sources that are Runs.
func (op *Operator) driveRuns(t *Task, srcs []Source, out Stream) (err error) {
	consume, more := out.Consume, true
	out.Consume = func(v Vector) bool {
		more = consume(v)
		return more
	}
	for more && err == nil {
		err = op.drive(t, srcs, out)
		for i := 0; i < len(srcs) && more && err == nil; i++ {
			more, err = srcs[i].(Runs).NextRun()
		}
	}
	return err
}
