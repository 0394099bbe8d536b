package render

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/base/text/terminal"
	"fletch/report"
)

// maxInputColumns limits a pattern in the summary.
const maxInputColumns = 32

// inputCell says what a stage reads. It names no stage twice.
func inputCell(s *report.Stage, all []report.Stage) string {
	cell := shortInput(s.Input, all) + stageList(s.Reads)
	if others := slices.DeleteFunc(slices.Clone(s.Lookups), func(id int) bool { return slices.Contains(s.Reads, id) }); len(others) > 0 {
		cell += " + " + stageList(others)
	}
	return cell
}

// shortInput drops the directories before the last name without a wildcard, except those that distinguish the input from the others.
func shortInput(input string, all []report.Stage) string {
	literal := input
	if wildcard := strings.IndexAny(input, "*?[{"); wildcard >= 0 {
		literal = input[:max(strings.LastIndexByte(input[:wildcard], '/'), 0)]
	}
	from := strings.LastIndexByte(strings.TrimRight(literal, "/"), '/')
	for from > 0 && slices.ContainsFunc(all, func(o report.Stage) bool { return o.Input != input && strings.HasSuffix(o.Input, input[from:]) }) {
		from = strings.LastIndexByte(input[:from], '/')
	}
	if from > 0 {
		input = "…" + input[from:]
	}
	return clip(terminal.Line(input), maxInputColumns, "…")
}

// stageList returns "stage 1", "stages 1, 2", or nothing.
func stageList(ids []int) string {
	if len(ids) == 0 {
		return ""
	}
	word := "stages "
	if len(ids) == 1 {
		word = "stage "
	}
	return clip(word+strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ", "), maxInputColumns, "…")
}
