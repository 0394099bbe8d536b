package planner

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// maxShownType caps the width of the column of types.
const maxShownType = 40

// Explain shows a plan to the author of its job. Each stage is a block with one line for each of its operators, in the order in which a
// record passes them, annotated with the facts known so far. An exchange is in two stages: the last line of the stage that writes it, and
// the first line of the one that reads it.
func Explain(declared *plan.Graph, p *plan.Plan, facts plan.Facts) string {
	g, stages := plan.Reordered(declared, plan.Executed(p.Stages)), p.Stages
	e := &explainer{graph: g, stages: stages, facts: &facts, readers: make(map[int][]int), wholes: make(map[int][]int), live: make([]bool, len(g.Nodes))}
	e.findChains(declared)
	for i := range stages {
		for _, n := range stages[i].Nodes {
			e.live[n] = true
		}
		if e.hides(&stages[i]) {
			continue
		}
		for _, x := range stages[i].Inputs {
			if !stages[i].Seals {
				e.readers[x] = append(e.readers[x], i)
			}
		}
		for _, x := range stages[i].Sides {
			e.wholes[x] = append(e.wholes[x], i)
		}
	}
	blocks := make([][]line, len(stages))
	var wide line // the widest cells
	hidden := 0
	for i := range stages {
		if e.hides(&stages[i]) {
			hidden++
			continue
		}
		blocks[i] = e.lines(&stages[i])
		for _, l := range blocks[i] {
			for c := range l {
				wide[c] = max(wide[c], strings.Repeat(" ", utf8.RuneCountInString(l[c])))
			}
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n", g.Job, units.Plural(len(stages), "stage"))
	for _, note := range append(plan.ListingNotes(g), p.Notes...) {
		b.WriteString(note + "\n")
	}
	b.WriteString(e.explainChains())
	for i, block := range blocks {
		if block == nil {
			continue
		}
		fmt.Fprintf(&b, "\n┌ stage %d: %s\n", i, e.header(&stages[i]))
		for k, l := range block {
			bar := "│ "
			if k == len(block)-1 {
				bar = "└ "
			}
			b.WriteString(bar + l.pad(wide) + "\n")
		}
	}
	if hidden > 0 {
		fmt.Fprintf(&b, "\nnot shown: %s for other sizes of the inputs of JoinAll\n", units.Plural(hidden, "stage"))
	}
	if dead := e.dead(); dead != "" {
		fmt.Fprintf(&b, "\nleft out, as no sink needs it: %s\n", dead)
	}
	return b.String()
}

type explainer struct {
	graph   *plan.Graph
	stages  []plan.Spec
	facts   *plan.Facts
	readers map[int][]int // by exchange: the stages whose tasks divide its partitions among them
	wholes  map[int][]int // by exchange: the stages that have it as a side input
	live    []bool        // by node
	chains  []plan.Chain  // of the multi-way joins
}

// line describes one operator: node, operator, call site, type, notes.
type line [5]string

// pad returns the cells in columns as wide as those of wide, without trailing spaces.
func (l line) pad(wide line) string {
	var b strings.Builder
	for c, cell := range l {
		b.WriteString(cell)
		b.WriteString(wide[c][min(utf8.RuneCountInString(cell), len(wide[c])):] + "  ")
	}
	return strings.TrimRight(b.String(), " ")
}

// header says what the stage reads and how far it has come.
func (e *explainer) header(s *plan.Spec) string {
	var words []string
	if n := &e.graph.Nodes[s.Root]; n.Kind == plan.Source {
		words = append(words, e.splits(s, n))
	} else {
		words = append(words, e.partitions(s))
		if bytes, known := e.bytes(s); known {
			words = append(words, units.Bytes(bytes))
		}
	}
	if s.Pass > 0 {
		words = append(words, "read again")
	}
	if s.Loop != 0 {
		words = append(words, fmt.Sprintf("in each round of %d", s.Loop))
	}
	if !s.Policy.Needs.IsZero() {
		words = append(words, "needs "+s.Policy.Needs.String())
	}
	if s.OrderDependent {
		words = append(words, "order-dependent")
	}
	words = append(words, e.chainConditions(s)...)
	for _, c := range s.If {
		if _, inChain := e.chainOf(c.Exchange); inChain {
			continue
		}
		size, blocks := "more than ", " or "
		if c.Small {
			size, blocks = "at most ", " and "
		}
		if size += units.Bytes(s.SmallBytes(c)); countsBlocks(e.stages, c.Exchange) {
			size += fmt.Sprint(blocks, s.Lookup.Blocks, " blocks")
		}
		words = append(words, fmt.Sprintf("only if %d has %s", c.Exchange, size))
	}
	if f := s.Filter; f != nil {
		dropped := e.dropped(plan.Transfer{From: f.Exchange, To: s.Outputs[0]})
		words = append(words, fmt.Sprintf("filtered by the keys of %d if that has at most %s%s", f.Exchange, units.Bytes(f.MaxBytes), dropped))
	}
	if isPlanned(e.facts, s.ID) {
		words = append(words, units.Plural(e.facts.Tasks[s.ID], "task"))
	}
	if s.Reuse.Unneeded {
		words = append(words, "not needed")
	} else if isComplete(e.facts, s.ID) {
		if len(s.If) > 0 && !isPlanned(e.facts, s.ID) {
			words = append(words, "skipped")
		} else {
			words = append(words, "complete")
		}
	}
	return strings.Join(words, ", ")
}

func (e *explainer) partitions(s *plan.Spec) string {
	words := units.Plural(s.Partitions, "partition")
	if s.Partitions == 0 {
		words = "partitions, as many as the input needs,"
	}
	if s.Rule.Kind == plan.CoalescedPartitions {
		words = "up to " + words
	}
	if s.Sampled {
		words = "a sample of " + words
	}
	var writers []int
	for _, parent := range s.Parents {
		writes := slices.ContainsFunc(s.Inputs, func(x int) bool { return slices.Contains(e.stages[parent].Outputs, x) })
		if writes && !e.hides(&e.stages[parent]) {
			writers = append(writers, parent)
		}
	}
	return words + " of " + stagesOf(writers)
}

// bytes returns the measured size of what the stage's tasks read. Of a job that has ended, only this sum is kept.
func (e *explainer) bytes(s *plan.Spec) (total int64, known bool) {
	for _, x := range s.Inputs {
		total, known = plan.AddCapped(total, plan.Sum(e.facts.Bytes[x])), known || e.facts.Bytes[x] != nil
	}
	return total, known
}

func (e *explainer) splits(s *plan.Spec, n *plan.Node) string {
	count, bytes, err := measure(e.facts, n)
	if err != nil {
		return "input not listed"
	}
	splits := e.facts.Splits[n.ID] // none for items
	words := units.Plural(count, "split") + " of " + units.Bytes(bytes)
	if found := n.Source.Found; found != nil {
		words += " in " + placesOf(found.Files, splits)
		if found.LeftOut > 0 {
			words += " (" + units.Plural(found.LeftOut, "name") + fmt.Sprintf(" left out, such as %q)", found.Example)
		}
	}
	if tasks := sourceTasks(&s.Rule, splits); tasks > count && count > 0 {
		words += ", cut into " + units.Plural(tasks, "slice")
	}
	if s.Sampled {
		if s.Rule.Kind == plan.SampledSplits {
			bytes = plan.BytesOf(Sampled(s.Rule.Sampling, splits))
		}
		return fmt.Sprintf("a sample of %s of %s", units.Bytes(bytes), words)
	}
	return words
}

// lines returns the stage's operators.
func (e *explainer) lines(s *plan.Spec) []line {
	within := make(map[int]bool, len(s.Nodes))
	var lines []line
	for i, id := range s.Nodes {
		n := &e.graph.Nodes[id]
		var notes []string
		if n.Name() != n.Op {
			notes = append(notes, "its "+n.Op)
		}
		if i > 0 {
			if from := inputs(n, within); len(from) > 1 || len(from) == 1 && from[0] != s.Nodes[i-1] {
				notes = append(notes, "from "+join(from))
			}
			sides := n.Sides
			if len(sides) > 0 && e.graph.Nodes[sides[0]].Keeps() { // a task reads only what its files need
				sides = sides[1:]
			}
			if len(sides) > 0 && e.live[sides[0]] {
				notes = append(notes, "with all of "+join(sides))
			}
		}
		notes = slices.Concat(notes, transfersTo(&s.Stage, id), e.describe(s, n))
		within[id] = true
		lines = append(lines, line{fmt.Sprint(id), n.Name(), place(n), clip(n.Type), strings.Join(notes, ", ")})
	}
	return lines
}

// inputs returns the inputs of n that are within a stage.
func inputs(n *plan.Node, within map[int]bool) []int {
	var from []int
	for _, in := range n.Inputs {
		if within[in] {
			from = append(from, in)
		}
	}
	return from
}

// describe says what a source, an exchange, a join or a sink does in a stage.
func (e *explainer) describe(s *plan.Spec, n *plan.Node) []string {
	root := n.ID == s.Root
	switch {
	case n.Connector != nil:
		notes := []string{"write " + n.Connector.Name}
		if n.Kind == plan.Source {
			notes[0] = "read " + n.Connector.Name
		}
		if n.WritesTable() {
			notes = append(notes, map[plan.Effect]string{plan.Appends: "appends", plan.Upserts: "replaces partitions", plan.Replaces: "replaces all rows"}[n.Connector.Effect])
		}
		if n.Connector.Concurrency > 0 {
			notes = append(notes, units.Plural(n.Connector.Concurrency, "task")+" at a time")
		}
		return notes
	case n.Kind == plan.Source && len(n.Source.Patterns) > 0:
		note := "read " + n.Source.Name()
		if n.ReadsTable() && n.Source.Found != nil {
			note += " at " + n.Source.Found.To
		}
		if cut := e.cut(n); cut != "" {
			return []string{note, cut}
		}
		return []string{note}
	case n.Kind == plan.Source:
		return []string{"make " + n.Source.Name()}
	case n.WritesStdout():
		return []string{"write to standard output"}
	case n.Kind == plan.Sink:
		var directories strings.Builder
		for _, column := range n.Sink.By {
			directories.WriteString(column + "=*/")
		}
		verb := [...]string{"write ", "replace ", "append to "}[n.Sink.Mode]
		if n.ReplacesPartitions() {
			verb = "replace partitions of "
		}
		notes := []string{verb + strings.TrimSuffix(n.Sink.Path, "/") + "/" + directories.String() + "part-*" + n.Sink.Suffix}
		switch {
		case n.Sink.FileBytes > 0:
			notes = append(notes, "files of "+units.Bytes(n.Sink.FileBytes))
		case n.Sink.FileRows > 0:
			notes = append(notes, "files of "+units.Plural(int(n.Sink.FileRows), "row"))
		case n.Sink.Files > 0:
			notes = append(notes, units.Plural(n.Sink.Files, "file"))
		}
		return notes
	case n.Kind == plan.Join && !root:
		examined := n.Inputs[0]
		if slices.Contains(s.Nodes, examined) {
			examined = n.Inputs[1]
		}
		return []string{fmt.Sprintf("look up all of %d by key", examined)}
	case n.Kind == plan.Join:
		return []string{fmt.Sprintf("join %d and %d by key", n.Inputs[0], n.Inputs[1])}
	case s.Seals:
		return []string{"record " + n.Checkpoint.Name + " as complete"}
	case n.Checkpoint != nil && root:
		return []string{"read " + n.Checkpoint.Name}
	case n.Checkpoint != nil:
		return []string{"store " + n.Checkpoint.Name + " for " + stagesOf(e.readers[n.ID])}
	case n.Loop != nil && root:
		return []string{fmt.Sprintf("at most %s; after the first, the records of %d", units.Plural(n.Loop.Rounds, "round"), n.Loop.Next)}
	case n.Kind == plan.Exchange && root && n.Exchange.Ordered:
		return []string{"merge by key"}
	case n.Kind == plan.Exchange && root:
		return []string{"gather"}
	case n.Kind == plan.Exchange && !slices.Contains(s.Outputs, n.ID):
		return []string{"stay"}
	case n.Kind == plan.Exchange:
		return e.moves(n)
	}
	return nil
}

// multiline names the largest file of a source that is not cut because its records go over several lines. Only files that are larger than a split
// were examined.
func multiline(n *plan.Node, splits []plan.Split) (note string) {
	largest := int64(0)
	for i := range splits {
		for _, f := range splits[i].Files {
			if n.Source.Multiline && f.Plain && !f.Divisible && f.Length == f.Size && f.Size > largest {
				largest = f.Size
				note = fmt.Sprintf("one task reads %s of %s, whose records are not lines: write it again as JSON Lines, which all cores read", path.Base(f.Path), units.Bytes(f.Size))
			}
		}
	}
	return note
}

// cut says how the files of a source are divided among tasks, if there is more than one.
func (e *explainer) cut(n *plan.Node) string {
	splits, err := splitsOf(e.facts, n)
	if err != nil {
		return ""
	}
	if note := multiline(n, splits); note != "" || len(splits) < 2 {
		return note
	}
	largest, divided := int64(0), false
	for i := range splits {
		largest = max(largest, splits[i].Bytes)
		for _, f := range splits[i].Files {
			divided = divided || f.Length < f.Size
		}
	}
	how := "whole files"
	switch {
	case divided && n.Source.Cut == plan.CutBlocks:
		how = "cut between blocks"
	case divided:
		how = "cut between lines"
	}
	return fmt.Sprintf("%s, up to %s a split", how, units.Bytes(largest))
}

// moves says to which stages an exchange moves its records.
func (e *explainer) moves(n *plan.Node) (notes []string) {
	if n.Optional() || n.Keeps() {
		return []string{"keep for " + stagesOf(e.readers[n.ID])}
	}
	if n.Exchange.Thin {
		notes = append(notes, "sample")
	}
	if n.Exchange.Combine {
		notes = append(notes, "combine")
	}
	if to := e.readers[n.ID]; len(to) > 0 {
		how := [...]string{"shuffle by hash", "shuffle by row", "shuffle into one", "shuffle by range", "pass on", "shuffle by function"}[n.Exchange.Partitioning]
		notes = append(notes, how+" to "+stagesOf(to))
	}
	if to := e.wholes[n.ID]; len(to) > 0 {
		notes = append(notes, "send to every task of "+stagesOf(to))
	}
	return notes
}

// dead names the operators that no stage contains.
func (e *explainer) dead() string {
	var names []string
	unnamed := map[int]bool{} // the last exchange stands for a sort
	for i := range e.live {
		if s := plan.SortAt(e.graph, i); s != nil {
			unnamed[i], unnamed[s.Sample], unnamed[s.Bounds] = true, true, true
		}
		if !e.live[i] && !unnamed[i] {
			n := &e.graph.Nodes[i]
			name := n.Name() + " (" + place(n) + ")"
			if n.Library == "" || !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return strings.Join(names, ", ")
}

// place returns the call site without its directory.
func place(n *plan.Node) string { return n.Site[strings.LastIndexByte(n.Site, '/')+1:] }

// clip shortens a type to the width of its column.
func clip(s string) string {
	if utf8.RuneCountInString(s) <= maxShownType {
		return s
	}
	return string([]rune(s)[:maxShownType-1]) + "…"
}

// stagesOf returns "stage 1" or "stages 1, 2".
func stagesOf(ids []int) string {
	if len(ids) == 1 {
		return "stage " + join(ids)
	}
	return "stages " + join(ids)
}

func join(ids []int) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = fmt.Sprint(id)
	}
	return strings.Join(words, ", ")
}
