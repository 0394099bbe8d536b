package engine_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"

	"fletch/engine"
	output "fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// nightly is a job that calls for the ten lines of a new file.
type nightly struct {
	t         *testing.T
	dir       string
	maxFailed float64
	down      bool // the calls for the last three lines fail
	// finish gets the results and the requests that have failed, and returns what is written.
	finish func(results, failed engine.Dataset[string]) engine.Dataset[string]
}

func newNightly(t *testing.T, maxFailed float64) *nightly {
	n := &nightly{t: t, dir: t.TempDir(), maxFailed: maxFailed, down: true}
	if err := os.WriteFile(n.dir+"/in.txt", []byte(strings.Join(texts(10), "\n")), 0o644); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n *nightly) run(config local.Config) (lines int, err error) {
	job := engine.NewJob("nightly")
	results, failed := engine.Call(textio.ReadWith(job, n.dir+"/in.txt", source.OnlyNewFiles()), func(_ context.Context, line string) (string, error) {
		if n.down && line >= "7" {
			return "", engine.Final(errors.New("it is down"))
		}
		return line, nil
	}, engine.CallOptions[string]{MaxFailed: n.maxFailed, Tasks: 2})
	textio.WriteWith(n.finish(results, engine.Map(failed, func(f engine.Failure[string]) string { return f.Request })), n.dir+"/out", output.Append())
	_, err = local.Run(n.t.Context(), job, config)
	return len(linesOf(n.t, n.dir+"/out")), err
}

func onlyResults(results, _ engine.Dataset[string]) engine.Dataset[string] { return results }

func TestPositionWaitsForFailedCalls(t *testing.T) {
	for name, finish := range map[string]func(results, failed engine.Dataset[string]) engine.Dataset[string]{
		"unread": onlyResults,
		"checkpoint": func(results, failed engine.Dataset[string]) engine.Dataset[string] {
			engine.Checkpoint(failed, "failed", "1")
			return results
		},
		"side input": func(results, failed engine.Dataset[string]) engine.Dataset[string] {
			return engine.MapWith(results, engine.Limit(engine.Union(results, failed), 1), func(line, _ string) string { return line })
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNightly(t, 1)
			n.finish = finish
			_, err := n.run(local.Config{})
			wantError(t, err, "it is down", "its position does not advance", "repeat the command", "an output that appends")
			n.down = false
			if lines, err := n.run(local.Config{}); err != nil || lines != 10 {
				t.Errorf("after the outage: %d lines, %v", lines, err)
			}
		})
	}
}

func TestPositionAdvancesPastKeptFailures(t *testing.T) {
	n := newNightly(t, 0)
	n.finish = func(results, failed engine.Dataset[string]) engine.Dataset[string] {
		return engine.Union(results, engine.Checkpoint(failed, "failed", "1"))
	}
	if lines, err := n.run(local.Config{}); err != nil || lines != 10 {
		t.Errorf("written: %d lines, %v", lines, err)
	}

	n = newNightly(t, 1)
	n.finish = onlyResults
	lines, err := n.run(local.Config{MaxFailedRecords: 3})
	if kept, _ := os.ReadFile(n.dir + "/out/_quarantine.jsonl"); err != nil || lines != 7 || strings.Count(string(kept), "it is down") != 3 {
		t.Errorf("quarantined: %d lines, %v, and %s", lines, err, kept)
	}
}

// TestCheckpointHidesNoFailedCalls resumes a job that has stored the results of an outage, with or without an output for the failures.
func TestCheckpointHidesNoFailedCalls(t *testing.T) {
	for _, keeps := range []bool{false, true} {
		n := newNightly(t, 0)
		n.finish = func(results, failed engine.Dataset[string]) engine.Dataset[string] {
			return engine.Union(engine.Map(engine.Checkpoint(results, "results", "1"), func(string) string { panic("a bug") }), failed)
		}
		_, err := n.run(local.Config{})
		wantError(t, err, "a bug")
		n.down, n.finish = false, func(results, failed engine.Dataset[string]) engine.Dataset[string] {
			if results = engine.Checkpoint(results, "results", "1"); keeps {
				return engine.Union(results, failed)
			}
			return results
		}
		if lines, err := n.run(local.Config{Resume: true}); err != nil || lines != 10 {
			t.Errorf("failures are written: %v: %d lines, %v", keeps, lines, err)
		}
	}
}
