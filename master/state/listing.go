package state

import (
	"fmt"

	"fletch/internal/base/plan"
)

// Listed performs ActionList: it gives an unlisted job its splits and its plan.
type Listed struct {
	Job string
	plan.Listing
	Plan *plan.Plan // must not change any more
}

func (c Listed) apply(m *Machine) (Outcome, error) { return m.change(c.Job, c.change) }

func (c Listed) change(j *Job) (*Job, error) {
	if err := j.open(); err != nil || !j.Unlisted {
		return j, err
	}
	after := *j
	after.Graph = c.Graph(j.Graph)
	if err := after.adopt(c.Splits, c.Plan); err != nil {
		return j, err
	}
	return &after, nil
}

// adopt gives a new snapshot its splits and its plan.
func (j *Job) adopt(splits map[int][]plan.Split, p *plan.Plan) error {
	if p == nil {
		return fmt.Errorf("job %s has no plan", j.ID)
	}
	if err := p.Check(j.Graph); err != nil {
		return err
	}
	j.Unlisted, j.splits, j.RulesID, j.Notes = false, splits, p.RulesID, p.Notes
	for _, s := range p.Stages {
		j.Stages = append(j.Stages, &Stage{Spec: s})
	}
	j.begin(p.Loops)
	return nil
}
