package local_test

import (
	"bytes"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/internal/driver/control/journal"
	"fletch/local"
	"fletch/report"
)

// keyRow is a row of a table whose keys are consecutive.
type keyRow struct{ Key int64 }

func writeKeys(t *testing.T, rows int64) (dir string) {
	t.Helper()
	job, dir := engine.NewJob("keys"), t.TempDir()+"/keys"
	parquetio.Write(engine.Map(engine.Range(job, 0, rows), func(n int64) keyRow { return keyRow{n} }), dir)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestReportOfJoinAll declares the largest input last, so the planner chooses another order.
func TestReportOfJoinAll(t *testing.T) {
	type result struct{ Small, Medium, Large keyRow }
	sizes := map[string]int64{"Large": 200_000, "Medium": 5000, "Small": 10}
	job, path := engine.NewJob("joins"), t.TempDir()+"/journal"
	dirs := map[string]string{}
	read := func(name string) engine.Dataset[keyRow] {
		dirs[name] = writeKeys(t, sizes[name])
		return parquetio.Read[keyRow](job, dirs[name])
	}
	parquetio.Write(engine.JoinAll(func(r *result) []engine.Input {
		return []engine.Input{
			engine.In(&r.Small, read("Small")),
			engine.In(&r.Medium, read("Medium"), engine.Equal(&r.Medium.Key, &r.Small.Key)),
			engine.In(&r.Large, read("Large"), engine.Equal(&r.Large.Key, &r.Medium.Key)),
		}
	}), t.TempDir()+"/out")
	done, err := local.Run(t.Context(), job, local.Config{Journal: path})
	if err != nil || len(done.Joins) != 1 || len(done.Counters) > 0 {
		t.Fatalf("the joins %+v and the counters %v: %v", done.Joins, done.Counters, err)
	}
	join := done.Joins[0]
	if join.Rows != 10 || !join.MultiWay || len(join.Inputs) != 3 || join.Inputs[0].Name != "Large" {
		t.Fatalf("the join is %+v", join)
	}
	for _, in := range join.Inputs {
		var dropped int64
		for _, f := range in.Filters {
			dropped += f.Dropped
		}
		if sizes[in.Name]-dropped != 10 {
			t.Errorf("the filters drop %d of %d rows, want all but 10: %+v", dropped, sizes[in.Name], in)
		}
	}
	writesSmall := func(s report.Stage) bool {
		return s.Input == dirs["Small"] && strings.HasSuffix(s.Name, "JoinAll.Small")
	}
	if !slices.ContainsFunc(done.Stages, writesSmall) {
		t.Errorf("no stage is named after the small input that it reads: %+v", done.Stages)
	}
	checkJournalOfJoin(t, path, join)
}

// checkJournalOfJoin expects the join in the last line of a journal, and its order in the first.
func checkJournalOfJoin(t *testing.T, path string, join report.Join) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var begin journal.Begin
	var end journal.End
	lines := slices.Collect(bytes.Lines(text))
	if json.Unmarshal(lines[0], &begin) != nil || json.Unmarshal(lines[len(lines)-1], &end) != nil {
		t.Fatalf("the journal is\n%s", text)
	}
	if last := begin.Operators[begin.Operators[join.Node].Inputs[1]]; last.Op != "JoinAll.Small" {
		t.Errorf("the journal says that %s is joined last", last.Op)
	}
	if !reflect.DeepEqual(end.Job.Joins, []report.Join{join}) {
		t.Errorf("the journal ends with the joins %+v, want %+v", end.Job.Joins, join)
	}
}
