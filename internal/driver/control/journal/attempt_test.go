package journal

import (
	"bytes"
	"reflect"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// An attempt ends after a cancellation was made that names it, and before that is applied. The journal has it once.
func TestUnfinished(t *testing.T) {
	at := time.Unix(1_700_000_000, 0)
	m, w := state.New(), NewWriter("j")
	var lines []byte
	m.Observe(func(c state.Command, changes []state.Change, err error) { lines = w.Append(lines, c, changes, err) })
	apply := func(c state.Command) {
		t.Helper()
		if _, err := m.Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	apply(planlog.New().Submit(state.Submit{ID: "j", At: at, Graph: &plan.Graph{Job: "test", Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Op: "Range", Site: "test:1", Type: "value: int64", Source: &plan.Input{Items: 10, ItemBytes: 32 << 20}},
		{ID: 1, Kind: plan.Sink, Op: "Write", Site: "test:2", Type: "value: int64", Inputs: []int{0}, Sink: &plan.Location{Path: "/out", Suffix: ".txt"}},
	}}}))
	apply(planlog.New().Next(m.Job("j"), at))
	calls := plan.CallCounts{Done: 1, Reused: 2, Failed: 3, Retried: 4, InFlight: 5, LimitWaitNanos: 6}
	running := []state.Ordered{
		{Attempt: state.AttemptID{Job: "j", Task: 0, Term: 1, Number: 1}, At: at},
		{Attempt: state.AttemptID{Job: "j", Task: 1, Term: 1, Number: 2}, At: at, Worker: "w1", Rows: 7, Calls: calls},
	}
	apply(state.Fail{Attempt: running[0].Attempt, Class: fault.Retryable, Message: "it fails", At: at})
	apply(state.Cancel{Job: "j", At: at.Add(time.Second), Running: running})
	r, err := Read(bytes.NewReader(lines), 10)
	if err != nil {
		t.Fatal(err)
	}
	want := Attempt{Task: 1, Run: "0.1.2", Worker: "w1", Time: 1e6, Outcome: Unfinished, RowsIn: 7, Calls: calls}
	if len(r.Attempts) != 2 || r.Attempts[0].Outcome != Failed || !reflect.DeepEqual(r.Attempts[1], want) {
		t.Errorf("the attempts are %+v", r.Attempts)
	}
}
