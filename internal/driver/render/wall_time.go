package render

import (
	"fmt"
	"io"
	"slices"

	"fletch/internal/base/text/terminal"
	"fletch/internal/base/text/units"
	"fletch/report"
)

// writeWallTime writes the parts, unless nearly all of the time went to tasks: the table of stages divides that.
func writeWallTime(w io.Writer, parts []report.TimePart) {
	total := 0.0
	for _, p := range parts {
		total += p.Seconds
	}
	if total == 0 || slices.ContainsFunc(parts, func(p report.TimePart) bool { return p.Kind == "tasks" && p.Seconds >= 0.95*total }) {
		return
	}
	fmt.Fprint(w, "\nwall time\n")
	for _, p := range parts {
		fmt.Fprintf(w, "  %7s  %3.0f%%  %s\n", units.Duration(p.Seconds), 100*p.Seconds/total, terminal.Line(p.Text))
	}
}
