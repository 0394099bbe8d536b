package repair

import (
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

func TestUnrecordedPart(t *testing.T) {
	entry := &ledger.Entry{Files: []plan.Written{{Name: "first"}, {Name: "last"}}}
	o := &Output{View: &ledger.View{}, History: &ledger.History{Entries: []*ledger.Entry{entry}}}
	for rows, want := range []string{"", "plain"} {
		o.View.Parts = []manifest.Part{{Name: "first", Rows: 1}, {Name: "plain", Rows: int64(rows)}, {Name: "last", Rows: 1}}
		if got := unrecordedPart(o); got != want {
			t.Errorf("with %d rows in the part: got %q, want %q", rows, got, want)
		}
	}
}
