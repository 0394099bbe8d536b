package render

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"fletch/report"
)

// PartialCounters writes the counters of a job that has failed or was cancelled, if it has any. Commands print the
// job's error next.
func PartialCounters(w io.Writer, j report.Job) {
	if len(j.Counters) > 0 {
		writeCounters(w, &j)
		fmt.Fprintln(w)
	}
}

func writeCounters(w io.Writer, j *report.Job) {
	if len(j.Counters) == 0 {
		return
	}
	title := "counters"
	switch j.State {
	case report.Waiting, report.Running:
		title += " so far"
	case report.Failed:
		title += " up to the failure"
	case report.Cancelled:
		title += " up to the cancellation"
	case report.Succeeded:
	}
	fmt.Fprintf(w, "\n%s\n", title)
	writeTable(w, "  ", counterTable(j.Counters))
}

// counterTable shows every digit, because the user may want to compare the counters.
func counterTable(counters map[string]int64) []*column {
	table := []*column{{}, {right: true}}
	for _, name := range slices.Sorted(maps.Keys(counters)) {
		addRow(table, name, exact(counters[name]))
	}
	return table
}
