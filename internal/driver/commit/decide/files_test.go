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

func lateFile(w *world)   { w.Listing.Late = []ledger.Input{{Name: "/in/late"}} }
func onlyHashes(w *world) { w.Runs[0].Inputs = nil }

func followed(w *world) {
	w.Positions = map[int][]plan.Root{w.Graph.Sinks()[1].ID: {{Job: "nightly", Path: "/in/"}}}
}

func TestRefreshAfterHalfACommit(t *testing.T) {
	check(t, []scenario{{
		name:  "stop",
		given: given(named, halfLost, lists(1), lateFile, followed),
		stops: "would erase any rows that job nightly",
	}, {
		name:  "recompute",
		given: given(named, halfLost, lists(1), lateFile, followed, recompute),
		want:  "skip, compute, gives up [staged1], all files",
		warns: phrases("again for", "reads all that is there now"),
	}}, "/a", "/b")
}

func TestFilesOfRetry(t *testing.T) {
	check(t, []scenario{{
		name:  "late file",
		given: given(named, tried(), lists(1), lateFile),
		want:  "compute, compute",
		warns: phrases("resumes", "did not read: /in/late"),
	}, {
		name:  "changed before the decision",
		given: given(named, tried(), lists(2), lateFile),
		want:  "compute, compute, all files",
		warns: phrases("resumes", "reads all that is there now"),
	}, {
		name:  "changed after staging",
		given: given(named, halfStaged, lists(2)),
		want:  "skip, complete",
		warns: phrases("completes", "since it staged its rows: /in/first"),
	}, {
		name:  "changed and needed",
		given: given(named, halfLost, lists(2)),
		stops: "/in/first: these files have changed",
	}, {
		name:  "changed and needed, with a record that lacks the inputs",
		given: given(named, halfLost, lists(2), onlyHashes),
		stops: ": files have changed",
	}, {
		name:  "changed and needed, recompute",
		given: given(named, halfLost, lists(2), lateFile, recompute),
		want:  "skip, compute, gives up [staged1], all files",
		warns: phrases("computes /b again", "/in/late are new, and /in/first"),
	}}, "/a", "/b")
}
