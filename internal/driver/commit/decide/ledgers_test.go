package decide_test

import (
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

func lost(w *world)       { w.Ledgers[0].Lost = true }
func ahead(w *world)      { w.Ledgers[0].Ahead = true }
func unrecorded(w *world) { w.Ledgers[0].Unrecorded = true }
func truncated(w *world)  { w.Ledgers[0].Truncated = true }
func recreated(w *world)  { w.Ledgers[0].Recreated = true }
func foreign(w *world)    { w.Ledgers[0].Foreign = true }

func restored(w *world) {
	w.Ledgers[0].Restored = []*ledger.Entry{{Job: "job", Name: "sunday", Rows: 1}}
}

// lacks adds a run that only another output has.
func lacks(sink int, e ledger.Entry) change {
	e.Job = "job"
	return func(w *world) { w.Ledgers[sink].Lacks = append(w.Ledgers[sink].Lacks, &e) }
}

// reloads makes the job a load of the whole table /t.
func reloads(w *world) { w.Reloaded = []string{"/t"} }

func loadedBy(job string) change {
	return func(w *world) {
		loaded(w)
		w.Ledgers[0].Loads[0].Job = job
	}
}

func TestOutputLags(t *testing.T) {
	saturday := ledger.Entry{Name: "saturday", Submitted: 1}
	sunday := ledger.Entry{Name: "sunday", Submitted: 2}
	check(t, []scenario{{
		name:  "incremental",
		given: given(queue, lacks(1, sunday)),
		stops: "/b lacks the rows of run sunday, which another output has: redo the run sunday (--id sunday --redo)",
	}, {
		name:  "load",
		given: given(named, lacks(1, sunday), lacks(1, saturday)),
		stops: "redo the runs saturday, sunday (--id NAME --redo); or repeat all runs with new outputs",
	}, {
		name:  "rebuild",
		given: given(queue, lacks(1, ledger.Entry{Name: "sunday", Repair: plan.Rebuild})),
		stops: "the rebuild of run sunday, which another output has: rebuild the outputs",
	}, {
		name:  "reread",
		given: given(queue, lacks(1, sunday), reread),
		stops: "/b lacks the rows of run sunday",
	}, {
		name:  "adopt",
		given: given(named, lacks(1, sunday), adopt),
		want:  "compute, compute, adopts lost rows",
		warns: phrases("/b lacks the rows of run sunday"),
	}, {
		name:  "one stop names all that --adopt would accept",
		given: given(queue, ahead, lacks(1, sunday)),
		stops: "Also, /b lacks the rows of run sunday",
	}, {
		name:  "the job replaces it",
		given: given(named, writes(plan.Replaces), lacks(0, sunday)),
		want:  "compute, compute",
	}, {
		name:  "the job completes that run",
		given: given(named, halfLost, lacks(1, ledger.Entry{Name: "monday", Submitted: submitted})),
		want:  "skip, compute, gives up [staged1]",
		warns: phrases("computes /b again"),
	}, {
		name:  "another command has used that name",
		given: given(named, halfLost, lacks(1, ledger.Entry{Name: "monday", Submitted: submitted + 1})),
		stops: "/b lacks the rows of run monday",
	}, {
		name:  "the job completes another run",
		given: given(named, halfLost, lacks(1, sunday)),
		stops: "/b lacks the rows of run sunday",
	}}, "/a", "/b")
}

func TestChangesByOtherPrograms(t *testing.T) {
	check(t, []scenario{{
		name:  "restore of unknown commits",
		given: given(queue, ahead),
		stops: "whose inputs it has not recorded",
	}, {
		name:  "restore of unknown commits, adopt",
		given: given(queue, ahead, adopt),
		want:  "compute, from the start, adopts lost rows",
		warns: phrases("whose inputs it has not recorded: --adopt accepts that"),
	}, {
		name:  "restore of a load",
		given: given(named, restored),
		stops: "a restore of /a has undone run sunday: redo the run sunday",
	}, {
		name:  "restore of the job's own load",
		given: given(named, restored, func(w *world) { w.Ledgers[0].Restored[0].Name = "monday" }),
		want:  "compute",
	}, {
		name:  "restore of an incremental run",
		given: given(queue, restored),
		want:  "compute, from the start",
		warns: phrases("reads the input again"),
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
		name:  "recreated",
		given: given(queue, at(0, "job", "queue", "5"), recreated),
		stops: "/a was recreated since the last run",
	}, {
		name:  "recreated before an unnamed load",
		given: given(recreated),
		want:  "compute",
	}, {
		name:  "foreign rows",
		given: given(queue, foreign),
		want:  "compute, from the start",
	}, {
		name:  "foreign rows and upserts",
		given: given(queue, foreign, writes(plan.Upserts)),
		want:  "compute, from the start",
	}}, "/a")
}

func TestNamedLoadOfATable(t *testing.T) {
	const again = "an earlier run has read /t, so /a may have its rows"
	check(t, []scenario{{
		name:  "first",
		given: given(named, reloads),
		want:  "compute",
	}, {
		name:  "after a load",
		given: given(named, reloads, loadedBy("job")),
		stops: again,
	}, {
		name:  "after incremental runs",
		given: given(named, reloads, at(0, "job", "/t", "5 id")),
		stops: again,
	}, {
		name:  "after a load by another job",
		given: given(named, reloads, loadedBy("other")),
		want:  "compute",
	}, {
		name:  "reread",
		given: given(named, reloads, loadedBy("job"), reread),
		want:  "compute",
	}, {
		name:  "without a name",
		given: given(reloads, loadedBy("job")),
		want:  "compute",
	}, {
		name:  "upserts",
		given: given(named, reloads, loadedBy("job"), writes(plan.Upserts)),
		want:  "compute",
	}, {
		name:  "lost names",
		given: given(named, reloads, lost),
		stops: "has lost the names of its runs",
	}, {
		name:  "lost names, reread",
		given: given(named, reloads, lost, reread),
		want:  "compute",
	}}, "/a")
}
