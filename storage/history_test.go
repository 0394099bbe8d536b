package storage

import (
	"bytes"
	"testing"

	"fletch/internal/commit/consumed"
	"fletch/internal/plan"
)

// FuzzHistory checks that a connector's value is refused, or keeps its list through a commit that consumes nothing.
func FuzzHistory(f *testing.F) {
	empty := &History{}
	change := consumed.Change{Base: consumed.BaseOf(empty.output.Manifest), Entries: []consumed.Entry{consumed.EntryOf("/a", 1, nil)}}
	value, err := empty.Next("job-1", plan.Location{Consumes: change.Encode(), Update: &plan.Update{Run: "monday"}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(value)
	f.Add(value[:len(value)-1])
	f.Fuzz(func(t *testing.T, value []byte) {
		h, err := ParseHistory("table", value)
		if err != nil {
			return
		}
		_, _ = h.output.List(false) // it may be damaged
		next, err := h.Next("job-2", plan.Location{Update: &plan.Update{Commit: "job-2"}})
		if err != nil {
			return
		}
		_, was, _ := bytes.Cut(value, []byte("\n"))
		_, is, _ := bytes.Cut(next, []byte("\n"))
		if after, err := ParseHistory("table", next); err != nil || !after.Has(&plan.Update{Commit: "job-2"}) || !bytes.Equal(was, is) {
			t.Errorf("%q becomes %q: %v", value, next, err)
		}
	})
}
