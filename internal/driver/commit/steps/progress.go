package steps

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// commandOf describes the command of a job for a ledger.
func commandOf(g *plan.Graph) ledger.Run {
	r := ledger.Run{Job: g.Job, Args: g.Args, Flags: plan.Flags{}, Submitted: g.Submitted}
	maps.Copy(r.Flags, g.Flags) // nil would mean that they are unknown
	if !g.Exclusive() {
		return r
	}
	keys, clean := runs.SourceKeys(g)
	r.Name, r.Sources = g.Run.ID, shortHash(fmt.Sprint(keys))
	if !slices.Equal(keys, clean) {
		r.CleanSources = shortHash(fmt.Sprint(clean))
	}
	for _, n := range runs.Sinks(g) {
		r.Outputs = append(r.Outputs, runs.OutputKey(g, n))
	}
	slices.Sort(r.Outputs)
	return r
}

func shortHash(text string) string { return fmt.Sprintf("%.6x", sha256.Sum256([]byte(text))) }

// kind returns the kind of the job's entries.
func (l *lister) kind() ledger.Kind {
	switch {
	case l.graph.Copy() != nil:
		return ledger.Copy
	case l.graph.OnlyNew():
		return ledger.Incremental
	}
	return ledger.Full
}

// progress returns what the other steps and the planner need of the decision. positions are those in the tracked
// sinks.
func (l *lister) progress(
	ctx context.Context, positions []*ledger.Position, splits map[int][]plan.Split,
) (_ *plan.Progress, err error) {
	g, d := l.graph, &l.decision
	t := try{Try: d.Try, Updates: d.Updates, Bases: map[int][]byte{}, Supersedes: d.Supersedes}
	p := &plan.Progress{Staged: d.Staged, Notes: d.Notes}
	for _, n := range g.CommitOrder() {
		position := ""
		if i := slices.Index(l.tracked(), n); i >= 0 && len(positions) > 0 {
			t.Bases[n.ID], position = positions[i].Change().Head(), positions[i].Name
		}
		if u := d.Updates[n.ID]; u != nil {
			l.fillUpdate(u, n, position)
		}
		if d.Actions[n.ID] != decide.Compute {
			p.Published = append(p.Published, n.ID)
		}
		if d.Actions[n.ID] == decide.Complete {
			t.Inherited = append(t.Inherited, n.ID)
		}
	}
	if splits != nil && (g.KeepsRecord() || len(d.Updates) > 0) {
		if p.Files, err = l.encodeFiles(positions, splits); err != nil {
			return nil, err
		}
	}
	if p.Earlier, err = l.publishedEarlier(ctx); err != nil {
		return nil, err
	}
	state, err := json.Marshal(t)
	p.State = string(state)
	return p, err
}

// publishedEarlier counts what earlier tries have written to the outputs that the job skips, as far as that is
// recorded.
func (l *lister) publishedEarlier(ctx context.Context) (all []plan.StagedTotals, _ error) {
	g, d := l.graph, &l.decision
	var own *runs.Run
	if i := slices.IndexFunc(l.facts.Runs, func(r *runs.Run) bool { return r.Identity == d.Run }); i >= 0 {
		own = l.facts.Runs[i]
	}
	label := d.Run.Label(g.Job)
	for _, n := range d.Sinks(g, decide.Skip) {
		v, totals := l.facts.Ledgers[n.ID], own.Output(runs.Key(g, n)).Totals(n.ID)
		if g.Run.Finishes || v != nil && n.Replaces() && n.Sink.CopyOf == "" && v.Replacer != label {
			continue
		}
		if v != nil && label != "" {
			if e, err := l.ledgers[n.ID].Latest(ctx, label); err != nil {
				return nil, err
			} else if e != nil {
				totals = plan.StagedTotals{Sink: n.ID, Parts: len(e.Files), Rows: e.Rows, Quarantined: e.Quarantine.Rows}
			}
		}
		all = append(all, totals)
	}
	return all, nil
}

// fillUpdate adds what the listing has found to the update of a sink.
func (l *lister) fillUpdate(u *plan.Update, n *plan.Node, position string) {
	g, d := l.graph, &l.decision
	v := cmp.Or(l.facts.Ledgers[n.ID], &ledger.View{})
	u.Commit = l.outputID(n)
	var ranges []plan.Advance
	for _, s := range l.facts.Sources {
		ranges = append(ranges, plan.Advance{Source: s.Name, From: s.Source.Found.From, To: s.Source.Found.To})
		if d.Ranges[s.ID].Stays[n.ID] {
			continue
		}
		key := d.Ranges[s.ID].Keys[n.ID]
		u.Roots = append(u.Roots, plan.Root{Job: g.Job, Path: plan.ConnectorRoot + key})
		u.Positions = append(u.Positions, plan.Advance{Source: key, From: v.Positions[key], To: s.Source.Found.To})
		if key = manifest.MarkPrefix + key; l.marks[s.ID] != "" {
			u.Positions = append(u.Positions, plan.Advance{Source: key, From: v.Positions[key], To: l.marks[s.ID]})
		}
	}
	for _, dir := range l.facts.Listing.Tracked.Roots {
		u.Roots = append(u.Roots, plan.Root{Job: g.Job, Path: dir})
	}
	p := ledger.Proposal{Entry: l.entry(n), Seen: ledger.Unseen, Retry: d.Retries, Apart: d.Files.Apart}
	p.Position, p.Ranges = position, ranges
	p.Upserts, p.ErasesOthers = decide.Upserts(g, n), g.Adopt
	p.Partitions = n.Sink.ReplacesPartitions
	if u.Run == "" {
		p.Name = ""
	}
	if v.Equivalence != nil {
		for _, a := range d.Accepted {
			v.Equivalence.Accept(a)
		}
		p.Seen, p.Restores = v.Number, v.Restores
	}
	if number, known := l.latestEntries[n.ID]; known {
		p.Seen, p.Plain = number, true
	}
	if p.Tracked && g.OnlyNew() {
		p.Accepts = v.Equivalence.Salts()
	}
	u.Entry = p.Encode()
}

// entry returns the part of a sink's entry that describes the run.
func (l *lister) entry(n *plan.Node) ledger.Entry {
	g, d := l.graph, &l.decision
	e := ledger.Entry{Commit: l.outputID(n), Run: l.facts.Command, Kind: l.kind(), Revisions: l.applied}
	e.Tracked = decide.Tracks(g, n)
	e.Repair = g.Repair()
	e.Agreed = l.facts.Ledgers[n.ID] != nil && e.Repair != plan.Redo && e.Kind != ledger.Copy && !d.Lags
	if e.Repair != "" {
		e.Repaired, e.Redoes = l.facts.Now.UnixNano(), d.Target.Commits(n.ID)
	}
	if e.Repair == plan.Redo {
		e.Listed = d.Target.Listed
	} else if e.Kind == ledger.Incremental {
		e.Listed = l.facts.Now.UnixNano()
	}
	for _, s := range l.facts.Listing.Tracked.Stale {
		if g.Run.Reread {
			e.Keeps = append(e.Keeps, s.Upstream)
		}
	}
	e.Rewrites = slices.ContainsFunc(l.roots, func(source *plan.Node) bool { return rewrites(n, source) })
	if d.Retries { // the job may finish the run of another command
		e.Name, e.Args = d.Run.Name, d.Run.Args
	}
	if l.isPlain() { // nothing compares it, and it could confirm the guess of a password
		e.Args = ""
	}
	e.Submitted = cmp.Or(e.Submitted, l.facts.Now.UnixNano())
	return e
}

func (l *lister) encodeFiles(positions []*ledger.Position, splits map[int][]plan.Split) (_ string, err error) {
	var files runs.Files
	if l.graph.KeepsRecord() {
		files = runs.FilesOf(l.graph, splits, positions)
	}
	if l.facts.Listing.Unlisted {
		return files.Encode(nil)
	}
	encoded, err := ledger.EncodeInputs(append(l.decision.Files.Inputs(), l.facts.Listing.Loaded...))
	if err != nil {
		return "", err
	}
	return files.Encode(encoded)
}

// DropInputs shrinks a listing by the inputs for the ledger, and returns a warning if it had any.
func DropInputs(p *plan.Progress) (warnings []string, _ error) {
	if p.Files == "" {
		return nil, nil
	}
	files, _, err := runs.DecodeFiles(p.Files)
	if err == nil {
		p.Files, err = files.Encode(nil)
	}
	return []string{"the run has too many files for a cluster to record their names, so it can't be redone, and " +
		"moving them stops the job: read fewer at once (--max-new-files)"}, err
}
