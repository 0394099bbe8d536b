package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"fletch/internal/files/fileref"
	"fletch/internal/plan"
	"fletch/storage"
)

// Probe finds out what the stores of a job's outputs can do, while the job lists its inputs.
type Probe struct {
	// Refuses is set if the job needs conditional writes. It must then call Wait before it begins its outputs.
	Refuses bool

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
		p.Refuses = p.Refuses || needsConditions(n)
		p.running.Go(func() {
			warning, err := j.probe(ctx, n)
			p.warnings[i] = warning
			p.errs[i] = named(n, err)
		})
	}
	return p
}

// probe probes the store of a sink. It drops the errors that Begin meets too, and explains better.
func (j *Job) probe(ctx context.Context, n *plan.Node) (warning string, err error) {
	if n.WritesTable() && j.Program != nil {
		if check := j.Program[n.ID].In(j.Graph).Steps.CheckConditions; check != nil {
			err = check(ctx)
		}
	} else if n.WritesFiles() {
		var ignores bool
		ignores, err = storage.IgnoresConditions(ctx, *n.Sink)
		if _, options := plan.SplitOptions(n.Sink.Path); ignores && !fileref.HasSingleWriter(options) {
			err = fileref.ErrIgnoresConditions
		}
	}
	switch isIgnored := errors.Is(err, fileref.ErrIgnoresConditions); {
	case needsConditions(n) && (isIgnored || n.WritesFiles()), errors.Is(err, errors.ErrUnsupported):
		return "", err // an append has no second probe, so it also fails if this one has no answer
	case isIgnored:
		return fmt.Sprintf("output %s: %v", n.Sink.Path, err), nil
	}
	return "", nil
}

func needsConditions(n *plan.Node) bool {
	return n.WritesTable() || n.WritesFiles() && n.Sink.Mode == plan.Append
}

// Wait returns warnings for people, or an error if an output can't be committed safely.
func (p *Probe) Wait() (warnings []string, _ error) {
	p.running.Wait()
	return slices.DeleteFunc(slices.Clone(p.warnings), func(text string) bool { return text == "" }), errors.Join(p.errs...)
}

// Stop cancels the probe, and waits for its end.
func (p *Probe) Stop() {
	p.cancel()
	p.running.Wait()
}
