package executor

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine"
	"fletch/engine/coro"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/logtext"
	"fletch/internal/cluster/api"
	"fletch/shuffle/transfer"
	"fletch/worker/attempt"
)

// TestLogs logs from user code. Each record must arrive with its attempt's name, and before the attempt's end.
func TestLogs(t *testing.T) {
	w, declare := mapped(t, 2, func(task *engine.Task, v int64) error {
		task.Logger().With("v", v).WithGroup("g").Warn("seen it", "a b", "c d")
		task.Logger().Debug("nobody hears that")
		return nil
	})
	w.splits = []plan.Split{{Count: 1}, {First: 1, Count: 1}}
	a := newAgent(t, opens(declare))
	if err := a.load(w.message()); err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	a.startSplits(w)
	a.succeeded(2)
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.logs) != 2 {
		t.Fatalf("%d records: %v", len(a.logs), a.logs)
	}
	for _, r := range a.logs {
		want := fmt.Sprintf(`v=%s "g.a b"="c d"`, strings.TrimPrefix(r.Attempt, "map-"))
		if r.Level != "WARN" || !strings.HasPrefix(r.Text, "seen it operator=") || !strings.HasSuffix(r.Text, want) || r.TimeUnixNanos < start.UnixNano() {
			t.Errorf("the record is %v, want %q", r, want)
		}
		if r.Message != "seen it" || !strings.HasSuffix(r.Attrs, `,"g":{"a b":"c d"}}`) {
			t.Errorf("the record is %v", r)
		}
	}
}

// TestLogFlood logs faster than the records are read. The logger does not wait, and the next record that finds room
// says how many are missing.
func TestLogFlood(t *testing.T) {
	o := newOutbox()
	l := &attemptLog{attempt: "a", out: o}
	log := slog.New(logtext.New(slog.LevelInfo, l.add))
	long := strings.Repeat("x", 2*recordBytes)
	const n = 2000
	for range n {
		log.Info(long)
	}
	queue := o.queue.Take()
	bytes := 0
	for _, m := range queue {
		r := m.GetLog()
		bytes += len(r.Text) + len(r.Message)
		if len(r.Text) > recordBytes+40 || !strings.HasSuffix(r.Text, "bytes more)") {
			t.Fatalf("a record of %d bytes: ...%s", len(r.Text), r.Text[len(r.Text)-40:])
		}
	}
	if bytes > logBytes || bytes < logBytes/2 {
		t.Errorf("%d bytes of records were kept", bytes)
	}
	log.Info(long) // the records that were taken are not sent yet
	for _, m := range queue {
		o.sent(m)
	}
	log.Info("again")
	rest := o.queue.Take()
	if want := fmt.Sprintf("%d log records are missing", n-len(queue)+1); len(rest) != 2 ||
		!strings.HasPrefix(rest[0].GetLog().Text, want) || rest[1].GetLog().Text != "again" {
		t.Errorf("after the flood comes %v, want %s", rest, want)
	}
	for _, m := range rest {
		o.sent(m)
	}
	if o.mu.logs != 0 {
		t.Errorf("%d bytes are never given back", o.mu.logs)
	}
	// The last dropped records are reported before the attempt's end.
	l.dropped.Store(3)
	x := &executor{out: o, job: &job{fetch: &transfer.Client{}, running: map[string]*running{"a": {Running: new(attempt.Running), name: "a", log: l}}}}
	x.end(ended{name: "a"})
	if rest := o.queue.Take(); len(rest) != 2 || !strings.HasPrefix(rest[0].GetLog().GetText(), "3 log records are missing") || rest[1].GetEnded() == nil {
		t.Errorf("at the end comes %v", rest)
	}
}

// TestProgress reports what has changed, and sends no report while the previous one waits.
func TestProgress(t *testing.T) {
	var schedulers [2]*coro.Scheduler
	for i := range schedulers {
		var err error
		if schedulers[i], err = coro.New(coro.Config{}); err != nil {
			t.Fatal(err)
		}
	}
	over, end := context.WithCancel(t.Context())
	end()
	if err := schedulers[0].Run(over); err != nil {
		t.Fatal(err)
	}
	nothing := func(*coro.Coroutine) error { return nil }
	ended := schedulers[0].Spawn(coro.Spec{}, nothing)
	ready := schedulers[1].Spawn(coro.Spec{}, nothing) // never, because this scheduler does not run
	x := &executor{out: newOutbox(), job: &job{fetch: &transfer.Client{}, running: map[string]*running{
		"a": {name: "a", Running: &attempt.Running{Coroutine: ended}}, "b": {name: "b", Running: &attempt.Running{Coroutine: ended}},
	}}}
	x.job.attempts = &attempt.Job{}
	x.report(time.Now())
	if m := x.out.queue.Take(); m != nil {
		t.Errorf("nothing has changed, but the report is %v", m)
	}
	x.job.running["a"].Progress.Rows.Store(5)
	x.report(time.Now())
	x.job.running["b"].Progress.Bytes.Store(7)
	x.report(time.Now()) // one report is under way
	first := x.out.queue.Take()
	if len(first) != 1 || len(first[0].GetProgress().Attempts) != 1 || first[0].GetProgress().Attempts[0].Rows != 5 {
		t.Fatalf("the report is %v", first)
	}
	x.out.sent(first[0])
	x.report(time.Now())
	second := x.out.queue.Take()
	if len(second) != 1 || len(second[0].GetProgress().Attempts) != 1 || second[0].GetProgress().Attempts[0].Attempt != "b" {
		t.Errorf("the report is %v", second)
	}
	x.out.sent(second[0])
	x.job.running["a"].Progress.Ticks.Store(1)
	x.report(time.Now())
	third := x.out.queue.Take()
	if len(third) != 1 || len(third[0].GetProgress().Attempts) != 1 || third[0].GetProgress().Attempts[0].Attempt != "a" {
		t.Fatalf("the report is %v", third)
	}
	x.out.sent(third[0])
	x.report(time.Now())
	if m := x.out.queue.Take(); m != nil {
		t.Errorf("nothing has changed again, but the report is %v", m)
	}
	// An attempt that waits for memory is never stuck, and neither is one that has waited long for a core.
	b := x.job.running["b"]
	b.Coroutine = ready
	x.report(time.Now())
	x.report(time.Now().Add(starvedAfter / 2))
	if m := x.out.queue.Take(); m != nil {
		t.Errorf("the report is %v, although the attempt takes turns", m)
	}
	b.Progress.Waits.Store(true)
	for i := range 4 {
		if i == 2 {
			b.Progress.Waits.Store(false)
		}
		x.report(time.Now().Add(2 * starvedAfter))
		waits := x.out.queue.Take()
		if len(waits) != 1 || len(waits[0].GetProgress().Attempts) != 1 || waits[0].GetProgress().Attempts[0].Attempt != "b" {
			t.Fatalf("the report is %v", waits)
		}
		x.out.sent(waits[0])
	}
}

// TestReports checks that the progress of a long attempt is reported several times a second.
func TestReports(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &running{name: "a", Running: &attempt.Running{}}
		x := &executor{
			out: newOutbox(), orders: make(chan *api.AgentMessage), ended: make(chan ended), serving: t.Context(),
			job:   &job{attempts: &attempt.Job{}, fetch: &transfer.Client{}, running: map[string]*running{"a": r}},
			ticks: time.Tick(reportEvery),
		}
		go x.loop()
		reports := 0
		for range 20 {
			r.Progress.Rows.Add(1)
			time.Sleep(reportEvery)
			synctest.Wait()
			for _, m := range x.out.queue.Take() {
				x.out.sent(m)
				reports++
			}
		}
		if reports < 18 {
			t.Errorf("%d reports in %v", reports, 20*reportEvery)
		}
	})
}
