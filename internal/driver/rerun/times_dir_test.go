package rerun

import (
	"strings"
	"testing"
	"time"

	"fletch/internal/base/plan"
)

func writing(paths string) *plan.Graph {
	g := &plan.Graph{}
	for path := range strings.FieldsSeq(paths) {
		g.Nodes = append(g.Nodes, plan.Node{Kind: plan.Sink, Sink: &plan.Location{Path: path}})
	}
	return g
}

func TestTimesDir(t *testing.T) {
	for _, test := range []struct {
		now, earlier, checkpoints, want string
		warnings                        int
	}{
		{now: "s3://b/out", earlier: "s3://b/out"},
		{now: "/d/v2", earlier: "/d/v2", checkpoints: "/state"},
		{now: "/d/2027/01/out", earlier: "/d/2001/08/out", want: "/d"},
		{now: "/d/1/out/", earlier: "/d/12/out/", want: "/d"},
		{now: "/d/on_Monday", earlier: "/d/on_Friday", want: "/d"},
		{now: "/d/fixed /e/1", earlier: "/d/fixed /e/2", want: "/d"},
		{now: "s3://b/1?x=a/b", earlier: "s3://b/2?x=a/b", want: "s3://b?x=a/b"},
		{now: "s3://b1/out", earlier: "s3://b2/out", warnings: 1},
		{now: "s3://b1/out", earlier: "s3://b2/out", checkpoints: "/state", want: "/state"},
	} {
		earlier := func(time.Duration) (*plan.Graph, error) { return writing(test.earlier), nil }
		dir, warnings := TimesDir(writing(test.now), test.checkpoints, earlier)
		if dir != test.want || len(warnings) != test.warnings {
			t.Errorf("%+v: got %q and %q", test, dir, warnings)
		}
	}
}

// TestProbeChangesEachField matters because tries would otherwise disagree about the directory.
func TestProbeChangesEachField(t *testing.T) {
	start := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	for now := start; now.Year() < 2032; now = now.Add(7*time.Hour + 61*time.Second) {
		for _, field := range []string{"06", "01", "02", "002", "Mon", "15", "04", "05", ".0"} {
			if now.Format(field) == now.Add(-probeAge).Format(field) {
				t.Fatalf("%v keeps its field %s", now, field)
			}
		}
	}
}
