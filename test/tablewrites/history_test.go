package tablewrites

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/jsonio"
	"fletch/format/source"
	"fletch/internal/base/files/object"
	"fletch/local"
)

// history is a table that named runs fill with new files. It measures the requests to its store and catalog.
type history struct {
	*lake
	tb             testing.TB
	input          string
	files, commits int
	latency        time.Duration

	mu   sync.Mutex
	cost cost
}

type cost struct {
	requests   []string // the method and the key
	roundTrips int      // the longest series of requests of which each began after the previous one had ended
	bytes      int
}

func newHistory(tb testing.TB, format string) *history {
	scheme := fmt.Sprint("history", serial.Add(1))
	h := &history{lake: &lake{root: scheme + "://bucket/t", create: delta.Create()}, tb: tb, input: tb.TempDir()}
	h.LongPages, h.Fail = true, h.request
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return h, nil })
	if format == "iceberg" {
		h.catalog, h.create = &catalog{lake: h.lake}, iceberg.Create()
		server := httptest.NewServer(h)
		tb.Cleanup(server.Close)
		h.url = server.URL
	}
	return h
}

func (h *history) count(change func(*cost)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change(&h.cost)
}

func (h *history) request(method, key string) error {
	var before int
	h.count(func(c *cost) { c.requests, before = append(c.requests, method+" "+key), c.roundTrips })
	time.Sleep(h.latency)
	h.count(func(c *cost) { c.roundTrips = max(c.roundTrips, before+1) })
	return nil
}

func (h *history) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	h.count(func(c *cost) { c.bytes += int(length) })
	return h.Memory.Get(ctx, key, version, offset, length)
}

func (h *history) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	h.count(func(c *cost) { c.bytes += len(content) })
	return h.Memory.Put(ctx, key, content, when)
}

func (h *history) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.request(r.Method, r.URL.Path)
	answer := httptest.NewRecorder()
	h.catalog.ServeHTTP(answer, r)
	h.count(func(c *cost) { c.bytes += int(r.ContentLength) + answer.Body.Len() })
	w.WriteHeader(answer.Code)
	answer.Body.WriteTo(w)
}

func (h *history) arrive(files int) {
	for range files {
		h.files++
		must(0, os.WriteFile(fmt.Sprint(h.input, "/", h.files, ".jsonl"), fmt.Appendf(nil, `{"n":%d}`, h.files), 0o644))
	}
}

func (h *history) try(config local.Config) error {
	job := write(h.lake, jsonio.ReadWith[struct{ N int64 }](newJob(), h.input, source.OnlyNewFiles()), h.create)
	_, err := local.Run(h.tb.Context(), job, config)
	return err
}

// ingest adds files, and runs the job.
func (h *history) ingest(files int) cost {
	h.tb.Helper()
	h.arrive(files)
	h.cost = cost{}
	if err := h.try(local.Config{RunID: fmt.Sprint("run-", h.files)}); err != nil {
		h.tb.Fatal(err)
	}
	h.commits++
	return h.cost
}

// othersCommit makes up commits of another writer. The last one is real, and writes a checkpoint.
func (h *history) othersCommit(commits int) {
	for range commits - 1 {
		h.commits++
		if h.catalog != nil {
			h.catalog.edit(h.copyLastSnapshot)
			continue
		}
		text := fmt.Appendf(nil, `{"commitInfo":{"timestamp":%d,"operation":"WRITE"}}`+"\n"+
			`{"add":{"path":"%[1]d.parquet","size":1,"partitionValues":{}}}`, h.commits)
		must(h.Put(h.tb.Context(), fmt.Sprintf("t/_delta_log/%020d.json", h.commits), text, object.Condition{}))
	}
	h.commits++
	job := write(h.lake, jsonio.Read[struct{ N int64 }](newJob(), h.input+"/1.jsonl"))
	must(local.Run(h.tb.Context(), asOther(job), local.Config{}))
}

func (h *history) copyLastSnapshot(meta jsonObject) {
	all, id := meta["snapshots"].([]any), json.Number(fmt.Sprint(h.commits))
	next := maps.Clone(all[len(all)-1].(jsonObject))
	next["parent-snapshot-id"], next["snapshot-id"], next["sequence-number"] = next["snapshot-id"], id, id
	summary := maps.Clone(next["summary"].(jsonObject))
	delete(summary, "fletch.sink")
	summary["engine-name"], next["summary"] = "spark", summary
	meta["snapshots"], meta["current-snapshot-id"], meta["last-sequence-number"] = append(all, next), id, id
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// measure reports the mean cost of some runs in a distant store.
func (h *history) measure(b *testing.B, runs int) {
	sums, before := map[string]float64{}, processorTime()
	h.latency = 30 * time.Millisecond
	for range runs {
		c := h.ingest(10)
		sums["requests"] += float64(len(c.requests))
		sums["round-trips"] += float64(c.roundTrips)
		sums["MB"] += float64(c.bytes) / 1e6
	}
	h.latency = 0
	sums["cpu-s"], sums["ns/op"] = (processorTime() - before).Seconds(), float64(b.Elapsed())
	for unit, sum := range sums {
		b.ReportMetric(sum/float64(runs), unit)
	}
}

// BenchmarkLongHistory needs -benchtime=1x, because each run changes the table.
func BenchmarkLongHistory(b *testing.B) {
	for _, format := range []string{"delta", "iceberg"} {
		b.Run(format, func(b *testing.B) {
			h := newHistory(b, format)
			h.ingest(30_000)
			h.othersCommit(3000)
			h.ingest(10)
			b.Run("alone", func(b *testing.B) { h.measure(b, 10) }) // one of ten writes a checkpoint
			h.othersCommit(1000)
			b.Run("after-others", func(b *testing.B) { h.measure(b, 1) })
		})
	}
}
