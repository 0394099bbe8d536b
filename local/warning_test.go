package local_test

import (
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/textio"
	"fletch/local"
)

// TestWarnings has a run that warns and then fails. Only the warnings of the run that skips the record count.
func TestWarnings(t *testing.T) {
	job := engine.NewJob("warns")
	numbers := engine.Process(engine.Range(job, 0, 100), func(task *engine.Task, n int64, emit func(int64)) error {
		if n == 50 {
			task.Warn("of a failed run")
			return errors.New("fifty")
		}
		task.Warn("a \x1b[2J number")
		task.Add("numbers", 1)
		emit(n)
		return nil
	})
	jsonio.Write(numbers, t.TempDir()+"/out")
	done, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 1})
	if err != nil || !slices.Equal(done.Warnings, []string{"a \x1b[2J number"}) || len(done.Counters) != 1 {
		t.Errorf("warnings %q, counters %v, %v", done.Warnings, done.Counters, err)
	}
	var log strings.Builder
	_, err = local.CollectWith(t.Context(), numbers, local.Config{MaxFailedRecords: 1, Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil || strings.Count(log.String(), `level=WARN msg="a ?[2J number"`) != 1 {
		t.Errorf("Collect logged %q, %v", log.String(), err)
	}
}

// TestWarningsOfTheListing has an output in its input. The second job fails, because the output exists.
func TestWarningsOfTheListing(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(dir+"/a", []byte("a\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, fails := range []bool{false, true} {
		job := engine.NewJob("warns")
		textio.Write(textio.Read(job, dir), dir+"/out")
		done, err := local.Run(t.Context(), job, local.Config{JSON: true})
		if (err != nil) != fails || len(done.Warnings) != 1 || len(done.Notes) != 0 {
			t.Errorf("warnings %q, notes %q, %v", done.Warnings, done.Notes, err)
		}
	}
}
