package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"fletch/internal/plan"
	"fletch/storage"
)

// Probe finds out what the stores of a job's outputs can do, while the job lists its inputs.
type Probe struct {
	cancel  context.CancelFunc
	running sync.WaitGroup

	// By sink:
	warnings []string
	errs     []error
}

// StartProbe starts a probe, which does nothing if the job is read-only. The caller must call Stop.
func (j *Job) StartProbe(ctx context.Context) *Probe {
	sinks := j.sinks()
	p := &Probe{warnings: make([]string, len(sinks)), errs: make([]error, len(sinks))}
	ctx, p.cancel = context.WithCancel(ctx)
	if j.ReadOnly {
		return p
	}
	for i, n := range sinks {
		p.running.Go(func() {
			ignores, err := j.ignoresConditions(ctx, n)
			if errors.Is(err, errors.ErrUnsupported) { // Begin meets any other problem too, and explains it better
				p.errs[i] = named(n, err)
			}
			if ignores {
				p.warnings[i] = fmt.Sprintf("the store of %s ignores the conditions of writes (If-None-Match, If-Match), "+
					"so overlapping jobs and retries can lose commits: let only one job at a time write there, "+
					"or use a store with conditional writes", n.Sink.Path)
			}
		})
	}
	return p
}

func (j *Job) ignoresConditions(ctx context.Context, n *plan.Node) (bool, error) {
	switch {
	case n.WritesTable() && j.Program != nil:
		if probe := j.Program[n.ID].In(j.Graph).Steps.IgnoresConditions; probe != nil {
			return probe(ctx)
		}
	case n.WritesFiles():
		return storage.IgnoresConditions(ctx, *n.Sink)
	}
	return false, nil
}

// Wait returns warnings for people, or an error if an output could never be committed.
func (p *Probe) Wait() (warnings []string, _ error) {
	p.running.Wait()
	return slices.DeleteFunc(slices.Clone(p.warnings), func(text string) bool { return text == "" }), errors.Join(p.errs...)
}

// Stop cancels the probe, and waits for its end.
func (p *Probe) Stop() {
	p.cancel()
	p.running.Wait()
}
