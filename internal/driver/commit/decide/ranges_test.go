package decide_test

import (
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// reads adds a source with a position. That of a table is a version and the table's ID.
func (w *world) reads(name, latest string, n plan.Node) {
	n.Kind, n.Source.OnlyNew = plan.Source, true
	w.Sources = append(w.Sources, decide.Source{Node: w.add(n), Name: name, Latest: latest})
	w.Declared = append(w.Declared, name)
}

func table(w *world) {
	w.reads("/t", "9 id", plan.Node{Source: &plan.Input{Table: "delta", Patterns: []string{"/t"}}})
}

func queue(w *world) {
	w.reads("queue", "9", plan.Node{Source: &plan.Input{}, Connector: &plan.Connector{Name: "queue"}})
}

// at gives an output a position, which a job has moved last.
func at(sink int, job, key, position string) change {
	return func(w *world) {
		v := w.Ledgers[sink]
		v.Positions[key], v.Roots = position, append(v.Roots, plan.Root{Job: job, Path: plan.ConnectorRoot + key})
	}
}

func marked(w *world) { w.Ledgers[0].Positions["fletch.mark /t"] = "m" }

func loaded(w *world) {
	inputs := []ledger.Input{{Name: "/t", Version: "3 id"}}
	w.Ledgers[0].Loads = []*ledger.Entry{{Number: 1, Kind: ledger.Full, Inputs: inputs}}
}

func consumedFiles(job, dir string) change {
	return func(w *world) { w.Ledgers[0].Roots = []plan.Root{{Job: job, Path: dir}} }
}

// chose records the range of the first try.
func chose(from, to string) change {
	return func(w *world) {
		w.Sources[0].Source.Found = &plan.Found{From: from, To: to}
		w.Runs[0].Files = runs.FilesOf(w.Graph, nil, nil)
	}
}

func TestPosition(t *testing.T) {
	check(t, []scenario{{
		name:  "first run",
		given: given(table, queue),
		want:  "compute, from the start, from the start",
	}, {
		name:  "next run",
		given: given(table, at(0, "job", "/t", "5 id"), marked),
		want:  "compute, from 5 id, mark m",
	}, {
		name:  "adopt with nothing to settle",
		given: given(table, at(0, "job", "/t", "5 id"), adopt),
		want:  "compute, from 5 id, adopts lost rows",
	}, {
		name:  "reread does not rewind",
		given: given(queue, at(0, "job", "queue", "5"), reread),
		want:  "compute, from 5",
	}, {
		name:  "an earlier load does not rewind",
		given: given(table, loaded, at(0, "job", "/t", "5 id"), adopt, func(w *world) { w.Ledgers[0].Since = 2 }),
		want:  "compute, from 5 id, adopts lost rows",
	}, {
		name:  "one source twice",
		given: given(table, table),
		stops: "would share a position",
	}}, "/a")
}

// readWith says that the job's last run had a value for --region.
func readWith(region string) change {
	return func(w *world) {
		v, earlier := w.Ledgers[0], ledger.Entry{Args: "earlier", Flags: plan.Flags{"region": region}}
		v.Since, v.Arguments = 1, earlier.Arguments()
	}
}

func TestPositionOfOtherArguments(t *testing.T) {
	check(t, []scenario{{
		name:  "no flag",
		given: given(queue, at(0, "job", "queue", "5"), readWith("north")),
		stops: `add job.IgnoreFlags("region")`,
	}, {
		name:  "adopt",
		given: given(queue, at(0, "job", "queue", "5"), readWith("north"), adopt),
		want:  "compute, from 5, accepts arguments, adopts lost rows",
		warns: phrases("runs with other arguments"),
	}, {
		name:  "nothing is skipped",
		given: given(queue, readWith("north")),
		want:  "compute, from the start",
	}}, "/a")
}

func TestOutputsDisagree(t *testing.T) {
	check(t, []scenario{{
		name:  "no flag",
		given: given(queue, at(0, "job", "queue", "5"), at(1, "job", "queue", "7")),
		stops: "redo the runs that an output lacks",
	}, {
		name:  "adopt after a refresh of one",
		given: given(table, loaded, at(0, "job", "/t", "2 id"), at(1, "job", "/t", "2 id"), adopt),
		stops: "redo the runs that an output lacks",
	}, {
		name:  "adopt for a new output",
		given: given(queue, at(1, "job", "queue", "7"), adopt),
		want:  "compute, compute, from 7",
		warns: phrases("--adopt skips the rows of queue"),
	}}, "/a", "/b")
}

func TestSecondJob(t *testing.T) {
	check(t, []scenario{{
		name:  "table",
		given: given(table, at(0, "other", "/t", "5 id")),
		stops: "has the position of job other",
	}, {
		name:  "connector",
		given: given(queue, at(0, "other", "queue", "5")),
		stops: "has the position of job other",
	}, {
		name:  "adopt",
		given: given(table, at(0, "other", "/t", "5 id"), adopt),
		want:  "compute, from 5 id",
		warns: phrases("--adopt skips"),
	}, {
		name:  "reread",
		given: given(table, at(0, "other", "/t", "5 id"), marked, reread),
		want:  "compute, from the start, as /t for job job",
	}, {
		name:  "adopt among several",
		given: given(table, at(0, "a", "/t", "8 id"), at(0, "b", "/t for job b", "5 id"), adopt),
		stops: "give it its former name",
	}, {
		name:  "after reread",
		given: given(table, at(0, "other", "/t", "5 id"), at(0, "job", "/t for job job", "7 id")),
		want:  "compute, from 7 id, as /t for job job",
	}, {
		name:  "position of a connector that jobs share",
		given: given(queue, at(0, "job", "queue", "3"), at(0, "other", "queue", "5")),
		want:  "compute, from 5",
	}, {
		name:  "table adopted by another job",
		given: given(table, at(0, "job", "/t", "3 id"), at(0, "other", "/t", "5 id")),
		stops: "has the position of job other",
	}}, "/a")
}

func TestRenamedSource(t *testing.T) {
	check(t, []scenario{{
		name:  "no flag",
		given: given(queue, at(0, "job", "old", "5")),
		stops: "has a position for old",
	}, {
		name:  "adopt",
		given: given(queue, at(0, "job", "old", "5"), adopt),
		want:  "compute, drops old, from 5",
		warns: phrases("--adopt skips"),
	}, {
		name:  "reread",
		given: given(queue, at(0, "job", "old", "5"), reread),
		want:  "compute, from the start",
	}, {
		name:  "another job needs the old name",
		given: given(queue, at(0, "other", "old", "3"), at(0, "job", "old", "5"), adopt),
		want:  "compute, from 5",
		warns: phrases("--adopt skips"),
	}, {
		name:  "two sources at once",
		given: given(table, queue, at(0, "job", "/old", "5 id"), at(0, "job", "old", "7"), adopt),
		stops: "unclear which source has been old",
	}, {
		name:  "two former tables",
		given: given(table, at(0, "job", "/old", "5 id"), at(0, "job", "/another", "7 x"), adopt),
		want:  "compute, drops /old, from 5 id",
		warns: phrases("--adopt skips"),
	}}, "/a")
}

// refreshed turns the full load into an entry after the job's last run.
func refreshed(e ledger.Entry) change {
	return func(w *world) {
		v := w.Ledgers[0]
		e.Number = 2
		e.Inputs = v.Loads[0].Inputs
		v.Since, v.Loads[0] = 1, &e
	}
}

func TestRowsWithoutPosition(t *testing.T) {
	partition := []plan.Written{{Replaces: "day=1"}}
	check(t, []scenario{{
		name:  "full load",
		given: given(table, loaded),
		stops: "a full load of /t",
	}, {
		name:  "full load, adopt",
		given: given(table, loaded, adopt),
		want:  "compute, from 3 id",
		warns: phrases("--adopt skips"),
	}, {
		name:  "full load, reread",
		given: given(table, loaded, reread),
		want:  "compute, from the start",
	}, {
		name:  "full load up to the position",
		given: given(table, loaded, at(0, "job", "/t", "3 id")),
		want:  "compute, from 3 id",
	}, {
		name:  "refresh of partitions",
		given: given(table, loaded, at(0, "job", "/t", "2 id"), refreshed(ledger.Entry{Files: partition})),
		stops: "has overwritten rows of /a",
	}, {
		name:  "refresh of partitions, adopt",
		given: given(table, loaded, at(0, "job", "/t", "2 id"), refreshed(ledger.Entry{Files: partition}), adopt),
		want:  "compute, from 2 id, adopts lost rows",
		warns: phrases("--adopt accepts that"),
	}, {
		name:  "refresh of partitions up to the position",
		given: given(table, loaded, at(0, "job", "/t", "3 id"), refreshed(ledger.Entry{Files: partition})),
		stops: "has overwritten rows of /a",
	}, {
		name:  "refresh from other input",
		given: given(queue, loaded, at(0, "job", "queue", "5"), refreshed(ledger.Entry{Replaces: true})),
		stops: "has overwritten rows of /a",
	}, {
		name:  "refresh from the output",
		given: given(queue, loaded, at(0, "job", "queue", "5"), refreshed(ledger.Entry{Replaces: true, Rewrites: true})),
		want:  "compute, from 5",
	}, {
		name:  "full load by upserts",
		given: given(table, loaded, writes(plan.Upserts)),
		want:  "compute, from the start",
	}, {
		name:  "full load without an entry",
		given: given(table, unrecorded),
		stops: "has records, but no position",
	}, {
		name:  "full load without an entry, adopt",
		given: given(table, unrecorded, adopt),
		want:  "compute, from 9 id",
		warns: phrases("--adopt skips"),
	}, {
		name:  "former files of the job",
		given: given(table, consumedFiles("job", "/in/")),
		stops: "consumed the files in /in/",
	}, {
		name:  "files of the table",
		given: given(table, consumedFiles("other", "/t/data/")),
		stops: "consumed the files in /t/data/",
	}, {
		name:  "unrelated files",
		given: given(table, consumedFiles("other", "/in/")),
		want:  "compute, from the start",
	}, {
		name:  "lost state",
		given: given(queue, lost),
		stops: "has lost its state",
	}, {
		name:  "lost state, adopt",
		given: given(queue, lost, adopt),
		want:  "compute, from 9",
		warns: phrases("--adopt skips"),
	}, {
		name:  "lost state, reread",
		given: given(queue, lost, reread),
		want:  "compute, from the start",
	}}, "/a")
}

func TestRangeOfRetry(t *testing.T) {
	check(t, []scenario{{
		name:  "unchanged",
		given: given(named, queue, tried(), chose("3", "5"), at(0, "job", "queue", "3")),
		want:  "compute, from 3, to 5",
		warns: phrases("resumes run monday"),
	}, {
		name:  "after a later run",
		given: given(named, queue, tried(), chose("3", "5"), at(0, "job", "queue", "7")),
		want:  "compute, from 7, to 7",
		warns: phrases("resumes"),
	}, {
		name:  "removed output",
		given: given(named, queue, tried(), chose("3", "5")),
		want:  "compute, from the start",
		warns: phrases("resumes"),
	}, {
		name:  "restored output",
		given: given(named, queue, tried(), chose("3", "5"), at(0, "job", "queue", "1"), restored),
		want:  "compute, from 1",
		warns: phrases("resumes", "reads the input again"),
	}}, "/a")
}

func TestRangeAfterHalfCommit(t *testing.T) {
	check(t, []scenario{{
		name:  "removed output",
		given: given(named, queue, halfLost, chose("3", "5")),
		want:  "skip, compute, from the start, to 5, gives up [staged1]",
		warns: phrases("computes /b again"),
	}, {
		name: "restored output",
		given: given(named, queue, tried(runs.Published, runs.Committing), chose("3", "5"),
			at(0, "job", "queue", "1"), restored),
		want:  "compute, complete, from 1, to 5, doubts [staged1]",
		warns: phrases("computes /a again", "a restore of /a"),
	}}, "/a", "/b")
}

func TestOutdatedCommitInDoubtWithALongHistory(t *testing.T) {
	outdated := func(w *world) {
		w.Ledgers[0].Commits = make([]string, 100)
		w.Runs[0].Outputs[0].Update = &plan.Update{Positions: []plan.Advance{{Source: "queue", From: "3", To: "5"}}}
	}
	check(t, []scenario{{
		name:  "its name settles it",
		given: given(named, queue, tried(runs.Committing), at(0, "job", "queue", "1"), outdated),
		want:  "compute, from 1, gives up [staged0], fences",
		warns: phrases("resumes"),
	}}, "/a")
}
