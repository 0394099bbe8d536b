package journal

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

// TestReleasedNotes has the texts of events that the leader and the state machine of version 1.9 have made.
func TestReleasedNotes(t *testing.T) {
	datadriven.RunTest(t, "testdata/notes-1.9", func(t *testing.T, d *datadriven.TestData) string {
		var out []byte
		for text := range strings.SplitSeq(d.Input, "\n") {
			note, err := Parse(fmt.Appendf(nil, `{"event":"note","text":%q}`, text))
			if err != nil {
				t.Fatal(err)
			}
			out = line(out, note.(*Note).Incident)
		}
		return string(out)
	})
}

// TestFieldsNeedNoText writes a journal of the graph for which version 1.9 has written testdata/begin-1.9.json.
func TestFieldsNeedNoText(t *testing.T) {
	must := func(errs ...error) {
		t.Helper()
		if err := cmp.Or(errs...); err != nil {
			t.Fatal(err)
		}
	}
	var message api.Graph
	stored, err := os.ReadFile("../../../../master/internal/replica/internal/format3/testdata/graph-1.9.pb")
	must(err, proto.Unmarshal(stored, &message))
	graph, err := message.Plan()
	must(err)
	for i, n := range graph.Nodes {
		if n.Order == plan.UsesOrder && strings.HasSuffix(n.Op, ".keep") { // that version has stored no roles
			graph.Nodes[i].Role = plan.RoleKeep
		}
	}
	m, w, at := state.New(), NewWriter("j"), time.Unix(1, 0)
	var written []byte
	m.Observe(func(c state.Command, changes []state.Change, err error) { written = w.Append(written, c, changes, err) })
	incident := state.Incident{Kind: state.SlotWait, Micros: 5}
	for _, c := range []state.Command{
		planlog.New().Submit(state.Submit{ID: "j", At: at, Graph: graph}),
		state.Note{Job: "j", At: at, Text: "reworded", Incident: incident},
		state.Note{Job: "j", At: at, Text: "reworded"}, // a repetition
	} {
		_, err := m.Apply(c)
		must(err)
	}
	lines := bytes.Split(bytes.TrimSpace(written), []byte("\n"))
	if note, err := Parse(lines[len(lines)-1]); err != nil || note.(*Note).Incident != incident {
		t.Errorf("the last line is %+v: %v", note, err)
	}

	var begin Begin
	stored, err = os.ReadFile("testdata/begin-1.9.json")
	must(err, json.Unmarshal(lines[0], &begin))
	released, err := Parse(stored)
	must(err)
	for _, b := range []*Begin{&begin, released.(*Begin)} {
		var writes []string
		for _, s := range b.Stages {
			if s.CutsFiles {
				writes = append(writes, b.Operators[s.Writes[0]].Op)
			}
		}
		if fmt.Sprint(writes) != "[csvio.Write.measure csvio.Write]" {
			t.Errorf("the stages that cut files write %v", writes)
		}
	}
}
