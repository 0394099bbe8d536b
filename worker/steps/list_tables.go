package steps

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
)

// maxTableListings is how many tables are listed at once. Each takes several round trips in a row.
const maxTableListings = 8

// tableSource is a source that reads a table, with the result of its last listing.
type tableSource struct {
	*plan.Node
	from, pinned string
	exec.TableListing
	err error
}

// listTables lists the tables that the job reads, records their snapshots in the graph, and returns their files by source. A later try of a
// run reads the snapshots of the first one. Sources that ask for the same snapshot of a table get the same, even if a writer commits meanwhile.
func (l *lister) listTables(ctx context.Context, stages []plan.Stage) (map[int][]plan.FileRange, error) {
	var tables []*tableSource
	var listings errgroup.Group
	listings.SetLimit(maxTableListings)
	for i := range l.graph.Nodes {
		t := &tableSource{Node: &l.graph.Nodes[i]}
		if !t.ReadsTable() || !t.HasPosition() && !slices.ContainsFunc(stages, func(s plan.Stage) bool { return s.Root == i }) {
			continue
		}
		if t.HasPosition() {
			t.from = t.Source.Found.From
		}
		if to, known := l.choice.Files.Range(t.Node, t.from); known {
			t.pinned = to
		}
		tables = append(tables, t)
		listings.Go(func() error { return l.listTable(ctx, t, t.pinned) })
	}
	listings.Wait() //nolint:errcheck // the sources have the errors, and their order decides
	files := map[int][]plan.FileRange{}
	for i, t := range tables {
		if err := l.settleTable(ctx, t, tables[:i]); err != nil {
			return nil, named(t.Node, err)
		}
		setFound(t.Node, plan.Found{From: t.from, To: t.Snapshot, Layout: t.Layout})
		files[t.ID], l.warnings = t.Files, append(l.warnings, t.Warnings...)
	}
	return files, nil
}

func (l *lister) listTable(ctx context.Context, t *tableSource, at string) error {
	op := l.Program[t.ID]
	t.TableListing, t.err = result(ctx, op, func() (exec.TableListing, error) { return op.ListTable(ctx, t.Source.Patterns[0], t.from, at) })
	return t.err
}

// settleTable lists a table again if its pinned snapshot can't be read any more, or if an earlier source has got another snapshot.
func (l *lister) settleTable(ctx context.Context, t *tableSource, earlier []*tableSource) error {
	if t.err != nil && t.pinned != "" && fault.ClassOf(t.err) == fault.Permanent {
		gone := t.err
		if err := l.listTable(ctx, t, ""); err != nil {
			return err
		}
		if l.choice.Partial && !l.graph.Run.Recompute {
			return fmt.Errorf("%w; %v has published some of its outputs from %s: to compute the others from %s, run the job once with --recompute",
				gone, l.choice.Run, t.pinned, t.Snapshot)
		}
		t.pinned = ""
		l.choice.Files.Forget(t.Node)
	}
	first := slices.IndexFunc(earlier, func(o *tableSource) bool {
		return o.Op == t.Op && o.Source.Patterns[0] == t.Source.Patterns[0] && o.Source.Table == t.Source.Table
	})
	if t.err == nil && t.pinned == "" && first >= 0 && earlier[first].Snapshot != t.Snapshot {
		return l.listTable(ctx, t, earlier[first].Snapshot)
	}
	return t.err
}

// tableName returns the name of a source's table, whatever the working directory and the options of its store are.
func tableName(n *plan.Node) string {
	name := strings.TrimPrefix(n.Source.Patterns[0], "file://")
	if strings.Contains(name, "://") {
		name, _, _ = strings.Cut(name, "?")
	} else if absolute, err := storage.Absolute(name); err == nil {
		name = path.Clean(absolute)
	}
	if i := strings.LastIndex(name, "/metadata/"); i >= 0 && strings.Contains(name[i:], ".metadata.json") { // each version of Iceberg has its own file
		name = name[:i]
	}
	return strings.TrimRight(name, "/")
}
