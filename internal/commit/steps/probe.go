package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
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
		p.Refuses = p.Refuses || n.WritesTable() || n.WritesFiles() && n.Sink.Mode == plan.Append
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
	switch {
	case n.WritesTable() && j.Program != nil:
		if check := j.Program[n.ID].In(j.Graph).Steps.CheckConditions; check != nil {
			err = check(ctx)
		}
	case n.WritesFiles() && n.Sink.Mode == plan.Append:
		unguarded, err := isUnguarded(ctx, *n.Sink)
		if unguarded {
			return "", fileref.ErrIgnoresConditions
		}
		return "", err // without the answer, a commit could be lost
	case n.WritesFiles():
		var unguarded bool
		if unguarded, err = isUnguarded(ctx, *n.Sink); unguarded {
			warning = fmt.Sprintf("the store of %s ignores the conditions of writes (If-None-Match, If-Match), so "+
				"overlapping jobs and retries can lose commits: let only one job at a time write there, and add the "+
				"option single_writer=true to the URL", n.Sink.Path)
		}
	}
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fileref.ErrIgnoresConditions) {
		return "", err
	}
	return warning, nil
}

// isUnguarded reports whether neither the store nor the user keeps other jobs from overwriting a commit.
func isUnguarded(ctx context.Context, loc plan.Location) (bool, error) {
	ignores, err := storage.IgnoresConditions(ctx, loc)
	_, options := plan.SplitOptions(loc.Path)
	return ignores && !fileref.HasSingleWriter(strings.TrimPrefix(options, "?")), err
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
