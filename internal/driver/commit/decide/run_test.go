package decide_test

import (
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/runs"
)

// halfStaged is a try that has published the first output and staged the second.
func halfStaged(w *world) {
	tried(runs.Published, runs.Decided)(w)
	committed(w)
}

// halfLost is such a try whose staged rows are gone.
func halfLost(w *world) {
	tried(runs.Published, runs.Lost)(w)
	committed(w)
}

func otherArguments(w *world) { w.Runs[0].Args = "other" }
func noLedgers(w *world)      { w.Ledgers = nil }

func sameName(sink int, r ledger.Run) change {
	return func(w *world) { w.Ledgers[sink].SameName = []ledger.Entry{{Run: r}} }
}

func TestUnnamedRun(t *testing.T) {
	check(t, []scenario{{
		name:  "repeated before any commit",
		given: given(noLedgers, tried(runs.Committing, runs.Decided)),
		want:  "compute, compute, gives up [staged0 staged1], fences",
	}, {
		name:  "repeated after half a commit",
		given: given(noLedgers, halfStaged),
		stops: "finish it with --resume",
	}, {
		name:  "repeated with a connector in doubt",
		given: given(noLedgers, writes(plan.Appends), tried(runs.Committing, runs.Decided)),
		stops: "finish it with --resume",
	}, {
		name:  "resumed",
		given: given(noLedgers, halfStaged, resume),
		want:  "skip, complete",
		warns: phrases("completes the commit of an earlier run"),
	}, {
		name:  "resumed with a removed directory",
		given: given(noLedgers, tried(runs.Published, runs.Decided), resume),
		want:  "compute, complete",
		warns: phrases("computes /a again"),
	}, {
		name:  "resumed with a connector that can't be asked",
		given: given(noLedgers, writes(plan.Appends), tried(runs.Published, runs.Decided), resume),
		want:  "skip, complete",
		warns: phrases("completes the commit"),
	}, {
		name:  "resumed with other arguments",
		given: given(noLedgers, halfStaged, otherArguments, resume),
		stops: "arguments have changed",
	}, {
		name:  "refused rows are computed again",
		given: given(noLedgers, tried(runs.Published, runs.Refused), committed, resume, recompute),
		want:  "skip, compute, gives up [staged1]",
		warns: phrases("computes /b again"),
	}, {
		name:  "another command has to finish it",
		given: given(noLedgers, halfStaged, otherArguments),
		stops: "an earlier run has not finished",
	}, {
		name:  "another command finishes it",
		given: given(halfStaged, otherArguments, finishes),
		want:  "skip, complete",
		warns: phrases("completes the commit"),
	}, {
		name:  "another command passes lost rows",
		given: given(noLedgers, halfLost, otherArguments),
		want:  "compute, compute",
		warns: phrases("has staged records that this job does not commit"),
	}, {
		name:  "another command can't compute lost rows",
		given: given(halfLost, otherArguments, named, finishes),
		stops: "only its own command",
	}, {
		name:  "already finished",
		given: given(finishes),
		want:  "skip, skip",
	}}, "/a", "/b")
}

func TestNameWithOtherArguments(t *testing.T) {
	a := newWorld(t, "/a").Command.Outputs[0]
	check(t, []scenario{{
		name:  "one more output",
		given: given(named, sameName(0, ledger.Run{Sources: "sources", Outputs: []string{a}})),
		stops: "add --redo to write them to /b too",
	}, {
		name:  "another customer",
		given: given(named, sameName(0, ledger.Run{Sources: "others", Outputs: []string{a, "c"}})),
		want:  "compute, compute",
	}, {
		name:  "an output that has moved",
		given: given(named, sameName(0, ledger.Run{Sources: "others", Outputs: []string{"former"}})),
		stops: "add --redo to write them to /b too",
	}, {
		name:  "another customer, with another address for the shared output",
		given: given(named, sameName(0, ledger.Run{Sources: "others", Outputs: []string{"address", "c"}})),
		want:  "compute, compute",
	}, {
		name:  "without an entry in one output",
		given: given(named, sameName(0, ledger.Run{})),
		want:  "compute, compute",
	}, {
		name:  "without an entry in all outputs",
		given: given(named, sameName(0, ledger.Run{}), sameName(1, ledger.Run{})),
		stops: "had other arguments",
	}}, "/a", "/b")
}

func TestWithoutRecord(t *testing.T) {
	check(t, []scenario{{
		name:  "neither a name nor a position",
		given: given(noLedgers, func(w *world) { w.Record = "" }),
		want:  "compute, compute",
	}, {
		name:  "half a commit with a position",
		given: given(named, queue, committed),
		stops: "has published /a but not /b",
	}}, "/a", "/b")
}
