package zones

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/base/plan"
	"fletch/local"
)

// readerVariable has the directory whose data TestStoredZones reads in a second process.
const readerVariable = "ZONES_TEST_DIR"

// storing returns a job that writes times after a checkpoint, and others after a call with saved results.
func storing(dir, output string, timeOf func(int64) time.Time) *engine.Job {
	job := engine.NewJob("zones")
	kept := engine.Checkpoint(engine.Map(engine.Range(job, 0, 50), timeOf), "times", "1")
	answers, _ := engine.Call(engine.Range(job, 50, 100),
		func(_ context.Context, i int64) (time.Time, error) { return timeOf(i), nil },
		engine.CallOptions[int64]{Saved: dir + "/saved", Name: "times", Version: "1"})
	lines := engine.Map(engine.Union(kept, answers), func(t time.Time) string { return strings.TrimSpace(show(t)) })
	textio.Write(lines, filepath.Join(dir, output))
	return job
}

func linesIn(t *testing.T, dir string) []string {
	lines := must(local.Collect(t.Context(), textio.Read(engine.NewJob("read"), dir)))
	slices.Sort(lines)
	return lines
}

// The second process has another local zone, and has not seen any of the zones.
func TestStoredZones(t *testing.T) {
	config := local.Config{Resume: true, KeepCheckpoints: true}
	if dir := os.Getenv(readerVariable); dir != "" {
		config.Checkpoints = dir + "/checkpoints"
		must(local.Run(t.Context(), storing(dir, "read", func(int64) time.Time {
			panic(errors.New("a stored time is computed again"))
		}), config))
		return
	}
	dir := t.TempDir()
	config.Checkpoints = dir + "/checkpoints"
	must(local.Run(t.Context(), storing(dir, "written", timeOf), config))
	reader := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestStoredZones$")
	reader.Env = append(os.Environ(), readerVariable+"="+dir, "TZ=Pacific/Chatham")
	if out, err := reader.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	want := linesOf(100, func(i int64) string {
		return strings.Replace(strings.TrimSpace(show(timeOf(i))), " true", " false", 1) // it is not local there
	})
	if got := linesIn(t, dir+"/read"); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("the second process has read\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

type visit struct {
	Shop int64
	At   time.Time
}

var evening = time.Date(2026, time.January, 1, 23, 30, 0, 0, newYork)

func visits(job *engine.Job) engine.Dataset[visit] {
	return engine.Repartition(engine.FromSlice(job, []visit{{1, evening}}), 2)
}

func TestFilesGetUTC(t *testing.T) {
	options := map[string]sink.Option{"parts": sink.Append(), "By": sink.By("Shop"), "rows": sink.FileRows(5)}
	for name, option := range options {
		job, dir := engine.NewJob("zones"), t.TempDir()+"/out"
		jsonio.WriteWith(visits(job), dir, option)
		must(local.Run(t.Context(), job, local.Config{RunID: "one"}))
		if got := linesIn(t, dir); len(got) != 1 || !strings.Contains(got[0], `"2026-01-02T04:30:00Z"`) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func wantInstant(t *testing.T, rec arrow.Record) {
	times := rec.Column(int(rec.NumCols()) - 1).(*array.Struct)
	sec, nano := times.Field(0).(*array.Timestamp).Value(0), times.Field(1).(*array.Int32).Value(0)
	if int64(sec) != evening.Unix() || nano != 0 {
		t.Errorf("the batch has %d s and %d ns, want %d s", sec, nano, evening.Unix())
	}
}

func TestMapBatchesGetsUTC(t *testing.T) {
	same := engine.MapBatches[visit, visit](visits(engine.NewJob("zones")),
		func(_ *engine.Task, rec arrow.Record) (arrow.Record, error) {
			wantInstant(t, rec)
			rec.Retain()
			return rec, nil
		})
	if got := must(local.Collect(t.Context(), same)); len(got) != 1 || got[0].At != evening.UTC() {
		t.Errorf("%v, want %v", got, evening.UTC())
	}
}

// instantWriter is the Writer of a format without a codec.
type instantWriter struct{ t *testing.T }

func (w instantWriter) Write(rec arrow.Record) error { wantInstant(w.t, rec); return nil }
func (instantWriter) Close() error                   { return nil }

func TestOwnSinksGetUTC(t *testing.T) {
	for _, to := range []plan.Location{{}, {By: []string{"Shop"}}, {FileRows: 5}} {
		job := engine.NewJob("zones")
		to.Path = t.TempDir() + "/out"
		engine.To(visits(job), engine.Sink[visit]{
			Op: "own", Location: to,
			Open: func(*engine.Task, io.Writer) (engine.Writer, error) { return instantWriter{t}, nil },
		})
		must(local.Run(t.Context(), job, local.Config{}))
	}
}
