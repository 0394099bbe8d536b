package local_test

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// TestResumeKeepsAnswers fails in the last of four tasks that pass a record through a program.
func TestResumeKeepsAnswers(t *testing.T) {
	out := t.TempDir() + "/out"
	for _, failAt := range []int64{4, 0} {
		var answers atomic.Int64
		job := engine.NewJob("answers")
		lines := engine.Pipe(engine.Repartition(engine.FromSlice(job, []string{"a", "b", "c", "d"}), 4), "cat")
		textio.Write(engine.Checkpoint(engine.Process(lines, func(_ *engine.Task, line string, emit func(string)) error {
			if emit(line); answers.Add(1) >= failAt && failAt > 0 {
				return errors.New("out of luck")
			}
			return nil
		}), "answers", ""), out)
		done, err := local.Run(t.Context(), job, local.Config{Resume: true, Parallelism: 1})
		if (err != nil) != (failAt > 0) || err == nil && (answers.Load() == 4 || done.Outputs[0].Rows != 4) {
			t.Fatalf("%d answers, outputs %+v, error %v", answers.Load(), done.Outputs, err)
		}
	}
}

// TestCheckpointsShareAQuarantine resumes from both outputs of a filter. One record fails in the filter, and one later.
func TestCheckpointsShareAQuarantine(t *testing.T) {
	dir := t.TempDir()
	for run := range 2 {
		var calls atomic.Int64
		job := engine.NewJob("shared")
		kept, rejected := engine.Process2(engine.Range(job, 0, 6), func(_ *engine.Task, i int64, keep func(int64), reject func(string)) error {
			calls.Add(1)
			reject(fmt.Sprint(1 / i))
			keep(i)
			return nil
		})
		scored := engine.Map(engine.Shuffle(kept, 1), func(i int64) string { return fmt.Sprint(1 / (i - 3)) })
		textio.Write(engine.Checkpoint(scored, "scored", ""), dir+"/kept")
		textio.Write(engine.Checkpoint(rejected, "rejected", ""), dir+"/rejected")
		_, err := local.Run(t.Context(), job, local.Config{Resume: true, KeepCheckpoints: true, Overwrite: true, MaxFailedRecords: 2})
		if err != nil || (calls.Load() == 0) != (run == 1) {
			t.Fatalf("run %d: %d calls, error %v", run, calls.Load(), err)
		}
		if list := files(t, dir+"/kept")["_quarantine.jsonl"]; strings.Count(list, "\n") != 2 {
			t.Errorf("run %d has quarantined:\n%s", run, list)
		}
	}
}
