package ledger_test

import (
	"strings"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

var bothOutputs = []string{"x", "y"}

// night returns a run of a job with the outputs x and y.
func night(name string, submitted int64) ledger.Run {
	return ledger.Run{Name: name, Submitted: submitted, Outputs: bothOutputs}
}

func (o *output) as(r ledger.Run) *output {
	o.command = r
	return o
}

// lacks returns the runs of x that y lacks, the latest first.
func lacks(y, x *output) string {
	entries, err := y.open().Lacks(y.t.Context(), y.as(night("next", 9)).nextRun(), ledger.Full, "y", x.open(), "x")
	y.check(err)
	var names []string
	for _, e := range entries {
		names = append(names, e.Name)
	}
	return strings.Join(names, " ")
}

func TestLacks(t *testing.T) {
	pageEachEntry(t)
	monday, tuesday, wednesday := night("monday", 1), night("tuesday", 2), night("wednesday", 3)
	load := ledger.Entry{Run: tuesday, Kind: ledger.Full, Agreed: true}
	redo := ledger.Entry{Run: monday, Kind: ledger.Incremental, Repair: plan.Redo, Repaired: 5, Redoes: []string{"c1"}}
	rebuild := ledger.Entry{Run: tuesday, Kind: ledger.Incremental, Repair: plan.Rebuild, Repaired: 2, Replaces: true}
	advance := func(r ledger.Run, to string) ledger.Entry {
		advances := []plan.Advance{{Source: "queue", To: to}}
		return ledger.Entry{Run: r, Kind: ledger.Incremental, Advances: advances}
	}
	// Both outputs have Monday's run.
	for name, test := range map[string]struct {
		then func(x, y *output)
		want string
	}{
		"nothing": {func(_, _ *output) {}, ""},
		"two runs": {func(x, _ *output) {
			x.as(tuesday).consume(b)
			x.as(wednesday).consume(c)
		}, "wednesday tuesday"},
		"the output is ahead": {func(_, y *output) { y.as(tuesday).consume(b) }, ""},
		"an empty night":      {func(x, _ *output) { x.as(tuesday).expect(nothing, plain, a) }, ""},
		"a run of another job": {func(x, _ *output) {
			x.job = "other"
			x.as(tuesday).consume(b)
		}, ""},
		"another run has read the file": {func(x, y *output) {
			x.as(tuesday).consume(b)
			y.as(wednesday).consume(b)
		}, ""},
		"another run has read another file": {func(x, y *output) {
			x.as(tuesday).consume(b)
			y.as(wednesday).consume(c)
		}, "tuesday"},
		"a later run has accepted the lag": {func(x, y *output) {
			x.as(tuesday).consume(b)
			x.as(wednesday).consume(c)
			y.as(wednesday).consume(c)
			x.add(redo)
			y.add(redo)
		}, ""},
		"a restore":      {func(_, y *output) { y.audit.Undone = []string{"c1"} }, "monday"},
		"a removal":      {func(_, y *output) { y.value = nil }, "monday"},
		"half a redo":    {func(x, _ *output) { x.add(redo) }, "monday"},
		"half a rebuild": {func(x, _ *output) { x.add(rebuild) }, "tuesday"},
		"a load":         {func(x, _ *output) { x.add(load) }, "tuesday"},
		"a load of another command": {func(x, _ *output) {
			x.add(ledger.Entry{Name: "tuesday", Submitted: 2, Outputs: []string{"x", "z"}, Kind: ledger.Full})
		}, ""},
		"a load before a replacement": {func(x, y *output) {
			x.add(load)
			y.add(ledger.Entry{Run: wednesday, Kind: ledger.Full, Replaces: true})
		}, ""},
		"a range": {func(x, _ *output) { x.add(advance(tuesday, "5")) }, "tuesday"},
		"another run has read the range": {func(x, y *output) {
			x.add(advance(wednesday, "5"))
			y.add(advance(tuesday, "5"))
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			x, y := newOutput(t), newOutput(t)
			x.as(monday).consume(a)
			y.as(monday).consume(a)
			test.then(x, y)
			if got := lacks(y, x); got != test.want {
				t.Errorf("the output lacks %q, want %q", got, test.want)
			}
		})
	}
}

// Format 1 let a position pass the input of an abandoned run.
func TestSkippedRunIsLacked(t *testing.T) {
	monday := ledger.Entry{Run: night("monday", 1), Kind: ledger.Incremental}
	x, y := newOutput(t), newOutput(t)
	x.add(monday)
	y.load()
	y.value = withPosition(t, y.value, manifest.LedgerKey, `{"format":1,"jobs":{"job":{"skips":{"monday":1}}}}`)
	if got := lacks(y, x); got != "monday" {
		t.Errorf("the output lacks %q", got)
	}
	monday.Repair = plan.Redo
	if y.add(monday); lacks(y, x) != "" {
		t.Error("the output lacks the run after its redo")
	}
}

func TestAgreementNeedsNoPages(t *testing.T) {
	pageEachEntry(t)
	x, y := newOutput(t), newOutput(t)
	x.as(night("monday", 1)).consume(a)
	y.as(night("monday", 1)).consume(a)
	x.reads, y.reads = 0, 0
	if got := lacks(y, x); got != "" || x.reads+y.reads > 0 {
		t.Errorf("the output lacks %q, after %d reads", got, x.reads+y.reads)
	}
}
