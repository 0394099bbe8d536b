package format3

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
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
