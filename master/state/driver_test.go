package state

import (
	"testing"

	"fletch/internal/base/plan"
)

// driver takes job "a" through a machine. It fails the test if a command is refused.
type driver struct {
	t       *testing.T
	machine *Machine
	worker  Holder // runs the attempts
}

// drive submits a job that may quarantine a few records.
func drive(t *testing.T, g *plan.Graph, splits map[int][]plan.Split) *driver {
	t.Helper()
	d := &driver{t: t, machine: New()}
	d.worker = d.register("w1")
	d.apply(Planner.Submit(Submit{ID: "a", Graph: g, Splits: splits, Settings: Settings{MaxFailedRecords: 10}}))
	return d
}

func (d *driver) apply(c Command) Outcome {
	d.t.Helper()
	o, err := d.machine.Apply(c)
	if err != nil {
		d.t.Fatalf("%T: %v", c, err)
	}
	return o
}

func (d *driver) register(worker string) Holder {
	d.t.Helper()
	return Holder{worker, d.apply(Register{Worker: worker, Incarnation: "one"}).Worker.Epoch}
}

func (d *driver) job() *Job { return d.machine.Job("a") }

// planned returns a stage, after it has planned all that can run.
func (d *driver) planned(stage int) *Stage {
	d.t.Helper()
	for j := d.job(); j.NextAction == ActionPlan; j = d.job() {
		d.apply(Planner.Next(j, j.Submitted))
	}
	s := d.job().Stages[stage]
	if s.Len() == 0 {
		d.t.Fatalf("stage %d has no tasks", stage)
	}
	return s
}

// attempt returns an attempt of a task that can win.
func (d *driver) attempt(stage, task int) AttemptID {
	d.t.Helper()
	return AttemptID{Job: "a", Stage: stage, Task: task, StageAttempt: d.planned(stage).Task(task).StageAttempt}
}

// orders returns what an attempt of a stage's first task is told.
func (d *driver) orders(stage int) *plan.Orders {
	d.t.Helper()
	task := d.planned(stage).Task(0).Task
	return d.job().Order(task).Orders
}

// commit commits a task, which has quarantined the records.
func (d *driver) commit(stage, task int, records ...string) AttemptID {
	d.t.Helper()
	c := d.commitOf(stage, task, records...)
	d.apply(c)
	return c.Attempt
}

func (d *driver) commitOf(stage, task int, records ...string) Commit {
	d.t.Helper()
	id := d.attempt(stage, task)
	result := fittingResult(d.job(), id, nil)
	if len(records) > 0 {
		result.Quarantine = quarantineOf(d.job().Graph, id, records)
	}
	return Commit{Attempt: id, Result: result, Worker: d.worker.Worker, Epoch: d.worker.Epoch}
}

// finish commits all tasks of some stages.
func (d *driver) finish(stages ...int) {
	d.t.Helper()
	for _, stage := range stages {
		for task := range d.planned(stage).Len() {
			d.commit(stage, task)
		}
	}
}

// losePlan gives a new split to the connector that stage 0 reads, also if no attempt is left that could fail.
// TestReplanFences checks that a failure has the same effect.
func (d *driver) losePlan(split string) *Job {
	j, splits := d.job(), []plan.Split{{Opaque: []string{split}}}
	return d.machine.replace(j, j.replaceSplits(j.Stages[0], splits, Failure{}, d.machine.workers))
}
