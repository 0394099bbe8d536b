package jobinput

import (
	"context"
	"maps"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
)

// checkOwnOutputs stops a job that would take its outputs for input, now or in later runs. A source without a position
// may name the output itself, to look up what is there.
func (l *Listing) checkOwnOutputs(ctx context.Context, splits map[int][]plan.Split) error {
	g := l.graph
	for _, sink := range g.Sinks() {
		if !sink.WritesFiles() && !sink.WritesTable() || sink.Sink.CopyOf != "" {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(splits)) {
			if source := g.Nodes[id].Source; source != nil && source.Table == "" {
				if err := l.checkNotListed(ctx, sink, source, splits[id]); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// checkNotListed is checkOwnOutputs for one output and one source. A plain job that creates a directory can't read
// that, because the same command then finds that it exists. But it may read what it has written under another name.
func (l *Listing) checkNotListed(ctx context.Context, sink *plan.Node, source *plan.Input, splits []plan.Split) error {
	recurs := l.graph.OnlyNew() || l.graph.Run != nil && l.graph.Run.ID != ""
	runsAgain := recurs || sink.Sink.Mode != plan.Create || sink.WritesTable()
	overlap, pattern := overlapOf(sink, source, splits)
	switch {
	case runsAgain && (overlap == pathname.Contains || overlap == pathname.Names && source.OnlyNew):
		return fault.Stopf("%v: the output %s is in the input %s, so later runs would read its rows again: write "+
			"elsewhere, and move the output there if it exists, or give the input a pattern that leaves it out",
			sink, sink.Sink.Path, pattern)
	case overlap == pathname.Contains:
		return l.checkNoEarlierOutput(ctx, sink, splits)
	case runsAgain && overlap == pathname.Apart:
		return checkNotLinked(sink, splits)
	}
	return nil
}

// overlapOf returns the greatest overlap of a source's patterns with an output, and the pattern that has it.
func overlapOf(sink *plan.Node, source *plan.Input, splits []plan.Split) (most pathname.Overlap, by string) {
	for _, text := range source.Patterns {
		pattern := pathname.ParsePattern(text)
		overlap := pattern.Overlap(sink.Sink)
		if inner := pattern.InDirectories(); overlap == pathname.Apart && inner.Overlap(sink.Sink) != pathname.Apart {
			readsDirectories := matchesAny(inner, splits) && !matchesAny(pattern, splits)
			if readsDirectories {
				overlap = inner.Overlap(sink.Sink)
			}
		}
		if overlap > most {
			most, by = overlap, text
		}
	}
	return most, by
}

// matchesAny reports whether a pattern names one of the files that a source reads.
func matchesAny(pattern pathname.Pattern, splits []plan.Split) bool {
	return slices.ContainsFunc(splits, func(s plan.Split) bool {
		return slices.ContainsFunc(s.Files, func(f plan.FileRange) bool { return pattern.Matches(f.Path) })
	})
}

// outputsAmong returns the real names of the directories that some files may be parts of, each with a slash.
func outputsAmong(splits []plan.Split) ([]string, error) {
	dirs, targets := map[string]bool{}, map[string]string{}
	for _, s := range splits {
		for _, f := range s.Files {
			if f.Offset > 0 || len(ledger.OutputsOf(f.Path)) == 0 {
				continue
			}
			name, err := realFile(f.Path, targets)
			if err != nil {
				return nil, err
			}
			for _, dir := range ledger.OutputsOf(name) {
				dirs[dir] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(dirs)), nil
}

// checkNotLinked stops a job that reaches its output through a symbolic link in its input.
func checkNotLinked(sink *plan.Node, splits []plan.Split) error {
	dirs, err := outputsAmong(splits)
	if err != nil || len(dirs) == 0 {
		return err
	}
	own, err := realDirectory(sink.Sink.Path)
	if err == nil && slices.Contains(dirs, own) {
		return fault.Stopf("%v: a link in the input leads to the output %s, so the job would read its rows again: "+
			"remove the link, or give the input a pattern that leaves it out", sink, sink.Sink.Path)
	}
	return err
}

// checkNoEarlierOutput stops a job that writes into its input, and finds there what it has written before.
func (l *Listing) checkNoEarlierOutput(ctx context.Context, sink *plan.Node, splits []plan.Split) error {
	dirs, err := outputsAmong(splits)
	if err != nil || len(dirs) == 0 {
		return err
	}
	own, err := realDirectory(sink.Sink.Path)
	for _, dir := range dirs {
		location, ok := locate(dir, l.whole)
		if err != nil || !ok || strings.HasPrefix(own, dir) {
			continue
		}
		var earlier *ledger.Ledger
		if earlier, err = upstreamLedger(ctx, dir, location); err == nil && earlier.HasJob(l.graph.Job) {
			return fault.Stopf("%v: the job writes into its input, which has its earlier output %s: move that away, "+
				"or give the input a pattern that leaves it out", sink, dir)
		}
	}
	return err
}
