package checkpoint

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/plan"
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
		{Kind: plan.Source, Source: &plan.Input{Patterns: []string{dir + "/in"}}},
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

func TestCleanupContinuesWithoutRecord(t *testing.T) {
	g := begun(t, t.TempDir(), "first")
	must(t, os.Remove(filepath.Join(g.Checkpoints.Dir, recordName)))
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

func TestLateBeginSparesALaterRun(t *testing.T) {
	for _, resume := range []bool{true, false} {
		dir := t.TempDir()
		first := begun(t, dir, "first")
		second := listedWith(t, dir, "second", resume)
		must(t, Begin(t.Context(), second))
		wantError(t, Begin(t.Context(), first), "another run has used")
		wantOwner(t, second, "second")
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
