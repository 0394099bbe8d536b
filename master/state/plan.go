package state

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Plan performs ActionPlan: it gives stages their tasks, and skips others.
type Plan struct {
	Job       string
	Divisions []plan.Division
	Skip      []int
	// FirstAttempts is Job.FirstAttempts of the snapshot that was planned. The command is refused if the job's stages have been planned anew since.
	FirstAttempts int64
	At            time.Time
}

func (c Plan) apply(m *Machine) (Outcome, error) {
	return m.change(c.Job, func(j *Job) (*Job, error) { return c.change(j, m.workers) })
}

func (c Plan) change(j *Job, ws workers) (*Job, error) {
	if err := j.open(); err != nil {
		return j, err
	}
	if c.FirstAttempts != j.FirstAttempts() {
		return j, fault.WithClass(fault.Fenced, fmt.Errorf("job %s is in another round", j.ID))
	}
	after := j
	for _, id := range c.Skip {
		s, err := after.checkSkip(id)
		if err != nil {
			return j, err
		}
		if !s.Skipped {
			skipped := *s
			skipped.Skipped = true
			after = after.with(&skipped)
		}
	}
	for i := range c.Divisions {
		tasks, err := j.tasksOf(&c.Divisions[i])
		if err == nil {
			after, err = after.addTasks(tasks, c.Divisions[i].Skew, c.At)
		}
		if err != nil {
			return j, err
		}
	}
	if after.Status == Waiting && !after.Unlisted && !slices.ContainsFunc(after.Stages, func(s *Stage) bool { return !s.Skipped }) {
		idle := *after
		idle.Status, idle.Started, idle.NextAction = Running, c.At, ActionCommit
		return &idle, nil
	}
	if after != j && len(c.Skip) > 0 { // a skipped stage may complete a round
		after = after.nextRounds(ws, c.At)
	}
	return after, nil
}

// checkSkip returns a stage that can be skipped or already is.
func (j *Job) checkSkip(id int) (*Stage, error) {
	if id < 0 || id >= len(j.Stages) {
		return nil, fmt.Errorf("plan of job %s: it has no stage %d", j.ID, id)
	}
	s := j.Stages[id]
	switch {
	case s.Len() > 0:
		return nil, fault.WithClass(fault.Fenced, fmt.Errorf("stage %d is planned already, with tasks", id))
	case len(s.If) == 0:
		return nil, fmt.Errorf("plan of job %s: stage %d can't be skipped, as no other stage does its work", j.ID, id)
	case !j.Runnable(id):
		return nil, fmt.Errorf("plan of job %s: it is too early to tell whether stage %d is needed", j.ID, id)
	}
	return s, nil
}

// tasksOf returns the tasks of a division. They read the job's current splits, even if their source has been planned again meanwhile.
func (j *Job) tasksOf(d *plan.Division) ([]plan.Task, error) {
	if d.Stage < 0 || d.Stage >= len(j.Stages) {
		return nil, fmt.Errorf("plan of job %s: it has no stage %d", j.ID, d.Stage)
	}
	s := j.Stages[d.Stage]
	tasks, err := d.Tasks(&s.Spec, j.splits[s.Root])
	if err != nil {
		return nil, fmt.Errorf("plan of job %s: %w", j.ID, err)
	}
	return tasks, nil
}

// checkPlan returns the stage that the tasks belong to. It fails if the stage can't have these tasks.
func (j *Job) checkPlan(tasks []plan.Task) (*Stage, error) {
	id := tasks[0].Stage
	s := j.Stages[id]
	if s.Skipped {
		return nil, fault.WithClass(fault.Fenced, fmt.Errorf("stage %d is skipped", id))
	}
	if s.Len() > 0 {
		return s, s.samePlan(tasks)
	}
	if !j.Runnable(id) {
		return nil, fmt.Errorf("plan of job %s: what stage %d reads is not complete", j.ID, id)
	}
	if tasks[0].FiltersJoin && s.Filter == nil {
		return nil, fmt.Errorf("plan of job %s: stage %d has no filter for a join", j.ID, id)
	}
	return s, nil
}

// samePlan returns an error unless the stage already has exactly these tasks.
func (s *Stage) samePlan(tasks []plan.Task) error {
	same := len(tasks) == s.Len()
	for i := 0; same && i < len(tasks); i++ {
		have, want := tasks[i], s.Task(i).Task
		same = sameSplit(have.Split, want.Split) && slices.Equal(plan.Runs(&have), plan.Runs(&want)) && plan.StripeOf(&have) == plan.StripeOf(&want)
		have.Split, have.Coalesced = want.Split, want.Coalesced
		same = same && have == want
	}
	if !same {
		return fault.WithClass(fault.Fenced, fmt.Errorf("stage %d is planned already, with other tasks", s.ID))
	}
	return nil
}

// shareSplit makes a source's task refer to the job's own split if they are equal.
func shareSplit(t plan.Task, splits []plan.Split) plan.Task {
	if t.Split != nil && t.Index < len(splits) && sameSplit(t.Split, &splits[t.Index]) {
		t.Split = &splits[t.Index]
	}
	return t
}

// sameSplit compares two splits, either of which may be nil.
func sameSplit(a, b *plan.Split) bool {
	if a == nil || b == nil || a == b {
		return a == b
	}
	return a.First == b.First && a.Count == b.Count && a.Bytes == b.Bytes && slices.Equal(a.Files, b.Files) && slices.Equal(a.Opaque, b.Opaque)
}

// addTasks adds the tasks of one stage, unless it has them already.
func (j *Job) addTasks(tasks []plan.Task, skew *plan.Skew, at time.Time) (*Job, error) {
	s, err := j.checkPlan(tasks)
	if err != nil || s.Len() > 0 {
		return j, err
	}
	planned := *s
	planned.Started, planned.Skew = at, skew
	splits := j.splits[s.Root]
	var cutOff []string
	if s.Loop != 0 {
		cutOff = j.loop(s.Loop).CutOff
	}
	planned.tasks = newTree(len(tasks), func(i int) *Task {
		return &Task{Task: shareSplit(tasks[i], splits), StageAttempt: s.FirstAttempt, CutOff: cutOff}
	})
	after := j.with(&planned)
	if after.Status == Waiting {
		after.Status, after.Started = Running, at
	}
	return after, nil
}
