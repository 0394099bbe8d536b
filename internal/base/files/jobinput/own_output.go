package jobinput

import (
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// checkOwnOutputs stops a job whose later runs would take one of its outputs for input. A source without a position may
// name the output itself, to look up what is there.
//
// A plain job that creates or replaces a directory only gets a warning. Its rows are right, and the same command can't
// read them: it finds that the output exists, or checkReplaced stops it.
func checkOwnOutputs(g *plan.Graph, splits map[int][]plan.Split) error {
	recurs := g.OnlyNew() || g.Run != nil && g.Run.ID != ""
	for _, sink := range g.Sinks() {
		isDirectory := sink.WritesFiles() || sink.WritesTable()
		runsAgain := recurs || sink.Sink.Mode == plan.Append || sink.WritesTable()
		if !isDirectory || !runsAgain || sink.Sink.CopyOf != "" {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(splits)) {
			if err := checkNotListed(sink, g.Nodes[id].Source, splits[id]); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkNotListed is checkOwnOutputs for one output and one source, which may be nil.
func checkNotListed(sink *plan.Node, source *plan.Input, splits []plan.Split) error {
	if source == nil || source.Table != "" {
		return nil
	}
	for _, text := range source.Patterns {
		pattern := pathname.ParsePattern(text)
		overlap := pattern.Overlap(sink.Sink)
		if inner := pattern.InDirectories(); overlap == pathname.Apart && inner.Overlap(sink.Sink) != pathname.Apart {
			readsDirectories := matchesAny(inner, splits) && !matchesAny(pattern, splits)
			if readsDirectories {
				overlap = inner.Overlap(sink.Sink)
			}
		}
		if overlap == pathname.Contains || overlap == pathname.Names && source.OnlyNew {
			return fault.Stopf("%v: the output %s is in the input %s, so later runs would read its rows again: "+
				"write elsewhere, and move the output there if it exists, "+
				"or give the input a pattern that leaves it out",
				sink, sink.Sink.Path, text)
		}
	}
	return nil
}

// matchesAny reports whether a pattern names one of the files that a source reads.
func matchesAny(pattern pathname.Pattern, splits []plan.Split) bool {
	return slices.ContainsFunc(splits, func(s plan.Split) bool {
		return slices.ContainsFunc(s.Files, func(f plan.FileRange) bool { return pattern.Matches(f.Path) })
	})
}
