package steps

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// try is what the list step has chosen for the other steps. It travels as plan.Progress.State.
type try struct {
	runs.Try
	Inherited []int                `json:"inherited,omitempty"` // the sinks with decide.Complete
	Updates   map[int]*plan.Update `json:"updates,omitempty"`   // by sink
	Bases     map[int][]byte       `json:"bases,omitempty"`     // by sink: see consumed.Rebase
	// Supersedes is that of decide.Decision.
	Supersedes []string `json:"supersedes,omitempty"`
}

// run is a job in one of its steps after the listing.
type run struct {
	*Job
	try
	files  runs.Files // see openWithFiles
	inputs []byte
	record *runs.Record // nil if the job keeps none, or if this process lacks the connector that stores it
}

func (j *Job) open(ctx context.Context) (r *run, err error) {
	r = &run{Job: j}
	if j.Graph.Run.Progress == nil {
		return r, nil
	}
	if err := json.Unmarshal([]byte(j.Graph.Run.Progress.State), &r.try); err != nil {
		return nil, fault.Permanentf("what the listing has found of the job's runs can't be read: %w", err)
	}
	r.record, err = j.openRecord(ctx)
	return r, err
}

// openWithFiles is open for the steps that need what the job reads, which may be large.
func (j *Job) openWithFiles(ctx context.Context) (*run, error) {
	r, err := j.open(ctx)
	if err != nil || j.Graph.Run.Progress == nil {
		return r, err
	}
	r.files, r.inputs, err = runs.DecodeFiles(j.Graph.Run.Progress.Files)
	return r, err
}

// openRecord returns the record of the job's runs, or nil: see run.
func (j *Job) openRecord(ctx context.Context) (*runs.Record, error) {
	g := j.Graph
	if !g.KeepsRecord() || g.Run.Dir == "" && j.Program == nil {
		return nil, nil
	}
	if g.Run.Dir == "" {
		sinks := g.Sinks()
		first := sinks[slices.IndexFunc(sinks, (*plan.Node).StoresState)]
		if first.Connector == nil {
			return nil, j.unlessOptional(fault.Permanentf("the record of the job's runs can't be beside %s: "+
				"name a directory for it (--checkpoints)", first.Sink.Path))
		}
		return &runs.Record{Store: connectorStore{j.operator(first)}, Graph: g, Job: j.ID}, nil
	}
	folder, err := provider.FolderAt(ctx, g.Run.Dir)
	if err != nil {
		return nil, j.unlessOptional(err)
	}
	folder = provider.NoMoreReadable(folder, g.Outputs())
	return &runs.Record{Store: folder, Graph: g, Job: j.ID}, nil
}

// readRecord returns nil if openRecord does. If the record can't be read, the result has no runs.
func (j *Job) readRecord(ctx context.Context) (*runs.Snapshot, error) {
	record, err := j.openRecord(ctx)
	if record == nil {
		return nil, err
	}
	return record.Read(ctx)
}

// optional reports whether the job works without a record. Its user has asked for none, and may not have allowed it to
// write there.
func (j *Job) optional() bool { return !j.Graph.Exclusive() && !j.Graph.Resumable() }

// unlessOptional drops an error which says that the job can't have a record, if it works without one.
func (j *Job) unlessOptional(err error) error {
	hasRecord := errors.Is(err, runs.ErrDamaged) || errors.As(err, new(*plan.BusyError))
	if j.optional() && fault.ClassOf(err) == fault.Permanent && !hasRecord {
		return nil
	}
	return err
}

// own returns the outputs of the record that the job begins.
func (r *run) own() (outputs []runs.Output) {
	for _, n := range r.Graph.CommitOrder() {
		if n.Lasts() && r.Graph.Commits(n.ID) {
			outputs = append(outputs, runs.Output{Key: runs.Key(r.Graph, n), ID: r.outputID(n), State: runs.Begun})
		}
	}
	return outputs
}

// sinkOf returns the job's sink for an output of the record, or nil.
func (r *run) sinkOf(o runs.Output) *plan.Node { return runs.Sinks(r.Graph)[o.Key] }

// claim makes the job the holder of its run, and removes what earlier tries have staged in vain.
func (r *run) claim(ctx context.Context) error {
	for _, id := range slices.Sorted(maps.Keys(r.Fences)) {
		if state, err := r.fence(ctx, &r.Graph.Nodes[r.Fences[id]], id); err != nil {
			return err
		} else if state == runs.Published {
			return runs.ErrOutdated
		}
	}
	left, err := r.record.Claim(ctx, r.Try, r.files, r.own(), r.Process)
	if err != nil {
		return r.unlessOptional(err)
	}
	failpoint.Pass(failpoint.RunClaimed)
	var outdated error
	for _, o := range left {
		var state runs.State
		if n := r.sinkOf(o); n.WritesFiles() && o.State == runs.Begun { // it may be an abandoned commit that had begun
			state, err = r.fence(ctx, n, o.ID)
		} else {
			err = r.discard(ctx, n, o.ID)
		}
		if err != nil {
			return fmt.Errorf("remove what an earlier try has staged: %w", err)
		} else if state == runs.Published {
			outdated = runs.ErrOutdated
		}
	}
	if err := cmp.Or(r.record.Forget(ctx, left), outdated); err != nil {
		return err
	}
	return r.checkPositions(ctx)
}

// checkPositions returns runs.ErrOutdated if a run that has ended since the listing has moved the position of an output.
// If the first output has a position too, its own commit finds that before anything is published.
func (r *run) checkPositions(ctx context.Context) error {
	order := r.commitOrder()
	if len(order) < 2 || r.Bases[order[0].ID] != nil {
		return nil
	}
	for _, n := range order[1:] {
		if r.Bases[n.ID] == nil || n.Connector != nil && r.Program == nil {
			continue
		}
		err := r.withLedger(ctx, n, func(l *ledger.Ledger) error {
			_, _, err := consumed.Next(l.Manifest, r.location(n))
			return err
		})
		if errors.Is(err, manifest.ErrConflict) {
			return runs.ErrOutdated
		}
	}
	return nil // the commit reports any other error
}

// fence removes what is staged under an ID, and returns its state, which is then final. A connector must store state.
func (r *run) fence(ctx context.Context, n *plan.Node, id string) (_ runs.State, err error) {
	if err := r.discard(ctx, n, id); err != nil {
		return "", err
	}
	var published bool
	if n.WritesFiles() {
		published, err = publish.PublishedBy(ctx, n.Sink.Path, id)
	} else {
		err = r.withLedger(ctx, n, func(l *ledger.Ledger) error {
			published = slices.Contains(l.Manifest.Commits, id)
			return nil
		})
	}
	if !published {
		return runs.Lost, err
	}
	return runs.Published, nil
}

// discard removes what is staged under an ID. That may be of a try that is only frozen.
func (r *run) discard(ctx context.Context, n *plan.Node, id string) error {
	if n.WritesFiles() && id != r.outputID(n) {
		if _, onDisk := publish.Directory(n.Sink.Path); onDisk {
			defer publish.SweepOutput(n.Sink.Path) // also what a process has left that died while it began the output
		}
		return named(n, publish.Revoke(id, *n.Sink))
	}
	return named(n, r.sinkAs(n, id, *n.Sink).Cleanup(ctx))
}

// hold returns how the job holds its outputs from its decision on. A single output has no other one to agree with, so
// it can be computed again. Pinning it would block other jobs until the run is repeated, and for good if the record is
// gone.
func (r *run) hold() Hold {
	if len(r.Graph.Sinks()) == 1 {
		return Kept
	}
	return Pinned
}

// decide makes the job's staged outputs durable, and records the decision to commit them. It returns the run's decided
// outputs by sink, or nil if the job has no record.
func (r *run) decide(ctx context.Context, parts, quarantine map[int][]plan.Part) (map[int]runs.Output, error) {
	if r.record == nil {
		return nil, nil
	}
	held, err := r.record.Held(ctx)
	if err != nil || held == nil && r.optional() {
		return nil, r.unlessOptional(err)
	}
	var own []runs.Output
	for _, o := range r.own() {
		if !held.HasBegun(o.ID) {
			continue
		}
		n := r.sinkOf(o)
		o.Parts, o.Quarantine = parts[n.ID], quarantine[n.ID]
		o.Consumes, o.Update = []byte(r.location(n).Consumes), r.Updates[n.ID]
		o.Inputs = r.inputs
		o.Appends = n.Appends() || n.Sink.ReplacesPartitions
		o.Suffix = n.Sink.Suffix
		o.Dialect = n.Sink.Dialect
		own = append(own, o)
		failed := r.checkStaged(ctx, n, parts[n.ID])
		if failed == nil {
			failed = named(n, r.sink(n).Renew(ctx, r.hold()))
		}
		if failed != nil { // which does not count if an overlapping try has gone on to publish it
			if held, err = r.record.Held(ctx); err != nil || held.HasBegun(o.ID) {
				return nil, failed
			}
		}
	}
	if err := failpoint.Check(failpoint.RunDeciding); err != nil {
		return nil, err
	}
	all, err := r.record.Decide(ctx, own)
	if err != nil {
		return nil, err
	}
	decided := map[int]runs.Output{}
	for _, o := range all {
		if n := r.sinkOf(o); n != nil {
			decided[n.ID] = o
		}
	}
	return decided, failpoint.Check(failpoint.RunDecided)
}

// settle brings the record up to date when the job has ended, and withdraws a decision of which nothing can be
// committed. uncommitted is as in Tries.
func (r *run) settle(ctx context.Context, succeeded bool, uncommitted int) error {
	held, err := r.record.Held(ctx)
	if held == nil {
		return err
	}
	order := r.commitOrder()
	refused, abandoned := false, true
	for i, o := range held.Decided() {
		n := r.sinkOf(o)
		at, state := slices.Index(order, n), o.State
		isUncommitted := at >= len(order)-uncommitted && !slices.Contains(r.InDoubt, o.ID)
		switch {
		case at < 0 || state == runs.Published:
		case succeeded:
			state = runs.Published
		case i == 0 && (r.givesUpFiles(n, o) || r.isRefusedInDoubt(n, o)):
			if state, err = r.fence(ctx, n, o.ID); err != nil { // a try that has not answered may still be at work
				return err
			}
		case state == runs.Committing && isUncommitted:
			state = runs.Decided
			refused = refused || o.ID == r.outputID(n) // it has rolled back until it was cancelled
		}
		if state != o.State {
			if err := r.record.Mark(ctx, o.ID, state); err != nil {
				return err
			}
		}
		refused = refused || state == runs.Refused || state == runs.Lost
		abandoned = abandoned && state != runs.Published && state != runs.Committing
	}
	if refused && abandoned {
		return r.record.Withdraw(ctx)
	}
	return nil
}

// isRefusedInDoubt reports whether a connector has refused a commit that it may still accept from an earlier try.
func (r *run) isRefusedInDoubt(n *plan.Node, o runs.Output) bool {
	canBeAsked := r.Program != nil && n.StoresState() && !r.isPlain()
	return (o.State == runs.Refused || o.State == runs.Lost) && slices.Contains(r.InDoubt, o.ID) && canBeAsked
}

// givesUpFiles reports whether a job that has failed removes the staged files of the run's first output.
func (r *run) givesUpFiles(n *plan.Node, o runs.Output) bool {
	isOwn := o.ID == r.outputID(n)
	// A cluster never finds an earlier try's output lost, because a worker can't tell a takeover from a file system
	// that it lacks. For the same reason, computing the output again must not be able to double records.
	_, onDisk := publish.Directory(n.Sink.Path)
	mayBeEvicted := onDisk && r.mayBeOnCluster() && r.hold() == Kept && o.State == runs.Committing
	cannotDouble := !r.isPlain() || !n.Appends()
	if isOwn {
		return n.WritesFiles() && (o.State == runs.Refused || r.optional())
	}
	return n.WritesFiles() && (o.State == runs.Refused || mayBeEvicted && cannotDouble)
}
