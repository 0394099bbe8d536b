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
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/repair"
)

// maxTableListings is how many tables are listed at once. Each takes several round trips in a row.
const maxTableListings = 8

// tableSource is a source that reads a table, with the result of its last listing.
type tableSource struct {
	*plan.Node
	from, pinned string
	revised      bool // as in exec.TableRequest
	exec.TableListing
	err error
}

// listTables lists the tables, and records their snapshots in the graph. A later try of a run reads the snapshots of
// the first one. Sources that ask for the same snapshot of a table get the same, even if a writer commits meanwhile.
func (l *lister) listTables(ctx context.Context) error {
	var tables []*tableSource
	var listings errgroup.Group
	listings.SetLimit(maxTableListings)
	for _, n := range l.roots {
		if t := (&tableSource{Node: n}); n.ReadsTable() {
			t.from, t.pinned = l.decision.Ranges[n.ID].From, l.pinned(t)
			t.revised = l.graph.Repair() == plan.Redo && n.HasPosition()
			tables = append(tables, t)
			listings.Go(func() error { return l.listTable(ctx, t, t.pinned) })
		}
	}
	listings.Wait() //nolint:errcheck // the sources have the errors, and their order decides
	for _, t := range tables {
		if err := l.unpinIfGone(ctx, t); err != nil {
			return named(t.Node, err)
		}
	}
	l.tableFiles, l.marks = map[int][]plan.FileRange{}, map[int]string{}
	for i, t := range tables {
		if err := l.agree(ctx, t, tables[:i]); err != nil {
			return named(t.Node, err)
		}
		if err := l.checkRevisions(ctx, t); err != nil {
			return named(t.Node, err)
		}
		setFound(t.Node, plan.Found{From: t.from, To: t.Snapshot, Layout: t.Layout})
		l.tableFiles[t.ID], l.marks[t.ID] = t.Files, t.Mark
		l.warnings = append(l.warnings, t.Warnings...)
	}
	return nil
}

// pinned returns the snapshot of an earlier try, or nothing. --recompute gives it up, because a table is repaired by a
// new snapshot. But all outputs of a run get the same rows. A job that replaces rows of the table gives it up too, or
// one conflict would fail all its tries.
func (l *lister) pinned(t *tableSource) string {
	rewritten := slices.ContainsFunc(l.graph.Sinks(), func(n *plan.Node) bool { return rewrites(n, t.Node) })
	if rewritten && !l.decision.Partial {
		return ""
	}
	_, to, known := l.decision.Pinned.Range(t.Node)
	if r := l.decision.Ranges[t.ID]; t.HasPosition() {
		to, known = r.To, r.Pinned
	}
	if known && !slices.Contains(l.gone, to) && (!l.graph.Run.Recompute || l.decision.Partial) {
		return to
	}
	return ""
}

// rewrites reports whether a sink replaces rows of the table that a node reads.
func rewrites(sink, source *plan.Node) bool {
	switch {
	case sink.Connector == nil || sink.Appends() || source.Source == nil:
		return false
	case source.ReadsTable():
		return sink.WritesTable() && placeOf(tableAt(sink.Sink.Path)) == placeOf(tableName(source))
	}
	return source.Connector != nil && source.Connector.Name == sink.Connector.Name
}

func (l *lister) listTable(ctx context.Context, t *tableSource, at string) error {
	op, request := l.Program[t.ID], exec.TableRequest{
		Name:     t.Source.Patterns[0],
		At:       at,
		From:     t.from,
		FromMark: l.decision.Ranges[t.ID].Mark,
		Adopt:    l.decision.AdoptsLostRows,
		Revised:  t.revised,
	}
	t.TableListing, t.err = result(ctx, op, func() (exec.TableListing, error) { return op.ListTable(ctx, request) })
	return t.err
}

// unpinIfGone lists a table again if its pinned snapshot can't be read any more.
func (l *lister) unpinIfGone(ctx context.Context, t *tableSource) error {
	gone := t.err
	if gone == nil || t.pinned == "" || fault.ClassOf(gone) == fault.Retryable || ctx.Err() != nil {
		return gone
	}
	if t.revised {
		return repair.Refusal(l.graph, gone)
	}
	if err := l.listTable(ctx, t, ""); err != nil {
		return err
	}
	isLookup := t.Source.Rereads || l.graph.OnlyNew() && !t.HasPosition()
	if l.decision.Partial && !isLookup {
		return fault.Stopf("%w; %v has published some of its outputs from %s: give it up "+
			"(fletch runs abandon --id %s), and then redo or rebuild it", gone, l.decision.Run, t.pinned, l.decision.Run.ID())
	}
	l.warnings = append(l.warnings, fmt.Sprintf("%v reads all that is there now, because %s is gone", t.Node, t.pinned))
	l.gone, t.pinned = append(l.gone, t.pinned), ""
	return nil
}

// agree lists a table again if another of its sources has got another snapshot.
func (l *lister) agree(ctx context.Context, t *tableSource, earlier []*tableSource) error {
	first := slices.IndexFunc(earlier, func(o *tableSource) bool {
		return o.Op == t.Op && o.Source.Patterns[0] == t.Source.Patterns[0] && o.Source.Table == t.Source.Table
	})
	switch {
	case l.pinned(t) != "":
	case first >= 0 && earlier[first].Snapshot != t.Snapshot:
		return l.listTable(ctx, t, earlier[first].Snapshot)
	case first < 0 && t.pinned != "": // a later source has unpinned it
		return l.listTable(ctx, t, "")
	}
	return nil
}

// tableName returns the name of a source's table, whatever the working directory and the options of its store are.
func tableName(n *plan.Node) string { return tableAt(n.Source.Patterns[0]) }

func tableAt(name string) string {
	if strings.Contains(name, "://") {
		name, _, _ = strings.Cut(name, "?")
	} else if absolute, err := pathname.Absolute(name); err == nil {
		name = path.Clean(absolute)
	}
	if i := strings.LastIndex(name, "/metadata/"); i >= 0 && strings.Contains(name[i:], ".metadata.json") {
		name = name[:i] // each version of an Iceberg table has its own file
	}
	return strings.TrimRight(name, "/")
}

// placeOf returns the same text for all spellings of a table's name.
func placeOf(name string) string {
	if path, ok := fileref.LocalPath(name); ok {
		name = path
	}
	return pathname.Resolve(fileref.Unescape(pathname.Resolve(name)))
}
