package report

import (
	"fmt"
	"io"
	"strings"

	"fletch/internal/text/terminal"
	"fletch/internal/text/units"
)

// Join has the row counts of one join in the job's code. Those of a join in a loop are the sums over all rounds.
type Join struct {
	Node     int    `json:"node"`     // in the job's graph; the last one of a multi-way join
	Operator string `json:"operator"` // such as JoinOn
	Site     string `json:"site"`     // file:line of the call
	// MultiWay is set for JoinAll, whose inputs the planner orders.
	MultiWay bool        `json:"multi_way"`
	Inputs   []JoinInput `json:"inputs"` // in the order in which they were joined
	Rows     int64       `json:"rows"`   // that it has made
}

// JoinInput is one input of a join.
type JoinInput struct {
	// Name is its field in the result of a multi-way join. Otherwise it is its side and its origin, as in "left: orders/".
	Name string `json:"name"`
	// Depth is zero for the inputs that are added to the result one after the other. An input with a greater depth is first joined with the
	// nearest input before it whose depth is less.
	Depth int `json:"depth,omitempty"`
	// Rows are those that have reached the join, before its key filters. A source may have skipped more, which count only as dropped.
	Rows int64 `json:"rows"`
	// JoinedRows are the result of joining it, and the deeper inputs that follow, with those before it. It is zero for the first input.
	JoinedRows int64        `json:"joined_rows"`
	Filters    []JoinFilter `json:"filters,omitempty"`
}

// JoinFilter is a key filter, which drops rows that can't have a match before they are shuffled or decoded.
type JoinFilter struct {
	KeysOf  string `json:"keys_of"` // the name of an input, or the names of joined inputs, as in "Order + Customer"
	Dropped int64  `json:"dropped"` // rows
	// AfterJoin is set if it drops some of the input's JoinedRows, and not of its own rows.
	AfterJoin bool `json:"after_join,omitempty"`
}

// The limits of JoinFilter.KeysOf and JoinInput.Depth in the summary.
const (
	maxKeysColumns = 40
	maxShownDepth  = 8
)

// writeJoins shows the joins whose order the job's code does not show.
func writeJoins(w io.Writer, joins []Join) {
	for i := range joins {
		if j := &joins[i]; j.MultiWay {
			fmt.Fprintf(w, "\n%s\n", terminal.Line(strings.TrimSpace(j.Operator+" "+j.Site)))
			writeTable(w, "  ", joinTable(j.Inputs))
		}
	}
}

func joinTable(inputs []JoinInput) []*column {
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
func droppedCell(filters []JoinFilter) string {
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
