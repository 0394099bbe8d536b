package local_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

// TestProcessBatch gets records that all point to one buffer, and fails on one of them.
func TestProcessBatch(t *testing.T) {
	buffer := make([]int64, 1)
	records := engine.Map(engine.Range(engine.NewJob("batches"), 0, 8), func(i int64) []int64 { buffer[0] = i; return buffer })
	texts := engine.ProcessBatch(records, 3, func(_ *engine.Task, recs [][]int64, emit func(string)) error {
		if emit(fmt.Sprint(recs)); slices.Contains(slices.Concat(recs...), 4) {
			return errors.New("unlucky")
		}
		return nil
	})
	if got, want := recordsWith(t, texts, local.Config{MaxFailedRecords: 1}), []string{"[[0] [1] [2]]", "[[3] [5] [6]]", "[[7]]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	_, err := local.Collect(t.Context(), texts)
	faulttest.Want(t, err, fault.User, "ProcessBatch", "item 4", "unlucky")
}

func TestProcessBatchLimits(t *testing.T) {
	job, large := engine.NewJob("batches"), strings.Repeat("x", 3<<20)
	records := engine.Map(engine.Range(job, 0, 4), func(int64) string { return large })
	count := func(_ *engine.Task, recs []string, emit func(int)) error { emit(len(recs)); return nil }
	if got := recordsWith(t, engine.ProcessBatch(records, 100, count), local.Config{}); !slices.Equal(got, []int{3, 1}) {
		t.Errorf("the batches have %v records", got)
	}
	engine.ProcessBatch(records, 0, count)
	faulttest.Want(t, job.Err(), fault.Permanent, "ProcessBatch", "below 1")
}

// TestProcess2 has one output that soon wants no more, and a record that fails after it has reached both.
func TestProcess2(t *testing.T) {
	first, second := engine.Process2(engine.Range(engine.NewJob("two"), 0, 1000), func(_ *engine.Task, i int64, first, second func(int64)) error {
		first(-i)
		if second(i); i == 1 {
			return errors.New("unlucky")
		}
		return nil
	})
	got := recordsWith(t, engine.Union(engine.Limit(first, 2), second), local.Config{MaxFailedRecords: 1})
	if slices.Sort(got); len(got) != 1001 || !slices.Equal(got[:4], []int64{-2, 0, 0, 2}) {
		t.Errorf("%d records: %v", len(got), got[:min(4, len(got))])
	}
}
