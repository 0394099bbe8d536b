package format3

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/truncate"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// The limits of the state machine of version 1.8.
const (
	defaultFailures   = 3
	maxInterrupted    = 20
	connectorPatience = 3
	maxMessageBytes   = 8 << 10
	maxEvents         = 100
	maxEventBytes     = 300
)

// job is a job without a plan. It follows the commands as far as that is possible without knowing what its stages read.
// So it misses the end of a job that has lost an output too often, unless a later command shows that it has ended.
type job struct {
	record  *api.SnapshotRecord_Job // without its graph
	graph   *plan.Graph
	stages  []*stage
	splits  []*api.NodeSplits
	written map[int32]int64 // bytes by exchange
	// omitsEmpty says that its program has left empty parts out of its outputs.
	omitsEmpty bool
	// mayHaveLostWork says that a worker, an output or a connector's plan was lost after the job was submitted.
	mayHaveLostWork bool
	// lastFailure is that of the latest attempt that has failed, or nil.
	lastFailure *api.SnapshotRecord_Failure
}

func newJob(record *api.SnapshotRecord_Job) (*job, error) {
	graph, err := record.GetGraph().Plan()
	if err != nil {
		return nil, err
	}
	j := &job{record: record, graph: graph, written: map[int32]int64{}, omitsEmpty: omitsEmpty(record.GetGraph())}
	record.Graph = nil
	return j, nil
}

// submitted returns the job of a submission.
func submitted(m *api.LogCommand_Submit, at int64) (*job, error) {
	settings := cmp.Or(m.GetSettings(), &api.ReplicatedSettings{})
	for _, limit := range []*int32{&settings.MaxRetryable, &settings.MaxUser, &settings.MaxLost} {
		*limit = cmp.Or(*limit, defaultFailures)
	}
	j, err := newJob(&api.SnapshotRecord_Job{
		Id: m.GetId(), Graph: m.GetGraph(), Settings: settings, Args: maskArgs(m.GetArgs()), User: m.GetUser(),
		Plugin: m.GetPlugin(), Program: m.GetProgram(), Protocol: m.GetProtocol(), Environment: m.GetEnvironment(),
		Unlisted: m.GetUnlisted(), SubmittedUnixNanos: at,
	})
	if err != nil {
		return nil, err
	}
	j.splits = m.GetSplits()
	return j, nil
}

func (j *job) ended() bool { return j.record.GetStatus() >= uint32(state.Succeeded) }

// apply follows a command about the job. It returns the command that remains for the state machine, or nil.
func (j *job) apply(m *api.LogCommand, machine *state.Machine) (*api.LogCommand, error) {
	at := m.GetAtUnixNanos()
	// These commands also count once the job has ended. The first two prove how it has, whatever it seemed so far.
	switch c := m.GetCommand().(type) {
	case *api.LogCommand_Published_:
		j.published(c.Published, at)
	case *api.LogCommand_Cleaned_:
		j.cleaned()
	case *api.LogCommand_Reseal_:
		if e := j.record.GetEnvironment(); len(e.GetSealed()) > 0 {
			e.Sealed = c.Reseal.GetSealed()
		}
	}
	if j.ended() {
		return nil, nil
	}
	switch c := m.GetCommand().(type) {
	case *api.LogCommand_Note_:
		j.note(at, c.Note.GetText())
	case *api.LogCommand_Used_:
		j.record.CpuNanos = c.Used.GetCpuNanos()
		j.record.PeakBytes = c.Used.GetPeakBytes()
	case *api.LogCommand_Abort_:
		why := failure(fault.Class(c.Abort.GetClass()), c.Abort.GetMessage(), at)
		why.Ending = c.Abort.GetEnding()
		j.end(state.Failed, why, at)
	default:
		if !j.record.GetDecided() {
			return j.applyUndecided(m, machine)
		}
	}
	return nil, nil
}

// applyUndecided follows the commands that are refused once the commit is decided.
func (j *job) applyUndecided(m *api.LogCommand, machine *state.Machine) (*api.LogCommand, error) {
	at := m.GetAtUnixNanos()
	switch c := m.GetCommand().(type) {
	case *api.LogCommand_Listed_:
		return nil, j.listed(c.Listed.GetListing())
	case *api.LogCommand_Plan_:
		return nil, j.planned(c.Plan, at)
	case *api.LogCommand_Commit_:
		if inEpoch(machine, c.Commit.GetWorker(), c.Commit.GetEpoch()) {
			return nil, j.commit(c.Commit, at)
		}
	case *api.LogCommand_Fail_:
		if inEpoch(machine, c.Fail.GetWorker(), c.Fail.GetEpoch()) {
			j.fail(c.Fail, at)
		}
	case *api.LogCommand_Publish_:
		j.record.Decided = true
	case *api.LogCommand_Expire_:
		deadline := time.Duration(j.record.GetSettings().GetDeadlineNanos())
		message := fmt.Sprintf("the job did not finish within its deadline of %v", deadline)
		j.end(state.Failed, failure(fault.Permanent, message, at), at)
	case *api.LogCommand_Cancel_:
		j.end(state.Cancelled, failure(fault.Cancelled, c.Cancel.GetReason(), at), at)
		return audit(c.Cancel.GetUser(), "cancel", j.record.GetId(), at), nil
	}
	return nil, nil
}

// inEpoch reports whether a worker's report still counts.
func inEpoch(machine *state.Machine, worker string, epoch uint64) bool {
	w, _ := machine.Worker(worker)
	return w.Epoch == epoch
}

func (j *job) listed(m *api.Listing) error {
	listing, err := m.Plan()
	if err != nil || !j.record.GetUnlisted() {
		return err
	}
	j.graph = listing.Graph(j.graph)
	j.splits = m.GetSplits()
	j.record.Unlisted = false
	return nil
}

func (j *job) commit(m *api.LogCommand_Commit, at int64) error {
	s, t := j.pending(m.GetAttempt())
	if t == nil {
		return nil
	}
	if err := s.win(t, m.GetResult(), at); err != nil {
		return err
	}
	if index := m.GetAttempt().GetTask(); !s.measured[index] { // a task that runs again counts once
		s.measured[index] = true
		for _, out := range m.GetResult().GetShuffles() {
			j.written[out.GetExchange()] += plan.Sum(out.GetBytes())
		}
	}
	q := m.GetResult().GetQuarantine()
	if q == nil {
		return nil
	}
	// A task that runs again leaves its records out. So it reports some again only if its stage has started over.
	quarantined := &api.SnapshotRecord_Quarantined{Stage: m.GetAttempt().GetStage(), Task: m.GetAttempt().GetTask(), Quarantine: q}
	j.record.Quarantined = slices.DeleteFunc(j.record.GetQuarantined(), func(earlier *api.SnapshotRecord_Quarantined) bool {
		return earlier.GetStage() == quarantined.GetStage() && earlier.GetTask() == quarantined.GetTask()
	})
	j.record.Quarantined = append(j.record.Quarantined, quarantined)
	var records int64
	for _, q := range j.record.GetQuarantined() {
		records += q.GetQuarantine().GetPart().GetRows()
	}
	if limit := j.record.GetSettings().GetMaxFailedRecords(); records > int64(limit) {
		const text = "too many records fail: the job may set %d aside (--max-failed-records). Among them are\n%s"
		j.end(state.Failed, failure(fault.User, fmt.Sprintf(text, limit, q.GetFirst()), at), at)
	}
	return nil
}

func (j *job) fail(m *api.LogCommand_Fail, at int64) {
	id := m.GetAttempt()
	s, t := j.pending(id)
	if t == nil {
		return
	}
	class, limit := j.limitOf(fault.Class(m.GetClass()))
	why := failure(class, m.GetMessage(), at)
	why.Attempt = id
	why.Worker = m.GetWorker()
	j.lastFailure = why
	if class == fault.FetchFailed || m.GetDamaged() {
		j.mayHaveLostWork = true
	}
	if class == fault.FetchFailed { // its task is not to blame
		return
	}
	times := s.blame(t, why)
	line, _, _ := strings.Cut(m.GetMessage(), "\n")
	what := fmt.Sprintf("stage %d, task %d", id.GetStage(), id.GetTask())
	j.note(at, fmt.Sprintf("an attempt of %s failed on %s: %s", what, why.GetWorker(), line))
	if times < limit && len(m.GetRunning()) == 0 { // a leader lists the running attempts only if the job ends
		return
	}
	if times > 1 {
		what += fmt.Sprintf(" failed %d times, the last time", times)
	}
	why.Message = what + ": " + why.GetMessage()
	j.end(state.Failed, why, at)
}

// limitOf returns the class as which a failure counts, and how many of these a task may have. It errs on the high
// side, because the stages with connectors are unknown.
func (j *job) limitOf(class fault.Class) (fault.Class, int32) {
	settings := j.record.GetSettings()
	switch {
	case class == fault.Permanent || class == fault.FetchFailed:
		return class, 1
	case class == fault.User:
		return class, settings.GetMaxUser()
	case class == fault.Interrupted:
		return class, maxInterrupted
	case j.graph.HasConnectors():
		return fault.Retryable, settings.GetMaxRetryable() * connectorPatience
	}
	return fault.Retryable, settings.GetMaxRetryable()
}

func (j *job) published(m *api.LogCommand_Published, at int64) {
	if j.record.GetStatus() == uint32(state.Succeeded) {
		return
	}
	j.record.Decided = true
	j.record.CpuNanos = m.GetCpuNanos()
	j.record.PeakBytes = m.GetPeakBytes()
	if j.graph.HasLoops() && j.mayHaveLostWork { // the log does not tell a repeated round from a new one
		j.note(at, "the counters of this job are unknown, because its loops may have repeated some rounds")
	} else {
		j.record.Counters = j.counters()
	}
	j.record.Outputs = j.outputs()
	j.end(state.Succeeded, nil, at)
}

func (j *job) cleaned() {
	if !j.ended() {
		why := cmp.Or(j.lastFailure, failure(fault.Permanent, "the job has failed", j.record.GetSubmittedUnixNanos()))
		j.end(state.Failed, why, why.GetAtUnixNanos())
	}
	j.record.Leftovers = false
	j.record.Environment = nil
}

func (j *job) end(status state.Status, why *api.SnapshotRecord_Failure, at int64) {
	r := j.record
	r.Status = uint32(status)
	r.Failure = why
	r.FinishedUnixNanos = at
	r.Leftovers = status != state.Succeeded || j.graph.HasConnector(plan.Sink) || j.graph.Checkpoints != nil
	if !r.GetLeftovers() {
		r.Environment = nil
	}
}

func (j *job) note(at int64, text string) {
	events := append(j.record.GetEvents(), &api.SnapshotRecord_Event{AtUnixNanos: at, Text: cut(text, maxEventBytes)})
	j.record.Events = events[max(len(events)-maxEvents, 0):]
}

func failure(class fault.Class, message string, at int64) *api.SnapshotRecord_Failure {
	return &api.SnapshotRecord_Failure{Class: uint32(class), Message: cut(message, maxMessageBytes), AtUnixNanos: at}
}

func cut(text string, bytes int) string { return truncate.Marked(text, bytes, " ...") }
