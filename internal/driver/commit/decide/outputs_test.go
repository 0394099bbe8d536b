package decide_test

import (
	"errors"
	"slices"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

func lost(w *world)      { w.Ledgers[0].Lost = true }
func ahead(w *world)     { w.Ledgers[0].Ahead = true }
func untracked(w *world) { w.Ledgers[0].Untracked = true }
func truncated(w *world) { w.Ledgers[0].Truncated = true }
func replaced(w *world)  { w.Ledgers[0].Replaced = true }
func foreign(w *world)   { w.Ledgers[0].Foreign = true }

func restored(w *world) {
	w.Ledgers[0].Restored = []*ledger.Entry{{Job: "job", Name: "sunday"}}
}

// writtenAt gives the first output another run of the job.
func writtenAt(began int64) change {
	return func(w *world) {
		v, label := w.Ledgers[0], ledger.Run{Job: "job", Name: "another"}.Label()
		v.Replacer, v.ReplacerSubmitted, v.Submitted = label, began, began
	}
}

// replacedWithoutEntry is a later run of which only the name is stored.
func replacedWithoutEntry(w *world) {
	w.Ledgers[0].Replacer = ledger.Run{Job: "job", Name: "another"}.Label()
	w.Runs[0].Follows = map[string][]string{w.Runs[0].Sinks[0]: {""}}
}

func partitioned(w *world) { w.Graph.Nodes[0].Sink.Table = true }

func TestChangesByOtherPrograms(t *testing.T) {
	check(t, []scenario{{
		name:  "restore of unknown commits",
		given: given(queue, ahead),
		stops: "whose inputs it has not recorded",
	}, {
		name:  "restore of unknown commits, adopt",
		given: given(queue, ahead, adopt),
		want:  "compute, from the start, adopts lost rows",
		warns: phrases("--adopt skips the rows that a restore of /a"),
	}, {
		name:  "restore of a full load",
		given: given(named, restored),
		want:  "compute",
		warns: phrases("has undone run sunday of job job: repeat their commands"),
	}, {
		name:  "lost names",
		given: given(named, lost),
		stops: "has lost the names of its runs",
	}, {
		name:  "lost names, reread",
		given: given(named, lost, reread),
		want:  "compute",
	}, {
		name:  "truncated",
		given: given(named, truncated),
		want:  "compute",
		warns: phrases("/a is empty"),
	}, {
		name:  "truncated before it is replaced",
		given: given(named, truncated, writes(plan.Replaces)),
		want:  "compute",
	}, {
		name:  "replaced",
		given: given(queue, at(0, "job", "queue", "5"), replaced),
		want:  "compute, from 5",
		warns: phrases("/a was replaced since the last run"),
	}, {
		name:  "foreign rows",
		given: given(queue, foreign),
		want:  "compute, from the start",
		warns: phrases("/a has rows of unknown origin"),
	}, {
		name:  "foreign rows and upserts",
		given: given(queue, foreign, writes(plan.Upserts)),
		want:  "compute, from the start",
	}}, "/a")
}

func TestLateRetry(t *testing.T) {
	check(t, []scenario{{
		name:  "replaced by a later run",
		given: given(named, writes(plan.Replaces), tried(), writtenAt(submitted+1)),
		want:  "skip",
		warns: phrases("/a stays as it is"),
	}, {
		name:  "replaced by an earlier run",
		given: given(named, writes(plan.Replaces), tried(), writtenAt(submitted-1)),
		want:  "compute",
		warns: phrases("resumes"),
	}, {
		name:  "replaced without an entry",
		given: given(named, writes(plan.Replaces), tried(), replacedWithoutEntry),
		want:  "skip",
		warns: phrases("/a stays as it is"),
	}, {
		name:  "upserts",
		given: given(named, writes(plan.Upserts), tried(), writtenAt(submitted+1)),
		want:  "compute",
		warns: phrases("resumes", "may overwrite its values"),
	}, {
		name:  "partitions",
		given: given(named, writes(plan.Upserts), partitioned, tried(), writtenAt(submitted+1)),
		want:  "compute",
		warns: phrases("resumes", "the partitions that it has replaced stay"),
	}}, "/a")
}

// TestOrderOfReplacers tries all that the record and the output can say of the run that has last replaced it.
func TestOrderOfReplacers(t *testing.T) {
	const earlier, later, unknown = submitted - 1, submitted + 1, 0
	replacer := ledger.Run{Job: "job", Name: "another"}.Label()
	for _, c := range []struct {
		name       string
		follows    []string
		overtaking []int64 // the times of the replacer for which the retry leaves the output alone
	}{
		{"the first try has found it", []string{replacer}, nil},
		{"the first try has found another", []string{""}, []int64{later, unknown}},
		{"the first try has not seen the output", nil, []int64{later}},
	} {
		for _, began := range []int64{earlier, later, unknown} {
			for _, latest := range []int64{began, later + 1} { // a run that appends, or that the replacer has overwritten
				w := newWorld("/a")
				for _, apply := range given(named, writes(plan.Replaces), tried()) {
					apply(w)
				}
				w.Runs[0].Follows = map[string][]string{w.Runs[0].Sinks[0]: c.follows}
				v := w.Ledgers[0]
				v.Replacer, v.ReplacerSubmitted, v.Submitted = replacer, began, latest
				d, err := decide.Decide(w.Facts)
				if err != nil || (d.Actions[0] == decide.Skip) != slices.Contains(c.overtaking, began) {
					t.Errorf("%s, began at %d, latest at %d: got %q and %v", c.name, began, latest, w.summary(d), err)
				}
			}
		}
	}
}

// A run that is slow to list can find the unfinished commit of a later one, which must then overtake it.
func TestFirstTryDoesNotFollowAPendingRun(t *testing.T) {
	w := newWorld("/a")
	for _, apply := range given(named, writes(plan.Replaces), tried(runs.Decided)) {
		apply(w)
	}
	later := w.Runs[0]
	later.Name, later.Submitted = "tuesday", submitted+1
	d, err := decide.Decide(w.Facts)
	if !errors.As(err, new(*plan.UnfinishedError)) || slices.Contains(d.Follows[later.Sinks[0]], later.Label("job")) {
		t.Errorf("the run follows %q, with the error %v", d.Follows, err)
	}
}
