package tablewrites

import (
	"log/slog"
	"strings"
	"sync"
	"testing"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

// numbered has a second column, because Delta Lake can't partition by all.
type numbered struct {
	N    int64
	Note *string
}

type number = struct{ N int64 }

// refresher is a second job, which replaces the table of an incremental one with all input.
type refresher struct {
	*history
	mode sink.Option
}

func newRefresher(t *testing.T, format string, mode sink.Option) refresher {
	h := newHistory(t, format)
	h.t = t
	h.outcome(put(h.lake, []numbered{}, h.create, sink.By("N")), "")
	return refresher{h, mode}
}

func withRefreshers(t *testing.T, test func(*testing.T, refresher)) {
	formats := map[string]sink.Option{"delta": delta.ReplacePartitions(), "iceberg": iceberg.ReplacePartitions()}
	for format, partitions := range formats {
		for name, mode := range map[string]sink.Option{"all": sink.Replace(), "partitions": partitions} {
			t.Run(format+"/"+name, func(t *testing.T) { test(t, newRefresher(t, format, mode)) })
		}
	}
}

// interrupt calls a function after the job has listed its input, and before it commits.
func interrupt(numbers engine.Dataset[number], meanwhile func()) engine.Dataset[number] {
	once := sync.OnceFunc(meanwhile)
	return engine.Map(numbers, func(n number) number {
		once()
		return n
	})
}

func (r refresher) refreshWith(name string, meanwhile func()) (warnings string, _ error) {
	var log strings.Builder
	config := local.Config{RunID: name}
	config.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
	numbers := interrupt(jsonio.Read[number](engine.NewJob("refresh"), r.input), meanwhile)
	err := r.run(write(r.lake, numbers, r.mode), config)
	return log.String(), err
}

func (r refresher) refresh(name, warning string) {
	r.t.Helper()
	got, err := r.refreshWith(name, func() {})
	if err != nil || !strings.Contains(got, warning) || warning == "" && got != "" {
		r.t.Errorf("run %q: got the error %v and the warnings %q, want %q", name, err, got, warning)
	}
}

const overwritten = "of job refresh has overwritten rows"

// adoptRefresh follows the advice of the incremental job.
func (r refresher) adoptRefresh() {
	r.t.Helper()
	r.stopped(r.try(local.Config{}), overwritten)
	r.outcome(r.try(local.Config{Adopt: true}), "")
}

func TestRefreshAheadOfThePosition(t *testing.T) {
	withRefreshers(t, func(_ *testing.T, r refresher) {
		r.ingest(2)
		r.arrive(1)
		r.refresh("", "")
		r.refresh("named", "")
		rewrite := write(r.lake, read[number](r.lake, engine.NewJob("rewrite")), sink.Replace())
		r.outcome(r.run(rewrite, local.Config{RunID: "named"}), "")
		r.arrive(1)
		r.adoptRefresh()
		r.expectEachFileOnce()
	})
}

func TestRefreshFromOtherInput(t *testing.T) {
	withRefreshers(t, func(t *testing.T, r refresher) {
		r.ingest(1)
		r.input = t.TempDir()
		r.arrive(1)
		r.refresh("", "")
	})
}

func TestRefreshIsRetriedLate(t *testing.T) {
	withRefreshers(t, func(_ *testing.T, r refresher) {
		r.ingest(1)
		_, err := r.refreshWith("named", func() { panic("a bug") })
		r.outcome(err, "a bug")
		r.ingest(1)
		r.refresh("named", "reads all that is there now")
		r.arrive(1)
		r.adoptRefresh()
		r.expectEachFileOnce()
	})
}

func TestRefreshIsOvertaken(t *testing.T) {
	r := newRefresher(t, "delta", sink.Replace())
	r.ingest(1)
	_, err := r.refreshWith("named", func() { r.ingest(1) })
	r.outcome(err, "run it again")
	r.refresh("named", "reads all that is there now")
	r.expectEachFileOnce()
}

func TestRefreshOvertakes(t *testing.T) {
	withRefreshers(t, func(_ *testing.T, r refresher) {
		r.ingest(1)
		r.arrive(1)
		numbers := jsonio.ReadWith[number](newJob(), r.input, source.OnlyNewFiles())
		job := write(r.lake, interrupt(numbers, func() { r.refresh("named", "") }))
		r.outcome(r.run(job, local.Config{}), "run it again")
		r.adoptRefresh()
		r.expectEachFileOnce()
	})
}

func TestRefreshBesideAnIdleRun(t *testing.T) {
	r := newRefresher(t, "delta", sink.Replace())
	r.ingest(1)
	_, err := r.refreshWith("named", func() { r.outcome(r.try(local.Config{RunID: "idle"}), "") })
	r.outcome(err, "")
}

func TestRefreshByAJobWithOtherRows(t *testing.T) {
	r := newRefresher(t, "delta", sink.Replace())
	r.ingest(1)
	r.arrive(1)
	r.refresh("first", "")
	r.stopped(r.try(local.Config{Reread: true}), overwritten)
	r.stopped(r.try(rebuild("all")), "--adopt")
	r.outcome(r.try(adopting(rebuild("all"))), "")
	r.ingest(1)
	r.expectEachFileOnce()
	r.refresh("second", "")
	r.stopped(r.try(local.Config{}), overwritten)
}
