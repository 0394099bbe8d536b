package decide_test

import (
	"testing"

	"fletch/internal/files/ledger"
	"fletch/internal/plan"
)

func lost(w *world)      { w.Ledgers[0].Lost = true }
func ahead(w *world)     { w.Ledgers[0].Ahead = true }
func untracked(w *world) { w.Ledgers[0].Untracked = true }
func truncated(w *world) { w.Ledgers[0].Truncated = true }
func replaced(w *world)  { w.Ledgers[0].Replaced = true }
func foreign(w *world)   { w.Ledgers[0].Foreign = true }

func restored(w *world) {
	w.Ledgers[0].Restored = []*ledger.Entry{{Run: ledger.Run{Job: "job", Name: "sunday"}}}
}

// writtenAt gives the first output another run of the job.
func writtenAt(began int64) change {
	return func(w *world) {
		v, label := w.Ledgers[0], ledger.Run{Job: "job", Name: "another"}.Label()
		v.Latest, v.Replacer, v.Submitted = label, label, began
	}
}

// replacedWithoutEntry is what a later run of version 1.9 leaves.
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
		name:  "replaced by version 1.9",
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
