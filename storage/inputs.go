package storage

import (
	"context"
	"fmt"
	"slices"

	"fletch/internal/plan"
)

// Scope says which files a job's sources leave out.
//
// Scope is not an API: it is exported for Fletch's own packages.
type Scope struct {
	// Outputs are the histories of the outputs that the job writes. Sources with plan.Input.OnlyNew leave out the files that they have consumed.
	Outputs []*History
	// Keep reports whether a source reads a listed file. It is called concurrently. It may be nil.
	Keep func(source *plan.Node, name string) bool
	// Partial says that the run has other outputs, which have the records of the kept files. So neither --adopt nor a limit skips them.
	Partial bool
	// Tables has the files of the sources with plan.Input.Table, by node. A table without an entry gets no splits.
	Tables map[int][]plan.FileRange

	// Roots gets the directories in which new files were listed.
	Roots []plan.Root
}

func (s *Scope) keeps(source *plan.Node, name string) bool {
	return s.Keep == nil || s.Keep(source, name)
}

// InputsIn splits the files of the sources that stages read, and returns the splits by node. It records in the graph what was found.
//
// InputsIn is not an API: it is exported for Fletch's own packages.
func InputsIn(ctx context.Context, g *plan.Graph, stages []plan.Stage, scope *Scope) (map[int][]plan.Split, error) {
	splits := map[int][]plan.Split{}
	var onlyNew, others []*plan.Node
	for i := range stages {
		switch n := &g.Nodes[stages[i].Root]; {
		case n.Kind != plan.Source || len(n.Source.Patterns) == 0 || slices.Contains(others, n) || slices.Contains(onlyNew, n):
		case n.ReadsTable():
			if files, listed := scope.Tables[n.ID]; listed && splits[n.ID] == nil {
				var err error
				if splits[n.ID], err = splitTable(ctx, g, n, files); err != nil {
					return nil, fmt.Errorf("%v: %w", n, err)
				}
			}
		case n.Source.OnlyNew:
			onlyNew = append(onlyNew, n)
		default:
			others = append(others, n)
		}
	}
	cuts, err := listEach(others, maxListings, func(n *plan.Node) ([]plan.Split, error) {
		s, err := selectFiles(ctx, n.Source, n.Op, nil)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", n, err)
		}
		if g.Copy() == nil { // a copy needs all present parts, also in a later try of its run
			s.files = slices.DeleteFunc(s.files, func(f file) bool { return !scope.keeps(n, f.Name) })
		}
		cut, found, err := s.split(ctx, n.Source, sizingOf(g))
		if err != nil {
			return nil, fmt.Errorf("%v: %w", n, err)
		}
		setFound(n, found)
		return cut, nil
	})
	if err != nil {
		return nil, err
	}
	for i, n := range others {
		splits[n.ID] = cuts[i]
	}
	if len(onlyNew) > 0 {
		if err := findNew(ctx, g, onlyNew, scope, splits); err != nil {
			return nil, err
		}
	}
	if err := findCopied(ctx, g, splits); err != nil {
		return nil, err
	}
	return splits, checkReplaced(g, splits)
}

// splitTable splits the files of a table like any others.
func splitTable(ctx context.Context, g *plan.Graph, n *plan.Node, files []plan.FileRange) ([]plan.Split, error) {
	s := selection{files: make([]file, len(files)), found: *n.Source.Found}
	for i, f := range files {
		s.files[i] = file{Info: Info{Name: f.Path, Size: f.Size}, version: f.Stamp, detail: f.Detail}
	}
	s.found.Bytes = 0
	cut, found, err := s.split(ctx, n.Source, sizingOf(g))
	setFound(n, found)
	return cut, err
}

func setFound(n *plan.Node, found plan.Found) {
	source := *n.Source // the original belongs to the job
	source.Found = &found
	n.Source = &source
}
