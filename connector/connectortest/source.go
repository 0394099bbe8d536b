package connectortest

import (
	"context"
	"errors"
	"slices"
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
	// Add appends at least one record that the source has not had, and returns the new records. Only a source with a position needs it. It is
	// called up to twice in a subtest.
	Add func() ([]T, error)
}

// TestSource checks a source. It calls setup in each subtest, for new data. The rules of positions apply if the source has Advance.
func TestSource[T, S any](t *testing.T, setup func(t *testing.T) Source[T, S]) {
	testSource(subtests(t), setup)
}

func testSource[T, S any](run runner, setup func(*testing.T) Source[T, S]) {
	var positioned bool
	newJob := func(c *check) *sourceJob[T, S] {
		s := setup(c.t)
		if s.New == nil || len(s.Records) == 0 {
			c.fatal("connectortest.Source needs New and Records")
		}
		j := &sourceJob[T, S]{check: c, subject: s}
		j.planner, j.reader = j.process(), j.process()
		if positioned = j.planner.Advance != nil; positioned && s.Add == nil {
			c.fatal("connectortest.Source needs Add, because the source has a position")
		}
		return j
	}
	if tryAll(run, sourceRules[T, S](), newJob) && positioned {
		tryAll(run, positionRules[T, S](), newJob)
	}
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
	connector.Write(connector.Read(job, source), newOutput[T]().sink()) // a job without a sink is invalid
	j.open(job)
	return source
}

// plan plans all records. A source with a position may need several ranges for that.
func (j *sourceJob[T, S]) plan() {
	if j.planner.Advance != nil {
		j.planRanges(j.positions(""))
	} else {
		j.planWith("Plan", j.planner.Plan)
	}
}

// planning is a call of Plan or PlanRange.
type planning[S any] func(context.Context) ([]connector.Split[S], error)

func (j *sourceJob[T, S]) planWith(what string, calls ...planning[S]) {
	ctx, end := context.WithCancel(j.t.Context())
	plans := make([][]S, len(calls))
	for i, call := range calls {
		j.must(what, j.together(what, func() error {
			splits, err := call(ctx)
			for _, split := range splits {
				plans[i] = append(plans[i], split.Value)
			}
			return err
		})[0])
	}
	planner := j.planner
	j.splits, j.endPlan = slices.Concat(plans...), func() {
		if end(); planner.Release == nil {
			return
		}
		for _, splits := range plans {
			j.must("Release", j.together("Release", func() error { return planner.Release(j.t.Context(), splits) })[0])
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
func (j *sourceJob[T, S]) readAll(source connector.Source[T, S]) []bag {
	return j.readExactly(source, j.subject.Records)
}

func (j *sourceJob[T, S]) readExactly(source connector.Source[T, S], want []T) (bySplit []bag) {
	all := bag{}
	for _, split := range j.splits {
		got := bag{}
		j.must("Read", j.together("Read", j.collect(source, split, got))[0])
		for text, n := range got {
			all[text] += n
		}
		bySplit = append(bySplit, got)
	}
	if diff := all.diff(bagOf(want)); diff != "" {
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
