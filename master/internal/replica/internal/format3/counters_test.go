package format3

import (
	"maps"
	"testing"

	"fletch/internal/base/diag/tally"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

func TestTalliesAmongCounters(t *testing.T) {
	own := map[string]int64{"warning: rows": 7, "fletch.warnings: x": 1, "fletch.warning": 2, "fletch.join/mine 1 2": 3}
	want := tally.Counts{
		{Kind: tally.Warning, Text: "a: b"}:                                      1,
		{Kind: tally.VoteToWarn, Stage: 3, Node: 4, Topics: "a,b", Text: "none"}: 2,
		{Kind: tally.VoteToFail, Stage: 3, Node: 4}:                              3,
		{Kind: tally.JoinResults, Node: 5}:                                       4,
		{Kind: tally.JoinInput, Node: 6}:                                         5,
		{Kind: tally.JoinDropped, Node: 6, By: 7}:                                6,
	}
	stored := func() map[string]int64 {
		counters := map[string]int64{
			"fletch.warning: a: b": 1, "fletch.warning/3/4/a,b: none": 2, "fletch.failure/3/4/: ": 3,
			"fletch.join/results 5 0": 4, "fletch.join/input 6 0": 5, "fletch.join/dropped 6 7": 6,
		}
		maps.Copy(counters, own)
		return counters
	}

	r := NewReader()
	committed := &api.Result{Counters: stored()}
	commit := &api.LogCommand_Commit_{Commit: &api.LogCommand_Commit{Result: committed}}
	if _, err := r.Command(&api.LogCommand{Command: commit}, state.New()); err != nil {
		t.Fatal(err)
	}
	loop := &api.SnapshotRecord_LoopState{Counters: stored()}
	job := &api.SnapshotRecord_Job{
		Graph: &api.Graph{}, Plan: &api.JobPlan{}, Counters: stored(),
		Loops: []*api.SnapshotRecord_Loop{{Current: loop}},
	}
	won := &api.Result{Counters: stored()}
	tasks := &api.SnapshotRecord_Tasks{Tasks: []*api.SnapshotRecord_Task{{Result: won}}}
	for _, record := range []*api.SnapshotRecord{
		{Record: &api.SnapshotRecord_Job_{Job: job}}, {Record: &api.SnapshotRecord_Tasks_{Tasks: tasks}},
	} {
		if _, err := r.Record(record); err != nil {
			t.Fatal(err)
		}
	}

	for name, m := range map[string]interface {
		GetCounters() map[string]int64
		GetTallies() []*api.Tally
	}{"commit": committed, "job": job, "loop": loop, "task": won} {
		if tallies := api.Tallies(m.GetTallies()); !maps.Equal(tallies, want) || !maps.Equal(m.GetCounters(), own) {
			t.Errorf("the %s has the tallies %v, and the counters %v", name, tallies, m.GetCounters())
		}
	}
}
