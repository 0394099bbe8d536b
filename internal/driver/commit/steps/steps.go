// Package steps does what a job needs from its sources and sinks besides its tasks: it lists the sources, and begins,
// commits and cleans up the sinks. Executors perform these steps for a cluster, and package local for a job in one
// process. Files and the connectors of jobs take the same path. The steps also keep the record of the job's runs. The
// protocols: docs/internals/steps.md, docs/format/runs.md.
//
// A step may be repeated, overlap with itself, or run after its job has ended, because a worker that is cut off can't
// be stopped. Callers guarantee this order, and each sink has to cope with the rest:
//
//  1. No attempt starts before a call of Begin has succeeded.
//  2. Commit is called only once the winners can't change any more. So all its calls have the same parts.
//  3. Cleanup is called only when no further Commit of what is staged will be ordered. An earlier one may still be
//     running.
package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync/atomic"

	"fletch/engine/exec"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/checkpoint"
	"fletch/internal/driver/commit/runs"
)

// Job performs the steps of one job. Its methods may be called concurrently.
type Job struct {
	ID    string
	Graph *plan.Graph
	// Program has the code of the job's connectors. If it is nil, only the sinks of files can be cleaned up.
	Program exec.Program
	// Files returns the sink of a node that writes files, with its ID: Shared, or one of this process.
	Files func(id string, n *plan.Node) Sink
	// ReadOnly keeps List from recording a run that fails there.
	ReadOnly bool
	// UsesTime is that of engine.Job.
	UsesTime bool
	// Process is that of lease.Lease.
	Process string
	// Waiting is told from another goroutine why a step takes long. It may be nil.
	Waiting func(reason string)

	plans atomic.Pointer[plans]
}

// Listed returns the job with the graph that its list step has completed. The two share the plans of connectors.
func (j *Job) Listed(g *plan.Graph) *Job {
	listed := &Job{ID: j.ID, Graph: g, Program: j.Program, Files: j.Files, Process: j.Process, Waiting: j.Waiting}
	listed.UsesTime = j.UsesTime
	listed.plans.Store(j.shared())
	return listed
}

// Sink is one output of a job.
type Sink interface {
	// Begin checks the output, and prepares it for the attempts.
	Begin(ctx context.Context) error
	// Commit makes the winners' parts visible. Its errors are like those of publish.Output.Publish.
	Commit(ctx context.Context, parts, quarantine []plan.Part) error
	// Renew renews or strengthens the hold on what is staged.
	Renew(ctx context.Context, hold Hold) error
	// Cleanup removes what is staged.
	Cleanup(ctx context.Context) error
}

// operator returns the code of a connector's node, with the settings of the job.
func (j *Job) operator(n *plan.Node) *exec.Operator { return j.Program[n.ID].In(j.Graph) }

func (r *run) sink(n *plan.Node) Sink { return r.sinkAs(n, r.outputID(n), r.location(n)) }

// sinkAs returns a sink with the ID and the location of any try.
func (r *run) sinkAs(n *plan.Node, id string, to plan.Location) Sink {
	if n.Connector != nil {
		return connectorSink{id, r.operator(n), to, r.Process}
	}
	located := *n
	located.Sink = &to
	return r.Files(id, &located)
}

// location returns a sink's location with what the job stores there besides its parts.
func (r *run) location(n *plan.Node) plan.Location {
	to := r.Graph.LocationOf(n)
	to.Consumes, to.Update = "", r.Updates[n.ID]
	if base := r.Bases[n.ID]; base != nil || n.Sink.CopyOf != "" { // a load may not track all its outputs
		to.Consumes = consumed.Rebase(r.Graph.Consumes(), base)
	}
	to.Inputs = string(r.inputs)
	to.Lease = r.Graph.Run.Lease
	return to
}

// outputID returns the ID under which the job stages a sink's records.
func (j *Job) outputID(n *plan.Node) string {
	if n.Connector != nil {
		return j.SinkID(n.ID)
	}
	return publish.OutputID(j.ID, n.ID)
}

// SinkID returns the ID that a connector's sink gets. A client may use a job's ID again, on another cluster or once the
// job is forgotten, so it includes the time of the submission.
func (j *Job) SinkID(sink int) string {
	return publish.OutputID(j.ID, sink) + "-" + strconv.FormatUint(uint64(j.Graph.Submitted), 36)
}

// sinks returns the sinks that the job commits.
func (j *Job) sinks() []*plan.Node {
	return slices.DeleteFunc(j.Graph.Sinks(), func(n *plan.Node) bool { return !j.Graph.Commits(n.ID) })
}

// usesCheckpoints reports whether the job writes the record in its checkpoint directory.
func (j *Job) usesCheckpoints() bool { return j.Graph.Earlier != nil && j.Graph.Earlier.Record != "" }

// Begin claims the job's run, and begins all sinks, up to the first that fails.
//
// Earlier tries are released first, because their reservations are in the way. The checkpoint directory comes last, so
// that a job that can't have its outputs leaves it alone.
func (j *Job) Begin(ctx context.Context) error {
	r, err := j.openWithFiles(ctx)
	if err == nil && r.record != nil {
		err = r.claim(ctx)
	}
	if err == nil && r.record != nil && j.Graph.Exclusive() {
		err = r.record.CheckDistinct(ctx, j.connectorStores())
	}
	if err == nil && j.usesCheckpoints() {
		err = checkpoint.Release(j.Graph)
	}
	if err != nil {
		return err
	}
	for _, n := range j.sinks() {
		if err := r.begin(ctx, n); err != nil {
			return named(n, err)
		}
	}
	if j.usesCheckpoints() {
		if err := checkpoint.Begin(ctx, j.Graph); err != nil {
			return err
		}
	}
	return failpoint.Check(failpoint.RunBegun)
}

// Cleanup removes what the job has staged in any sink, unless a later try has to commit it, and what the job does not
// keep in its checkpoint directory. tries is what is known after the last try of the commit.
func (j *Job) Cleanup(ctx context.Context, succeeded bool, tries outcome.Tries) error {
	r, err := j.open(ctx)
	if err != nil {
		return err
	}
	failpoint.Pass(failpoint.RunEnding)
	removable, err := r.removable(ctx, succeeded, tries)
	if r.unlessOptional(err) != nil {
		return err
	} else if err != nil {
		r.record, removable = nil, r.own()
	}
	var errs []error
	for _, n := range j.sinks() {
		if !n.Lasts() {
			errs = append(errs, r.discard(ctx, n, r.outputID(n)))
		}
	}
	var cleaned []runs.Output
	for _, o := range removable {
		if n := r.sinkOf(o); n.Connector == nil || j.Program != nil {
			err := r.discard(ctx, n, o.ID)
			if errs = append(errs, err); err == nil {
				cleaned = append(cleaned, o)
			}
		}
	}
	if j.usesCheckpoints() {
		errs = append(errs, r.cleanCheckpoints(ctx, succeeded))
	}
	if r.record != nil {
		failpoint.Pass(failpoint.RunCleaned)
		errs = append(errs, r.unlessOptional(r.record.Release(ctx, succeeded, cleaned, r.Supersedes)))
	}
	return errors.Join(errs...)
}

// removable settles the record, and returns the outputs whose staged data no later try needs.
func (r *run) removable(ctx context.Context, succeeded bool, tries outcome.Tries) ([]runs.Output, error) {
	if r.record == nil {
		return r.own(), nil
	}
	if err := r.settle(ctx, succeeded, tries.Uncommitted); err != nil && !errors.Is(err, runs.ErrNotHeld) {
		return nil, err
	}
	// A worker that lacks the file system of the record sees none, and must not take decided outputs for abandoned
	// ones.
	mayBeDecided := tries.MayHaveCommitted && !succeeded && !r.optional()
	return r.record.Removable(ctx, r.own(), mayBeDecided && r.mayBeOnCluster())
}

// cleanCheckpoints cleans up the checkpoint directory. A job that was frozen may have filled it after another try had
// finished the run. Nothing would resume from that, or remove it.
func (r *run) cleanCheckpoints(ctx context.Context, succeeded bool) (err error) {
	if !succeeded && r.record != nil && !r.isPlain() && !r.Graph.Checkpoints.Keep {
		if succeeded, err = r.record.Finished(ctx, r.Try); err != nil {
			return err
		}
	}
	return checkpoint.Cleanup(ctx, r.Graph, r.ID, succeeded)
}

// named adds a node's name to an error, which may be nil.
func named(n *plan.Node, err error) error {
	switch _, has := errors.AsType[*exec.OperatorError](err); {
	case has || err == nil || OfConnector(err):
		return err
	case n.Connector != nil:
		return connectorError{fmt.Errorf("%v: %s: %w", n, n.Connector.Name, err)}
	}
	return fmt.Errorf("%v: %w", n, err)
}

type connectorError struct{ error }

func (e connectorError) Unwrap() error { return e.error }

// OfConnector reports whether a function of a connector has returned the error of a step.
func OfConnector(err error) bool { return errors.As(err, new(connectorError)) }
