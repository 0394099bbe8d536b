package report

import (
	"fmt"
	"io"
	"slices"
	"strings"
)

// fletch is the contestant that the Markdown table compares with the peers.
const fletch = "fletch"

// WriteMarkdown writes the times and memory peaks as a Markdown table. It has a line for each benchmark and a column for
// each contestant, the last contestant first. A contestant named "NAME, VARIANT" gets a separate line, and uses the column of NAME.
// The first two columns have Fletch's time divided by that of DuckDB and of the benchmark's fastest peer, in bold if Fletch is slower.
// From minRounds on, the lowest and the highest ratio of a single round follow.
func WriteMarkdown(w io.Writer, rows []Row) error {
	const toDuckDB, toFastest = "/ duckdb", "/ fastest peer"
	var lines, columns []string
	cells := map[[2]string]string{}
	for _, r := range rows {
		line := r.Benchmark
		column, variant, ok := strings.Cut(r.Contestant, ", ")
		if ok {
			line += ", " + variant
		}
		if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
		columns = slices.Insert(slices.DeleteFunc(columns, func(c string) bool { return c == column }), 0, column)
		cells[[2]string{line, column}] = strings.TrimSuffix(measure(r)+", "+number("%.0f MB", r.PeakMB), ", ")
		if column == fletch {
			cells[[2]string{line, toDuckDB}] = relativeToPeers(r, slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return r.Contestant != "duckdb" }))
			cells[[2]string{line, toFastest}] = relativeToPeers(r, rows)
		}
	}
	columns = slices.Insert(columns, 0, toDuckDB, toFastest)
	var table strings.Builder
	fmt.Fprintf(&table, "| | %s |\n|---|%s\n", strings.Join(columns, " | "), strings.Repeat("---|", len(columns)))
	for _, line := range lines {
		row := []string{line}
		for _, column := range columns {
			row = append(row, cells[[2]string{line, column}])
		}
		fmt.Fprintf(&table, "| %s |\n", strings.Join(row, " | "))
	}
	_, err := io.WriteString(w, table.String())
	return err
}

// minRounds is the least number of rounds whose range says something about the next run.
const minRounds = 7

// relativeToPeers formats the time of r divided by that of the fastest peer in its benchmark. Without peers it returns "".
func relativeToPeers(r Row, rows []Row) string {
	var fastest *Row
	for i, other := range rows {
		if other.Peer && other.Benchmark == r.Benchmark && (fastest == nil || other.Seconds < fastest.Seconds) {
			fastest = &rows[i]
		}
	}
	if fastest == nil {
		return ""
	}
	text := number("%.2f", r.Seconds/fastest.Seconds)
	if r.Seconds > fastest.Seconds {
		text = "**" + text + "**"
	}
	var ratios []float64
	for round := range min(len(r.Rounds), len(fastest.Rounds)) {
		ratios = append(ratios, r.Rounds[round]/fastest.Rounds[round])
	}
	if len(ratios) >= minRounds {
		text += fmt.Sprintf(" (%.2f–%.2f)", slices.Min(ratios), slices.Max(ratios))
	}
	return text
}
