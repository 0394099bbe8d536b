package decide_test

import (
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// lists adds a source whose only original file had one byte in the first try, and has this size now.
func lists(size int64) change {
	return func(w *world) {
		n := w.add(plan.Node{Kind: plan.Source, Source: &plan.Input{Patterns: []string{"/in"}, Found: &plan.Found{}}})
		files := func(bytes int64) runs.Files {
			split := plan.Split{Files: []plan.FileRange{{Path: "/in/first", Size: bytes}}}
			return runs.FilesOf(w.Graph, map[int][]plan.Split{n.ID: {split}}, nil)
		}
		w.Runs[0].Files = files(1)
		w.Runs[0].Inputs, _ = ledger.EncodeInputs([]ledger.Input{{Name: "/in/first", Size: 1}})
		w.Listing = &decide.Listing{Originals: files(size), Loaded: []ledger.Input{{Name: "/in/first", Size: size}}}
	}
}

func lateFile(w *world)   { w.Listing.Late = []string{"/in/late"} }
func onlyHashes(w *world) { w.Runs[0].Inputs = nil }

func rereads(w *world) { w.Graph.Nodes[2].Source.Rereads = true }

func TestFilesOfRetry(t *testing.T) {
	check(t, []scenario{{
		name:  "late file",
		given: given(named, tried(), lists(1), lateFile),
		want:  "compute, compute, all files",
		warns: phrases("resumes", "reads all that is there now"),
	}, {
		name:  "unchanged",
		given: given(named, tried(), lists(1)),
		want:  "compute, compute",
		warns: phrases("resumes"),
	}, {
		name:  "late file after half a commit",
		given: given(named, halfLost, lists(1), lateFile),
		want:  "skip, compute, gives up [staged1]",
		warns: phrases("computes /b again"),
	}, {
		name:  "changed before the decision",
		given: given(named, tried(), lists(2)),
		want:  "compute, compute, all files",
		warns: phrases("resumes", "reads all that is there now"),
	}, {
		name:  "changed and needed",
		given: given(named, halfLost, lists(2)),
		stops: "/in/first changed or vanished",
	}, {
		name:  "changed and needed, with a record that lacks the inputs",
		given: given(named, halfLost, lists(2), onlyHashes),
		stops: ": files changed or vanished",
	}, {
		name:  "changed and needed, recompute",
		given: given(named, halfLost, lists(2), lateFile, recompute),
		stops: "redo the run (--id monday --redo)",
	}, {
		name:  "a lookup table has changed",
		given: given(named, halfLost, lists(2), rereads),
		want:  "skip, compute, gives up [staged1]",
		warns: phrases("computes /b again"),
	}}, "/a", "/b")
}
