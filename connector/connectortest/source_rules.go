package connectortest

import (
	"context"
	"errors"
	"slices"

	"fletch/connector"
	"fletch/engine"
	"fletch/local"
)

func sourceRules[T, S any]() []rule[*sourceJob[T, S]] {
	type job = sourceJob[T, S]
	return []rule[*job]{
		{"one process", "Each record is in exactly one split. Check the bounds of the splits, above all the first and the last.",
			func(j *job) { j.plan(); j.readAll(j.planner) }},
		{"many processes", "Read may run in another process than Plan. Put all that it needs into the split, not into variables.",
			func(j *job) { j.plan(); j.readAll(j.reader) }},
		{"repeated Read", "A split may be read again, and has the same records each time. Read by position or by key, and consume nothing.",
			(*job).repeatedRead},
		{"concurrent Read", "Calls of Read run at once, also in one process. Give each its own cursor and buffer.", (*job).concurrentRead},
		{"error of emit", "Read stops at the first error of emit. Return that error, or wrap it with %w.", (*job).failingEmit},
		{"ended context", "Read stops with an error when its context ends. Pass the context to all that waits, or check ctx.Err().", (*job).endedContext},
		{"ended plan", "The process that has planned may die. Read must then emit the same records or return ErrPlanLost, and Plan must start " +
			"afresh. Wrap ErrPlanLost if a snapshot or a cursor is gone, and acknowledge nothing: only the outputs know what is consumed.", (*job).endedPlan},
		{"changed data", "After a change of the data, Read must emit the same records as before or return ErrPlanLost. Put a snapshot, a version " +
			"or a checksum into the split.", (*job).changedData},
		{"real job", "The source must work in a job. The engine's error says what to change.", (*job).realJob},
	}
}

func (j *sourceJob[T, S]) repeatedRead() {
	j.plan()
	first := j.readAll(j.reader)
	for i, got := range j.readAll(j.reader) {
		j.same("when it is read again", i, got, first[i])
	}
}

func (j *sourceJob[T, S]) concurrentRead() {
	j.plan()
	want := j.readAll(j.reader)
	second := j.reader
	if second.Concurrency == 1 { // only a process that is cut off exceeds it
		second = j.planner
	}
	for i := range j.splits {
		for _, k := range []int{i, (i + 1) % len(j.splits)} {
			a, b := bag{}, bag{}
			errs := j.together("a concurrent Read", j.collect(j.reader, j.splits[i], a), j.collect(second, j.splits[k], b))
			j.must("a concurrent Read", errors.Join(errs...))
			j.same("when it is read concurrently", i, a, want[i])
			j.same("when it is read concurrently", k, b, want[k])
		}
	}
}

// largest plans, and returns the split with the most distinct records.
func (j *sourceJob[T, S]) largest() S {
	j.plan()
	bags := j.readAll(j.reader)
	most := len(slices.MaxFunc(bags, func(a, b bag) int { return len(a) - len(b) }))
	return j.splits[slices.IndexFunc(bags, func(b bag) bool { return len(b) == most })]
}

func (j *sourceJob[T, S]) failingEmit() {
	calls, refused := 0, errors.New("the task has failed")
	err := j.together("Read", j.read(j.t.Context(), j.reader, j.largest(), func(T) error { calls++; return refused }))[0]
	if calls > 1 || !errors.Is(err, refused) {
		j.failf("Read has called a failing emit %d times, and has returned: %v", calls, err)
	}
	j.readAll(j.reader)
}

func (j *sourceJob[T, S]) endedContext() {
	split := j.largest()
	ctx, cancel := context.WithCancel(j.t.Context())
	defer cancel()
	read := j.read(ctx, j.reader, split, func(T) error { cancel(); return nil })
	j.together("Read, whose context has ended at its first record,", read) // it may have had the other records already
	if j.together("Read, whose context has ended,", read)[0] == nil {
		j.failf("Read has returned nil, although its context had ended before the call")
	}
	j.readAll(j.reader)
}

func (j *sourceJob[T, S]) endedPlan() {
	j.plan()
	before := j.readAll(j.reader)
	j.endPlan()
	j.sameOrLost("after the context of Plan has ended", before)
	j.plan()
	j.readAll(j.reader)
}

func (j *sourceJob[T, S]) changedData() {
	if j.subject.Change == nil {
		return
	}
	j.plan()
	before := j.readAll(j.reader)
	j.must("Change", j.together("Change", j.subject.Change)[0])
	j.sameOrLost("after the change", before)
	j.endPlan()
	j.sameOrLost("after the change and the end of the plan", before)
	j.plan()
	for _, split := range j.splits {
		j.must("Read of a new plan", j.together("Read", j.collect(j.reader, split, bag{}))[0])
	}
}

func (j *sourceJob[T, S]) realJob() {
	out, runs := newOutput[T](), 1
	if j.planner.Advance != nil {
		runs = len(j.positions("")) // the last one finds nothing new
	}
	for range runs {
		job := engine.NewJob("connectortest")
		connector.Write(connector.Read(job, j.subject.New(job)), out.sink())
		j.must("the job", j.together("the job", func() error { _, err := local.Run(j.t.Context(), job, local.Config{}); return err })[0])
	}
	if diff := bagOf(out.visible).diff(bagOf(j.subject.Records)); diff != "" {
		j.failf("the job has read the wrong records: %s", diff)
	}
}
