package steps

import (
	"errors"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// sinkOutcome is how the commit of one sink has ended.
type sinkOutcome struct {
	published outcome.Published
	failure   failure // if published is No or Maybe
	err       error
}

// failure says what a failed commit means for the staged records.
type failure int

const (
	temporary  failure = iota // a later try, or one on another worker, may commit them
	rolledBack                // likewise, and the connector vouches that this call has changed nothing
	refused                   // the sink does not accept them
	lost                      // they can never be committed
)

// classify interprets the result of a sink's commit. repeated says that an earlier try may have committed the sink.
func (j *Job) classify(n *plan.Node, err error, repeated bool) sinkOutcome {
	o := sinkOutcome{failure: j.failureOf(err), err: err}
	switch {
	case err == nil || errors.Is(err, publish.ErrLeftovers):
		o.published = outcome.Complete
	case errors.Is(err, publish.ErrPublished):
		o.published = outcome.Partly
	case errors.Is(err, publish.ErrMaybePublished) || !j.provesUnpublished(n, o, repeated):
		o.published = outcome.Maybe
	}
	return o
}

func (j *Job) failureOf(err error) failure {
	switch {
	case exec.IsRolledBack(err):
		return rolledBack
	case fault.IsOfMachine(err) && j.mayBeOnCluster():
		return temporary
	case isLost(err):
		return lost
	case fault.ClassOf(err) == fault.Permanent:
		return refused
	}
	return temporary
}

func isLost(err error) bool {
	return errors.Is(err, publish.ErrNotStaged) || errors.Is(err, exec.ErrNotStaged) ||
		errors.Is(err, manifest.ErrConflict)
}

// provesUnpublished reports whether a failure shows that no try has committed the sink.
func (j *Job) provesUnpublished(n *plan.Node, o sinkOutcome, repeated bool) bool {
	switch {
	case errors.As(o.err, new(certain)):
		return true
	case n.Connector != nil: // it can only vouch for one call
		return !repeated && (o.failure == rolledBack || fault.ClassOf(o.err) == fault.Permanent)
	case repeated && j.mayBeOnCluster(): // the earlier try may still write the manifest, even if this one is refused
		return o.failure == lost || o.failure == refused && j.Graph.Exclusive() // its retry asks the output
	}
	return true // the manifest lacks the job
}

// mayBeOnCluster reports whether other processes may perform steps of the job.
func (j *Job) mayBeOnCluster() bool { return j.Process == "" }
