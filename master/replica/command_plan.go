package replica

import (
	"time"

	"fletch/api"
	"fletch/master/state"
)

// submitMessage returns the message for a submission. That of a legacy job is of the oldest kind that has all of it.
func submitMessage(c *state.Submit) *api.LogCommand {
	submit := &api.LogCommand_Submit{
		Id: api.Text(c.ID), Graph: api.GraphOf(c.Graph), Splits: api.SplitsOf(c.Splits), Settings: settingsOf(c.Settings),
		Plugin: api.Text(c.Code.Plugin), Args: api.BytesOf(c.Args), User: api.Text(c.User),
		Program: api.Text(c.Code.Program), Protocol: c.Code.Protocol,
	}
	m := &api.LogCommand{Command: &api.LogCommand_Submit_{Submit: submit}, AtUnixNanos: nanos(c.At)}
	switch {
	case !c.Legacy:
		submit.Plan, submit.Environment, submit.Unlisted = api.JobPlanOf(c.Plan), environmentOf(&c.Environment), c.Unlisted
		m.Command = &api.LogCommand_SubmitWithPlan{SubmitWithPlan: submit}
	case c.Code.Protocol > api.BaseProtocol || c.Unlisted:
		submit.Lookups, submit.Environment, submit.Unlisted = c.Lookups, environmentOf(&c.Environment), c.Unlisted
		m.Command = &api.LogCommand_SubmitWithProtocol{SubmitWithProtocol: submit}
	case c.Lookups && (c.Graph.Filters() || c.Graph.HasOptional()):
		m.Command = &api.LogCommand_SubmitWithFilters{SubmitWithFilters: submit}
	case c.Lookups:
		m.Command = &api.LogCommand_SubmitWithLookups{SubmitWithLookups: submit}
	case c.Code.Program != "":
		m.Command = &api.LogCommand_SubmitWithProgram{SubmitWithProgram: submit}
	}
	return m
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

func legacySubmit(m *api.LogCommand_Submit, at time.Time, lookups bool) (state.Submit, error) {
	c, err := submit(m, at)
	c.Legacy, c.Lookups = true, lookups
	return c, err
}

func planMessage(c *state.Plan) *api.LogCommand {
	m := &api.LogCommand_Plan{
		Job: api.Text(c.Job), Turn: c.FirstAttempts,
		Divisions: api.EachAt(c.Divisions, api.DivisionOf), Tasks: api.EachAt(c.Tasks, api.TaskOf), Skip: api.Each(c.Skip, narrow),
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
	for _, t := range m.GetTasks() {
		task, err := t.Plan()
		if err != nil {
			return c, err
		}
		c.Tasks = append(c.Tasks, *task)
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
