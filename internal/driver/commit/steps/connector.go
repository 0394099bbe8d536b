package steps

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// planned is the current plan of a source in this process.
type planned struct {
	op     *exec.Operator
	end    context.CancelFunc // of its context
	splits []plan.Split
}

// plans are the current plans of a job's sources.
type plans struct {
	mu       sync.Mutex
	bySource map[int]*planned
}

func (j *Job) shared() *plans {
	j.plans.CompareAndSwap(nil, &plans{bySource: map[int]*planned{}})
	return j.plans.Load()
}

// releaseTimeout is how long a lost plan may take to be released.
const releaseTimeout = 5 * time.Second

// Plan returns the splits of a connector's source, at least one. The plan lasts until the next one of the source,
// EndPlan or Close.
func (j *Job) Plan(ctx context.Context, source int) ([]plan.Split, error) {
	return j.plan(ctx, source, j.Graph.Nodes[source].Source.Found)
}

// plan is Plan with the range of a source that has a position.
func (j *Job) plan(ctx context.Context, source int, found *plan.Found) ([]plan.Split, error) {
	steps := j.Program[source].Steps
	planSplits := steps.Plan
	switch {
	case steps.Advance == nil:
	case found.From == found.To:
		return make([]plan.Split, 1), nil
	default:
		planSplits = func(ctx context.Context) ([]plan.Split, error) { return steps.PlanRange(ctx, found.From, found.To) }
	}
	j.swap(source, nil).release(ctx, releaseTimeout) //nolint:errcheck // it is lost, so there may be nothing to release
	lasting, end := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, end)()
	p := &planned{op: j.Program[source], end: end}
	if err := call(ctx, p.op, func() (err error) { p.splits, err = planSplits(lasting); return err }); err != nil {
		end()
		return nil, named(&p.op.Node, err)
	}
	j.swap(source, p).release(ctx, releaseTimeout) //nolint:errcheck // likewise: an earlier try has overlapped with this one
	if len(p.splits) == 0 {
		return make([]plan.Split, 1), nil
	}
	return p.splits, nil
}

// swap replaces the plan of a source, and returns the earlier one. Both may be nil.
func (j *Job) swap(source int, p *planned) *planned {
	all := j.shared()
	all.mu.Lock()
	defer all.mu.Unlock()
	p, all.bySource[source] = all.bySource[source], p
	return p
}

// EndPlan ends the context of a source's plan, if this process holds it. The connector's Release is not called yet,
// because a job that loses what it has read calls Read again.
func (j *Job) EndPlan(source int) {
	all := j.shared()
	all.mu.Lock()
	defer all.mu.Unlock()
	if p := all.bySource[source]; p != nil {
		p.end()
	}
}

func (p *planned) release(ctx context.Context, limit time.Duration) error {
	if p == nil {
		return nil
	}
	p.end()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return named(&p.op.Node, call(ctx, p.op, func() error { return p.op.Steps.Release(ctx, p.splits) }))
}

// Close ends the plans of the job's sources, each within a limit.
func (j *Job) Close(limit time.Duration) error {
	errs := make([]error, len(j.Program))
	var releasing sync.WaitGroup
	for source := range j.Program {
		if p := j.swap(source, nil); p != nil {
			releasing.Go(func() { errs[source] = p.release(context.Background(), limit) })
		}
	}
	releasing.Wait()
	return errors.Join(errs...)
}

// call calls code of a job. If ctx ends first, the call is left behind.
func call(ctx context.Context, op *exec.Operator, f func() error) error {
	done := make(chan error, 1)
	op.Go(f, func(err error) { done <- err })
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// result is call for a function with a result.
func result[T any](ctx context.Context, op *exec.Operator, f func() (T, error)) (zero T, _ error) {
	var value T // a call that is left behind may still set it
	if err := call(ctx, op, func() (err error) { value, err = f(); return err }); err != nil {
		return zero, err
	}
	return value, nil
}

// connectorSink is a sink of package connector.
type connectorSink struct {
	id      string
	op      *exec.Operator
	to      plan.Location
	process string
}

func (s connectorSink) Begin(ctx context.Context) error {
	if err := s.optional(ctx, s.op.Steps.Begin); err != nil {
		return err
	}
	return s.Renew(ctx, Leased)
}

func (s connectorSink) Renew(ctx context.Context, hold Hold) error {
	if s.op.Steps.Renew == nil || s.to.Lease == 0 {
		return nil
	}
	return call(ctx, s.op, func() error { return s.op.Steps.Renew(ctx, s.id, s.to.Lease, s.process, hold != Leased) })
}

func (s connectorSink) Cleanup(ctx context.Context) error {
	if err := s.optional(ctx, s.op.Steps.Cleanup); err != nil {
		return fmt.Errorf("clean up the id %s: %w", s.id, err)
	}
	return nil
}

func (s connectorSink) optional(ctx context.Context, f func(context.Context, string) error) error {
	if f == nil {
		return nil
	}
	return call(ctx, s.op, func() error { return f(ctx, s.id) })
}

func (s connectorSink) Commit(ctx context.Context, parts, _ []plan.Part) error {
	receipts, rows := receiptsOf(parts)
	if s.to.Update != nil {
		return s.commitWith(ctx, receipts, rows)
	}
	return call(ctx, s.op, func() error { return s.op.Steps.Commit(ctx, s.id, receipts) })
}

func receiptsOf(parts []plan.Part) (receipts []string, rows int64) {
	for _, p := range parts {
		if rows += p.Rows; p.Receipt != "" {
			receipts = append(receipts, p.Receipt)
		}
	}
	return receipts, rows
}
