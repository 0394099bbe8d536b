// Package jobinput lists all sources of a job, and compares their files with its outputs: which files are new, which a
// repair or a copy reads, and whether the job would replace its own input.
package jobinput

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Splits splits all files of the sources that stages read, and returns the splits by node. It records in the graph what
// was found.
func Splits(ctx context.Context, g *plan.Graph, stages []plan.Stage) (map[int][]plan.Split, error) {
	l, err := List(ctx, g, stages, Scope{})
	if err != nil {
		return nil, err
	}
	return l.Split(ctx, newfiles.Result{}, nil)
}

// Scope says what a listing compares files with. Without outputs, no source is tracked.
type Scope struct {
	newfiles.Request
	Run   ledger.Run
	Roots []plan.Root // see listing.Roots
	// IsOriginal reports whether the run's first try has listed a file. It is nil in that try.
	IsOriginal func(source *plan.Node, name string) bool
	// HasRecords reports whether a source would read a record from a file with a name and a text.
	HasRecords func(ctx context.Context, source *plan.Node, name string, text []byte) bool
	// Repair lists consumed files too, and gathers no evidence until Narrow is called.
	Repair plan.Repair

	ledgers []*ledger.Ledger
	outputs []newfiles.Output
}

// tracks reports whether the run compares a source's files with its position.
func (s *Scope) tracks(n *plan.Node) bool {
	isLoaded := s.Loads && !n.Source.Rereads && !n.ReadsStdin()
	return len(s.outputs) > 0 && (n.Source.OnlyNew || isLoaded)
}

// Add adds an output.
func (s *Scope) Add(l *ledger.Ledger, o newfiles.Output) {
	s.ledgers, s.outputs = append(s.ledgers, l), append(s.outputs, o)
}

// Listing has the files of a job's sources, before the job has decided which of them it reads.
type Listing struct {
	graph   *plan.Graph
	tables  []*plan.Node
	whole   []*listedSource // that are not tracked
	tracked trackedFiles
}

type listedSource struct {
	node *plan.Node
	listing.Selection
}

// List lists the files of the sources that stages read, and gathers the evidence about those that may be new.
func List(ctx context.Context, g *plan.Graph, stages []plan.Stage, scope Scope) (_ *Listing, err error) {
	l := &Listing{graph: g, tracked: trackedFiles{scope: scope, Run: scope.Run}}
	l.tracked.mayBeEmpty = scope.Loads && !slices.ContainsFunc(g.Sinks(), (*plan.Node).Replaces)
	var seen, whole []*plan.Node
	for i := range stages {
		n := &g.Nodes[stages[i].Root]
		switch {
		case n.Kind != plan.Source || len(n.Source.Patterns) == 0 || slices.Contains(seen, n):
		case n.ReadsTable():
			l.tables = append(l.tables, n)
		case scope.tracks(n):
			l.tracked.sources = append(l.tracked.sources, &listedSource{node: n})
		default:
			whole = append(whole, n)
		}
		seen = append(seen, n)
	}
	l.whole, err = listing.Each(whole, listing.MaxListings, func(n *plan.Node) (*listedSource, error) {
		s, err := selectAll(ctx, n, false)
		return &listedSource{n, s}, ofSource(n, err)
	})
	if err != nil || len(l.tracked.sources) == 0 {
		return l, err
	}
	l.tracked.Lookups = map[string]bool{}
	for _, in := range l.Loaded() {
		l.tracked.Lookups[in.Name] = true
	}
	return l, l.tracked.list(ctx)
}

// selectAll lists all files of a source. A source of new files may have none. With mayBeEmpty, another source may name
// an empty directory.
func selectAll(ctx context.Context, n *plan.Node, mayBeEmpty bool) (listing.Selection, error) {
	in := *n.Source
	if in.OnlyNew {
		return listing.Select(ctx, &in, n.Op, listing.KeepAll())
	}
	if mayBeEmpty {
		in.Patterns = slices.DeleteFunc(slices.Clone(in.Patterns), listing.IsEmptyDirectory)
	}
	return listing.Select(ctx, &in, n.Op, nil)
}

func ofSource(n *plan.Node, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%v: %w", n, err)
}

// Tracked returns the facts about the files of the tracked sources.
func (l *Listing) Tracked() newfiles.Facts { return l.tracked.Facts }

// Positions returns the job's position in each output of the scope, if it has tracked files.
func (l *Listing) Positions() []*ledger.Position { return l.tracked.positions }

// isLate reports whether a file has appeared since the run's first try. A copy needs all present parts in any try.
func (l *Listing) isLate(s *listedSource, f *listing.File) bool {
	isOriginal := l.tracked.scope.IsOriginal
	return isOriginal != nil && l.graph.Copy() == nil && !isOriginal(s.node, f.Name)
}

// Loaded returns the files of the sources that are not tracked.
func (l *Listing) Loaded() (inputs []ledger.Input) {
	for _, s := range l.whole {
		for i := range s.Files {
			in := s.Files[i].Input()
			in.Use = ledger.Loaded
			if provider.StdinOf(s.Files[i].Name) == nil {
				inputs = append(inputs, in)
			}
		}
	}
	return inputs
}

// CountLoaded returns at least the length of Loaded.
func (l *Listing) CountLoaded() (n int) {
	for _, s := range l.whole {
		n += len(s.Files)
	}
	return n
}

// Late returns the names of the files that have appeared since the run's first try. Of an incremental run, it leaves out
// the new files, which the next run reads.
func (l *Listing) Late() (names []string) {
	for _, s := range slices.Concat(l.whole, l.tracked.sources) {
		for i := range s.Files {
			if !s.node.Source.OnlyNew && l.isLate(s, &s.Files[i]) {
				names = append(names, s.Files[i].Name)
			}
		}
	}
	return names
}

// OmitLate drops the late files of the sources that are not tracked.
func (l *Listing) OmitLate() {
	for _, s := range l.whole {
		s.Files = slices.DeleteFunc(s.Files, func(f listing.File) bool { return l.isLate(s, &f) })
	}
}

// SplitOriginals splits what is left of the files of the run's first try, and records them in the graph.
func (l *Listing) SplitOriginals(ctx context.Context) (map[int][]plan.Split, error) {
	return l.split(ctx, l.isLate)
}

// Split splits the files that the job reads, and records in the graph what was found. tables has the files of tables by
// node; one without an entry gets no splits.
func (l *Listing) Split(
	ctx context.Context, chosen newfiles.Result, tables map[int][]plan.FileRange,
) (map[int][]plan.Split, error) {
	g := l.graph
	l.tracked.record(g, chosen)
	splits, err := l.split(ctx, func(s *listedSource, f *listing.File) bool {
		return l.tracked.scope.tracks(s.node) && !l.tracked.reads(f, chosen)
	})
	if err != nil {
		return nil, err
	}
	for _, n := range l.tables {
		if files, listed := tables[n.ID]; listed {
			if splits[n.ID], err = splitTable(ctx, g, n, files); err != nil {
				return nil, ofSource(n, err)
			}
		}
	}
	if err := findCopied(ctx, g, splits); err != nil {
		return nil, err
	}
	return splits, cmp.Or(l.checkOwnOutputs(ctx, splits), checkReplaced(g, splits))
}

func (l *Listing) split(ctx context.Context, omits func(*listedSource, *listing.File) bool) (map[int][]plan.Split, error) {
	sources := slices.Concat(l.whole, l.tracked.sources)
	cuts, err := listing.Each(sources, listing.MaxListings, func(s *listedSource) ([]plan.Split, error) {
		read := s.Selection
		if omitted := func(f listing.File) bool { return omits(s, &f) }; slices.ContainsFunc(read.Files, omitted) {
			read.Files = slices.DeleteFunc(slices.Clone(read.Files), omitted)
		}
		cut, found, err := read.Split(ctx, s.node.Source, l.graph)
		if setFound(s.node, found); s.node.Source.OnlyNew {
			provider.MarkFinal(cut)
		}
		return cut, ofSource(s.node, err)
	})
	splits := map[int][]plan.Split{}
	for i := range cuts {
		splits[sources[i].node.ID] = cuts[i]
	}
	return splits, err
}

// splitTable splits the files of a table like any others.
func splitTable(ctx context.Context, g *plan.Graph, n *plan.Node, files []plan.FileRange) ([]plan.Split, error) {
	s := listing.Selection{Files: make([]listing.File, len(files)), Found: *n.Source.Found}
	for i, f := range files {
		s.Files[i] = listing.File{Name: f.Path, Size: f.Size, Version: f.Stamp, Detail: f.Detail}
	}
	s.Found.Bytes = 0
	cut, found, err := s.Split(ctx, n.Source, g)
	setFound(n, found)
	return cut, err
}

func setFound(n *plan.Node, found plan.Found) {
	source := *n.Source // the original belongs to the job
	source.Found = &found
	n.Source = &source
}
