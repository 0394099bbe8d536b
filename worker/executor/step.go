package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/confine"
	"fletch/internal/cluster/api"
	_ "fletch/internal/driver/commit/dirclient" // commits outputs by manifest
	"fletch/internal/driver/commit/steps"
)

// listTimeout is how long listing a job's files may take.
const listTimeout = time.Minute

// Perform performs a step of a cluster's job, and returns the report about it. A job without a program has only its files.
func Perform(ctx context.Context, job *steps.Job, name string, m *api.Step) *api.AttemptEnded {
	result := &api.StepResult{}
	err := perform(ctx, job, m, result)
	if err != nil {
		classify(m.GetKind(), err, result)
	}
	// The worker's metrics count the requests to stores.
	return &api.AttemptEnded{Attempt: name, Error: api.ErrorOf(confine.Explain(err)), Result: &api.Result{Step: result, Counters: provider.Bill()}}
}

func perform(ctx context.Context, job *steps.Job, m *api.Step, result *api.StepResult) error {
	hidden := api.Strings(m.GetHidden())
	outputs := &steps.Job{ID: job.ID, Graph: job.Graph, Program: job.Program, Files: func(id string, n *plan.Node) steps.Sink {
		return steps.Shared{ID: id, Location: *n.Sink, Hidden: hidden}
	}}
	earlier := outcome.Tries{MayHaveCommitted: m.GetRepeated(), Uncommitted: int(m.GetUncommitted())}
	switch m.GetKind() {
	case api.Step_LIST:
		return list(ctx, job, int(m.GetPartitions()), result)
	case api.Step_PLAN:
		splits, err := job.Plan(ctx, int(m.GetSource()))
		result.Listing = api.ListingOf(plan.Listing{Splits: map[int][]plan.Split{int(m.GetSource()): splits}})
		return err
	case api.Step_RELEASE:
		job.EndPlan(int(m.GetSource()))
		return nil
	case api.Step_BEGIN:
		err := outputs.Begin(ctx)
		result.Staged, _ = outputs.Staged()
		return explainMissingParent(job.Graph, err)
	case api.Step_RENEW:
		_, result.Missing = outputs.Staged()
		return outputs.Renew(ctx)
	case api.Step_VERIFY:
		_, result.Missing = outputs.Staged()
		return nil
	case api.Step_COMMIT:
		parts, err := api.PlanParts(m.GetParts())
		quarantine, unread := api.PlanParts(m.GetQuarantine())
		if err = cmp.Or(err, unread); err != nil {
			return fault.WithClass(fault.Permanent, err)
		}
		return reportCommit(outputs.Commit(ctx, parts, quarantine, earlier), result)
	case api.Step_CLEAN_UP:
		_, missing := outputs.Staged()
		err := outputs.Cleanup(ctx, m.GetSucceeded(), earlier)
		result.Missing = missing && err == nil
		return err
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf("the step %v is unknown to the job's program", m.GetKind()))
}

// list lists the job's sources, and checks its outputs of files.
func list(ctx context.Context, job *steps.Job, partitions int, result *api.StepResult) error {
	if !job.Graph.HasConnector(plan.Source) && !job.Graph.HasTables() { // the leader limits the job's own code
		limit := listTimeout
		if job.Graph.KeepsRecord() || job.Graph.OnlyNew() { // it may have to watch a lease, or open many files
			limit += plan.MaxLease
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit, fmt.Errorf("the inputs could not be listed within %v", limit))
		defer cancel()
	}
	probe := job.StartProbe(ctx)
	defer probe.Stop()
	listing, warnings, err := job.List(ctx, partitions)
	if err != nil {
		return err
	}
	addWarnings(result, warnings)
	listed := listing.Graph(job.Graph)
	if result.Listing = api.ListingOf(listing); checkSize(result.GetListing()) != nil {
		if warnings, err = steps.DropInputs(listing.Progress); err != nil {
			return err
		}
		addWarnings(result, warnings)
		result.Listing = api.ListingOf(listing)
	}
	if err := checkSize(result.GetListing()); err != nil {
		result.Listing, result.Conclusive = nil, true
		return fault.WithClass(fault.Permanent, err)
	}
	if err := job.Listed(listed).CheckVacant(); err != nil {
		return err
	}
	return probe.Wait()
}

func addWarnings(result *api.StepResult, warnings []string) {
	result.Warnings = append(result.Warnings, api.Each(warnings, api.Text)...)
}

// reportCommit puts the outcome of a failed commit into a result, and returns its error.
func reportCommit(c outcome.Commit, result *api.StepResult) error {
	if c.Err == nil {
		return nil
	}
	result.Published, result.Cause = api.StepResult_Published(c.Published), api.ErrorOf(c.Cause).GetMessage()
	if steps.OfConnector(c.Cause) { // tries with files may overlap, so none can speak for the others
		result.Uncommitted = int32(c.Uncommitted)
	}
	return c.Err
}

// classify says in a result what the leader has to know about an error.
func classify(kind api.Step_Kind, err error, result *api.StepResult) {
	result.Cause = cmp.Or(result.GetCause(), api.ErrorOf(err).GetMessage())
	if errors.As(err, new(*plan.ResumeError)) || errors.As(err, new(*plan.BusyError)) || errors.As(err, new(*plan.UnfinishedError)) {
		result.Conclusive = true // the submitter acts on it
		return
	}
	if fault.IsStop(err) { // every worker would find the same
		result.Conclusive = true
		return
	}
	class := fault.ClassOf(err)
	result.Temporary = class != fault.User && class != fault.Permanent || fault.IsOfMachine(err)
	if steps.OfConnector(err) {
		result.RolledBack = exec.IsRolledBack(err)
		result.Conclusive = !result.GetTemporary() || result.GetRolledBack()
		return
	}
	if reserved, ok := errors.AsType[*leases.ReservedError](err); ok {
		result.Holder = api.Text(reserved.Holder)
	}
	// What exists here exists, even if a worker without this file system would not see it.
	result.Conclusive = result.GetConclusive() || errors.Is(err, fs.ErrExist)
	result.Missing = errors.Is(err, publish.ErrNotVisible) || errors.Is(err, fs.ErrNotExist)
	if kind == api.Step_LIST || kind == api.Step_BEGIN { // the user waits, and no work is lost
		result.Temporary = class == fault.Cancelled || serverIsDown(err)
	}
}

// serverIsDown reports whether network file systems return this error while their server is down.
func serverIsDown(err error) bool {
	return slices.ContainsFunc([]error{unix.EIO, unix.ESTALE, unix.ENOTCONN, unix.ETIMEDOUT, unix.EHOSTDOWN}, func(away error) bool {
		return errors.Is(err, away)
	})
}

// startStep performs a step on its own goroutine. It needs no slot and no share of the memory.
func (x *executor) startStep(name string, m *api.Step) {
	ctx, stop := context.WithCancelCause(x.serving)
	x.performing[name] = stop
	job := x.code.steps
	go func() {
		defer stop(nil)
		select {
		case x.performed <- Perform(ctx, job, name, m):
		case <-x.serving.Done():
		}
	}()
}

// endStep reports the end of a step. If that has rolled back for a new reason, the job's log gets the reason.
func (x *executor) endStep(e *api.AttemptEnded) {
	delete(x.performing, e.GetAttempt())
	if result := e.GetResult().GetStep(); result.GetRolledBack() && result.GetCause() != x.rolledBack {
		x.rolledBack = result.GetCause()
		fmt.Fprintln(os.Stderr, "rolled back:", x.rolledBack)
	}
	x.sendEnded(e)
}
