package connector_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
)

var errLocked = connector.RolledBack(errors.New("locked"))

// cancelling returns a Commit that fails with the errors in turn, and cancels the job during the last one.
func cancelling(cancel func(), errs ...error) func(context.Context, string, []string) error {
	return func(context.Context, string, []string) error {
		err := errs[0]
		if errs = errs[1:]; len(errs) == 0 {
			cancel()
		}
		return err
	}
}

func TestCancelCommit(t *testing.T) {
	for name, c := range map[string]struct {
		second bool // another sink is committed first
		errs   []error
		state  report.State
		says   string
	}{
		"rolled back":       {false, []error{errLocked, errLocked}, report.Cancelled, "context canceled"},
		"earlier doubt":     {false, []error{errBroken, errLocked}, report.Failed, "a table may be published"},
		"later doubt":       {false, []error{errLocked, errBroken}, report.Failed, "a table may be published"},
		"refused":           {false, []error{errLocked, connector.Permanent(errBroken)}, report.Failed, "connector.Write"},
		"another output":    {true, []error{errLocked, errLocked}, report.Failed, "the job's result is published in first, but not in a table"},
		"another and doubt": {true, []error{errBroken, errLocked}, report.Failed, "the job's result is published in first, and may be published in a table"},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		in, first, last := connector.Read(engine.NewJob("commit"), numbers(10, 1)), (&table{}).sink(), (&table{}).sink()
		if first.Name, last.Commit = "first", cancelling(cancel, c.errs...); c.second {
			connector.Write(in, first)
		}
		connector.Write(in, last)
		out, err := local.Run(ctx, in.Job(), local.Config{})
		if out.State != c.state || !strings.HasPrefix(fmt.Sprint(err), c.says) || (fault.ClassOf(err) == fault.Cancelled) != (c.state == report.Cancelled) {
			t.Errorf("%s: the job is %s: %v (%v)", name, out.State, err, fault.ClassOf(err))
		}
	}
}

func TestResumeAfterCancelledCommit(t *testing.T) {
	d, config := &table{}, local.Config{Checkpoints: t.TempDir()}
	runWith := func(ctx context.Context, sink sink) error {
		job := engine.NewJob("resume")
		connector.Write(engine.Checkpoint(connector.Read(job, numbers(10, 1)), "rows", "1"), sink)
		_, err := local.Run(ctx, job, config)
		return err
	}
	ctx, cancel := context.WithCancel(t.Context())
	blocked := d.sink()
	blocked.Commit = cancelling(cancel, errLocked)
	if err := runWith(ctx, blocked); fault.ClassOf(err) != fault.Cancelled {
		t.Fatal(err)
	}
	config.Resume = true
	if err := runWith(t.Context(), d.sink()); err != nil || len(d.rows) != 10 {
		t.Errorf("%d rows: %v", len(d.rows), err)
	}
}

func TestRolledBackStepsAreRepeated(t *testing.T) {
	source, d := numbers(10, 1), &table{}
	sink, plan := d.sink(), source.Plan
	begin := sink.Begin
	var plans, begins int
	source.Plan = func(ctx context.Context) ([]connector.Split[span], error) {
		if plans++; plans == 1 {
			return nil, errLocked
		}
		return plan(ctx)
	}
	sink.Begin = func(ctx context.Context, id string) error {
		if begins++; begins == 1 {
			return errLocked
		}
		return begin(ctx, id)
	}
	in := connector.Read(engine.NewJob("blocked"), source)
	textio.Write(engine.Map(in, func(r row) string { return r.Text }), t.TempDir()+"/out") // it has begun before the other one fails
	connector.Write(in, sink)
	if _, err := local.Run(t.Context(), in.Job(), local.Config{}); err != nil {
		t.Fatal(err)
	}
	d.want(t, 10, 0)
}

// The commit waits for the end of the plan's context, so the job would never end if that lasted. Release has to wait for the job's end,
// because a connector may delete there what Read needs.
func TestPlanEndsWithItsStages(t *testing.T) {
	for _, sorted := range []bool{false, true} {
		source, d := numbers(20_000, 6), &table{}
		sink, plan, read := d.sink(), source.Plan, source.Read
		commit := sink.Commit
		var ended <-chan struct{}
		var committed, released atomic.Bool
		source.Plan = func(ctx context.Context) ([]connector.Split[span], error) {
			ended = ctx.Done()
			return plan(ctx)
		}
		source.Read = func(ctx context.Context, s span, emit func(row) error) error {
			err := read(ctx, s, emit)
			select {
			case <-ended:
				t.Error("the plan has ended while a split is read")
			default:
			}
			return err
		}
		sink.Commit = func(ctx context.Context, id string, receipts []string) error {
			<-ended
			defer committed.Store(true)
			return commit(ctx, id, receipts)
		}
		source.Release = func(context.Context, []span) error {
			released.Store(committed.Load())
			return nil
		}
		if err := run(t.Context(), source, sink, sorted); err != nil {
			t.Fatal(err)
		}
		if d.want(t, 20_000, 0); !released.Load() {
			t.Error("Release was not called after the commit")
		}
	}
}
