package replica

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// commandOf returns the message for a command. It replaces invalid UTF-8 in texts.
func commandOf(c state.Command) (*api.LogCommand, error) {
	switch c := c.(type) {
	case state.Submit:
		return submitMessage(&c), nil
	case state.Plan:
		return planMessage(&c), nil
	case state.Commit:
		commit := &api.LogCommand_Commit{
			Attempt: attemptOf(c.Attempt), Result: api.ResultOf(&c.Result), Worker: api.Text(c.Worker), Epoch: c.Epoch,
			OrderedUnixNanos: nanos(c.Ordered),
		}
		return &api.LogCommand{Command: &api.LogCommand_Commit_{Commit: commit}, AtUnixNanos: nanos(c.At)}, nil
	case state.Fail:
		fail := &api.LogCommand_Fail{
			Attempt: attemptOf(c.Attempt), Class: uint32(c.Class), Message: api.Text(c.Message), Worker: api.Text(c.Worker), Epoch: c.Epoch,
			OrderedUnixNanos: nanos(c.Ordered), Running: runningOf(c.Running), Damaged: c.Damaged, Plan: api.JobPlanOf(c.Replan.Plan),
			Ending: uint32(c.Ending), Counters: api.CountersOf(c.Counters),
			Splits: api.EachAt(c.Replan.Splits, api.SplitOf), Lost: api.Each(c.Lost, attemptOf), ExceededBytes: c.ExceededBytes,
		}
		return &api.LogCommand{Command: &api.LogCommand_Fail_{Fail: fail}, AtUnixNanos: nanos(c.At)}, nil
	case state.Publish:
		publish := &api.LogCommand_Publish{Job: api.Text(c.Job)}
		return &api.LogCommand{Command: &api.LogCommand_Publish_{Publish: publish}, AtUnixNanos: nanos(c.At)}, nil
	case state.Published:
		published := &api.LogCommand_Published{Job: api.Text(c.Job), CpuNanos: int64(c.Usage.CPU), PeakBytes: c.Usage.PeakBytes}
		return &api.LogCommand{Command: &api.LogCommand_Published_{Published: published}, AtUnixNanos: nanos(c.At)}, nil
	case state.Abort:
		abort := &api.LogCommand_Abort{
			Job: api.Text(c.Job), Class: uint32(c.Class), Message: api.Text(c.Message), Ending: uint32(c.Ending),
		}
		return &api.LogCommand{Command: &api.LogCommand_Abort_{Abort: abort}, AtUnixNanos: nanos(c.At)}, nil
	case state.Cancel:
		cancel := &api.LogCommand_Cancel{Job: api.Text(c.Job), Reason: api.Text(c.Reason), User: api.Text(c.User), Running: runningOf(c.Running)}
		cancel.Counters = api.CountersOf(c.Counters)
		return &api.LogCommand{Command: &api.LogCommand_Cancel_{Cancel: cancel}, AtUnixNanos: nanos(c.At)}, nil
	case state.Register:
		register := &api.LogCommand_Register{
			Worker: api.Text(c.Worker), Incarnation: api.Text(c.Incarnation), Address: api.Text(c.Address),
		}
		return &api.LogCommand{Command: &api.LogCommand_Register_{Register: register}, AtUnixNanos: nanos(c.At)}, nil
	case state.Lose:
		lose := &api.LogCommand_Lose{
			Worker: api.Text(c.Worker), Epoch: c.Epoch, Reason: api.Text(c.Reason), Drained: c.Drained,
			Running: runningOf(c.Running),
		}
		return &api.LogCommand{Command: &api.LogCommand_Lose_{Lose: lose}, AtUnixNanos: nanos(c.At)}, nil
	case state.Note:
		note := &api.LogCommand_Note{Job: api.Text(c.Job), Text: api.Text(c.Text), Incident: incidentOf(c.Incident)}
		return &api.LogCommand{Command: &api.LogCommand_Note_{Note: note}, AtUnixNanos: nanos(c.At)}, nil
	case state.Cleaned:
		cleaned := &api.LogCommand_Cleaned{Job: api.Text(c.Job)}
		return &api.LogCommand{Command: &api.LogCommand_Cleaned_{Cleaned: cleaned}}, nil
	case state.Used:
		used := &api.LogCommand_Used{Job: api.Text(c.Job), CpuNanos: int64(c.Usage.CPU), PeakBytes: c.Usage.PeakBytes}
		return &api.LogCommand{Command: &api.LogCommand_Used_{Used: used}}, nil
	case state.Listed:
		listed := &api.LogCommand_Listed{Job: api.Text(c.Job), Listing: api.ListingOf(c.Listing), Plan: api.JobPlanOf(c.Plan)}
		return &api.LogCommand{Command: &api.LogCommand_Listed_{Listed: listed}}, nil
	case state.Move:
		move := &api.LogCommand_Move{Job: api.Text(c.Job), From: holderOf(c.From), To: holderOf(c.To), Attempts: api.Each(c.Attempts, attemptOf)}
		return &api.LogCommand{Command: &api.LogCommand_Move_{Move: move}}, nil
	case state.Reencrypt:
		return &api.LogCommand{Command: &api.LogCommand_Reseal_{Reseal: &api.LogCommand_Reseal{Job: api.Text(c.Job), Sealed: c.Encrypted}}}, nil
	case state.Recover:
		return recoverMessage(&c)
	case state.Expire:
		expire := &api.LogCommand_Expire{Job: api.Text(c.Job), Running: runningOf(c.Running)}
		expire.Counters = api.CountersOf(c.Counters)
		return &api.LogCommand{Command: &api.LogCommand_Expire_{Expire: expire}, AtUnixNanos: nanos(c.At)}, nil
	case state.AddToken:
		return &api.LogCommand{Command: &api.LogCommand_AddToken{AddToken: tokenMessage(c.Token)}, AtUnixNanos: nanos(c.At)}, nil
	case state.RevokeToken:
		revoke := &api.LogCommand_RevokeToken{Id: api.Text(c.ID), User: api.Text(c.User)}
		return &api.LogCommand{Command: &api.LogCommand_RevokeToken_{RevokeToken: revoke}, AtUnixNanos: nanos(c.At)}, nil
	case state.SetQuota:
		set := &api.LogCommand_SetQuota{Quota: QuotaMessage(c.User, c.Settings), Replace: c.Replace, By: api.Text(c.By)}
		return &api.LogCommand{Command: &api.LogCommand_SetQuota_{SetQuota: set}, AtUnixNanos: nanos(c.At)}, nil
	case state.Audit:
		audit := &api.LogCommand_Audit{User: api.Text(c.User), Action: api.Text(c.Action), Subject: api.Text(c.Subject)}
		return &api.LogCommand{Command: &api.LogCommand_Audit_{Audit: audit}, AtUnixNanos: nanos(c.At)}, nil
	}
	return nil, fmt.Errorf("a command of type %T can't be replicated", c)
}

// stateCommand returns the command in a message.
func stateCommand(m *api.LogCommand) (state.Command, error) {
	at := timeOf(m.GetAtUnixNanos())
	switch c := m.GetCommand().(type) {
	case *api.LogCommand_Submit_:
		return submit(c.Submit, at)
	case *api.LogCommand_Plan_:
		return planCommand(c.Plan, at)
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
		replan, unread := replanOf(c.Fail)
		return state.Fail{
			Attempt: attempt(c.Fail.GetAttempt()), Class: class, Message: c.Fail.GetMessage(), Worker: c.Fail.GetWorker(), Epoch: c.Fail.GetEpoch(), At: at,
			Ordered: timeOf(c.Fail.GetOrderedUnixNanos()), Running: running(c.Fail.GetRunning()), Damaged: c.Fail.GetDamaged(), Replan: replan,
			Lost: api.Each(c.Fail.GetLost(), attempt), ExceededBytes: c.Fail.GetExceededBytes(),
			Ending: state.Ending(c.Fail.GetEnding()), Counters: c.Fail.GetCounters(),
		}, cmp.Or(err, unread)
	case *api.LogCommand_Publish_:
		return state.Publish{Job: c.Publish.GetJob(), At: at}, nil
	case *api.LogCommand_Published_:
		usage := state.Usage{CPU: time.Duration(c.Published.GetCpuNanos()), PeakBytes: c.Published.GetPeakBytes()}
		return state.Published{Job: c.Published.GetJob(), At: at, Usage: usage}, nil
	case *api.LogCommand_Abort_:
		class, err := classOf(c.Abort.GetClass())
		return state.Abort{
			Job: c.Abort.GetJob(), Class: class, Message: c.Abort.GetMessage(), At: at,
			Ending: state.Ending(c.Abort.GetEnding()),
		}, err
	case *api.LogCommand_Cancel_:
		return state.Cancel{
			Job: c.Cancel.GetJob(), Reason: c.Cancel.GetReason(), User: c.Cancel.GetUser(), At: at,
			Running: running(c.Cancel.GetRunning()), Counters: c.Cancel.GetCounters(),
		}, nil
	case *api.LogCommand_Register_:
		r := c.Register
		return state.Register{Worker: r.GetWorker(), Incarnation: r.GetIncarnation(), Address: r.GetAddress(), At: at}, nil
	case *api.LogCommand_Lose_:
		return state.Lose{
			Worker: c.Lose.GetWorker(), Epoch: c.Lose.GetEpoch(), Reason: c.Lose.GetReason(),
			Drained: c.Lose.GetDrained(), At: at, Running: running(c.Lose.GetRunning()),
		}, nil
	case *api.LogCommand_Note_:
		n := c.Note
		return state.Note{Job: n.GetJob(), Text: n.GetText(), Incident: incident(n.GetIncident()), At: at}, nil
	case *api.LogCommand_Cleaned_:
		return state.Cleaned{Job: c.Cleaned.GetJob()}, nil
	case *api.LogCommand_Used_:
		usage := state.Usage{CPU: time.Duration(c.Used.GetCpuNanos()), PeakBytes: c.Used.GetPeakBytes()}
		return state.Used{Job: c.Used.GetJob(), Usage: usage}, nil
	case *api.LogCommand_Listed_:
		listing, err := c.Listed.GetListing().Plan()
		p, unread := c.Listed.GetPlan().Plan()
		return state.Listed{Job: c.Listed.GetJob(), Listing: listing, Plan: p}, cmp.Or(err, unread)
	case *api.LogCommand_Move_:
		return state.Move{Job: c.Move.GetJob(), From: holder(c.Move.GetFrom()), To: holder(c.Move.GetTo()), Attempts: api.Each(c.Move.GetAttempts(), attempt)}, nil
	case *api.LogCommand_Reseal_:
		return state.Reencrypt{Job: c.Reseal.GetJob(), Encrypted: c.Reseal.GetSealed()}, nil
	case *api.LogCommand_Recover_:
		return recoverCommand(c.Recover, at)
	case *api.LogCommand_Expire_:
		return state.Expire{
			Job: c.Expire.GetJob(), At: at, Running: running(c.Expire.GetRunning()), Counters: c.Expire.GetCounters(),
		}, nil
	case *api.LogCommand_AddToken:
		return state.AddToken{Token: tokenOf(c.AddToken), At: at}, nil
	case *api.LogCommand_RevokeToken_:
		return state.RevokeToken{ID: c.RevokeToken.GetId(), User: c.RevokeToken.GetUser(), At: at}, nil
	case *api.LogCommand_SetQuota_:
		q := c.SetQuota.GetQuota()
		return state.SetQuota{User: q.GetUser(), Settings: QuotaSettings(q), Replace: c.SetQuota.GetReplace(), By: c.SetQuota.GetBy(), At: at}, nil
	case *api.LogCommand_Audit_:
		return state.Audit{User: c.Audit.GetUser(), Action: c.Audit.GetAction(), Subject: c.Audit.GetSubject(), At: at}, nil
	}
	return nil, errUnknownKind
}

func incidentOf(i state.Incident) *api.LogCommand_Incident {
	if i.Kind == "" {
		return nil
	}
	return &api.LogCommand_Incident{
		Kind: string(i.Kind), Stage: narrow(i.Stage), Worker: api.Text(i.Worker), Drained: i.Drained,
		Store: api.Text(i.Store), Detail: api.Text(i.Detail), Micros: i.Micros,
	}
}

func incident(m *api.LogCommand_Incident) state.Incident {
	return state.Incident{
		Kind: state.IncidentKind(m.GetKind()), Stage: int(m.GetStage()), Worker: m.GetWorker(), Drained: m.GetDrained(),
		Store: m.GetStore(), Detail: m.GetDetail(), Micros: m.GetMicros(),
	}
}

func environmentOf(e *state.Environment) *api.ReplicatedEnvironment {
	if e.IsZero() {
		return nil
	}
	return &api.ReplicatedEnvironment{
		Variables: api.BytesOf(e.Variables), Sealed: e.Encrypted, Files: api.Text(e.Files),
		Args: api.BytesOf(e.Args), OnlyArgs: e.OnlyArgs,
	}
}

func environment(m *api.ReplicatedEnvironment) state.Environment {
	return state.Environment{
		Variables: api.Strings(m.GetVariables()), Encrypted: m.GetSealed(), Files: m.GetFiles(),
		Args: api.Strings(m.GetArgs()), OnlyArgs: m.GetOnlyArgs(),
	}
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
		MaxFailedRecords: narrow(s.MaxFailedRecords), MaxFailedShare: s.MaxFailedShare, Profile: s.Profile, Priority: narrow(s.Priority),
		LogLevel: narrow(s.LogLevel),
	}
}

func settings(m *api.ReplicatedSettings) state.Settings {
	return state.Settings{
		Partitions: int(m.GetPartitions()), MaxRetryable: int(m.GetMaxRetryable()), MaxUser: int(m.GetMaxUser()), MaxLost: int(m.GetMaxLost()),
		MaxLineBytes: m.GetMaxLineBytes(), Deadline: time.Duration(m.GetDeadlineNanos()), SingleAttempts: m.GetSingleAttempts(),
		MaxFailedRecords: int(m.GetMaxFailedRecords()), MaxFailedShare: m.GetMaxFailedShare(), Profile: m.GetProfile(), Priority: int(m.GetPriority()),
		LogLevel: int(m.GetLogLevel()),
	}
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

func tokenMessage(t state.Token) *api.Token {
	return &api.Token{
		Id: api.Text(t.ID), Name: api.Text(t.Name), Role: api.Text(t.Role), Hash: t.Hash,
		CreatedUnixNanos: nanos(t.Created), EndsUnixNanos: nanos(t.Ends), By: api.Text(t.By),
	}
}

func tokenOf(m *api.Token) state.Token {
	return state.Token{
		ID: m.GetId(), Name: m.GetName(), Role: m.GetRole(), Hash: m.GetHash(),
		Created: timeOf(m.GetCreatedUnixNanos()), Ends: timeOf(m.GetEndsUnixNanos()), By: m.GetBy(),
	}
}
