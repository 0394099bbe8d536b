package render

import (
	"fmt"
	"io"
	"strings"

	"fletch/internal/base/text/terminal"
	"fletch/internal/base/text/units"
	"fletch/report"
)

// The limits of JoinFilter.KeysOf and JoinInput.Depth in the summary.
const (
	maxKeysColumns = 40
	maxShownDepth  = 8
)

// writeJoins shows the joins whose order the job's code does not show.
func writeJoins(w io.Writer, joins []report.Join) {
	for i := range joins {
		if j := &joins[i]; j.MultiWay {
			fmt.Fprintf(w, "\n%s\n", terminal.Line(strings.TrimSpace(j.Operator+" "+j.Site)))
			writeTable(w, "  ", joinTable(j.Inputs))
		}
	}
}

func joinTable(inputs []report.JoinInput) []*column {
	table := []*column{{title: "INPUT"}, {title: "ROWS", right: true}, {title: "JOINED", right: true}, {title: "DROPPED"}}
	for i, in := range inputs {
		joined := ""
		if i > 0 {
			joined = units.Count(in.JoinedRows)
		}
		addRow(table, strings.Repeat("  ", min(max(in.Depth, 0), maxShownDepth))+in.Name, units.Count(in.Rows), joined, droppedCell(in.Filters))
	}
	return table
}

// droppedCell leaves out the filters that have dropped nothing.
func droppedCell(filters []report.JoinFilter) string {
	var parts []string
	for _, f := range filters {
		if f.Dropped == 0 {
			continue
		}
		rows := units.Count(f.Dropped)
		if f.AfterJoin {
			rows += " joined"
		}
		parts = append(parts, rows+" by "+clip(f.KeysOf, maxKeysColumns, "…"))
	}
	return strings.Join(parts, ", ")
}
