package replica

import (
	"time"

	"fletch/api"
	"fletch/internal/plan"
	"fletch/master/state"
)

// Jobs of these protocols have their own kinds of commands and records, at which earlier masters stop.
const (
	protocol2 = 2
	protocol4 = 4
	protocol5 = 5
)

// submitMessage returns the message for a submission.
func submitMessage(c *state.Submit) *api.LogCommand {
	submit := &api.LogCommand_Submit{
		Id: api.Text(c.ID), Graph: api.GraphOf(c.Graph), Splits: api.SplitsOf(c.Splits), Settings: settingsOf(c.Settings),
		Plugin: api.Text(c.Code.Plugin), Args: api.BytesOf(c.Args), User: api.Text(c.User),
		Program: api.Text(c.Code.Program), Protocol: c.Code.Protocol,
	}
	if c.Legacy {
		return legacySubmitMessage(c, submit)
	}
	submit.Plan, submit.Environment, submit.Unlisted = api.JobPlanOf(c.Plan), environmentOf(&c.Environment), c.Unlisted
	if c.Code.Protocol >= protocol5 {
		command := &api.LogCommand_SubmitWithVersion5{SubmitWithVersion5: submit}
		return &api.LogCommand{Command: command, AtUnixNanos: nanos(c.At)}
	}
	if needsVersion4(c.Code, c.Graph) {
		return &api.LogCommand{Command: &api.LogCommand_SubmitWithVersion4{SubmitWithVersion4: submit}, AtUnixNanos: nanos(c.At)}
	}
	return &api.LogCommand{Command: &api.LogCommand_SubmitWithPlan{SubmitWithPlan: submit}, AtUnixNanos: nanos(c.At)}
}

// needsVersion4 reports whether a job's result depends on fields that a master of 1.9 would drop after a rollback. It would
// run a repair as an ordinary run, commit without a manifest, and run the stages of a join's order with the inputs of the declared one.
func needsVersion4(code state.Code, g *plan.Graph) bool {
	return code.Protocol >= protocol4 || plan.OrdersJoins(g)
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
