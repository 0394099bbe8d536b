package state

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/plan"
)

// Listed performs StepList: it gives an unlisted job its splits and its plan.
type Listed struct {
	Job string
	plan.Listing
	Plan *plan.Plan // nil for a legacy job; must not change any more
}

func (c Listed) apply(m *Machine) (Outcome, error) { return m.change(c.Job, c.change) }

func (c Listed) change(j *Job) (*Job, error) {
	if err := j.open(); err != nil || !j.Unlisted {
		return j, err
	}
	after := *j
	after.Graph = c.Graph(j.Graph)
	if err := after.adopt(c.Splits, c.Plan, j.legacyLookups()); err != nil {
		return j, err
	}
	return &after, nil
}

// adopt gives a new snapshot its splits and its plan. Lookups is Submit.Lookups.
func (j *Job) adopt(splits map[int][]plan.Split, p *plan.Plan, lookups bool) (err error) {
	switch {
	case j.Legacy:
		p, err = j.legacyPlan(splits, lookups)
	case p == nil:
		err = fmt.Errorf("job %s has no plan", j.ID)
	default:
		err = p.Check(j.Graph)
	}
	if err != nil {
		return err
	}
	j.Unlisted, j.splits, j.RulesID, j.Notes = false, splits, p.RulesID, p.Notes
	for _, s := range p.Stages {
		j.Stages = append(j.Stages, &Stage{Spec: s})
	}
	j.begin(p.Loops)
	return nil
}

// MaxReplans is how often the sources of a job may be planned again.
const MaxReplans = 10

// Replan replaces the splits of a connector's source, whose plan is lost. Every task that reads the source, directly or not, restarts, so no
// attempt that has read the old plan can win. The stages keep their tasks.
type Replan struct {
	Job    string
	Source int // node
	// Number is Job.Replans of the snapshot in which the plan was found lost. The command is refused if the job has another one.
	Number int
	Splits []plan.Split // one for each task; any number for a legacy job
	Reason string
	At     time.Time
}

func (c Replan) apply(m *Machine) (Outcome, error) {
	return m.change(c.Job, func(j *Job) (*Job, error) { return c.change(j, m.workers) })
}

func (c Replan) change(j *Job, ws workers) (*Job, error) {
	switch err := j.open(); {
	case err != nil:
		return j, err
	case c.Number != j.Replans:
		return j, fault.WithClass(fault.Fenced, fmt.Errorf("a source of job %s was planned again meanwhile", j.ID))
	case len(j.splits[c.Source]) == 0 || j.connector(c.Source) == "":
		return j, fmt.Errorf("operator %d of job %s is not a connector's source", c.Source, j.ID)
	case j.Legacy:
		c.Splits = j.legacySplits(&c)
	case len(c.Splits) != len(j.splits[c.Source]):
		return j, fmt.Errorf("operator %d of job %s has %d tasks, and gets %d splits", c.Source, j.ID, len(j.splits[c.Source]), len(c.Splits))
	}
	why := Failure{Class: fault.Permanent, Message: cut(c.Reason, maxMessage), At: c.At}
	if j.Replans == MaxReplans {
		why.Message = fmt.Sprintf("the job's sources were planned again %d times, and once more: %s", MaxReplans, why.Message)
		return j.end(Failed, &why, c.At), nil
	}
	after := *j
	after.Replans++
	after.splits = maps.Clone(j.splits)
	after.splits[c.Source] = c.Splits
	l := newLoss(&after, ws, why)
	for _, s := range j.Stages {
		if s.Root == c.Source && !l.job.Status.Ended() {
			l.restart(s.ID)
			l.job = l.job.resplit(s.ID)
			l.restartReaders(s.ID)
		}
	}
	l.restoreInvariants(len(j.Stages) - 1)
	return l.job.note(c.At, fmt.Sprintf("%s is planned again, and read from its beginning: %s", j.connector(c.Source), why.Message)), nil
}

// connector returns the name of a connector's source, and "" for any other node.
func (j *Job) connector(source int) string {
	if i := slices.IndexFunc(j.Stages, func(s *Stage) bool { return s.Root == source }); i >= 0 {
		return j.Stages[i].Connector
	}
	return ""
}

// resplit gives the tasks of a source's stage, none of which is committed, the job's current splits.
func (j *Job) resplit(id int) *Job {
	was := j.Stages[id]
	if was.Len() == 0 {
		return j
	}
	stage := *was
	stage.tasks = newTree(was.Len(), func(i int) *Task {
		t := *was.Task(i)
		t.Split = &j.splits[was.Root][i]
		return &t
	})
	return j.with(&stage)
}
