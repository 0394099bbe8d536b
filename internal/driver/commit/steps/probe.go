package steps

import (
	"context"
	"errors"
	"sync"

	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// Probe finds out what the stores of a job's outputs can do, while the job lists its inputs.
type Probe struct {
	Refuses bool // the job appends or writes a table, so it must call Wait before it begins its outputs
	cancel  context.CancelFunc
	running sync.WaitGroup
	errs    []error // by sink
}

// StartProbe starts a probe, which does nothing if the job is read-only. The caller must call Stop.
func (j *Job) StartProbe(ctx context.Context) *Probe {
	sinks := j.sinks()
	p := &Probe{errs: make([]error, len(sinks))}
	ctx, p.cancel = context.WithCancel(ctx)
	if j.ReadOnly {
		return p
	}
	for i, n := range sinks {
		p.Refuses = p.Refuses || n.WritesTable() || n.WritesFiles() && n.Sink.Mode == plan.Append
		p.running.Go(func() { p.errs[i] = named(n, j.probe(ctx, n)) })
	}
	return p
}

// probe probes the store of a sink. It drops the errors that Begin meets too, and explains better. A job that makes or
// replaces a directory needs no conditions, because it reads its result back.
func (j *Job) probe(ctx context.Context, n *plan.Node) (err error) {
	if n.WritesTable() && j.Program != nil {
		if check := j.operator(n).Steps.CheckConditions; check != nil {
			err = check(ctx)
		}
	} else if n.WritesFiles() {
		var ignores bool
		ignores, err = publish.IgnoresConditions(ctx, *n.Sink)
		if n.Sink.Mode == plan.Append {
			if _, options := plan.SplitOptions(n.Sink.Path); ignores && !fileref.HasSingleWriter(options) {
				return fileref.ErrIgnoresConditions
			}
			return err // an append has no second probe, so it also fails if this one has no answer
		}
	}
	if errors.Is(err, fileref.ErrIgnoresConditions) || errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

// Wait returns an error if an output can't be committed safely.
func (p *Probe) Wait() error {
	p.running.Wait()
	return errors.Join(p.errs...)
}

// Stop cancels the probe, and waits for its end.
func (p *Probe) Stop() {
	p.cancel()
	p.running.Wait()
}
