package rerun

import (
	"errors"
	"strings"
	"testing"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// writer is a Job with other outputs at any earlier time. Without those, it can't be made then.
type writer struct{ now, earlier string }

const ownTime = 1 << 60

func (writer) UsesTime() bool { return true }

func (writer) Match(*plan.Graph) error { return nil }

func (w writer) Submission() (*plan.Graph, error) {
	g := &plan.Graph{Submitted: ownTime}
	for path := range strings.FieldsSeq(w.now) {
		g.Nodes = append(g.Nodes, plan.Node{Kind: plan.Sink, Sink: &plan.Location{Path: path}})
	}
	return g, nil
}

func (w writer) At(submitted time.Time) (writer, error) {
	switch {
	case submitted.UnixNano() == ownTime:
		return w, nil
	case w.earlier == "":
		return w, errors.New("no such file")
	}
	return writer{now: w.earlier}, nil
}

func TestTimesDir(t *testing.T) {
	for _, test := range []struct {
		now, earlier, checkpoints, want string
		stops                           bool
	}{
		{now: "s3://b/out", earlier: "s3://b/out"},
		{now: "/d/v2", earlier: "/d/v2", checkpoints: "/state"},
		{now: "/d/2027/01/out", earlier: "/d/2001/08/out", want: "/d"},
		{now: "/d/1/out/", earlier: "/d/12/out/", want: "/d"},
		{now: "/d/on_Monday", earlier: "/d/on_Friday", want: "/d"},
		{now: "/d/fixed /e/1", earlier: "/d/fixed /e/2", want: "/d"},
		{now: "s3://b/1?x=a/b", earlier: "s3://b/2?x=a/b", want: "s3://b?x=a/b"},
		{now: "s3://b1/out", earlier: "s3://b2/out", stops: true},
		{now: "s3://b1/out", earlier: "s3://b2/out", checkpoints: "/state", want: "/state"},
		{now: "/d/out", stops: true},
		{now: "/d/out", checkpoints: "/state", want: "/state"},
	} {
		job := writer{test.now, test.earlier}
		restored, dir, err := findTimesDir(job, test.checkpoints)
		if restored != job || dir != test.want || (err != nil) != test.stops || fault.IsStop(err) != test.stops {
			t.Errorf("%+v: got %q: %v", test, dir, err)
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
