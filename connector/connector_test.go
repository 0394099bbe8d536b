package connector_test

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type row struct {
	N    int
	Text string
	Data []byte
}

type span struct{ From, To, Plan int }

// numbers has the rows 0 to n-1 in the given number of splits. Read uses one buffer for all rows.
func numbers(n, splits int) connector.Source[row, span] {
	return connector.Source[row, span]{
		Name: "numbers",
		Plan: func(context.Context) ([]connector.Split[span], error) { return spans(n, splits, 0), nil },
		Read: func(_ context.Context, s span, emit func(row) error) error {
			var buffer []byte
			for i := s.From; i < s.To; i++ {
				buffer = fmt.Append(buffer[:0], i)
				if err := emit(row{i, fmt.Sprint("plan ", s.Plan, " row ", i), buffer}); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func spans(n, splits, plan int) (all []connector.Split[span]) {
	for i := range splits {
		all = append(all, connector.Split[span]{Value: span{i * n / splits, (i + 1) * n / splits, plan}, Bytes: 1 << 20})
	}
	return all
}

// table is a sink in memory.
type table struct {
	sync.Mutex
	staged map[string][]row
	rows   []row
	calls  []string
}

func (d *table) call(name string) {
	d.Lock()
	defer d.Unlock()
	d.calls = append(d.calls, name)
}

func (d *table) sink() connector.Sink[row, string] {
	return connector.Sink[row, string]{
		Name: "a table",
		Begin: func(context.Context, string) error {
			d.call("begin")
			d.staged = map[string][]row{}
			return nil
		},
		Write: func(_ context.Context, _, attempt string, records iter.Seq[row]) (string, error) {
			rows := slices.Collect(records)
			d.Lock()
			defer d.Unlock()
			if d.staged[attempt] != nil {
				return "", connector.Permanent(errors.New("an attempt's name was used twice"))
			}
			d.staged[attempt] = rows
			return attempt, nil
		},
		Commit: func(_ context.Context, _ string, receipts []string) error {
			d.call("commit")
			if d.rows = nil; len(receipts) == 0 {
				return connector.Permanent(errors.New("there is no receipt"))
			}
			for _, attempt := range receipts {
				d.rows = append(d.rows, d.staged[attempt]...)
			}
			return nil
		},
		Cleanup: func(context.Context, string) error {
			d.call("cleanup")
			return nil
		},
	}
}

// want checks that the table has the rows 0 to n-1 of a plan, in their order.
func (d *table) want(t *testing.T, n, plan int) {
	t.Helper()
	if len(d.rows) != n {
		t.Fatalf("the table has %d rows, want %d", len(d.rows), n)
	}
	for i, r := range d.rows {
		if r.N != i || r.Text != fmt.Sprint("plan ", plan, " row ", i) || string(r.Data) != fmt.Sprint(i) {
			t.Fatalf("row %d is %+v", i, r)
		}
	}
}

func (d *table) wantCalls(t *testing.T, want string) {
	t.Helper()
	if have := strings.Join(d.calls, " "); have != want {
		t.Errorf("the calls are %q, want %q", have, want)
	}
}

func run[S, R any](ctx context.Context, source connector.Source[row, S], sink connector.Sink[row, R], sorted bool) error {
	job := engine.NewJob("copy")
	rows := connector.Read(job, source)
	if sorted {
		rows = engine.SortBy(rows, engine.Asc(func(r row) int { return r.N }))
	}
	connector.Write(rows, sink)
	_, err := local.Run(ctx, job, local.Config{Parallelism: 4, Partitions: 5})
	return err
}

func TestCopy(t *testing.T) {
	for _, sorted := range []bool{false, true} {
		for _, size := range [][2]int{{0, 0}, {0, 3}, {1, 3}, {50_000, 7}} {
			d := &table{}
			if err := run(t.Context(), numbers(size[0], size[1]), d.sink(), sorted); err != nil {
				t.Fatal(err)
			}
			d.want(t, size[0], 0)
			d.wantCalls(t, "begin commit cleanup")
		}
	}
}

// TestLostPlan loses two plans at their last split. Each plan has other rows, and another number of splits.
func TestLostPlan(t *testing.T) {
	for _, sorted := range []bool{false, true} {
		source, d := numbers(0, 0), &table{}
		var lasting []context.Context
		source.Plan = func(ctx context.Context) ([]connector.Split[span], error) {
			for i, before := range lasting {
				if before.Err() == nil {
					t.Errorf("plan %d still lasts", i)
				}
			}
			lasting = append(lasting, ctx)
			return spans(20_000, []int{6, 2, 11}[len(lasting)-1], len(lasting)), nil
		}
		var released []int
		source.Release = func(_ context.Context, splits []span) error {
			released = append(released, splits[0].Plan)
			return nil
		}
		read := source.Read
		source.Read = func(ctx context.Context, s span, emit func(row) error) error {
			if s.Plan < 3 && s.To == 20_000 {
				return fmt.Errorf("the snapshot is gone: %w", connector.ErrPlanLost)
			}
			if s.Plan == 3 && lasting[2].Err() != nil {
				t.Error("the plan has ended before the job")
			}
			return read(ctx, s, emit)
		}
		if err := run(t.Context(), source, d.sink(), sorted); err != nil {
			t.Fatal(err)
		}
		if d.want(t, 20_000, 3); lasting[2].Err() == nil || !slices.Equal(released, []int{1, 2, 3}) {
			t.Errorf("the plans %v were released, and the last one's context has ended with %v", released, lasting[2].Err())
		}
	}
}

func TestConcurrency(t *testing.T) {
	var running, most atomic.Int32
	source, d := numbers(100_000, 20), &table{}
	sink := d.sink()
	write := sink.Write
	sink.Concurrency, sink.Write = 1, func(ctx context.Context, id, attempt string, records iter.Seq[row]) (string, error) {
		defer running.Add(-1)
		if n := running.Add(1); n > 1 {
			most.Store(n)
		}
		return write(ctx, id, attempt, records)
	}
	if err := run(t.Context(), source, sink, false); err != nil || most.Load() > 0 {
		t.Errorf("%d calls at once: %v", most.Load(), err)
	}
}

var errBroken = errors.New("broken")

func TestRetries(t *testing.T) {
	d := &table{}
	sink := d.sink()
	write, commit := sink.Write, sink.Commit
	var writes, commits atomic.Int32
	sink.Write = func(ctx context.Context, id, attempt string, records iter.Seq[row]) (string, error) {
		receipt, err := write(ctx, id, attempt, records)
		if writes.Add(1) <= 4 { // more than other tasks may fail
			err = errBroken
		}
		return receipt, err
	}
	sink.Commit = func(ctx context.Context, id string, receipts []string) error {
		if err := commit(ctx, id, receipts); err != nil || commits.Add(1) > 1 {
			return err
		}
		return errBroken
	}
	if err := run(t.Context(), numbers(30_000, 1), sink, false); err != nil {
		t.Fatal(err)
	}
	d.want(t, 30_000, 0)
	d.wantCalls(t, "begin commit commit cleanup")
}

type (
	source = connector.Source[row, span]
	sink   = connector.Sink[row, string]
)

func TestFailures(t *testing.T) {
	permanent := connector.Permanent(errBroken)
	reads := func(f func() error) func(*source, *sink) {
		return func(s *source, _ *sink) { s.Read = func(context.Context, span, func(row) error) error { return f() } }
	}
	writes := func(f func(iter.Seq[row]) (string, error)) func(*source, *sink) {
		return func(_ *source, s *sink) {
			s.Write = func(_ context.Context, _, _ string, records iter.Seq[row]) (string, error) { return f(records) }
		}
	}
	commits := func(errs ...error) func(*source, *sink) {
		return func(_ *source, s *sink) {
			s.Commit = func(context.Context, string, []string) (err error) { err, errs = errs[0], errs[1:]; return err }
		}
	}
	for _, test := range []struct {
		change      func(*source, *sink)
		begins, has string
		calls       string
	}{
		{func(s *source, _ *sink) { s.Name = "" }, "connector.Read (connector/connector_test.go:", "Name is empty", ""},
		{func(s *source, _ *sink) { s.Read = nil }, "connector.Read", "needs the functions", ""},
		{func(_ *source, s *sink) { s.Commit = nil }, "connector.Write", "needs the functions", ""},
		{func(s *source, _ *sink) { s.Plan = nil }, "connector.Read", "needs the functions Plan and Read", ""},
		{func(_ *source, s *sink) { s.Concurrency = -1 }, "connector.Write", "concurrency is -1", ""},
		{func(s *source, _ *sink) {
			s.Plan = func(context.Context) ([]connector.Split[span], error) { return nil, permanent }
		}, "connector.Read", "numbers: broken", ""},
		{func(_ *source, s *sink) { s.Begin = func(context.Context, string) error { return permanent } }, "connector.Write", "a table: broken", "cleanup"},
		{reads(func() error { return permanent }), "connector.Read", "broken", "begin cleanup"},
		{reads(func() error { panic("oh") }), "connector.Read", "panic: oh", "begin cleanup"},
		{reads(func() error { return connector.ErrPlanLost }), "the job's sources were planned again 10 times", "", "begin cleanup"},
		{writes(func(iter.Seq[row]) (string, error) { return "", permanent }), "connector.Write", "broken", "begin cleanup"},
		{writes(func(iter.Seq[row]) (string, error) { panic("oh") }), "connector.Write", "panic: oh", "begin cleanup"},
		{writes(func(iter.Seq[row]) (string, error) { return "", nil }), "connector.Write", "must read all", "begin cleanup"},
		{writes(func(r iter.Seq[row]) (string, error) { return fmt.Sprint(slices.Collect(r)), nil }), "connector.Write", "the limit is 4096", "begin cleanup"},
		{writes(func(r iter.Seq[row]) (string, error) { return fmt.Sprint("\xff", len(slices.Collect(r))), nil }), "connector.Write", "not UTF-8", "begin cleanup"},
		{commits(permanent), "connector.Write", "a table: broken", "begin cleanup"},
		{commits(errBroken, permanent), "a table may be published: before you run the job again, check", "broken", "begin cleanup"},
	} {
		d := &table{}
		from, to := numbers(20_000, 2), d.sink()
		test.change(&from, &to)
		if err := run(t.Context(), from, to, false); err == nil || !strings.HasPrefix(err.Error(), test.begins) || !strings.Contains(err.Error(), test.has) {
			t.Errorf("want %q ... %q: %v", test.begins, test.has, err)
		}
		d.wantCalls(t, test.calls)
	}
}

func TestLossyTypes(t *testing.T) {
	type hidden struct{ Key struct{ from int } }
	err := run(t.Context(), connector.Source[row, hidden]{
		Name: "s", Plan: func(context.Context) ([]connector.Split[hidden], error) { return nil, nil },
		Read: func(_ context.Context, h hidden, emit func(row) error) error { return emit(row{N: h.Key.from}) },
	}, connector.Sink[row, []any]{
		Name: "d", Write: func(context.Context, string, string, iter.Seq[row]) ([]any, error) { return nil, nil },
		Commit: func(context.Context, string, [][]any) error { return nil },
	}, false)
	if text := fmt.Sprint(err); !strings.Contains(text, "export the field from") || !strings.Contains(text, "concrete data type") {
		t.Error(err)
	}
}

// TestCancel checks that the clean-up follows the end of the attempts.
func TestCancel(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	d := &table{}
	to := d.sink()
	to.Write = func(ctx context.Context, _, _ string, _ iter.Seq[row]) (string, error) {
		cancel()
		<-ctx.Done()
		d.call("stopped")
		return "", ctx.Err()
	}
	if err := run(ctx, numbers(50_000, 1), to, false); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	d.wantCalls(t, "begin stopped cleanup")
}

// TestQuarantine has a function fail after the sink has got records, so that one attempt writes twice.
func TestQuarantine(t *testing.T) {
	for _, files := range []bool{false, true} {
		job, d, dir := engine.NewJob("copy"), &table{}, t.TempDir()+"/out"
		rows := engine.Map(connector.Read(job, numbers(100_001, 1)), func(r row) row {
			if r.N == 100_000 {
				panic("bad")
			}
			return r
		})
		connector.Write(rows, d.sink())
		if files {
			textio.Write(engine.FromSlice(job, []string{"x"}), dir)
		}
		done, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 1})
		if !files {
			if !strings.Contains(fmt.Sprint(err), "needs an output of files") {
				t.Error(err)
			}
			continue
		}
		if err != nil || done.Quarantine != dir+"/_quarantine.jsonl" || len(d.staged) != 2 {
			t.Fatalf("the quarantine is %q, after %d calls of Write: %v", done.Quarantine, len(d.staged), err)
		}
		d.want(t, 100_000, 0)
	}
}
