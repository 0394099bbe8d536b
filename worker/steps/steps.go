// Package steps does what a job needs from its sources and sinks besides its tasks: it lists the sources, and begins, commits and cleans up the
// sinks. Executors perform these steps for a cluster, and package local for a job in one process. Files and the connectors of jobs take the
// same path. The protocol: docs/format/steps.md.
//
// A step may be repeated, overlap with itself, or run after its job has ended, because a worker that is cut off can't be stopped. Callers
// guarantee this order, and each sink has to cope with the rest:
//
//  1. No attempt starts before a call of Begin has succeeded.
//  2. Commit is called only once the winners can't change any more. So all its calls have the same parts.
//  3. Cleanup is called only when no further Commit of what is staged will be ordered. An earlier one may still be running.
//
// This package is not an API.
package steps

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"

	"fletch/engine/exec"
	"fletch/internal/plan"
	"fletch/storage"
	"fletch/worker/internal/checkpoint"
)

// Job performs the steps of one job. Its methods may be called concurrently.
type Job struct {
	ID    string
	Graph *plan.Graph
	// Program has the code of the job's connectors. If it is nil, only the sinks of files can be cleaned up.
	Program exec.Program
	// Files returns the sink of a node that writes files, with its ID: Shared, or one of this process.
	Files func(id string, n *plan.Node) Sink

	plans atomic.Pointer[plans]
}

// Listed returns the job with the graph that its list step has completed. The two share the plans of connectors.
func (j *Job) Listed(g *plan.Graph) *Job {
	listed := &Job{ID: j.ID, Graph: g, Program: j.Program, Files: j.Files}
	listed.plans.Store(j.shared())
	return listed
}

// Sink is one output of a job.
type Sink interface {
	// Begin checks the output, and prepares it for the attempts.
	Begin(ctx context.Context) error
	// Commit makes the winners' parts visible. Its errors are like those of storage.Output.Publish.
	Commit(ctx context.Context, parts, quarantine []plan.Part) error
	// Cleanup removes what is staged.
	Cleanup(ctx context.Context) error
}

func (j *Job) sink(n *plan.Node) Sink {
	if n.Connector != nil {
		return connectorSink{j.SinkID(n.ID), j.Program[n.ID]}
	}
	consuming, to := *n, *n.Sink
	to.Consumes, consuming.Sink = j.Graph.Consumes(), &to
	return j.Files(storage.OutputID(j.ID, n.ID), &consuming)
}

// SinkID returns the ID that a connector's sink gets. A client may use a job's ID again, on another cluster or once the job is forgotten, so
// it includes the time of the submission.
func (j *Job) SinkID(sink int) string {
	return storage.OutputID(j.ID, sink) + "-" + strconv.FormatUint(uint64(j.Graph.Submitted), 36)
}

// sinks returns the sinks that the job commits.
func (j *Job) sinks() (nodes []*plan.Node) {
	for i := range j.Graph.Nodes {
		if n := &j.Graph.Nodes[i]; n.Kind == plan.Sink && j.Graph.Commits(i) {
			nodes = append(nodes, n)
		}
	}
	return nodes
}

// Begin begins all sinks, up to the first that fails.
//
// The previous run is released first: its reservations are in the way, and the next run releases only the latest one in the record. The
// checkpoint directory comes last, so that a job that can't have its outputs leaves it alone. The price is that a crash in between leaves
// reservations that no record names. If their cluster is lost too, the user has to remove them.
func (j *Job) Begin(ctx context.Context) error {
	if j.Graph.Earlier != nil {
		if err := checkpoint.Release(ctx, j.Graph); err != nil {
			return err
		}
	}
	for _, n := range j.sinks() {
		if err := j.sink(n).Begin(ctx); err != nil {
			return named(n, err)
		}
	}
	if j.Graph.Earlier != nil {
		return checkpoint.Begin(ctx, j.Graph)
	}
	return nil
}

// Renew renews the job's leases. The caller repeats it every plan.RunSpec.RenewEvery from the start of Begin until the job has ended.
func (j *Job) Renew(context.Context) error { return nil }

// Cleanup removes what the job has staged in any sink, and what it does not keep in its checkpoint directory. uncommitted is
// Tries.Uncommitted after the last try of the commit.
func (j *Job) Cleanup(ctx context.Context, succeeded bool, uncommitted int) error {
	var errs []error
	if j.Graph.Earlier != nil && !succeeded {
		errs = append(errs, j.unmark(ctx, uncommitted))
	}
	for _, n := range j.sinks() {
		if n.WritesFiles() || j.Program != nil {
			errs = append(errs, named(n, j.sink(n).Cleanup(ctx)))
		}
	}
	if j.Graph.Earlier != nil {
		errs = append(errs, checkpoint.Cleanup(ctx, j.Graph, j.ID, succeeded))
	}
	return errors.Join(errs...)
}

// named adds a node's name to an error, which may be nil.
func named(n *plan.Node, err error) error {
	switch _, has := errors.AsType[*exec.OperatorError](err); {
	case has || err == nil:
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
