package render

import (
	"cmp"
	"fmt"
	"io"

	"fletch/internal/base/text/terminal"
	"fletch/report"
)

// AbandonedSummary writes which outputs have the rows of an abandoned run, and what was removed.
func AbandonedSummary(w io.Writer, a report.Abandoned) {
	if a.RunID != "" {
		fmt.Fprintf(w, "run %s\n", terminal.Line(a.RunID))
	}
	table := []*column{{}, {}, {}}
	for _, o := range a.Outputs {
		addRow(table, cmp.Or(o.Path, "an output that the job no longer has"), o.State, unwrapped(o.Error))
	}
	writeTable(w, "  ", table)
	for _, note := range a.Notes {
		fmt.Fprintln(w, terminal.Line(note))
	}
}
