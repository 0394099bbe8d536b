package replica

import (
	"fmt"
	"math"
	"time"

	"fletch/api"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/master/state"
)

// commandOf returns the message for a command. It replaces invalid UTF-8 in texts.
func commandOf(c state.Command) (*api.LogCommand, error) {
	switch c := c.(type) {
	case state.Submit:
		return submitMessage(&c), nil
	case state.Plan:
		plan := &api.LogCommand_Plan{Job: api.Text(c.Job), Turn: c.Turn}
		for i := range c.Tasks {
			plan.Tasks = append(plan.Tasks, api.TaskOf(&c.Tasks[i]))
		}
		for _, stage := range c.Skip {
			plan.Skip = append(plan.Skip, narrow(stage))
		}
		return &api.LogCommand{Command: &api.LogCommand_Plan_{Plan: plan}, AtUnixNanos: nanos(c.At)}, nil
	case state.Commit:
		commit := &api.LogCommand_Commit{
			Attempt: attemptOf(c.Attempt), Result: api.ResultOf(&c.Result), Worker: api.Text(c.Worker), Epoch: c.Epoch,
			OrderedUnixNanos: nanos(c.Ordered),
		}
		return &api.LogCommand{Command: &api.LogCommand_Commit_{Commit: commit}, AtUnixNanos: nanos(c.At)}, nil
	case state.Fail:
		fail := &api.LogCommand_Fail{
			Attempt: attemptOf(c.Attempt), Class: uint32(c.Class), Message: api.Text(c.Message), Worker: api.Text(c.Worker), Epoch: c.Epoch,
			OrderedUnixNanos: nanos(c.Ordered), Running: runningOf(c.Running), Damaged: c.Damaged,
		}
		for _, lost := range c.Lost {
			fail.Lost = append(fail.Lost, attemptOf(lost))
		}
		return &api.LogCommand{Command: &api.LogCommand_Fail_{Fail: fail}, AtUnixNanos: nanos(c.At)}, nil
	case state.Publish:
		publish := &api.LogCommand_Publish{Job: api.Text(c.Job)}
		return &api.LogCommand{Command: &api.LogCommand_Publish_{Publish: publish}, AtUnixNanos: nanos(c.At)}, nil
	case state.Published:
		published := &api.LogCommand_Published{Job: api.Text(c.Job)}
		return &api.LogCommand{Command: &api.LogCommand_Published_{Published: published}, AtUnixNanos: nanos(c.At)}, nil
	case state.Abort:
		abort := &api.LogCommand_Abort{Job: api.Text(c.Job), Class: uint32(c.Class), Message: api.Text(c.Message)}
		return &api.LogCommand{Command: &api.LogCommand_Abort_{Abort: abort}, AtUnixNanos: nanos(c.At)}, nil
	case state.Cancel:
		cancel := &api.LogCommand_Cancel{Job: api.Text(c.Job), Reason: api.Text(c.Reason), User: api.Text(c.User), Running: runningOf(c.Running)}
		return &api.LogCommand{Command: &api.LogCommand_Cancel_{Cancel: cancel}, AtUnixNanos: nanos(c.At)}, nil
	case state.Register:
		register := &api.LogCommand_Register{
			Worker: api.Text(c.Worker), Incarnation: api.Text(c.Incarnation), Address: api.Text(c.Address),
		}
		return &api.LogCommand{Command: &api.LogCommand_Register_{Register: register}, AtUnixNanos: nanos(c.At)}, nil
	case state.Lose:
		lose := &api.LogCommand_Lose{Worker: api.Text(c.Worker), Epoch: c.Epoch, Reason: api.Text(c.Reason), Running: runningOf(c.Running)}
		return &api.LogCommand{Command: &api.LogCommand_Lose_{Lose: lose}, AtUnixNanos: nanos(c.At)}, nil
	case state.Note:
		note := &api.LogCommand_Note{Job: api.Text(c.Job), Text: api.Text(c.Text)}
		return &api.LogCommand{Command: &api.LogCommand_Note_{Note: note}, AtUnixNanos: nanos(c.At)}, nil
	case state.Cleaned:
		return &api.LogCommand{Command: &api.LogCommand_Note_{Note: &api.LogCommand_Note{Cleaned: api.Text(c.Job)}}}, nil
	case state.Raise:
		return &api.LogCommand{Command: &api.LogCommand_Note_{Note: &api.LogCommand_Note{Version: c.Version}}}, nil
	case state.Listed:
		listed := &api.LogCommand_Listed{Job: api.Text(c.Job), Listing: api.ListingOf(c.Listing)}
		return &api.LogCommand{Command: &api.LogCommand_Listed_{Listed: listed}}, nil
	case state.Replan:
		splits := api.SplitsOf(map[int][]plan.Split{c.Source: c.Splits})[0]
		replan := &api.LogCommand_Replan{Job: api.Text(c.Job), Splits: splits, Number: narrow(c.Number), Reason: api.Text(c.Reason)}
		return &api.LogCommand{Command: &api.LogCommand_Replan_{Replan: replan}, AtUnixNanos: nanos(c.At)}, nil
	case state.Move:
		return moveMessage(&c), nil
	case state.Reseal:
		return &api.LogCommand{Command: &api.LogCommand_Reseal_{Reseal: &api.LogCommand_Reseal{Job: api.Text(c.Job), Sealed: c.Sealed}}}, nil
	case state.Recover:
		return recoverMessage(&c)
	case state.Expire:
		expire := &api.LogCommand_Expire{Job: api.Text(c.Job), Running: runningOf(c.Running)}
		return &api.LogCommand{Command: &api.LogCommand_Expire_{Expire: expire}, AtUnixNanos: nanos(c.At)}, nil
	case state.AddToken:
		return &api.LogCommand{Command: &api.LogCommand_AddToken{AddToken: tokenMessage(c.Token)}, AtUnixNanos: nanos(c.At)}, nil
	case state.RevokeToken:
		revoke := &api.LogCommand_RevokeToken{Id: api.Text(c.ID), User: api.Text(c.User)}
		return &api.LogCommand{Command: &api.LogCommand_RevokeToken_{RevokeToken: revoke}, AtUnixNanos: nanos(c.At)}, nil
	case state.Audit:
		audit := &api.LogCommand_Audit{User: api.Text(c.User), Action: api.Text(c.Action), Subject: api.Text(c.Subject)}
		return &api.LogCommand{Command: &api.LogCommand_Audit_{Audit: audit}, AtUnixNanos: nanos(c.At)}, nil
	}
	return nil, fmt.Errorf("a command of type %T can't be replicated", c)
}

// submitMessage returns the message for a submission, of the oldest kind that has all of it.
func submitMessage(c *state.Submit) *api.LogCommand {
	submit := &api.LogCommand_Submit{
		Id: api.Text(c.ID), Graph: api.GraphOf(c.Graph), Splits: api.SplitsOf(c.Splits), Settings: settingsOf(c.Settings),
		Plugin: api.Text(c.Code.Plugin), Args: bytesOf(c.Args), User: api.Text(c.User),
		Program: api.Text(c.Code.Program), Protocol: c.Code.Protocol,
	}
	m := &api.LogCommand{Command: &api.LogCommand_Submit_{Submit: submit}, AtUnixNanos: nanos(c.At)}
	switch {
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

// stateCommand returns the command in a message.
func stateCommand(m *api.LogCommand) (state.Command, error) {
	at := timeOf(m.GetAtUnixNanos())
	switch c := m.GetCommand().(type) {
	case *api.LogCommand_Submit_:
		return submit(c.Submit, at, false)
	case *api.LogCommand_SubmitWithProgram:
		return submit(c.SubmitWithProgram, at, false)
	case *api.LogCommand_SubmitWithLookups:
		return submit(c.SubmitWithLookups, at, true)
	case *api.LogCommand_SubmitWithFilters:
		return submit(c.SubmitWithFilters, at, true)
	case *api.LogCommand_SubmitWithProtocol:
		return submit(c.SubmitWithProtocol, at, c.SubmitWithProtocol.GetLookups())
	case *api.LogCommand_Plan_:
		tasks := make([]plan.Task, len(c.Plan.GetTasks()))
		for i, t := range c.Plan.GetTasks() {
			task, err := t.Plan()
			if err != nil {
				return nil, err
			}
			tasks[i] = *task
		}
		var skip []int
		for _, stage := range c.Plan.GetSkip() {
			skip = append(skip, int(stage))
		}
		return state.Plan{Job: c.Plan.GetJob(), Tasks: tasks, Skip: skip, Turn: c.Plan.GetTurn(), At: at}, nil
	case *api.LogCommand_Commit_:
		result, err := c.Commit.GetResult().Plan()
		if err != nil {
			return nil, err
		}
		return state.Commit{
			Attempt: attempt(c.Commit.GetAttempt()), Result: *result, Worker: c.Commit.GetWorker(), Epoch: c.Commit.GetEpoch(), At: at,
			Ordered: timeOf(c.Commit.GetOrderedUnixNanos()),
		}, nil
	case *api.LogCommand_Fail_:
		class, err := classOf(c.Fail.GetClass())
		fail := state.Fail{
			Attempt: attempt(c.Fail.GetAttempt()), Class: class, Message: c.Fail.GetMessage(), Worker: c.Fail.GetWorker(), Epoch: c.Fail.GetEpoch(), At: at,
			Ordered: timeOf(c.Fail.GetOrderedUnixNanos()), Running: running(c.Fail.GetRunning()), Damaged: c.Fail.GetDamaged(),
		}
		for _, lost := range c.Fail.GetLost() {
			fail.Lost = append(fail.Lost, attempt(lost))
		}
		return fail, err
	case *api.LogCommand_Publish_:
		return state.Publish{Job: c.Publish.GetJob(), At: at}, nil
	case *api.LogCommand_Published_:
		return state.Published{Job: c.Published.GetJob(), At: at}, nil
	case *api.LogCommand_Abort_:
		class, err := classOf(c.Abort.GetClass())
		return state.Abort{Job: c.Abort.GetJob(), Class: class, Message: c.Abort.GetMessage(), At: at}, err
	case *api.LogCommand_Cancel_:
		return state.Cancel{Job: c.Cancel.GetJob(), Reason: c.Cancel.GetReason(), User: c.Cancel.GetUser(), At: at, Running: running(c.Cancel.GetRunning())}, nil
	case *api.LogCommand_Register_:
		r := c.Register
		return state.Register{Worker: r.GetWorker(), Incarnation: r.GetIncarnation(), Address: r.GetAddress(), At: at}, nil
	case *api.LogCommand_Lose_:
		return state.Lose{Worker: c.Lose.GetWorker(), Epoch: c.Lose.GetEpoch(), Reason: c.Lose.GetReason(), At: at, Running: running(c.Lose.GetRunning())}, nil
	case *api.LogCommand_Note_:
		return noted(c.Note, at), nil
	case *api.LogCommand_Listed_:
		listing, err := c.Listed.GetListing().Plan()
		return state.Listed{Job: c.Listed.GetJob(), Listing: listing}, err
	case *api.LogCommand_Replan_:
		r, source := c.Replan, int(c.Replan.GetSplits().GetNode())
		splits, err := api.PlanSplits([]*api.NodeSplits{r.GetSplits()})
		return state.Replan{Job: r.GetJob(), Source: source, Number: int(r.GetNumber()), Splits: splits[source], Reason: r.GetReason(), At: at}, err
	case *api.LogCommand_Move_:
		return move(c.Move), nil
	case *api.LogCommand_Reseal_:
		return state.Reseal{Job: c.Reseal.GetJob(), Sealed: c.Reseal.GetSealed()}, nil
	case *api.LogCommand_Recover_:
		return recoverCommand(c.Recover, at)
	case *api.LogCommand_Expire_:
		return state.Expire{Job: c.Expire.GetJob(), At: at, Running: running(c.Expire.GetRunning())}, nil
	case *api.LogCommand_AddToken:
		return state.AddToken{Token: tokenOf(c.AddToken), At: at}, nil
	case *api.LogCommand_RevokeToken_:
		return state.RevokeToken{ID: c.RevokeToken.GetId(), User: c.RevokeToken.GetUser(), At: at}, nil
	case *api.LogCommand_Audit_:
		return state.Audit{User: c.Audit.GetUser(), Action: c.Audit.GetAction(), Subject: c.Audit.GetSubject(), At: at}, nil
	}
	return nil, errUnknownKind
}

func moveMessage(c *state.Move) *api.LogCommand {
	m := &api.LogCommand_Move{Job: api.Text(c.Job), From: holderOf(c.From), To: holderOf(c.To)}
	for _, id := range c.Attempts {
		m.Attempts = append(m.Attempts, attemptOf(id))
	}
	return &api.LogCommand{Command: &api.LogCommand_Move_{Move: m}}
}

func move(m *api.LogCommand_Move) state.Move {
	c := state.Move{Job: m.GetJob(), From: holder(m.GetFrom()), To: holder(m.GetTo())}
	for _, id := range m.GetAttempts() {
		c.Attempts = append(c.Attempts, attempt(id))
	}
	return c
}

// noted returns the command that a note carries.
func noted(m *api.LogCommand_Note, at time.Time) state.Command {
	switch {
	case m.GetCleaned() != "":
		return state.Cleaned{Job: m.GetCleaned()}
	case m.GetVersion() > 0:
		return state.Raise{Version: m.GetVersion()}
	}
	return state.Note{Job: m.GetJob(), Text: m.GetText(), At: at}
}

func submit(m *api.LogCommand_Submit, at time.Time, lookups bool) (state.Command, error) {
	graph, err := m.GetGraph().Plan()
	if err != nil {
		return nil, err
	}
	splits, err := api.PlanSplits(m.GetSplits())
	if err != nil {
		return nil, err
	}
	return state.Submit{
		ID: m.GetId(), Graph: graph, Splits: splits, Unlisted: m.GetUnlisted(), Settings: settings(m.GetSettings()), Code: codeOf(m),
		Args: textsOf(m.GetArgs()), User: m.GetUser(), At: at, Lookups: lookups, Environment: environment(m.GetEnvironment()),
	}, nil
}

func environmentOf(e *state.Environment) *api.ReplicatedEnvironment {
	if e.IsZero() {
		return nil
	}
	return &api.ReplicatedEnvironment{Variables: bytesOf(e.Variables), Sealed: e.Sealed, Files: api.Text(e.Files)}
}

func environment(m *api.ReplicatedEnvironment) state.Environment {
	return state.Environment{Variables: textsOf(m.GetVariables()), Sealed: m.GetSealed(), Files: m.GetFiles()}
}

// codeOf reads what names a job's code, in a command or in a snapshot.
func codeOf(m interface {
	GetPlugin() string
	GetProgram() string
	GetProtocol() uint32
}) state.Code {
	return state.Code{Plugin: m.GetPlugin(), Program: m.GetProgram(), Protocol: m.GetProtocol()}
}

func classOf(n uint32) (fault.Class, error) {
	if n > uint32(fault.Permanent) {
		return 0, fmt.Errorf("failure class %d: %w", n, errUnknownKind)
	}
	return fault.Class(n), nil
}

func attemptOf(a state.AttemptID) *api.ReplicatedAttempt {
	return &api.ReplicatedAttempt{
		Job: api.Text(a.Job), Stage: narrow(a.Stage), StageAttempt: narrow(a.StageAttempt), Task: narrow(a.Task), Term: a.Term, Number: a.Number,
	}
}

func attempt(m *api.ReplicatedAttempt) state.AttemptID {
	return state.AttemptID{
		Job: m.GetJob(), Stage: int(m.GetStage()), StageAttempt: int(m.GetStageAttempt()), Task: int(m.GetTask()), Term: m.GetTerm(), Number: m.GetNumber(),
	}
}

func runningOf(all []state.Ordered) (out []*api.LogCommand_Ordered) {
	for _, o := range all {
		out = append(out, &api.LogCommand_Ordered{
			Attempt: attemptOf(o.Attempt), AtUnixNanos: nanos(o.At), Worker: api.Text(o.Worker), Rows: o.Rows, Bytes: o.Bytes, Calls: api.CallCountsOf(o.Calls),
		})
	}
	return out
}

func running(all []*api.LogCommand_Ordered) (out []state.Ordered) {
	for _, m := range all {
		out = append(out, state.Ordered{
			Attempt: attempt(m.GetAttempt()), At: timeOf(m.GetAtUnixNanos()), Worker: m.GetWorker(), Rows: m.GetRows(), Bytes: m.GetBytes(), Calls: m.GetCalls().Plan(),
		})
	}
	return out
}

func settingsOf(s state.Settings) *api.ReplicatedSettings {
	return &api.ReplicatedSettings{
		Partitions: narrow(s.Partitions), MaxRetryable: narrow(s.MaxRetryable), MaxUser: narrow(s.MaxUser), MaxLost: narrow(s.MaxLost),
		MaxLineBytes: s.MaxLineBytes, DeadlineNanos: int64(s.Deadline), SingleAttempts: s.SingleAttempts,
		MaxFailedRecords: narrow(s.MaxFailedRecords), Profile: s.Profile, Priority: narrow(s.Priority),
	}
}

func settings(m *api.ReplicatedSettings) state.Settings {
	return state.Settings{
		Partitions: int(m.GetPartitions()), MaxRetryable: int(m.GetMaxRetryable()), MaxUser: int(m.GetMaxUser()), MaxLost: int(m.GetMaxLost()),
		MaxLineBytes: m.GetMaxLineBytes(), Deadline: time.Duration(m.GetDeadlineNanos()), SingleAttempts: m.GetSingleAttempts(),
		MaxFailedRecords: int(m.GetMaxFailedRecords()), Profile: m.GetProfile(), Priority: int(m.GetPriority()),
	}
}

// bytesOf returns command-line arguments as bytes, because they may not be valid UTF-8.
func bytesOf(texts []string) [][]byte {
	var out [][]byte
	for _, t := range texts {
		out = append(out, []byte(t))
	}
	return out
}

func textsOf(list [][]byte) []string {
	var out []string
	for _, b := range list {
		out = append(out, string(b))
	}
	return out
}

// narrow converts an int for a message. If it does not fit, narrow returns -1, which is never a valid index.
func narrow(n int) int32 {
	if n < math.MinInt32 || n > math.MaxInt32 {
		return -1
	}
	return int32(n)
}

// nanos returns a time in nanoseconds since 1970, or zero for the zero time.
func nanos(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixNano()
}

func timeOf(nanos int64) time.Time {
	if nanos == 0 {
		return time.Time{}
	}
	return time.Unix(0, nanos).UTC()
}
