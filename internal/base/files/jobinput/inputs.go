// Package jobinput lists all sources of a job, and compares their files with its outputs: which files are new, which a
// repair or a copy reads, and whether the job would replace its own input.
package jobinput

import (
	"context"
	"fmt"
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// Splits splits the files of the sources that stages read, and returns the splits by node. It records in the graph what
// was found. Sources of new files leave out what the graph's outputs of files have consumed.
func Splits(ctx context.Context, g *plan.Graph, stages []plan.Stage) (map[int][]plan.Split, error) {
	roots, err := listing.Roots(g)
	if err != nil {
		return nil, err
	}
	scope := Scope{Request: newfiles.RequestOf(g), Roots: roots}
	for _, n := range g.Sinks() {
		if !g.OnlyNew() || !n.WritesFiles() || !n.Lasts() {
			continue
		}
		l, err := publish.OpenLedger(ctx, *n.Sink)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", n, err)
		}
		defer l.Close()
		view, err := l.View(ctx, ledger.Run{Job: g.Job}, scope.Roots)
		if err != nil {
			return nil, err
		}
		scope.Add(l, newfiles.Output{View: view})
	}
	l, err := List(ctx, g, stages, scope)
	if err != nil {
		return nil, err
	}
	chosen, err := newfiles.Choose(l.New(), scope.Request)
	if err != nil {
		return nil, err
	}
	return l.Split(ctx, false, chosen, nil)
}

// Scope says what a listing compares files with.
type Scope struct {
	newfiles.Request
	Roots []plan.Root // see the function
	// IsOriginal reports whether the run's first try has listed a file. It is nil in that try.
	IsOriginal func(source *plan.Node, name string) bool
	// Repairs lists consumed files too, and gathers no evidence until Narrow is called.
	Repairs bool

	ledgers []*ledger.Ledger
	outputs []newfiles.Output
}

// Add adds an output.
func (s *Scope) Add(l *ledger.Ledger, o newfiles.Output) {
	s.ledgers, s.outputs = append(s.ledgers, l), append(s.outputs, o)
}

// Listing has the files of a job's sources, before the job has decided which of them it reads.
type Listing struct {
	graph   *plan.Graph
	tables  []*plan.Node
	whole   []*listedSource // without a position
	newOnes newFiles
}

type listedSource struct {
	node *plan.Node
	listing.Selection
}

// List lists the files of the sources that stages read, and gathers the evidence about those that may be new.
func List(ctx context.Context, g *plan.Graph, stages []plan.Stage, scope Scope) (_ *Listing, err error) {
	l := &Listing{graph: g, newOnes: newFiles{scope: scope, job: g.Job}}
	var seen, whole []*plan.Node
	for i := range stages {
		n := &g.Nodes[stages[i].Root]
		switch {
		case n.Kind != plan.Source || len(n.Source.Patterns) == 0 || slices.Contains(seen, n):
		case n.ReadsTable():
			l.tables = append(l.tables, n)
		case n.Source.OnlyNew:
			l.newOnes.sources = append(l.newOnes.sources, &listedSource{node: n})
		default:
			whole = append(whole, n)
		}
		seen = append(seen, n)
	}
	l.whole, err = listing.Each(whole, listing.MaxListings, func(n *plan.Node) (*listedSource, error) {
		s, err := listing.Select(ctx, n.Source, n.Op, nil)
		return &listedSource{n, s}, ofSource(n, err)
	})
	switch {
	case err != nil:
	case scope.Repairs:
		err = l.newOnes.listConsumed(ctx)
	case len(l.newOnes.sources) > 0:
		err = l.newOnes.list(ctx)
	case len(scope.outputs) > 0 && !g.OnlyNew():
		err = l.newOnes.compareLoad(ctx, l.whole)
	}
	return l, err
}

func ofSource(n *plan.Node, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%v: %w", n, err)
}

// New returns the facts about the files that may be new. For a job without a position, these are all its files, if the
// scope has outputs.
func (l *Listing) New() newfiles.Facts { return l.newOnes.Facts }

// Positions returns the job's position in each output of the scope, if it has sources of new files.
func (l *Listing) Positions() []*ledger.Position { return l.newOnes.positions }

// isLate reports whether a file has appeared since the run's first try. A copy needs all present parts in any try.
func (l *Listing) isLate(s *listedSource, f *listing.File) bool {
	isOriginal := l.newOnes.scope.IsOriginal
	return isOriginal != nil && l.graph.Copy() == nil && !isOriginal(s.node, f.Name)
}

// Loaded returns the files of the sources without a position, and apart from them those that have appeared since the
// run's first try.
func (l *Listing) Loaded() (original, late []ledger.Input) {
	for _, s := range l.whole {
		for i := range s.Files {
			in := s.Files[i].Input()
			if in.Use = ledger.Loaded; l.isLate(s, &s.Files[i]) {
				late = append(late, in)
			} else if provider.StdinOf(s.Files[i].Name) == nil {
				original = append(original, in)
			}
		}
	}
	return original, late
}

// SplitOriginals splits what is left of the files of the run's first try, and records them in the graph.
func (l *Listing) SplitOriginals(ctx context.Context) (map[int][]plan.Split, error) {
	return l.split(ctx, l.isLate)
}

// Split splits the files that the job reads, and records in the graph what was found. pinned leaves out the files that
// have appeared since the run's first try. tables has the files of tables by node; one without an entry gets no splits.
func (l *Listing) Split(
	ctx context.Context, pinned bool, chosen newfiles.Result, tables map[int][]plan.FileRange,
) (map[int][]plan.Split, error) {
	g := l.graph
	l.newOnes.record(g, chosen)
	splits, err := l.split(ctx, func(s *listedSource, f *listing.File) bool {
		if s.node.Source.OnlyNew {
			in, recorded := l.newOnes.choice(f, chosen)
			return !recorded || in.Use != ledger.Consumed
		}
		return pinned && l.isLate(s, f)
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
	return splits, checkReplaced(g, splits)
}

func (l *Listing) split(ctx context.Context, omits func(*listedSource, *listing.File) bool) (map[int][]plan.Split, error) {
	sources := slices.Concat(l.whole, l.newOnes.sources)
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
