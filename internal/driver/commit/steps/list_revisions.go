package steps

import (
	"context"
	"fmt"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/driver/commit/decide"
)

// checkRevisions returns an error if the writer of a table has redone rows that the job has read, and the job's own
// runs have not been redone since.
func (l *lister) checkRevisions(ctx context.Context, t *tableSource) error {
	if t.revised {
		l.applied = append(l.applied, t.Applied...)
	}
	if t.revised || len(t.Revisions) == 0 || l.decision.Partial {
		return nil
	}
	for _, n := range l.decision.Sinks(l.graph, decide.Compute) {
		h, err := l.ledgers[n.ID].History(ctx)
		if err != nil {
			return err
		}
		own := slices.DeleteFunc(h.Present(), func(e *ledger.Entry) bool { return e.Job != l.graph.Job })
		open := slices.DeleteFunc(slices.Clone(t.Revisions), func(name string) bool {
			return slices.ContainsFunc(own, func(e *ledger.Entry) bool { return slices.Contains(e.Revisions, name) })
		})
		if len(open) == 0 {
			continue
		}
		what := fmt.Sprintf("%s has rows of %s that a redo has replaced in %s", n.Sink.Path, tableName(t.Node), open[0])
		if l.graph.Adopt {
			l.warnings = append(l.warnings, what+": --adopt keeps these rows, and skips the new ones")
			continue
		}
		advice, err := l.revisionAdvice(ctx, t, own, open)
		if err != nil {
			return err
		}
		return fault.Stopf("%s: %s; or run the job once with --adopt, which keeps the outdated rows", what, advice)
	}
	return nil
}

// revisionAdvice names the runs whose redo applies some revisions. Only the table's format can order its snapshots, so
// this lists the runs' ranges, the latest first.
func (l *lister) revisionAdvice(
	ctx context.Context, t *tableSource, own []*ledger.Entry, open []string,
) (string, error) {
	var readers []ledger.Run
	for _, e := range slices.Backward(own) {
		read, known := e.Range(tableName(t.Node))
		if !known || read.From == read.To {
			continue
		}
		probe := &tableSource{Node: t.Node, from: read.From, revised: true}
		if err := l.listTable(ctx, probe, read.To); err != nil && fault.ClassOf(err) != fault.Permanent {
			return "", err
		}
		isApplied := func(name string) bool { return slices.Contains(probe.Applied, name) }
		if slices.ContainsFunc(open, isApplied) {
			readers, open = append(readers, e.Run), slices.DeleteFunc(open, isApplied)
		}
		if len(open) == 0 {
			return newfiles.RedoAdvice(readers), nil
		}
	}
	return newfiles.RebuildAdvice, nil
}
