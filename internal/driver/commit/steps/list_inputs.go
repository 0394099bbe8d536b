package steps

import (
	"cmp"
	"context"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// nameSources finds the names under which outputs know the sources with a position.
func (l *lister) nameSources(context.Context) (err error) {
	g, f := l.graph, &l.facts
	f.Sources, f.Declared = nil, nil
	f.Reloaded = nil
	for _, n := range l.roots {
		if isTableOrConnector(n) && !g.OnlyNew() && !n.Source.Rereads {
			f.Reloaded = append(f.Reloaded, sourceName(n))
		}
	}
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.HasPosition() {
			if f.Declared = append(f.Declared, sourceName(n)); slices.Contains(l.roots, n) {
				f.Sources = append(f.Sources, decide.Source{Node: n, Name: sourceName(n)})
			}
		}
	}
	f.Roots, err = listing.Roots(g)
	return err
}

func isTableOrConnector(n *plan.Node) bool {
	return n.Source != nil && (n.Connector != nil || n.ReadsTable())
}

func sourceName(n *plan.Node) string {
	if n.Connector != nil {
		return n.Connector.Name
	}
	return tableName(n)
}

// findLatest finds the present positions that --adopt may need.
func (l *lister) findLatest(ctx context.Context) (err error) {
	for i := 0; l.graph.Adopt && i < len(l.facts.Sources); i++ {
		s, unknown, lost := &l.facts.Sources[i], false, false
		for _, v := range l.facts.Ledgers {
			unknown, lost = unknown || v.Positions[s.Name] == "", lost || v.Lost || v.Unrecorded || len(v.Loads) > 0
		}
		if t := (&tableSource{Node: s.Node}); s.ReadsTable() && unknown {
			err = l.listTable(ctx, t, "")
			s.Latest = t.Snapshot
		} else if !s.ReadsTable() && lost {
			s.Latest, err = l.advanceToEnd(ctx, s.Node)
		}
		if err != nil {
			return named(s.Node, err)
		}
	}
	return nil
}

func (l *lister) advance(ctx context.Context, source *plan.Node, from string) (string, error) {
	op := l.Program[source.ID]
	return result(ctx, op, func() (string, error) { return op.Steps.Advance(ctx, from) })
}

// maxAdvances ends the search for the end of a source that grows all the time.
const maxAdvances = 10_000

// advanceToEnd returns the present position of a connector, which may advance in steps.
func (l *lister) advanceToEnd(ctx context.Context, source *plan.Node) (at string, _ error) {
	for range maxAdvances {
		next, err := l.advance(ctx, source, at)
		if err != nil || next == at {
			return at, err
		}
		at = next
	}
	return "", fault.Permanentf("the job can't find the end of the source: pause its writers for this run")
}

// inputs lists the sources, decides what the job reads of them, and records that in the graph.
func (l *lister) inputs(ctx context.Context) (map[int][]plan.Split, *plan.Progress, error) {
	choose := l.chooseInputs
	if l.graph.Repair() != "" {
		choose = l.chooseRepairInputs
	}
	files, err := choose(ctx)
	if err != nil {
		return nil, nil, err
	}
	splits, err := files.Split(ctx, l.decision.Files, l.tableFiles)
	if err != nil {
		return nil, nil, err
	}
	progress, err := l.progress(ctx, files.Positions(), splits)
	return splits, progress, err
}

func (l *lister) chooseInputs(ctx context.Context) (*jobinput.Listing, error) {
	err := l.listRanges(ctx)
	if fault.IsStop(err) && len(l.decision.Stops) > 0 {
		err = newfiles.Stop(append(l.decision.Stops, err)...)
	}
	if err != nil {
		return nil, err
	}
	files, err := l.listFiles(ctx)
	if err != nil {
		return nil, err
	}
	if l.decision.Pinned != nil {
		originals, err := files.SplitOriginals(ctx)
		if err != nil {
			return nil, err
		}
		l.facts.Listing.Originals = runs.FilesOf(l.graph, originals, files.Positions())
		l.facts.Listing.Late = files.Late()
	}
	if l.decision, err = decide.Decide(l.facts); fault.IsStop(err) {
		// A flag applies to a whole backlog, so a stop also names the files that are beyond the run's limit.
		if err := files.ExamineDeferred(ctx); err != nil {
			return nil, err
		}
		l.facts.Listing.Tracked = files.Tracked()
		l.decision, err = decide.Decide(l.facts)
	}
	if err == nil && l.decision.Pinned != nil {
		files.OmitLate()
		l.listLoaded(files)
	}
	return files, err
}

// listRanges finds the ends of the ranges, and the files of the tables.
func (l *lister) listRanges(ctx context.Context) (err error) {
	for _, s := range l.facts.Sources {
		r := l.decision.Ranges[s.ID]
		if !r.Pinned && s.Connector != nil {
			if l.graph.Repair() == plan.Rebuild {
				r.To, err = l.advanceToEnd(ctx, s.Node)
			} else {
				r.To, err = l.advance(ctx, s.Node, r.From)
			}
			if err != nil {
				return named(s.Node, err)
			}
		}
		setFound(s.Node, plan.Found{From: r.From, To: r.To})
	}
	return l.listTables(ctx)
}

func setFound(n *plan.Node, found plan.Found) {
	n.Source = new(*n.Source) // the original belongs to the job
	n.Source.Found = &found
}

// tracked returns the sinks with whose positions the job's files are compared.
func (l *lister) tracked() []*plan.Node {
	return slices.DeleteFunc(l.decision.Sinks(l.graph, decide.Compute), func(n *plan.Node) bool {
		return !decide.Tracks(l.graph, n)
	})
}

func (l *lister) listFiles(ctx context.Context) (*jobinput.Listing, error) {
	g, d := l.graph, &l.decision
	scope := jobinput.Scope{
		Request:    newfiles.RequestOf(g),
		Run:        l.facts.Command,
		Roots:      l.facts.Roots,
		IsOriginal: d.Pinned.IsOriginal(g, d.Partial),
		HasRecords: l.hasRecords,
		Repair:     g.Repair(),
	}
	scope.Partial = d.Partial
	for _, n := range l.tracked() {
		scope.Add(l.ledgers[n.ID], newfiles.Output{View: l.facts.Ledgers[n.ID], Upserts: !n.Appends()})
	}
	files, err := jobinput.List(ctx, g, l.stages, scope)
	if err != nil {
		return nil, err
	}
	l.facts.Listing = &decide.Listing{Tracked: files.Tracked()}
	l.listLoaded(files)
	return files, nil
}

// withDoubtfulFiles completes a stop for a table or a connector that has come before the files were listed. The flag
// that answers it would apply to doubtful files too.
func (l *lister) withDoubtfulFiles(ctx context.Context, err error) error {
	isUnlisted := l.facts.Listing == nil && len(l.facts.Roots) > 0
	if !fault.IsStop(err) || !isUnlisted || !l.decision.Admitted {
		return err
	}
	files, failed := l.listFiles(ctx)
	if failed == nil && len(files.Tracked().Outputs) > 0 {
		_, failed = newfiles.Choose(files.Tracked(), newfiles.RequestOf(l.graph))
	}
	if !fault.IsStop(failed) {
		return err
	}
	return newfiles.Stop(err, failed)
}

// listLoaded finds the inputs that the entries record without tracking them.
func (l *lister) listLoaded(files *jobinput.Listing) {
	listing := l.facts.Listing
	if l.isPlain() && l.kind() != ledger.Copy && files.CountLoaded() > ledger.MaxPlainInputs {
		listing.Unlisted = true
		return
	}
	listing.Loaded = files.Loaded()
	for _, n := range l.roots {
		if isTableOrConnector(n) && !n.HasPosition() {
			snapshot := cmp.Or(n.Source.Found, &plan.Found{}).To
			listing.Loaded = append(listing.Loaded, ledger.Input{Name: sourceName(n), Version: snapshot, Use: ledger.Loaded})
		}
	}
}
