package steps

import (
	"context"

	"fletch/engine/exec"
	"fletch/engine/plan"
)

// Plan returns the splits of a connector's source, at least one. The plan lasts until the next one of the source, or until Close.
func (j *Job) Plan(ctx context.Context, source int) ([]plan.Split, error) {
	lasting, end := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, end)()
	j.mu.Lock()
	if j.plans == nil {
		j.plans = map[int]context.CancelFunc{}
	}
	if before := j.plans[source]; before != nil {
		before()
	}
	j.plans[source] = end
	j.mu.Unlock()

	var splits []plan.Split
	op := j.Program[source]
	if err := call(ctx, op, func() (err error) { splits, err = op.Steps.Plan(lasting); return err }); err != nil {
		end()
		return nil, named(&op.Node, err)
	}
	if len(splits) == 0 {
		return make([]plan.Split, 1), nil
	}
	return splits, nil
}

// Close ends the plans of the job's sources.
func (j *Job) Close() {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, end := range j.plans {
		end()
	}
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

// connectorSink is a sink of package connector.
type connectorSink struct {
	id string
	op *exec.Operator
}

func (s connectorSink) Begin(ctx context.Context) error { return s.optional(ctx, s.op.Steps.Begin) }

func (s connectorSink) Cleanup(ctx context.Context) error { return s.optional(ctx, s.op.Steps.Cleanup) }

func (s connectorSink) optional(ctx context.Context, f func(context.Context, string) error) error {
	if f == nil {
		return nil
	}
	return call(ctx, s.op, func() error { return f(ctx, s.id) })
}

func (s connectorSink) Commit(ctx context.Context, parts, _ []plan.Part) error {
	var receipts []string
	for _, p := range parts {
		if p.Receipt != "" {
			receipts = append(receipts, p.Receipt)
		}
	}
	return call(ctx, s.op, func() error { return s.op.Steps.Commit(ctx, s.id, receipts) })
}
