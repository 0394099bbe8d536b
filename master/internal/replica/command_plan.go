package replica

import (
	"time"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// submitMessage returns the message for a submission.
func submitMessage(c *state.Submit) *api.LogCommand {
	submit := &api.LogCommand_Submit{
		Id: api.Text(c.ID), Graph: api.GraphOf(c.Graph), Splits: api.SplitsOf(c.Splits), Settings: settingsOf(c.Settings),
		Plugin: api.Text(c.Code.Plugin), Args: api.BytesOf(c.Args), User: api.Text(c.User),
		Program: api.Text(c.Code.Program), Protocol: c.Code.Protocol,
		Plan: api.JobPlanOf(c.Plan), Environment: environmentOf(&c.Environment), Unlisted: c.Unlisted,
	}
	return &api.LogCommand{Command: &api.LogCommand_Submit_{Submit: submit}, AtUnixNanos: nanos(c.At)}
}

func submit(m *api.LogCommand_Submit, at time.Time) (c state.Submit, err error) {
	c = state.Submit{
		ID: m.GetId(), Unlisted: m.GetUnlisted(), Settings: settings(m.GetSettings()), Code: codeOf(m),
		Args: api.Strings(m.GetArgs()), User: m.GetUser(), At: at, Environment: environment(m.GetEnvironment()),
	}
	if c.Graph, err = m.GetGraph().Plan(); err != nil {
		return c, err
	}
	if c.Splits, err = api.PlanSplits(m.GetSplits()); err != nil {
		return c, err
	}
	c.Plan, err = m.GetPlan().Plan()
	return c, err
}

func planMessage(c *state.Plan) *api.LogCommand {
	m := &api.LogCommand_Plan{
		Job: api.Text(c.Job), Turn: c.FirstAttempts,
		Divisions: api.EachAt(c.Divisions, api.DivisionOf), Skip: api.Each(c.Skip, narrow),
	}
	return &api.LogCommand{Command: &api.LogCommand_Plan_{Plan: m}, AtUnixNanos: nanos(c.At)}
}

func planCommand(m *api.LogCommand_Plan, at time.Time) (state.Plan, error) {
	c := state.Plan{Job: m.GetJob(), FirstAttempts: m.GetTurn(), At: at}
	for _, d := range m.GetDivisions() {
		division, err := d.Plan()
		if err != nil {
			return c, err
		}
		c.Divisions = append(c.Divisions, division)
	}
	for _, stage := range m.GetSkip() {
		c.Skip = append(c.Skip, int(stage))
	}
	return c, nil
}

func replanOf(m *api.LogCommand_Fail) (r state.Replan, err error) {
	for _, s := range m.GetSplits() {
		split, err := s.Plan()
		if err != nil {
			return r, err
		}
		r.Splits = append(r.Splits, *split)
	}
	r.Plan, err = m.GetPlan().Plan()
	return r, err
}
