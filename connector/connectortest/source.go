package connectortest

import (
	"context"
	"errors"
	"iter"
	"testing"

	"fletch/connector"
	"fletch/engine"
)

// Source is a source under test, with its data.
type Source[T, S any] struct {
	// New returns a source that reads the data. Each value stands for another process, so the values must share nothing else. The job is for
	// engine.NewResource.
	New func(job *engine.Job) connector.Source[T, S]
	// Records are what the source has. Provide enough for several splits.
	Records []T
	// Change adds, changes or removes records, or makes a plan expire. It may be nil if neither can happen.
	Change func() error
}

// TestSource checks a source. It calls setup in each subtest, for new data.
func TestSource[T, S any](t *testing.T, setup func(t *testing.T) Source[T, S]) {
	testSource(subtests(t), setup)
}

func testSource[T, S any](run runner, setup func(*testing.T) Source[T, S]) {
	tryAll(run, sourceRules[T, S](), func(c *check) *sourceJob[T, S] {
		s := setup(c.t)
		if s.New == nil || len(s.Records) == 0 {
			c.fatal("connectortest.Source needs New and Records")
		}
		j := &sourceJob[T, S]{check: c, subject: s}
		j.planner, j.reader = j.process(), j.process()
		return j
	})
}

// sourceJob plays the engine for one job that reads a source.
type sourceJob[T, S any] struct {
	*check
	subject         Source[T, S]
	planner, reader connector.Source[T, S] // of two processes
	splits          []S
	endPlan         func() // a plan that no rule ends is one whose process is killed
}

// process returns the source of a new process, which ends with the subtest.
func (j *sourceJob[T, S]) process() connector.Source[T, S] {
	job := engine.NewJob("connectortest")
	source := j.subject.New(job)
	connector.Write(connector.Read(job, source), connector.Sink[T, bool]{ // a job without a sink is invalid
		Name:   "nothing",
		Write:  func(context.Context, string, string, iter.Seq[T]) (bool, error) { return false, nil },
		Commit: func(context.Context, string, []bool) error { return nil },
	})
	j.open(job)
	return source
}

func (j *sourceJob[T, S]) plan() {
	ctx, end := context.WithCancel(j.t.Context())
	var values []S
	j.must("Plan", j.together("Plan", func() error {
		splits, err := j.planner.Plan(ctx)
		for _, split := range splits {
			values = append(values, split.Value)
		}
		return err
	})[0])
	j.splits, j.endPlan = values, func() {
		end()
		if j.planner.Release != nil {
			j.must("Release", j.together("Release", func() error { return j.planner.Release(j.t.Context(), values) })[0])
		}
	}
}

// read returns a call that passes the records of a split to emit.
func (j *sourceJob[T, S]) read(ctx context.Context, source connector.Source[T, S], split S, emit func(T) error) func() error {
	split, err := stored(split)
	j.must("storing a split as JSON", err)
	return func() error { return source.Read(ctx, split, emit) }
}

// collect returns a call that adds the records of a split to a bag.
func (j *sourceJob[T, S]) collect(source connector.Source[T, S], split S, into bag) func() error {
	return j.read(j.t.Context(), source, split, func(record T) error { into[textOf(record)]++; return nil })
}

// readAll checks that the splits together have the source's records, and returns those of each.
func (j *sourceJob[T, S]) readAll(source connector.Source[T, S]) (bySplit []bag) {
	all := bag{}
	for _, split := range j.splits {
		got := bag{}
		j.must("Read", j.together("Read", j.collect(source, split, got))[0])
		for text, n := range got {
			all[text] += n
		}
		bySplit = append(bySplit, got)
	}
	if diff := all.diff(bagOf(j.subject.Records)); diff != "" {
		j.failf("the splits together have the wrong records: %s", diff)
	}
	return bySplit
}

// sameOrLost reads the splits again after an event that may cost the plan.
func (j *sourceJob[T, S]) sameOrLost(event string, before []bag) {
	for _, source := range []connector.Source[T, S]{j.process(), j.planner} {
		for i, split := range j.splits {
			got := bag{}
			if err := j.together("Read", j.collect(source, split, got))[0]; !errors.Is(err, connector.ErrPlanLost) {
				j.must("Read "+event, err)
				j.same(event, i, got, before[i])
			}
		}
	}
}

func (j *sourceJob[T, S]) same(when string, split int, got, before bag) {
	if diff := got.diff(before); diff != "" {
		j.failf("split %d has other records %s: %s", split, when, diff)
	}
}
