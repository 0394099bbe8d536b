package object_test

import (
	"fmt"
	"strings"
	"testing"

	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// An append dies between its manifest and its quarantine, which so appears only after a compaction has listed the output.
func TestCopyKeepsALateQuarantine(t *testing.T) {
	for before := 0; ; before++ {
		b := newBucket()
		_, commit := withQuarantine(t, b, job, plan.Append, true, "bad\n")
		if b.arm(dies, before); commit() == nil {
			t.Fatal("the job has not died after its manifest")
		}
		b.revive()
		if _, committed := b.text(t, manifestKey); !committed {
			continue
		}
		loc := b.location(plan.Replace)
		loc.CopyOf = loc.Path + "/"
		g := &plan.Graph{Nodes: []plan.Node{
			{ID: 0, Kind: plan.Source, Source: &plan.Input{Patterns: []string{loc.Path}}},
			{ID: 1, Kind: plan.Sink, Sink: &loc},
		}}
		_, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
		must(t, err)
		loc.Consumes = g.Consumes()
		must(t, publish.Revoke(job, b.location(plan.Append)))
		replace := func() error {
			o, err := publish.NewOutput(nextID, loc)
			must(t, err)
			part, err := write(o, attempt(nextID, 0, 1), 0, job)
			must(t, err)
			return publishAndAbort(o, []plan.Part{part}, nil)
		}
		if err := replace(); !strings.Contains(fmt.Sprint(err), "move that file away") {
			t.Errorf("compacted with %v", err)
		}
		b.wantQuarantine(t, "after the compaction", "bad\n")

		loc.CopyOf, loc.Consumes = loc.Path+"-original", "" // the copy of another output replaces everything
		must(t, replace())
		return
	}
}
