// Masters of version 1.8 and earlier know only the kinds of commands and records without a plan. A job gets the oldest
// kind that has all of it, so that as many releases as possible can read it.

package replica

import (
	"time"

	"fletch/api"
	"fletch/master/state"
)

func legacySubmitMessage(c *state.Submit, submit *api.LogCommand_Submit) *api.LogCommand {
	m := &api.LogCommand{Command: &api.LogCommand_Submit_{Submit: submit}, AtUnixNanos: nanos(c.At)}
	switch {
	case c.Code.Protocol >= protocol2 || c.Unlisted:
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

// legacyJobRecord returns the record of a job that is legacy or has ended.
func legacyJobRecord(j *state.Job, m *api.SnapshotRecord_Job) *api.SnapshotRecord {
	if j.Code.Protocol >= protocol2 && (!j.Status.Ended() || j.Leftovers) || j.Unlisted && !j.Status.Ended() {
		return &api.SnapshotRecord{Record: &api.SnapshotRecord_JobWithProtocol{JobWithProtocol: m}}
	}
	if (j.Graph.Filters() || j.Graph.HasOptional()) && !j.Status.Ended() {
		return &api.SnapshotRecord{Record: &api.SnapshotRecord_JobWithFilters{JobWithFilters: m}}
	}
	if j.Code.Program != "" {
		return &api.SnapshotRecord{Record: &api.SnapshotRecord_JobWithProgram{JobWithProgram: m}}
	}
	return &api.SnapshotRecord{Record: &api.SnapshotRecord_Job_{Job: m}}
}

func legacySubmit(m *api.LogCommand_Submit, at time.Time, lookups bool) (state.Submit, error) {
	c, err := submit(m, at)
	c.Legacy, c.Lookups = true, lookups
	return c, err
}
