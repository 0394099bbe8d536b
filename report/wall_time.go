package report

import (
	"fmt"
	"io"
	"slices"

	"fletch/internal/text/terminal"
)

// TimePart is a part of a job's wall time. The parts don't overlap, and add up to all of it.
type TimePart struct {
	Kind    string  `json:"kind"` // docs/reference/dashboard.md lists them
	Text    string  `json:"text"`
	Seconds float64 `json:"seconds"`
}

// writeWallTime writes the parts, unless nearly all of the time went to tasks: the table of stages divides that.
func writeWallTime(w io.Writer, parts []TimePart) {
	total := 0.0
	for _, p := range parts {
		total += p.Seconds
	}
	if total == 0 || slices.ContainsFunc(parts, func(p TimePart) bool { return p.Kind == "tasks" && p.Seconds >= 0.95*total }) {
		return
	}
	fmt.Fprint(w, "\nwall time\n")
	for _, p := range parts {
		fmt.Fprintf(w, "  %7s  %3.0f%%  %s\n", Duration(p.Seconds), 100*p.Seconds/total, terminal.Line(p.Text))
	}
}
