package steps

import (
	"context"
	"slices"
	"strings"

	"fletch/internal/plan"
	"fletch/storage"
)

// advance finds the range that each source with a position reads, and records it in the graph and in the updates of some sinks. It returns
// the files of the tables, by source. A source that leads to no sink keeps its position.
func (l *lister) advance(ctx context.Context, stages []plan.Stage) (map[int][]plan.FileRange, error) {
	var read, sources []*plan.Node
	for i := range l.graph.Nodes {
		if n := &l.graph.Nodes[i]; slices.ContainsFunc(stages, func(s plan.Stage) bool { return s.Root == i }) {
			if read = append(read, n); n.HasPosition() {
				sources = append(sources, n)
			}
		}
	}
	for i, n := range sources {
		if k := slices.IndexFunc(sources, func(o *plan.Node) bool { return positionName(o) == positionName(n) }); k < i {
			return nil, permanentf("%v and %v both read what is new in %s, and would share a position: read it once, and use the dataset twice", sources[k], n, positionName(n))
		}
		from, err := l.position(ctx, n)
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
	files, err := l.listTables(ctx, read)
	for _, n := range sources {
		name := positionName(n)
		for sink, u := range l.try.Updates {
			u.Roots = append(u.Roots, plan.Root{Job: l.graph.Job, Path: plan.ConnectorRoot + name})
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
func (l *lister) position(ctx context.Context, source *plan.Node) (from string, err error) {
	g, name := l.graph, positionName(source)
	var first *plan.Node
	for _, n := range g.Sinks() {
		if l.try.Updates[n.ID] == nil {
			continue
		}
		at, known := l.histories[n.ID].Positions[name]
		if known {
			err = l.checkOwn(source, n)
		} else {
			at, err = l.adopt(ctx, source, n)
		}
		if err != nil {
			return "", err
		}
		l.adopted = l.adopted || at != "" && ownerOf(l.histories[n.ID], name) != g.Job || first != nil && at != from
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

// checkOwn refuses the position that another job has for a table. With other conditions, that job has skipped the rows that this one wants.
func (l *lister) checkOwn(source, sink *plan.Node) error {
	owner := ownerOf(l.histories[sink.ID], positionName(source))
	if owner == "" || owner == l.graph.Job || !source.ReadsTable() || l.graph.Adopt {
		return nil
	}
	return permanentf("%v: %s has the position of job %s for this table, and can have only one: write to another output; or, if the job was renamed, "+
		"run it once with --adopt", source, sink.Sink.Path, owner)
}

// ownerOf returns the job that has last moved a position, if that is known.
func ownerOf(h *storage.History, name string) string {
	for _, root := range slices.Backward(h.Roots) {
		if root.Path == plan.ConnectorRoot+name {
			return root.Job
		}
	}
	return ""
}

// adopt returns the position for a sink that has none under the source's name. It is empty unless the job may have read the source before,
// under another name, as files or in full. The commit removes the former name, whose outdated position would double records if the job went back to it.
func (l *lister) adopt(ctx context.Context, source, sink *plan.Node) (string, error) {
	h, u, name := l.histories[sink.ID], l.try.Updates[sink.ID], positionName(source)
	former, loaded := l.formerNames(h, u), l.whyLoaded(h, source)
	switch {
	case len(former) == 0 && loaded == "":
		return "", nil
	case !l.graph.Adopt && len(former) == 0:
		return "", permanentf("%v: %s has %s, but no position for %s: if it has all present rows of the table, run the job once with "+
			"--adopt, which reads none of them; if these are other rows, choose another output", source, sink.Sink.Path, loaded, name)
	case !l.graph.Adopt:
		return "", permanentf("%v: %s has a position for %s, which the job no longer reads, and none for %s: if the source was renamed or has moved, run the job "+
			"once with --adopt, which continues at that position; if it is another source, give the job another name", source, sink.Sink.Path, former[0], name)
	}
	identified := false
	if t := (&tableSource{Node: source}); source.ReadsTable() {
		if err := l.listTable(ctx, t, ""); err != nil || len(former) == 0 {
			return t.Snapshot, named(source, err)
		}
		id := t.Snapshot[strings.LastIndexByte(t.Snapshot, ' ')+1:]
		if same := slices.DeleteFunc(slices.Clone(former), func(was string) bool { return !strings.HasSuffix(h.Positions[was], " "+id) }); len(same) > 0 {
			former, identified = same, len(same) == 1
		}
	}
	if !identified && slices.ContainsFunc(l.graph.Nodes, func(n plan.Node) bool {
		return n.HasPosition() && n.ID != source.ID && h.Positions[positionName(&n)] == ""
	}) {
		return "", permanentf("%v: it is unclear which source has been %s: rename or add one source at a time", source, former[0])
	}
	was := former[0]
	shared := slices.ContainsFunc(h.Roots, func(r plan.Root) bool { return r.Path == plan.ConnectorRoot+was && r.Job != l.graph.Job })
	if !shared || source.ReadsTable() && ownerOf(h, was) == l.graph.Job { // jobs may share the position of a connector
		u.Positions = append(u.Positions, plan.Advance{Source: was, From: h.Positions[was]})
	}
	return h.Positions[was], nil
}

// formerNames returns the sources with a position that the job has read into an output and no longer has, the latest first. It leaves out those
// that an update has adopted.
func (l *lister) formerNames(h *storage.History, u *plan.Update) (names []string) {
	for _, root := range slices.Backward(h.Roots) {
		name, ok := strings.CutPrefix(root.Path, plan.ConnectorRoot)
		if ok && root.Job == l.graph.Job && !slices.ContainsFunc(u.Positions, func(a plan.Advance) bool { return a.Source == name }) &&
			!slices.ContainsFunc(l.graph.Nodes, func(n plan.Node) bool { return n.HasPosition() && positionName(&n) == name }) {
			names = append(names, name)
		}
	}
	return names
}

// whyLoaded says why an output without a position may have rows of a table. It is empty if there is no sign of that, or if another output
// has the position.
func (l *lister) whyLoaded(h *storage.History, source *plan.Node) string {
	for sink := range l.try.Updates {
		if o := l.histories[sink]; !source.ReadsTable() || o.Positions[tableName(source)] != "" || len(l.formerNames(o, &plan.Update{})) > 0 {
			return ""
		}
	}
	if len(h.Roots) == 0 && h.HasFiles() {
		return "records"
	}
	for _, root := range slices.Backward(h.Roots) {
		dropped := root.Job == l.graph.Job && !strings.HasPrefix(root.Path, plan.ConnectorRoot) && !storage.ReadsRoot(l.graph, root.Path)
		if dropped || strings.HasPrefix(root.Path, tableName(source)+"/") {
			return "consumed the files in " + root.Path
		}
	}
	return ""
}
