package checkpoint

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/plan"
	"fletch/storage"
)

// The sinks of the graph that listed returns.
const (
	fileSink = 1 + iota
	tableSink
)

// listed returns the graph of a run with --resume, after its list step.
func listed(t *testing.T, dir, job string) *plan.Graph {
	t.Helper()
	return listedWith(t, dir, job, true)
}

func listedWith(t *testing.T, dir, job string, resume bool, changes ...func(*plan.Graph)) *plan.Graph {
	t.Helper()
	g := &plan.Graph{Job: "runs", Checkpoints: &plan.Checkpoints{Dir: dir + "/c", Resume: resume}, Nodes: []plan.Node{
		{Kind: plan.Source, Source: &plan.Input{Items: 1}},
		{ID: fileSink, Kind: plan.Sink, Inputs: []int{0}, Sink: &plan.Location{Path: dir + "/out", Suffix: ".txt", Mode: plan.Append}},
		{ID: tableSink, Kind: plan.Sink, Inputs: []int{0}, Sink: &plan.Location{Path: "table"}, Connector: &plan.Connector{Name: "table"}},
	}}
	for _, change := range changes {
		change(g)
	}
	s, err := Load(t.Context(), job, g, Terms{})
	if err == nil {
		g.Earlier, err = s.Find(t.Context(), nil, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Finish(nil, nil)
	return g
}

func begun(t *testing.T, dir, job string) *plan.Graph {
	t.Helper()
	g := listed(t, dir, job)
	if err := Begin(t.Context(), g); err != nil {
		t.Fatal(err)
	}
	return g
}

// TestOnlyOneRunCommits resumes a job that still runs. The first run reaches its commit before each step of the second, and after the last.
func TestOnlyOneRunCommits(t *testing.T) {
	for at := range 5 {
		ctx, dir, commits := t.Context(), t.TempDir(), 0
		commit := func(g *plan.Graph, job string) error {
			if !g.Commits(tableSink) {
				return nil
			}
			return Commit(ctx, g, job, tableSink, func() error { commits++; return nil }, func(error) bool { return true })
		}
		first := begun(t, dir, "first")
		var second *plan.Graph
		var firstErr, secondErr error
		for i, step := range []func() error{
			func() error { second = listed(t, dir, "second"); return nil },
			func() error { return Begin(ctx, second) },
			func() error { return commit(second, "second") },
			func() error { return Cleanup(ctx, second, "second", true) },
			func() error { return nil },
		} {
			if i == at {
				firstErr = commit(first, "first")
			}
			if secondErr == nil {
				secondErr = step()
			}
		}
		if commits != 1 || (firstErr == nil) != (at <= 1) || (secondErr == nil) != (at != 1) {
			t.Errorf("before step %d: %d commits; the first run: %v; the second: %v", at, commits, firstErr, secondErr)
		}
	}
}

func TestRunningProcessIsNotResumed(t *testing.T) {
	dir := t.TempDir()
	staged, err := storage.NewOutput(storage.OutputID("first", fileSink), *begun(t, dir, "first").Nodes[fileSink].Sink)
	if err != nil {
		t.Fatal(err)
	}
	second := listed(t, dir, "second")
	if err := Release(t.Context(), second); err == nil || !strings.Contains(err.Error(), "wait until it ends") {
		t.Errorf("both runs would append: %v", err)
	}
	if err := errors.Join(staged.Abort(), Release(t.Context(), second)); err != nil {
		t.Error(err)
	}
}

func TestCleanupContinuesWithoutRecord(t *testing.T) {
	g := begun(t, t.TempDir(), "first")
	err := Commit(t.Context(), g, "first", tableSink, func() error { return nil }, nil)
	if err = errors.Join(err, os.Remove(filepath.Join(g.Checkpoints.Dir, recordName))); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		err := Cleanup(t.Context(), g, "first", true)
		if _, gone := os.Stat(g.Checkpoints.Dir); err != nil || !errors.Is(gone, fs.ErrNotExist) {
			t.Errorf("the directory is left: %v", err)
		}
	}
}

func TestCleanupSparesALaterRun(t *testing.T) {
	dir := t.TempDir()
	first := begun(t, dir, "first")
	begun(t, dir, "second")
	err := Cleanup(t.Context(), first, "first", true)
	if _, gone := os.Stat(filepath.Join(first.Checkpoints.Dir, recordName)); err != nil || gone != nil {
		t.Errorf("%v, %v", err, gone)
	}
}

func TestRunThatSucceedsMeanwhileIsNotResumed(t *testing.T) {
	dir := t.TempDir()
	first, second := begun(t, dir, "first"), listed(t, dir, "second")
	if err := Cleanup(t.Context(), first, "first", true); err != nil {
		t.Fatal(err)
	}
	if err := Begin(t.Context(), second); err == nil || !strings.Contains(err.Error(), "only if it has failed") {
		t.Errorf("the second run would commit again: %v", err)
	}
}

func TestResumeNeedsANewID(t *testing.T) {
	if _, err := Load(t.Context(), "first", begun(t, t.TempDir(), "first"), Terms{}); err == nil || !strings.Contains(err.Error(), "choose another ID") {
		t.Error(err)
	}
}

// A worker that was cut off performs the begin step again, after the run has committed.
func TestLateBeginKeepsMarks(t *testing.T) {
	dir := t.TempDir()
	first := listedWith(t, dir, "first", false)
	must(t, Begin(t.Context(), first))
	must(t, Commit(t.Context(), first, "first", tableSink, succeeds, nil))
	must(t, Begin(t.Context(), first))
	if listed(t, dir, "second").Commits(tableSink) {
		t.Error("the resumed run commits the sink again")
	}
}

func TestLateBeginSparesALaterRun(t *testing.T) {
	for _, resume := range []bool{true, false} {
		dir := t.TempDir()
		first := begun(t, dir, "first")
		second := listedWith(t, dir, "second", resume)
		must(t, Begin(t.Context(), second))
		must(t, Commit(t.Context(), second, "second", tableSink, succeeds, nil))
		wantError(t, Begin(t.Context(), first), "another run has used")
		if listed(t, dir, "third").Commits(tableSink) {
			t.Errorf("resume %t: the third run commits the sink again", resume)
		}
	}
}

// A run without --resume may have the ID of an earlier run. The marks of that run must not count as its own.
func TestBeginRemovesDiscardedMarks(t *testing.T) {
	for _, listedBy18 := range []bool{false, true} {
		dir := t.TempDir()
		must(t, Commit(t.Context(), begun(t, dir, "nightly"), "nightly", tableSink, succeeds, nil))
		again := listedWith(t, dir, "nightly", false)
		if listedBy18 {
			older, _, _ := strings.Cut(again.Earlier.Record, `,"marks"`) // only "replaces" follows
			again.Earlier.Record = older + "}"
		}
		must(t, Begin(t.Context(), again))
		if !listed(t, dir, "resumed").Commits(tableSink) {
			t.Errorf("listed by 1.8 %t: the resumed run skips a sink that its first run has not committed", listedBy18)
		}
	}
}

func keeping(g *plan.Graph) { g.Checkpoints.Keep = true }

// wantOwner checks whose record the directory of a job has.
func wantOwner(t *testing.T, g *plan.Graph, want string) {
	t.Helper()
	d, err := Open(t.Context(), g)
	must(t, err)
	var r record
	if must(t, d.readRecord(t.Context(), &r)); r.owner().Run != want {
		t.Errorf("the record belongs to %s, want %s", r.owner().Run, want)
	}
}

// The checkpoints are kept, so a run with --resume has the time of the first run, and leaves a record that differs only in the run.
func TestLateBeginSparesKeptCheckpoints(t *testing.T) {
	dir := t.TempDir()
	succeed := func(job string) *plan.Graph {
		g := listedWith(t, dir, job, true, keeping)
		must(t, Begin(t.Context(), g))
		must(t, Cleanup(t.Context(), g, job, true))
		return g
	}
	succeed("first")
	cutOff := listedWith(t, dir, "cut-off", false)
	last := succeed("last")
	for _, late := range []*plan.Graph{cutOff, last} {
		wantError(t, Begin(t.Context(), late), "another run has used")
	}
	wantOwner(t, last, "last")
}

// A job that has the directory only for its loops neither fails to begin nor takes the record of a later run.
func TestLateBeginOfALoop(t *testing.T) {
	dir := t.TempDir()
	besideOutput := func(g *plan.Graph) { g.Checkpoints.Dir = g.DefaultCheckpoints() }
	first, second := listedWith(t, dir, "first", false, besideOutput), listedWith(t, dir, "second", true, besideOutput)
	must(t, Begin(t.Context(), second))
	must(t, Begin(t.Context(), first))
	wantOwner(t, second, "second")
}
