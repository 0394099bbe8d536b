package replica

import (
	"io"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// recordBytes is the approximate maximum size of a record of tasks or splits.
const recordBytes = 256 << 10

// writeSnapshot writes the records of a snapshot and returns its size in bytes: the head, workers, audit entries, tokens, quotas, and then each job,
// followed by the records that belong to it. Maps are written in the order of their keys, so equal states give equal bytes. Reading the records
// must give a state that applies all later commands as the written one does: a field of the state that is not derived needs a place here.
func writeSnapshot(to io.Writer, s *state.Snapshot) (int64, error) {
	w, err := newFrameWriter(to)
	if err != nil {
		return 0, err
	}
	w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Head_{Head: &api.SnapshotRecord_Head{Epoch: s.Epoch}}})
	for _, worker := range s.Workers {
		w.add(workerRecord(worker))
	}
	for _, entry := range s.Audit {
		w.add(auditRecord(entry))
	}
	for _, t := range s.Tokens {
		w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Token{Token: tokenMessage(t)}})
	}
	for _, user := range slices.Sorted(maps.Keys(s.Quotas)) {
		w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Quota{Quota: QuotaMessage(user, s.Quotas[user])}})
	}
	for _, j := range s.Jobs {
		w.job(j.Save())
	}
	return w.bytes, w.end()
}

func workerRecord(w state.Worker) *api.SnapshotRecord {
	m := &api.SnapshotRecord_Worker{Id: w.ID, Incarnation: w.Incarnation, Address: w.Address, Epoch: w.Epoch, Lost: w.Lost, LostAtUnixNanos: nanos(w.LostAt)}
	return &api.SnapshotRecord{Record: &api.SnapshotRecord_Worker_{Worker: m}}
}

func auditRecord(e state.AuditEntry) *api.SnapshotRecord {
	m := &api.SnapshotRecord_Audit{User: e.User, Action: e.Action, Subject: e.Subject, AtUnixNanos: nanos(e.At)}
	return &api.SnapshotRecord{Record: &api.SnapshotRecord_Audit_{Audit: m}}
}

// job writes a job and everything that belongs to it.
func (w *frameWriter) job(s state.Saved) {
	w.add(jobRecord(&s))
	for _, node := range slices.Sorted(maps.Keys(s.Splits)) {
		w.splits(node, s.Splits[node])
	}
	for i := range s.Stages {
		stage := &s.Stages[i]
		w.add(stageRecord(stage))
		w.tasks(stage, s.Splits[stage.Stage.Root])
	}
	for _, node := range slices.Sorted(maps.Keys(s.Bytes)) {
		m := &api.SnapshotRecord_Exchange{Node: narrow(node), Bytes: s.Bytes[node]}
		w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Exchange_{Exchange: m}})
	}
}

func jobRecord(s *state.Saved) *api.SnapshotRecord {
	j := &s.Job
	m := &api.SnapshotRecord_Job{
		Id: j.ID, Graph: api.GraphOf(j.Graph), Settings: settingsOf(j.Settings), Plugin: j.Code.Plugin, Program: j.Code.Program, Protocol: j.Code.Protocol, Args: api.BytesOf(j.Args), User: j.User,
		Status: uint32(j.Status), Decided: j.Decided, Failure: failureOf(j.Failure),
		SubmittedUnixNanos: nanos(j.Submitted), StartedUnixNanos: nanos(j.Started), FinishedUnixNanos: nanos(j.Finished),
		CpuNanos: int64(j.Usage.CPU), PeakBytes: j.Usage.PeakBytes,
		Counters: s.Counters, Tallies: api.TalliesOf(s.Tallies),
		Environment: environmentOf(&j.Environment), Unlisted: j.Unlisted, Replans: narrow(j.Replans), Leftovers: j.Leftovers,
		Resets: narrow(j.Resets), Restarts: narrow(j.Restarts), Moves: narrow(j.Moves), Damaged: api.Each(j.Damaged, narrow), Loops: api.Each(j.Loops, loopRecord),
	}
	for _, o := range s.Outputs {
		m.Outputs = append(m.Outputs, &api.SnapshotRecord_Output{Sink: narrow(o.Sink), Parts: narrow(o.Parts), Rows: o.Rows, Bytes: o.Bytes})
	}
	for _, q := range j.Quarantined {
		m.Quarantined = append(m.Quarantined, &api.SnapshotRecord_Quarantined{Stage: narrow(q.Stage), Task: narrow(q.Task), Quarantine: api.QuarantineOf(&q.Quarantine)})
	}
	for _, e := range j.Events {
		event := &api.SnapshotRecord_Event{AtUnixNanos: nanos(e.At), Text: e.Text, Incident: incidentOf(e.Incident)}
		m.Events = append(m.Events, event)
	}
	m.Plan = api.JobPlanOf(&plan.Plan{Loops: j.LoopSpecs(), Notes: j.Notes, RulesID: j.RulesID})
	return &api.SnapshotRecord{Record: &api.SnapshotRecord_Job_{Job: m}}
}

// splits writes the splits of a node. It writes at least one record, because a node without splits is not the same as
// no node.
func (w *frameWriter) splits(node int, splits []plan.Split) {
	m, bytes := &api.NodeSplits{Node: narrow(node)}, 0
	for i := range splits {
		split := api.SplitOf(&splits[i])
		m.Splits = append(m.Splits, split)
		if bytes += proto.Size(split); bytes < recordBytes {
			continue
		}
		w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Splits{Splits: m}})
		m, bytes = &api.NodeSplits{Node: m.GetNode()}, 0
	}
	w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Splits{Splits: m}})
}

func stageRecord(s *state.SavedStage) *api.SnapshotRecord {
	m := &api.SnapshotRecord_Stage{
		Stage: api.StageOf(&s.Stage.Stage), Committed: narrow(s.Stage.Committed), Failed: narrow(s.Stage.Failed), InputBytes: s.Stage.InputBytes,
		Metrics: api.MetricsOf(s.Stage.Metrics), StartedUnixNanos: nanos(s.Stage.Started), FinishedUnixNanos: nanos(s.Stage.Finished),
		Tasks: narrow(s.Len), Skew: api.SkewOf(s.Stage.Skew), Skipped: s.Stage.Skipped,
		FirstAttempt: narrow(s.Stage.FirstAttempt), EarlierTasks: int64(s.Stage.EarlierTasks), EarlierNanos: int64(s.Stage.EarlierTime),
		Spec: api.StageSpecOf(&s.Stage.Spec),
	}
	return &api.SnapshotRecord{Record: &api.SnapshotRecord_Stage_{Stage: m}}
}

// tasks writes the tasks of a stage.
func (w *frameWriter) tasks(s *state.SavedStage, splits []plan.Split) {
	m, bytes := &api.SnapshotRecord_Tasks{}, 0
	for t := range s.Tasks {
		task := taskOf(t, splits)
		m.Tasks = append(m.Tasks, task)
		if bytes += proto.Size(task); bytes < recordBytes {
			continue
		}
		w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Tasks_{Tasks: m}})
		m, bytes = &api.SnapshotRecord_Tasks{}, 0
	}
	if len(m.GetTasks()) > 0 {
		w.add(&api.SnapshotRecord{Record: &api.SnapshotRecord_Tasks_{Tasks: m}})
	}
}

func taskOf(t *state.Task, splits []plan.Split) *api.SnapshotRecord_Task {
	planned := t.Task
	submitted := planned.Split != nil && planned.Index < len(splits) && planned.Split == &splits[planned.Index]
	if submitted {
		planned.Split = nil
	}
	m := &api.SnapshotRecord_Task{
		Task: api.TaskOf(&planned), SubmittedSplit: submitted, StageAttempt: narrow(t.StageAttempt),
		Committed: t.Committed, Measured: t.Measured, RetryAtUnixNanos: nanos(t.RetryAt), CutOff: t.CutOff, Continues: t.Continues,
		Lost: api.Each(t.Lost, holderOf), Failures: api.EachAt(t.Failures, failureOf),
		Checksums: api.ChecksumsOf(t.Checksums),
	}
	if t.Committed {
		m.Winner, m.Holder = attemptOf(t.Winner), holderOf(t.Holder)
		m.Result = api.ResultOf(&plan.Result{
			Parts: t.Parts, Counters: t.Counters, Tallies: t.Tallies, Metrics: t.Metrics, Folded: t.Folded,
		})
	}
	return m
}

func holderOf(h state.Holder) *api.SnapshotRecord_Holder {
	return &api.SnapshotRecord_Holder{Worker: h.Worker, Epoch: h.Epoch}
}

func failureOf(f *state.Failure) *api.SnapshotRecord_Failure {
	if f == nil {
		return nil
	}
	return &api.SnapshotRecord_Failure{
		Attempt: attemptOf(f.Attempt), Worker: f.Worker, Class: uint32(f.Class), Message: f.Message,
		AtUnixNanos: nanos(f.At), ExceededBytes: f.ExceededBytes, Ending: uint32(f.Ending),
	}
}
