package steps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/checkpoint"
	"fletch/internal/driver/commit/runs"
	"fletch/report"
)

// Abandoning a run is safe at any crash, and against a frozen try, because of its order:
//
//  1. The job becomes the run's holder, so no try can begin another commit.
//  2. For each output, it removes what is staged, so a commit that has begun can't succeed any more. Only then it asks
//     the output whether it has the rows. A sink removes nothing that it has committed, or may have.
//  3. One write of the record gives up the commits. Before that, a later job finds the staged rows
//     lost, as after any other loss.

// The states of a report.AbandonedOutput.
const (
	published = "published"
	missing   = "missing"
	unknown   = "unknown"
)

// outputTimeout is how long an output may take to answer, before it counts as unreachable.
const outputTimeout = 2 * time.Minute

var errDeclined = fault.Permanentf("nothing has changed, because the question was not answered with yes")

// Abandon gives up the unfinished run that the job names. Without a name, it removes what unknown runs have left.
// confirm is asked before anything is removed that can't be computed again. If it is nil or returns false, nothing
// changes.
func (j *Job) Abandon(ctx context.Context, confirm func(question string) bool) (report.Abandoned, error) {
	if confirm == nil {
		confirm = func(string) bool { return false }
	}
	if j.Graph.Run.ID == "" {
		return j.abandonUnknown(ctx, confirm)
	}
	a := &abandoner{Job: j.reader(j.Graph.Run.ID)}
	a.result = report.Abandoned{RunID: j.Graph.Run.ID, Outputs: []report.AbandonedOutput{}}
	snapshot, err := a.watch(ctx)
	if err != nil {
		return a.result, err
	}
	if a.target = runs.Named(a.Graph, snapshot.Runs); a.target == nil {
		return a.result, fault.Permanentf("job %s has no unfinished run %s with these outputs: fletch runs list shows its runs",
			a.Graph.Job, a.result.RunID)
	}
	if err := runs.CheckIdle(a.Graph, snapshot.Runs, snapshot.Dead, a.target); err != nil {
		return a.result, err
	}
	if question := a.question(ctx); question != "" && !confirm(question) {
		return a.result, errDeclined
	}
	if err := snapshot.Seize(ctx, a.target, j.Process); err != nil {
		return a.result, err
	}
	err = a.giveUp(ctx)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	return a.result, errors.Join(err, a.record.Release(ctx, err == nil && !a.keepsRun, a.cleaned, nil))
}

// abandoner holds the state of one call of Abandon.
type abandoner struct {
	run
	target   *runs.Run
	cleaned  []runs.Output
	keepsRun bool // a retry needs its time and its place before later runs
	result   report.Abandoned
}

// watch returns the record, once it knows which holders are gone.
func (a *abandoner) watch(ctx context.Context) (*runs.Snapshot, error) {
	if _, err := runs.KeepTime(ctx, a.Graph, true); err != nil {
		return nil, err
	}
	s, err := a.readRecord(ctx)
	switch {
	case OfConnector(err):
		return nil, fmt.Errorf("%v holds the record of the job's runs: if it is gone for good, so is the unfinished "+
			"run. Then remove that output from the job, and redo what fletch runs list shows as missing: %w", s.Store, err)
	case s == nil || err != nil:
		return &runs.Snapshot{}, err
	}
	a.record = &s.Record
	return s, s.Watch(ctx, a.announce)
}

// keys returns those of the run's outputs, in the order of their commits.
func (a *abandoner) keys() (keys []string) {
	for _, o := range a.target.Outputs {
		if !slices.Contains(keys, o.Key) {
			keys = append(keys, o.Key)
		}
	}
	for _, key := range a.target.Sinks {
		n := runs.Output{Key: key}.SinkIn(a.Graph)
		isSame := func(other string) bool { return n == runs.Output{Key: other}.SinkIn(a.Graph) }
		if n != nil && !slices.ContainsFunc(keys, isSame) {
			keys = append(keys, key)
		}
	}
	return keys
}

func (a *abandoner) giveUp(ctx context.Context) error {
	keys := a.keys()
	for _, key := range keys {
		if err := a.record.Renew(ctx); err != nil {
			return err
		}
		a.result.Outputs = append(a.result.Outputs, a.settleOutput(ctx, key))
	}
	if err := checkpoint.Discard(ctx, *a.Graph, a.target.Submitted); err != nil {
		return err
	}
	a.describe()
	if err := context.Cause(ctx); err != nil { // an output may only have seemed unreachable
		return err
	}
	return a.record.Abandon(ctx)
}

// settleOutput removes what the run has staged for an output, and says whether that has the run's rows.
func (a *abandoner) settleOutput(ctx context.Context, key string) report.AbandonedOutput {
	staged := slices.DeleteFunc(slices.Clone(a.target.Outputs), func(o runs.Output) bool { return o.Key != key })
	o := a.target.Output(key)
	if o.Key = key; o.ID == "" && len(staged) > 0 { // an earlier call may have given up a commit that had happened
		o.ID = staged[0].ID
	}
	n := o.SinkIn(a.Graph)
	if n == nil {
		return report.AbandonedOutput{State: recordedState(o), Error: "the job no longer has this output"}
	}
	state, err := a.discardAndAsk(ctx, n, o, staged)
	out := report.AbandonedOutput{Path: n.Sink.Path, State: cmp.Or(state, recordedState(o))}
	if err != nil {
		out.Error = mask.Own().Text(err.Error())
	}
	return out
}

// recordedState returns what the record says about an output that can't be asked. One that the run has not decided may
// have its rows from an earlier try.
func recordedState(o runs.Output) string {
	states := map[runs.State]string{runs.Published: published, runs.Committing: unknown, runs.Begun: unknown}
	return cmp.Or(states[o.State], missing)
}

// discardAndAsk returns the state of an output once nothing is staged for it, or nothing if the output can't tell.
func (a *abandoner) discardAndAsk(
	ctx context.Context, n *plan.Node, o runs.Output, staged []runs.Output,
) (state string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	for _, left := range staged {
		if err := a.discard(ctx, n, left.ID); err != nil {
			return "", err
		}
		a.cleaned = append(a.cleaned, left)
	}
	if n.WritesFiles() && o.ID != "" {
		if has, err := publish.PublishedBy(ctx, n.Sink.Path, o.ID); err != nil {
			return "", err
		} else if has {
			return published, nil
		}
	}
	isPlain := a.target.Name == "" && !a.target.Incremental
	if !n.StoresState() || !n.WritesFiles() && isPlain {
		return "", nil
	}
	l, err := a.openLedger(ctx, n)
	if err != nil {
		return "", err
	}
	m, label := l.Manifest, a.target.Label(a.Graph.Job)
	hasRun := m.HasLabel(label) && (!n.Replaces() || m.Replacer == label) // or it is only superseded
	switch {
	case slices.Contains(m.Commits, o.ID), hasRun && a.target.Repair == "":
		state = published
	case len(m.Commits) > 0 || !n.WritesTable() || o.State == runs.Begun: // a table that was renamed looks empty
		state = missing
	case o.State == runs.Published:
		state = unknown
	}
	return state, l.Close()
}

func (a *abandoner) has(state string) bool {
	return slices.ContainsFunc(a.result.Outputs, func(o report.AbandonedOutput) bool { return o.State == state })
}

// describe says what later runs do about the abandoned one.
func (a *abandoner) describe() {
	r := a.target
	mayHaveRows := a.has(published) || a.has(unknown)
	mayLackRows := a.has(missing) || a.has(unknown)
	isTracked := r.Incremental || r.Name != ""
	a.keepsRun = r.IsDecided() && mayLackRows && !r.Incremental && r.Repair == ""
	switch {
	case r.Repair != "" && (!mayHaveRows || !r.IsDecided()):
		a.note("the outputs keep the rows that they had before the %s", r.Repair)
	case r.Incremental && !mayHaveRows:
		a.note("the run's input counts as new")
	case mayHaveRows && mayLackRows && isTracked:
		a.note("if only some outputs have its rows, later runs stop until you repeat it with --%s, "+
			"or remove the other outputs from the job", cmp.Or(r.Repair, plan.Redo))
	}
}

func (a *abandoner) note(format string, args ...any) {
	a.result.Notes = append(a.result.Notes, fmt.Sprintf(format, args...))
}
