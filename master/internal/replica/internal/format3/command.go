package format3

import (
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// The fields of old commands.
var (
	// Each version that added something to jobs submitted them with a new kind, at which earlier masters stopped.
	submitsWithoutPlan = []protowire.Number{14, 16, 19, 20}
	submitsWithPlan    = []protowire.Number{26, 28, 29}
)

const (
	commandReplan = 23 // new splits for a job without a plan
	planTasks     = 2  // the tasks of such a job
	noteCleaned   = 3
	noteUsed      = 9
)

// Command returns today's command for an old one, which it may change. It returns nil if there is nothing to apply.
// The results of all earlier calls must have been applied to the machine.
func (r *Reader) Command(m *api.LogCommand, machine *state.Machine) (*api.LogCommand, error) {
	if m.GetSubmit() != nil {
		return r.submitWithoutPlan(m.GetSubmit(), m.GetAtUnixNanos(), machine)
	}
	submit := new(api.LogCommand_Submit)
	if has, err := decodeOld(m, submit, submitsWithoutPlan...); err != nil {
		return nil, err
	} else if has {
		return r.submitWithoutPlan(submit, m.GetAtUnixNanos(), machine)
	}
	if has, err := decodeOld(m, submit, submitsWithPlan...); err != nil {
		return nil, err
	} else if has {
		r.restoreGraph(submit.GetId(), submit.GetGraph())
		submit.Args = maskArgs(submit.GetArgs())
		m.Command = &api.LogCommand_Submit_{Submit: submit}
	}
	isReplan := len(oldField(m, commandReplan)) > 0
	if isReplan || m.GetLose() != nil {
		for _, j := range r.jobs {
			j.mayHaveLostWork = true
		}
	}
	if isReplan {
		return nil, nil
	}
	if err := restoreFields(m); err != nil {
		return nil, err
	}
	if j := r.byID[jobOf(m)]; j != nil {
		return j.apply(m, machine)
	}
	restoreResult(m.GetCommit().GetResult())
	return m, nil
}

func (r *Reader) submitWithoutPlan(
	m *api.LogCommand_Submit, at int64, machine *state.Machine,
) (*api.LogCommand, error) {
	if r.byID[m.GetId()] != nil || machine.Job(m.GetId()) != nil {
		return nil, nil // it was sent again
	}
	r.restoreGraph(m.GetId(), m.GetGraph())
	j, err := submitted(m, at)
	if err != nil {
		return nil, err
	}
	r.add(j)
	return audit(m.GetUser(), "submit", m.GetId(), at), nil
}

// audit returns the command for the entry that a user's request adds to the audit log, or nil.
func audit(user, action, job string, at int64) *api.LogCommand {
	if user == "" {
		return nil
	}
	entry := &api.LogCommand_Audit{User: user, Action: action, Subject: job}
	return &api.LogCommand{Command: &api.LogCommand_Audit_{Audit: entry}, AtUnixNanos: at}
}

// restoreFields sets what a command says only in its text, and unwraps the commands that travelled in notes. A note
// with the cluster's version remains a note without a job, which changes nothing.
func restoreFields(m *api.LogCommand) error {
	switch c := m.GetCommand().(type) {
	case *api.LogCommand_Abort_:
		c.Abort.Ending = endingOf(c.Abort.GetEnding(), c.Abort.GetClass(), c.Abort.GetMessage())
	case *api.LogCommand_Lose_:
		c.Lose.Drained = c.Lose.GetDrained() || strings.HasPrefix(c.Lose.GetReason(), "it has left")
	case *api.LogCommand_Note_:
		if jobs := oldField(c.Note, noteCleaned); len(jobs) > 0 {
			m.Command = &api.LogCommand_Cleaned_{Cleaned: &api.LogCommand_Cleaned{Job: string(jobs[0])}}
		}
		used := new(api.LogCommand_Used)
		has, err := decodeOld(c.Note, used, noteUsed)
		if has {
			m.Command = &api.LogCommand_Used_{Used: used}
		}
		return err
	}
	return nil
}

// jobOf returns the job that a command is about, or "".
func jobOf(m *api.LogCommand) string {
	commands := []interface{ GetJob() string }{
		m.GetListed(), m.GetPlan(), m.GetCommit().GetAttempt(), m.GetFail().GetAttempt(), m.GetPublish(),
		m.GetPublished(), m.GetUsed(), m.GetAbort(), m.GetCancel(), m.GetExpire(), m.GetCleaned(), m.GetNote(),
		m.GetMove(), m.GetReseal(),
	}
	for _, c := range commands {
		if c.GetJob() != "" {
			return c.GetJob()
		}
	}
	return m.GetSubmit().GetId()
}
