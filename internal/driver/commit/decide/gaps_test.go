package decide_test

import (
	"maps"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// abandoned is when the run sunday was given up.
const abandoned = 50

// gapInQueue says that only the first output has what the run sunday has read, from position 5 to 7.
func gapInQueue(w *world) {
	for _, apply := range given(queue, at(0, "job", "queue", "7"), at(1, "job", "queue", "5"), tried(), chose("5", "7")) {
		apply(w)
	}
	w.Runs[0].Name = "sunday"
	gap := w.Runs[0].Gap(runs.Key(w.Graph, &w.Graph.Nodes[1]), time.Unix(0, abandoned))
	w.Runs, w.Gaps = nil, []runs.Gap{gap}
}

// skippedQueue is what the outputs have after the next run, without the record.
func skippedQueue(w *world) {
	for _, apply := range given(queue, at(0, "job", "queue", "8"), at(1, "job", "queue", "8")) {
		apply(w)
	}
	w.Ledgers[1].Skips = ledger.Skips{"sunday": abandoned}
}

func keepsNoRecord(w *world) { w.Record = "" }

func TestOutputRemembersWhatItSkips(t *testing.T) {
	for name, changes := range map[string][]change{
		"from the record": given(gapInQueue),
		"lost record":     given(skippedQueue),
		"no record":       given(skippedQueue, keepsNoRecord),
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld("/a", "/b")
			w.Now = time.Unix(0, submitted)
			for _, apply := range changes {
				apply(w)
			}
			d, err := decide.Decide(w.Facts)
			if err != nil {
				t.Fatal(err)
			}
			if len(d.Skips[0]) > 0 || !maps.Equal(d.Skips[1], ledger.Skips{"sunday": abandoned}) {
				t.Errorf("the outputs skip %v", d.Skips)
			}
			if len(d.Warnings) != 1 || !strings.Contains(d.Warnings[0], "/b lacks the rows of run sunday") {
				t.Errorf("the warnings are %q", d.Warnings)
			}
		})
	}
}

func TestRefreshEndsSkips(t *testing.T) {
	w := newWorld("/a")
	named(w)
	writes(plan.Replaces)(w)
	w.Now, w.Ledgers[0].Skips = time.Unix(0, submitted), ledger.Skips{"sunday": abandoned}
	if d, err := decide.Decide(w.Facts); err != nil || len(d.Skips[0])+len(d.Warnings) > 0 {
		t.Errorf("the output skips %v, with the warnings %q and the error %v", d.Skips, d.Warnings, err)
	}
}

func TestRetryOfASkippedRun(t *testing.T) {
	sunday := func(w *world) { w.Graph.Run.ID, w.Command.Name = "sunday", "sunday" }
	hasRun := func(w *world) {
		w.Histories = map[int]*ledger.History{0: {Entries: []*ledger.Entry{{Run: w.Command}}}}
	}
	check(t, []scenario{{
		name:  "another output has the run",
		given: given(skippedQueue, sunday, hasRun),
		stops: "/b lacks its rows: add --redo",
	}, {
		name:  "none has it",
		given: given(skippedQueue, sunday),
		stops: "/b lacks its rows: rebuild the outputs",
	}}, "/a", "/b")
}
