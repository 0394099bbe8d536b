package connectortest

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
)

// Sink is a sink under test, with a destination that has no records and no state yet. The sink may append, replace or upsert.
type Sink[T, R any] struct {
	// New returns a sink that writes to the destination. Each value stands for another process, so the values must share nothing else. The job is
	// for engine.NewResource.
	New func(job *engine.Job) connector.Sink[T, R]
	// Records are samples to write: at least 6, all with different keys.
	Records []T
	// Visible returns the records that a reader of the destination sees.
	Visible func() ([]T, error)
	// Staged names what is staged and not committed, such as tables or files. What Save stores is not staged.
	Staged func() ([]string, error)
}

// TestSink checks a sink. It calls setup in each subtest, for a new destination. The rules of Load, Save, CommitWith,
// Contents, CheckRedo and Renew apply if the sink has these functions.
func TestSink[T, R any](t *testing.T, setup func(t *testing.T) Sink[T, R]) {
	testSink(subtests(t), setup)
}

func testSink[T, R any](run runner, setup func(*testing.T) Sink[T, R]) {
	var sample connector.Sink[T, R] // shows which functions the sink has
	newJob := func(c *check) *sinkJob[T, R] {
		s := setup(c.t)
		n := len(s.Records)
		if s.New == nil || s.Visible == nil || s.Staged == nil || n < 6 || len(bagOf(s.Records)) < n {
			c.fatal("connectortest.Sink needs New, Visible, Staged and at least 6 Records, which must all differ")
		}
		sample = s.New(engine.NewJob("connectortest"))
		// IDs are long, and differ only at their end, so that a sink which shortens them confuses two jobs.
		id := "Connector_test.0-" + rand.Text() + strings.Repeat("-x", 16)
		return &sinkJob[T, R]{check: c, subject: s, id: id + "-1", tasks: [][]T{s.Records[:n/3], s.Records[n/3 : n-n/3]}, spare: s.Records[n-n/3:]}
	}
	kept := tryAll(run, sinkRules[T, R](), newJob)
	if kept && sample.Load != nil {
		kept = tryAll(run, stateRules[T, R](), newJob)
	}
	if kept && sample.Load != nil && sample.CheckRedo != nil {
		kept = tryAll(run, redoRules[T, R](), newJob)
	}
	if kept && sample.Renew != nil {
		tryAll(run, leaseRules[T, R](), newJob)
	}
}

// sinkJob plays the engine for one job that writes to a sink.
type sinkJob[T, R any] struct {
	*check
	subject  Sink[T, R]
	id       string
	tasks    [][]T                 // the records of each task
	spare    []T                   // records for losers and for other jobs
	receipts []R                   // of the winners
	stateful bool                  // it commits with CommitWith, as a job with a name or a position does
	shared   *connector.Sink[T, R] // see inOneProcess
}

// step is a call of one function of a sink.
type step[T, R any] func(context.Context, connector.Sink[T, R]) error

// other returns a second job with the same destination, which writes the spare records.
func (j *sinkJob[T, R]) other() *sinkJob[T, R] {
	return &sinkJob[T, R]{check: j.check, subject: j.subject, id: strings.TrimSuffix(j.id, "1") + "2", tasks: [][]T{j.spare}, stateful: j.stateful}
}

// process returns the sink of a new process, and the function that ends the process.
func (j *sinkJob[T, R]) process() (connector.Sink[T, R], func()) {
	job := engine.NewJob("connectortest")
	sink := j.subject.New(job)
	connector.Write(engine.FromSlice(job, j.spare), sink)
	return sink, j.open(job)
}

// inOneProcess calls f, all of whose steps use the same sink.
func (j *sinkJob[T, R]) inOneProcess(f func()) {
	sink, end := j.process()
	j.shared = &sink
	f()
	j.shared = nil
	end()
}

// call performs steps at once, each in a new process unless one is shared.
func (j *sinkJob[T, R]) call(ctx context.Context, what string, steps ...step[T, R]) []error {
	var calls []func() error
	var ends []func()
	for _, s := range steps {
		sink := j.shared
		if sink == nil {
			fresh, end := j.process()
			sink, ends = &fresh, append(ends, end)
		}
		calls = append(calls, func() error { return s(ctx, *sink) })
	}
	errs := j.together(what, calls...)
	for _, end := range ends {
		end()
	}
	return errs
}

// do performs steps at once. They may get in each other's way, so each is tried again alone, unless it has ruled that out.
func (j *sinkJob[T, R]) do(what string, steps ...step[T, R]) {
	for i, err := range j.call(j.t.Context(), what, steps...) {
		if err != nil && len(steps) > 1 && fault.ClassOf(err) != fault.Permanent {
			err = j.call(j.t.Context(), what, steps[i])[0]
		}
		j.must(what, err)
	}
}

func (j *sinkJob[T, R]) begin(ctx context.Context, s connector.Sink[T, R]) error {
	if s.Begin == nil {
		return nil
	}
	return s.Begin(ctx, j.id)
}

// write returns an attempt that writes records. If it wins, receipt says where its receipt goes.
func (j *sinkJob[T, R]) write(records []T, receipt *R) step[T, R] {
	return func(ctx context.Context, s connector.Sink[T, R]) error {
		left := records
		r, err := s.Write(ctx, j.id, "s0.t0_a-"+rand.Text(), func(yield func(T) bool) {
			for len(left) > 0 && ctx.Err() == nil {
				record := left[0]
				if left = left[1:]; !yield(record) {
					return
				}
			}
		})
		if err != nil || receipt == nil {
			return err
		}
		if len(left) > 0 {
			return connector.Permanent(fmt.Errorf("it has left %d records unread", len(left)))
		}
		*receipt, err = stored(r)
		return err
	}
}

func (j *sinkJob[T, R]) commit(ctx context.Context, s connector.Sink[T, R]) error {
	if j.stateful {
		return j.commitAndRecord(ctx, s)
	}
	receipts, err := stored(j.receipts)
	if err != nil {
		return err
	}
	return s.Commit(ctx, j.id, receipts)
}

func (j *sinkJob[T, R]) cleanup(ctx context.Context, s connector.Sink[T, R]) error {
	if s.Cleanup == nil {
		return nil
	}
	return s.Cleanup(ctx, j.id)
}

// stage begins the job, and gives each task a winner.
func (j *sinkJob[T, R]) stage() {
	j.do("Begin", j.begin)
	j.win()
}

func (j *sinkJob[T, R]) win() {
	j.receipts = make([]R, len(j.tasks))
	for i, records := range j.tasks {
		j.do("Write", j.write(records, &j.receipts[i]))
	}
}

// finish commits and cleans up a job whose destination was empty.
func (j *sinkJob[T, R]) finish() {
	j.do("Commit", j.commit)
	j.expect("after Commit", bagOf(j.tasks...))
	j.agree("after Commit")
	j.clean()
}

// complete runs the whole job, whatever the destination holds.
func (j *sinkJob[T, R]) complete() {
	j.stage()
	j.do("Commit", j.commit)
	j.clean()
}

// clean cleans up after the only job that has anything staged.
func (j *sinkJob[T, R]) clean() {
	j.unchanged("Cleanup", func() { j.do("Cleanup", j.cleanup) })
	j.nothingStaged("Cleanup")
}

func (j *sinkJob[T, R]) nothingStaged(after string) {
	staged, err := j.subject.Staged()
	j.must("Staged", err)
	if len(staged) > 0 {
		j.failf("%s has left something staged: %.300s", after, strings.Join(staged, ", "))
	}
}

func (j *sinkJob[T, R]) visible() bag {
	var records []T
	j.must("Visible", j.together("Visible", func() (err error) { records, err = j.subject.Visible(); return err })[0])
	return bagOf(records)
}

// expect checks that the visible records are one of the allowed sets.
func (j *sinkJob[T, R]) expect(when string, allowed ...bag) {
	got := j.visible()
	if !slices.ContainsFunc(allowed, func(want bag) bool { return got.diff(want) == "" }) {
		j.failf("the visible records are wrong %s: %s", when, got.diff(allowed[0]))
	}
}

func (j *sinkJob[T, R]) unchanged(what string, f func()) {
	before := j.visible()
	f()
	if diff := j.visible().diff(before); diff != "" {
		j.failf("%s has changed the visible records: %s", what, diff)
	}
}
