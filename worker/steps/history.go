package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
	"fletch/worker/internal/runs"
)

// stateKey is the key under which a connector stores the history of its destination.
const stateKey = "state"

// histories has what outputs store of earlier runs, by sink.
type histories map[int]*storage.History

// openHistories reads the histories that a job needs. The caller closes them, even after an error.
func (j *Job) openHistories(ctx context.Context) (all histories, err error) {
	all = histories{}
	for _, n := range j.Graph.Sinks() {
		var h *storage.History
		switch {
		case !j.Graph.OnlyNew() && !j.Graph.TakesTurns() || !n.StoresState():
			continue
		case n.WritesFiles():
			h, err = storage.OpenHistory(ctx, *n.Sink)
		default:
			_, h, err = connectorStore{j.Program[n.ID]}.history(ctx)
		}
		if err != nil {
			return all, named(n, err)
		}
		all[n.ID] = h
	}
	return all, nil
}

func (all histories) close() (err error) {
	for _, h := range all {
		err = errors.Join(err, h.Close())
	}
	return err
}

// advance finds the range that each source with a position reads, and records it in the graph and in the updates of some sinks. It returns
// the files of the tables, by source.
func (l *lister) advance(ctx context.Context, stages []plan.Stage) (map[int][]plan.FileRange, error) {
	g, updates := l.graph, l.try.Updates
	var sources []*plan.Node
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.HasPosition() {
			if k := slices.IndexFunc(sources, func(o *plan.Node) bool { return positionName(o) == positionName(n) }); k >= 0 {
				return nil, permanentf("%v and %v both read what is new in %s, and would share a position: read it once, and use the dataset twice", sources[k], n, positionName(n))
			}
			sources = append(sources, n)
		}
	}
	for _, n := range sources {
		from, err := position(g, n, sources, l.histories, updates)
		if err != nil {
			return nil, err
		}
		op := l.Program[n.ID]
		to, known := l.choice.Files.Range(n, from)
		if !known && n.Connector != nil {
			if to, err = result(ctx, op, func() (string, error) { return op.Steps.Advance(ctx, from) }); err != nil {
				return nil, named(n, err)
			}
		}
		setFound(n, plan.Found{From: from, To: to})
	}
	files, err := l.listTables(ctx, stages)
	for _, n := range sources {
		name := positionName(n)
		for sink, u := range updates {
			u.Roots = append(u.Roots, plan.Root{Job: g.Job, Path: plan.ConnectorRoot + name})
			u.Positions = append(u.Positions, plan.Advance{Source: name, From: l.histories[sink].Positions[name], To: n.Source.Found.To})
		}
	}
	return files, err
}

func setFound(n *plan.Node, found plan.Found) {
	n.Source = new(*n.Source) // the original belongs to the job
	n.Source.Found = &found
}

// positionName returns the name under which outputs store the position of a source.
func positionName(n *plan.Node) string {
	if n.Connector != nil {
		return n.Connector.Name
	}
	return tableName(n)
}

// position returns the position of a source that the sinks of the updates agree on. With --adopt, that is the one of the first which has any.
func position(g *plan.Graph, source *plan.Node, sources []*plan.Node, all histories, updates map[int]*plan.Update) (from string, _ error) {
	name := positionName(source)
	var first *plan.Node
	for _, n := range g.Sinks() {
		if updates[n.ID] == nil {
			continue
		}
		at, known := all[n.ID].Positions[name]
		if was := formerName(g.Job, all[n.ID], sources); !known && was != "" {
			if at = all[n.ID].Positions[was]; !g.Adopt {
				return "", permanentf("%v: %s has a position for %s, which the job no longer reads, and none for %s: if the source was renamed or has moved, run the job "+
					"once with --adopt, which continues at that position; if it is another source, give the job another name", source, n.Sink.Path, was, name)
			}
		}
		switch {
		case first == nil || g.Adopt && from == "":
			first, from = n, at
		case at != from && !g.Adopt:
			return "", permanentf("%v: %s has read %s up to %.100q, but %s up to %.100q: write the missing records in a job that has only one output; or run this one "+
				"once with --adopt, which continues at the position of the first output that has one", source, first.Sink.Path, name, from, n.Sink.Path, at)
		}
	}
	return from, nil
}

// formerName returns the name of the latest source with a position that a job has read into an output, and no longer has. It may be empty.
func formerName(job string, h *storage.History, sources []*plan.Node) string {
	for _, root := range slices.Backward(h.Roots) {
		name, ok := strings.CutPrefix(root.Path, plan.ConnectorRoot)
		if ok && root.Job == job && !slices.ContainsFunc(sources, func(n *plan.Node) bool { return positionName(n) == name }) {
			return name
		}
	}
	return ""
}

// connectorStore holds values in the destination of a connector. It implements runs.Store.
type connectorStore struct{ op *exec.Operator }

// connectorStores returns those of the sinks that the job commits.
func (j *Job) connectorStores() (stores []runs.Store) {
	for _, n := range j.sinks() {
		if n.Connector != nil && n.StoresState() {
			stores = append(stores, connectorStore{j.Program[n.ID]})
		}
	}
	return stores
}

func (s connectorStore) String() string { return s.op.Connector.Name }

func (s connectorStore) Load(ctx context.Context, key string) ([]byte, error) {
	value, err := result(ctx, s.op, func() ([]byte, error) { return s.op.Steps.Load(ctx, key) })
	return value, named(&s.op.Node, err)
}

func (s connectorStore) Swap(ctx context.Context, key string, old, next []byte) error {
	return named(&s.op.Node, call(ctx, s.op, func() error { return s.op.Steps.Swap(ctx, "", nil, key, old, next) }))
}

func (s connectorStore) history(ctx context.Context) (value []byte, h *storage.History, err error) {
	if value, err = s.Load(ctx, stateKey); err == nil {
		h, err = storage.ParseHistory(s.String(), value)
	}
	return value, h, err
}

// maxConflicts is how often a commit is repeated at once because other jobs have changed the history meanwhile.
const maxConflicts = 100

// certain marks the error of a commit after which the history shows that it has not happened, whatever earlier tries have done.
type certain struct{ error }

func (e certain) Unwrap() error { return e.error }

// commitWith commits receipts together with the next history, unless that already has the commit.
func (s connectorSink) commitWith(ctx context.Context, receipts []string) error {
	var refused error
	for range maxConflicts {
		old, h, err := connectorStore{s.op}.history(ctx)
		switch {
		case err != nil || h.Has(s.to.Update):
			return err
		case refused != nil:
			return certain{refused}
		}
		next, err := h.Next(s.id, s.to)
		if err != nil {
			return certain{err}
		}
		switch err := call(ctx, s.op, func() error { return s.op.Steps.Swap(ctx, s.id, receipts, stateKey, old, next) }); {
		case errors.Is(err, exec.ErrConflict):
		case err != nil && fault.ClassOf(err) == fault.Permanent: // perhaps because an overlapping try was faster
			refused = err
		default:
			return err
		}
	}
	return exec.RolledBack(errors.New("other jobs commit there all the time"))
}

func permanentf(format string, args ...any) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf(format, args...))
}
