package replica

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// errOrder means that a record follows a record that it can't belong to.
var errOrder = errors.New("a record is out of order")

// loader rebuilds a snapshot from its records. Splits, stages and tasks belong to the last job before them. Nothing is used before the last
// frame is verified and state.Restore has checked the whole, so a damaged snapshot never becomes a partial state.
type loader struct {
	snapshot state.Snapshot
	saved    *state.Saved // the job that the records belong to
	tasks    []*state.Task
}

// readSnapshot reads a snapshot from writeSnapshot. It also returns the size in bytes.
func readSnapshot(from io.Reader) (*image, int64, error) {
	r, err := newFrameReader(from)
	if err != nil {
		return nil, 0, err
	}
	var l loader
	var s image
	add := l.add
	if r.format == oldFormat {
		s.migration = newMigration()
		add = func(record *api.SnapshotRecord) error { return l.addOld(record, s.migration) }
	}
	for {
		record, err := r.next()
		if err != nil {
			return nil, 0, err
		}
		if record == nil {
			break
		}
		if err := add(record); err != nil {
			return nil, 0, fmt.Errorf("record %d: %w", r.records, err)
		}
	}
	if err := l.endJob(); err != nil {
		return nil, 0, err
	}
	s.Machine, err = state.Restore(l.snapshot)
	return &s, r.bytes, err
}

func (l *loader) add(record *api.SnapshotRecord) error {
	switch m := record.GetRecord().(type) {
	case *api.SnapshotRecord_Head_:
		l.snapshot.Epoch = m.Head.GetEpoch()
	case *api.SnapshotRecord_Worker_:
		w := m.Worker
		l.snapshot.Workers = append(l.snapshot.Workers, state.Worker{
			ID: w.GetId(), Incarnation: w.GetIncarnation(), Address: w.GetAddress(), Epoch: w.GetEpoch(), Lost: w.GetLost(),
			LostAt: timeOf(w.GetLostAtUnixNanos()),
		})
	case *api.SnapshotRecord_Audit_:
		e := m.Audit
		l.snapshot.Audit = append(l.snapshot.Audit, state.AuditEntry{
			User: e.GetUser(), Action: e.GetAction(), Subject: e.GetSubject(), At: timeOf(e.GetAtUnixNanos()),
		})
	case *api.SnapshotRecord_Token:
		l.snapshot.Tokens = append(l.snapshot.Tokens, tokenOf(m.Token))
	case *api.SnapshotRecord_Quota:
		if l.snapshot.Quotas == nil {
			l.snapshot.Quotas = map[string]state.QuotaSettings{}
		}
		l.snapshot.Quotas[m.Quota.GetUser()] = QuotaSettings(m.Quota)
	case *api.SnapshotRecord_Job_:
		return l.job(m.Job)
	case *api.SnapshotRecord_Splits:
		return l.splits(m.Splits)
	case *api.SnapshotRecord_Stage_:
		return l.stage(m.Stage)
	case *api.SnapshotRecord_Tasks_:
		return l.addTasks(m.Tasks.GetTasks())
	case *api.SnapshotRecord_Exchange_:
		return l.exchange(m.Exchange)
	default:
		return errUnknownKind
	}
	return nil
}

// job starts a job.
func (l *loader) job(m *api.SnapshotRecord_Job) error {
	if err := l.endJob(); err != nil {
		return err
	}
	graph, err := m.GetGraph().Plan()
	if err != nil {
		return err
	}
	if m.GetStatus() > uint32(state.Cancelled) {
		return fmt.Errorf("job status %d: %w", m.GetStatus(), errUnknownKind)
	}
	failure, err := failureFrom(m.GetFailure())
	if err != nil {
		return err
	}
	p, err := m.GetPlan().Plan()
	if err != nil {
		return err
	}
	if p == nil {
		return fmt.Errorf("job %s has no plan", m.GetId())
	}
	l.saved = &state.Saved{
		Job: state.Job{
			ID: m.GetId(), Graph: graph, Settings: settings(m.GetSettings()), Code: codeOf(m), Args: api.Strings(m.GetArgs()), User: m.GetUser(),
			Status: state.Status(m.GetStatus()), Decided: m.GetDecided(), Failure: failure, Environment: environment(m.GetEnvironment()),
			Unlisted: m.GetUnlisted(), Replans: int(m.GetReplans()), Leftovers: m.GetLeftovers(), Resets: int(m.GetResets()), Restarts: int(m.GetRestarts()),
			Moves: int(m.GetMoves()), RulesID: p.RulesID, Notes: p.Notes,
			Submitted: timeOf(m.GetSubmittedUnixNanos()), Started: timeOf(m.GetStartedUnixNanos()), Finished: timeOf(m.GetFinishedUnixNanos()),
			Usage: state.Usage{CPU: time.Duration(m.GetCpuNanos()), PeakBytes: m.GetPeakBytes()},
		},
		Splits:   make(map[int][]plan.Split),
		Bytes:    make(map[int][]int64),
		Counters: m.GetCounters(),
		Tallies:  api.Tallies(m.GetTallies()),
	}
	for _, node := range m.GetDamaged() {
		l.saved.Job.Damaged = append(l.saved.Job.Damaged, int(node))
	}
	for i, saved := range m.GetLoops() {
		loop, err := loopFrom(saved)
		if err != nil {
			return err
		}
		if i < len(p.Loops) {
			loop.LoopSpec = p.Loops[i]
		}
		l.saved.Job.Loops = append(l.saved.Job.Loops, loop)
	}
	for _, o := range m.GetOutputs() {
		l.saved.Outputs = append(l.saved.Outputs, state.Output{Sink: int(o.GetSink()), Parts: int(o.GetParts()), Rows: o.GetRows(), Bytes: o.GetBytes()})
	}
	for _, saved := range m.GetQuarantined() {
		q, err := saved.GetQuarantine().Plan()
		if err != nil || q == nil {
			return fmt.Errorf("a quarantine can't be read: %w", cmp.Or(err, errUnknownKind))
		}
		l.saved.Job.Quarantined = append(l.saved.Job.Quarantined, &state.Quarantined{Stage: int(saved.GetStage()), Task: int(saved.GetTask()), Quarantine: *q})
	}
	for _, e := range m.GetEvents() {
		event := state.Event{At: timeOf(e.GetAtUnixNanos()), Text: e.GetText(), Incident: incident(e.GetIncident())}
		l.saved.Job.Events = append(l.saved.Job.Events, event)
	}
	return nil
}

func (l *loader) splits(m *api.NodeSplits) error {
	if l.saved == nil || len(l.saved.Stages) > 0 {
		return errOrder
	}
	more, err := api.PlanSplits([]*api.NodeSplits{m})
	if err != nil {
		return err
	}
	for node, splits := range more {
		if have, ok := l.saved.Splits[node]; ok {
			splits = append(have, splits...)
		}
		l.saved.Splits[node] = splits
	}
	return nil
}

// stage starts a stage.
func (l *loader) stage(m *api.SnapshotRecord_Stage) error {
	if l.saved == nil {
		return errOrder
	}
	l.endStage()
	planned, err := m.GetStage().Plan()
	if err != nil {
		return err
	}
	spec, err := m.GetSpec().Plan(planned)
	if err != nil {
		return err
	}
	metrics, err := m.GetMetrics().Plan()
	if err != nil {
		return err
	}
	skew, err := m.GetSkew().Plan()
	if err != nil {
		return err
	}
	l.saved.Stages = append(l.saved.Stages, state.SavedStage{
		Stage: state.Stage{
			Spec: spec, Committed: int(m.GetCommitted()), Failed: int(m.GetFailed()), Metrics: metrics, Skew: skew, Skipped: m.GetSkipped(),
			Started: timeOf(m.GetStartedUnixNanos()), Finished: timeOf(m.GetFinishedUnixNanos()),
			FirstAttempt: int(m.GetFirstAttempt()), EarlierTasks: int(m.GetEarlierTasks()), EarlierTime: time.Duration(m.GetEarlierNanos()),
		},
		Len: int(m.GetTasks()),
	})
	return nil
}

func (l *loader) addTasks(list []*api.SnapshotRecord_Task) error {
	if l.saved == nil || len(l.saved.Stages) == 0 {
		return errOrder
	}
	splits := l.saved.Splits[l.saved.Stages[len(l.saved.Stages)-1].Stage.Root]
	for _, m := range list {
		t, err := taskFrom(m, splits)
		if err != nil {
			return err
		}
		l.tasks = append(l.tasks, t)
	}
	return nil
}

func (l *loader) exchange(m *api.SnapshotRecord_Exchange) error {
	if l.saved == nil || len(l.saved.Stages) == 0 {
		return errOrder
	}
	l.saved.Bytes[int(m.GetNode())] = m.GetBytes()
	return nil
}

// endStage gives the last stage its tasks.
func (l *loader) endStage() {
	if n := len(l.saved.Stages); n > 0 {
		l.saved.Stages[n-1].Tasks = slices.Values(l.tasks)
	}
	l.tasks = nil
}

// endJob completes the last job.
func (l *loader) endJob() error {
	if l.saved == nil {
		return nil
	}
	l.endStage()
	j, err := state.Load(*l.saved)
	if err != nil {
		return err
	}
	l.snapshot.Jobs = append(l.snapshot.Jobs, j)
	l.saved = nil
	return nil
}

func taskFrom(m *api.SnapshotRecord_Task, splits []plan.Split) (*state.Task, error) {
	planned, err := m.GetTask().Plan()
	if err != nil {
		return nil, err
	}
	if m.GetSubmittedSplit() {
		if planned.Index >= len(splits) {
			return nil, fmt.Errorf("task %d has no split: there are %d", planned.Index, len(splits))
		}
		planned.Split = &splits[planned.Index]
	}
	t := &state.Task{Task: *planned, StageAttempt: int(m.GetStageAttempt()), Committed: m.GetCommitted(), Measured: m.GetMeasured(),
		RetryAt: timeOf(m.GetRetryAtUnixNanos()), CutOff: m.GetCutOff(), Continues: m.GetContinues(), Lost: api.Each(m.GetLost(), holder)}
	if t.Checksums, err = api.PlanChecksums(m.GetChecksums()); err != nil {
		return nil, err
	}
	if t.Committed {
		result, err := m.GetResult().Plan()
		if err != nil {
			return nil, err
		}
		t.Winner, t.Holder = attempt(m.GetWinner()), holder(m.GetHolder())
		t.Parts, t.Counters, t.Metrics, t.Folded = result.Parts, result.Counters, result.Metrics, result.Folded
		t.Tallies = result.Tallies
	}
	for _, f := range m.GetFailures() {
		failure, err := failureFrom(f)
		if err != nil {
			return nil, err
		}
		t.Failures = append(t.Failures, *failure)
	}
	return t, nil
}

func holder(m *api.SnapshotRecord_Holder) state.Holder {
	return state.Holder{Worker: m.GetWorker(), Epoch: m.GetEpoch()}
}

func failureFrom(m *api.SnapshotRecord_Failure) (*state.Failure, error) {
	if m == nil {
		return nil, nil
	}
	class, err := classOf(m.GetClass())
	return &state.Failure{
		Attempt: attempt(m.GetAttempt()), Worker: m.GetWorker(), Class: class, Message: m.GetMessage(),
		At: timeOf(m.GetAtUnixNanos()), ExceededBytes: m.GetExceededBytes(), Ending: state.Ending(m.GetEnding()),
	}, err
}
