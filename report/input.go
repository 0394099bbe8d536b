package report

import (
	"fmt"
	"slices"
	"strings"

	"fletch/internal/plan"
	"fletch/internal/text/terminal"
)

// maxInputColumns limits a pattern in the summary.
const maxInputColumns = 32

// NameInputs sets what each of the job's stages reads. stages is the whole plan, with the stages that were skipped.
func (j *Job) NameInputs(g *plan.Graph, stages []plan.Stage) {
	writers := map[int][]int{} // by exchange
	for i := range j.Stages {
		id := j.Stages[i].ID
		for _, x := range stages[id].Outputs {
			writers[x] = append(writers[x], id)
		}
	}
	writersOf := func(exchanges []int) (ids []int) {
		for _, x := range exchanges {
			ids = append(ids, writers[x]...)
		}
		slices.Sort(ids)
		return slices.Compact(ids)
	}
	for i := range j.Stages {
		s, planned := &j.Stages[i], &stages[j.Stages[i].ID]
		if root := &g.Nodes[planned.Root]; root.Connector != nil {
			s.Input = root.Connector.Name
		} else if root.Source != nil {
			s.Input = root.Source.Name()
		}
		s.Reads, s.Lookups = writersOf(planned.Inputs(g)), writersOf(planned.Sides)
	}
}

// inputCell says what a stage reads. It names no stage twice.
func inputCell(s *Stage, all []Stage) string {
	cell := shortInput(s.Input, all) + stageList(s.Reads)
	if others := slices.DeleteFunc(slices.Clone(s.Lookups), func(id int) bool { return slices.Contains(s.Reads, id) }); len(others) > 0 {
		cell += " + " + stageList(others)
	}
	return cell
}

// shortInput drops the directories before the last name without a wildcard, except those that distinguish the input from the others.
func shortInput(input string, all []Stage) string {
	literal := input
	if wildcard := strings.IndexAny(input, "*?[{"); wildcard >= 0 {
		literal = input[:max(strings.LastIndexByte(input[:wildcard], '/'), 0)]
	}
	from := strings.LastIndexByte(strings.TrimRight(literal, "/"), '/')
	for from > 0 && slices.ContainsFunc(all, func(o Stage) bool { return o.Input != input && strings.HasSuffix(o.Input, input[from:]) }) {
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
