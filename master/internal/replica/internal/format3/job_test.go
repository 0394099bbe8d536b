package format3

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// The only task of a job commits twice. Its work counts once.
func TestRepeatedWorkCountsOnce(t *testing.T) {
	for _, cause := range []string{"a loss", "a new start"} {
		t.Run(cause, func(t *testing.T) {
			j, err := submitted(&api.LogCommand_Submit{Id: "job", Graph: api.GraphOf(&plan.Graph{})}, 1)
			if err != nil {
				t.Fatal(err)
			}
			for i := range int32(2) {
				planning := &api.LogCommand_Plan{}
				if cause == "a new start" {
					planning.Turn = int64(i)
				}
				emptyTask := protowire.AppendBytes(protowire.AppendTag(nil, planTasks, protowire.BytesType), nil)
				planning.ProtoReflect().SetUnknown(emptyTask)
				if err := j.planned(planning, 2); err != nil {
					t.Fatal(err)
				}
				result := &api.Result{
					Counters: map[string]int64{"words": 7},
					Shuffles: []*api.ShuffleOutput{{Exchange: 1, Bytes: []int64{100}}},
				}
				commit := &api.LogCommand_Commit{Attempt: &api.ReplicatedAttempt{StageAttempt: i}, Result: result}
				if err := j.commit(commit, 3); err != nil {
					t.Fatal(err)
				}
			}
			if words := j.counters()["words"]; words != 7 || j.written[1] != 100 {
				t.Errorf("%d words and %d bytes, want 7 and 100", words, j.written[1])
			}
		})
	}
}

// runTwice returns the record of a job whose only task commits a result in each of two turns. A command comes between.
func runTwice(t *testing.T, g *plan.Graph, result *api.Result, between *api.LogCommand) *api.SnapshotRecord_Job {
	t.Helper()
	r, machine := NewReader(), state.New()
	follow := func(m *api.LogCommand) {
		t.Helper()
		if _, err := r.Command(m, machine); err != nil {
			t.Fatal(err)
		}
	}
	settings := &api.ReplicatedSettings{MaxFailedRecords: 3}
	submit := &api.LogCommand_Submit{Id: "job", Graph: api.GraphOf(g), Settings: settings}
	follow(&api.LogCommand{Command: &api.LogCommand_Submit_{Submit: submit}})
	for turn := range int32(2) {
		planning := &api.LogCommand_Plan{Job: "job", Turn: int64(turn)}
		emptyTask := protowire.AppendBytes(protowire.AppendTag(nil, planTasks, protowire.BytesType), nil)
		planning.ProtoReflect().SetUnknown(emptyTask)
		follow(&api.LogCommand{Command: &api.LogCommand_Plan_{Plan: planning}})
		commit := &api.LogCommand_Commit{Attempt: &api.ReplicatedAttempt{Job: "job", StageAttempt: turn}, Result: result}
		follow(&api.LogCommand{Command: &api.LogCommand_Commit_{Commit: commit}})
		if turn == 0 {
			follow(between)
		}
	}
	follow(&api.LogCommand{Command: &api.LogCommand_Published_{Published: &api.LogCommand_Published{Job: "job"}}})
	return r.byID["job"].record
}

func TestCountersOfLoops(t *testing.T) {
	g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Exchange, Loop: &plan.Loop{Rounds: 2}}}}
	result := &api.Result{Counters: map[string]int64{"words": 7}}
	if have := runTwice(t, g, result, &api.LogCommand{}).GetCounters(); have["words"] != 14 {
		t.Errorf("two rounds count %v, want 14 words", have)
	}
	loss := &api.LogCommand{Command: &api.LogCommand_Lose_{Lose: &api.LogCommand_Lose{Worker: "w1"}}}
	if have := runTwice(t, g, result, loss).GetCounters(); len(have) > 0 {
		t.Errorf("rounds that may be repeated count %v", have)
	}
}

func TestRecordsAreQuarantinedOnce(t *testing.T) {
	result := &api.Result{Quarantine: &api.Quarantine{Part: &api.Part{Rows: 2}}}
	if have := runTwice(t, &plan.Graph{}, result, &api.LogCommand{}).GetQuarantined(); len(have) != 1 {
		t.Errorf("a task that has started over has quarantined %v", have)
	}
}
