package exec

import (
	"slices"

	"fletch/internal/plan"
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
		op := p[id]
		return (op.Kind != plan.Narrow || op.Order != plan.KeepsOrder) && (op.Kind != plan.Exchange || !op.Exchange.Combine || op.Holds)
	})
}

func (op *Operator) pullRuns(t *Task, runs Runs, out Stream) (err error) {
	consume, more := out.Consume, true
	out.Consume = func(v Vector) bool {
		more = consume(v)
		return more
	}
	for more && err == nil {
		if err = op.Pull(t, &input{Source: runs, task: t}, out); more && err == nil {
			more, err = runs.NextRun()
		}
	}
	return err
}
