package attempt_test

import (
	"errors"
	"io"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/plan"
	"fletch/storage"
)

// slowOutput is an output whose files take a second to sync.
type slowOutput struct {
	storage.Output
	fails int // the partition whose sync fails
	open  atomic.Int32
}

var errSync = errors.New("the sync fails")

func (o *slowOutput) Create(attempt string, partition int) (*storage.PartWriter, error) {
	o.open.Add(1)
	return storage.NewPartWriter(&slowFile{Writer: io.Discard, output: o, partition: partition}, attempt, partition), nil
}

type slowFile struct {
	io.Writer
	output    *slowOutput
	partition int
	removed   bool
}

func (*slowFile) Name() string { return "slow" }
func (*slowFile) Close() error { return nil }

func (f *slowFile) Sync() error {
	if time.Sleep(time.Second); f.partition == f.output.fails {
		return errSync
	}
	return nil
}

func (f *slowFile) Remove() error {
	if !f.removed {
		f.output.open.Add(-1)
	}
	f.removed = true
	return nil
}

// slowWriter is a format that takes a tenth of a second for each file.
type slowWriter struct{}

func (slowWriter) Write(arrow.Record) error { return nil }
func (slowWriter) Close() error             { time.Sleep(time.Second / 10); return nil }

// TestPartsAreStoredMeanwhile lets one task write many parts. Only the last one's sync adds to its time. If a sync fails, nothing is left.
func TestPartsAreStoredMeanwhile(t *testing.T) {
	const parts = 50
	for _, fails := range []int{-1, 3, parts - 1} {
		synctest.Test(t, func(t *testing.T) {
			job := engine.NewJob("parts")
			engine.To(engine.Distinct(engine.Range(job, 0, 1000)), engine.Sink[int64]{
				Op: "slow", Location: plan.Location{Path: filepath.Join(t.TempDir(), "out"), Suffix: ".txt"},
				Open: func(*engine.Task, io.Writer) (engine.Writer, error) { return slowWriter{}, nil },
			})
			b, out := newBench(t, job, parts), &slowOutput{fails: fails}
			for id := range b.job.Outputs {
				b.job.Outputs[id] = out
			}
			if _, err := b.run("map", plan.Task{Split: &plan.Split{Count: 1000}}); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			result, err := b.run("all", plan.Task{Stage: 1, Hi: parts}, "map")
			if fails >= 0 && (!errors.Is(err, errSync) || out.open.Load() != 0) {
				t.Errorf("%d files are left after %v", out.open.Load(), err)
			}
			if took := time.Since(began); fails < 0 && (err != nil || len(result.Parts) != parts || took != parts*time.Second/10+time.Second) {
				t.Errorf("%d parts in %v: %v", len(result.Parts), took, err)
			}
		})
	}
}
