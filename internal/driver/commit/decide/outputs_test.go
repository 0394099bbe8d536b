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

func replacedUnnamedAt(began int64) change {
	return func(w *world) {
		w.Ledgers[0].UnnamedReplacer = &ledger.Entry{Commit: "by-hand", Job: "job", Submitted: began}
	}
}

// followsFirstTry gives the recorded run the predecessors that a first try would find now.
func followsFirstTry(w *world) {
	first := w.Facts
	first.Runs = nil
	d, _ := decide.Decide(first)
	w.Runs[0].Follows = d.Follows
}

func partitioned(w *world) { w.Graph.Nodes[0].Sink.Table = true }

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
		name:  "replaced by a later run without a name",
		given: given(named, writes(plan.Replaces), tried(), replacedUnnamedAt(submitted+1)),
		want:  "skip",
		warns: phrases("/a stays as it is"),
	}, {
		name:  "replaced by an earlier run without a name",
		given: given(named, writes(plan.Replaces), tried(), replacedUnnamedAt(submitted-1)),
		want:  "compute",
		warns: phrases("resumes"),
	}, {
		name:  "the first try has found that run, whose clock is ahead",
		given: given(named, writes(plan.Replaces), tried(), replacedUnnamedAt(submitted+1), followsFirstTry),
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
		stops: "would overwrite its values",
	}, {
		name:  "upserts after an earlier run",
		given: given(named, writes(plan.Upserts), tried(), writtenAt(submitted-1)),
		want:  "compute",
		warns: phrases("resumes"),
	}, {
		name:  "partitions",
		given: given(named, writes(plan.Upserts), partitioned, tried(), writtenAt(submitted+1)),
		want:  "compute",
		warns: phrases("resumes"),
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
				w := newWorld(t, "/a")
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
	w := newWorld(t, "/a")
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
