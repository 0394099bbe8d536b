package ledger

import (
	"slices"
	"testing"

	"fletch/internal/base/plan"
)

func TestLaterRuns(t *testing.T) {
	entry := func(name string, kind Kind, number, submitted int64) *Entry {
		return &Entry{Number: number, Job: "job", Name: name, Submitted: submitted, Kind: kind, Rows: 1}
	}
	for _, test := range []struct {
		kind  Kind
		redo  *Entry
		later []string
	}{
		{Incremental, entry("tuesday", Incremental, 0, 30), []string{"job/monday"}},
		{Incremental, entry("monday", Incremental, 0, 10), nil},
		{Incremental, entry("lacking", Incremental, 0, 20), []string{"job/tuesday"}},
		{Full, entry("monday", Full, 0, 10), []string{"job/tuesday"}},
	} {
		// Monday's run has succeeded only after Tuesday's.
		h := History{Entries: []*Entry{entry("tuesday", test.kind, 1, 30), entry("monday", test.kind, 2, 10)}}
		test.redo.Repair = plan.Redo
		if later := h.Removal(test.redo).Later; !slices.Equal(later, test.later) {
			t.Errorf("after the %s run %s: %q, want %q", test.kind, test.redo.Name, later, test.later)
		}
	}
}
