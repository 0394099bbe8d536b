package steps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/checkpoint"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// lister gathers the facts for the decision of a job.
type lister struct {
	*Job
	graph  *plan.Graph // a copy, which gets what is found
	stages []plan.Stage
	// roots are the nodes at which stages begin. A source that leads to no sink is not among them, and keeps its
	// position.
	roots         []*plan.Node
	ledgers       map[int]*ledger.Ledger // by sink; a job with neither a name nor a position reads none
	latestEntries map[int]int64          // by sink: see noteLatestEntry
	facts         decide.Facts
	decision      decide.Decision

	marks      map[int]string           // of tables, by source: see exec.TableListing
	tableFiles map[int][]plan.FileRange // likewise
	applied    []string                 // likewise
	warnings   []string                 // besides the decision's
	gone       []string                 // the pinned snapshots of tables that can't be read any more
}

// newLister returns a lister whose ledgers the caller closes.
func (j *Job) newLister() (_ *lister, err error) {
	g := *j.Graph
	g.Nodes = slices.Clone(g.Nodes)
	l := &lister{Job: j, graph: &g, facts: decide.Facts{Graph: &g, Command: commandOf(&g)}}
	l.stages, err = j.Stages()
	for i := range g.Nodes {
		if slices.ContainsFunc(l.stages, func(s plan.Stage) bool { return s.Root == i }) {
			l.roots = append(l.roots, &g.Nodes[i])
		}
	}
	return l, err
}

// load decides what earlier tries have left to do. The search is nil if the job has no checkpoint directory.
func (l *lister) load(ctx context.Context) (*checkpoint.Search, error) {
	record, err := l.readRecord(ctx)
	if record != nil && err == nil {
		if err := cmp.Or(record.CheckUnused(), l.checkNotMoved(ctx, record.Store)); err != nil {
			return nil, err
		}
		if len(record.Dead) > 0 { // if the submitter has to make another job anyway, only that one watches the leases
			_, err := l.decideRun(ctx, record)
			if errors.As(err, new(*plan.ResumeError)) || errors.As(err, new(*plan.UnfinishedError)) {
				return nil, err
			}
		}
		err = record.Watch(ctx, l.announce)
	}
	if l.unlessOptional(err) != nil {
		return nil, err
	}
	return l.decideRun(ctx, record)
}

// decideRun is load with the record, or nil. It asks the outputs after that, because a holder may have committed while
// it was watched.
func (l *lister) decideRun(ctx context.Context, record *runs.Snapshot) (_ *checkpoint.Search, err error) {
	if record != nil {
		l.facts.Record, l.facts.Runs, l.facts.Dead = record.String(), record.Runs, record.Dead
	}
	gathers := []func(context.Context) error{
		l.nameSources, l.viewLedgers, l.compareLedgers, l.readHistories, l.findCommits, l.findLatest,
	}
	for _, gather := range gathers {
		if err := gather(ctx); err != nil {
			return nil, err
		}
	}
	l.facts.Now = time.Now()
	l.decision, err = decide.Decide(l.facts)
	if err != nil || l.graph.Checkpoints == nil {
		return nil, err
	}
	var terms checkpoint.Terms
	if d, run := &l.decision, l.graph.Run; record != nil {
		terms.Fixed = run.ID != "" || run.Finishes || d.Retries
		terms.Reread = run.ID != "" && !run.Resume && !d.Partial
		if d.Retries {
			terms.Resumes = d.Run.Submitted
		}
	}
	return checkpoint.Load(ctx, l.ID, l.graph, terms)
}

func (l *lister) viewLedgers(ctx context.Context) error {
	if err := l.closeLedgers(); err != nil {
		return err
	}
	g, f := l.graph, &l.facts
	roots := slices.Clone(f.Roots)
	for _, s := range f.Sources {
		roots = append(roots, plan.Root{Job: g.Job, Path: plan.ConnectorRoot + s.Name})
	}
	l.latestEntries = map[int]int64{}
	f.Ledgers, f.KeepsState = map[int]*ledger.View{}, map[int]bool{}
	for _, n := range g.Sinks() {
		var err error
		if f.KeepsState[n.ID], err = l.keepsState(ctx, n); err != nil {
			return err
		}
		if l.isPlain() || !n.StoresState() {
			if err := l.noteLatestEntry(ctx, n); err != nil {
				return err
			}
			continue
		}
		stored, err := l.openLedger(ctx, n)
		if err != nil {
			return err
		}
		l.ledgers[n.ID] = stored
		scope := ledger.Scope{Tracked: decide.Tracks(g, n), Roots: roots, LoadsTables: len(f.Reloaded) > 0}
		scope.Replaces = n.Replaces()
		if f.Ledgers[n.ID], err = stored.View(ctx, f.Command, scope); err != nil {
			return err
		}
	}
	return nil
}

func (l *lister) closeLedgers() (err error) {
	for _, stored := range l.ledgers {
		err = errors.Join(err, stored.Close())
	}
	l.ledgers = map[int]*ledger.Ledger{}
	return err
}

// isPlain reports whether the job has neither a name nor a position.
func (j *Job) isPlain() bool { return !j.Graph.OnlyNew() && !j.Graph.Exclusive() }

// noteLatestEntry lets the commit of a plain job see what has happened since the listing, if it overwrites rows. A
// directory that is replaced as a whole has its own check.
func (l *lister) noteLatestEntry(ctx context.Context, n *plan.Node) error {
	overwrites := n.Replaces() && !n.WritesFiles() || n.ReplacesPartitions()
	if !overwrites || !l.facts.KeepsState[n.ID] {
		return nil
	}
	return l.withLedger(ctx, n, func(stored *ledger.Ledger) error {
		l.latestEntries[n.ID] = stored.Number()
		return nil
	})
}

// keepsState reports whether a commit to a sink gets an entry. A plain job gives a database no state, and need not be
// allowed to read it.
func (l *lister) keepsState(ctx context.Context, n *plan.Node) (bool, error) {
	if !l.isPlain() || !n.StoresState() || n.WritesFiles() || n.WritesTable() {
		return n.StoresState(), nil
	}
	if l.Program == nil {
		return false, named(n, fault.Permanentf("only the job's own program can read the state of its output"))
	}
	value, err := connectorStore{l.operator(n)}.Load(ctx, stateKey)
	if err != nil && fault.ClassOf(err) == fault.Permanent {
		return false, nil
	}
	return len(value) > 0, err
}

// compareLedgers finds the runs that an output lacks. One that each run makes or replaces has no earlier runs to lack.
func (l *lister) compareLedgers(ctx context.Context) error {
	sinks := slices.Sorted(maps.Keys(l.ledgers))
	for _, sink := range sinks {
		n, v := &l.graph.Nodes[sink], l.facts.Ledgers[sink]
		if l.graph.Repair() != "" || n.Replaces() || n.Creates() {
			continue
		}
		key := runs.OutputKey(l.graph, n)
		for _, other := range sinks {
			if other == sink {
				continue
			}
			otherKey := runs.OutputKey(l.graph, &l.graph.Nodes[other])
			lacks, err := l.ledgers[sink].Lacks(ctx, l.facts.Command, l.kind(), key, l.ledgers[other], otherKey)
			if err != nil {
				return err
			}
			v.Lacks = append(v.Lacks, lacks...)
		}
	}
	return nil
}

// findCommits asks the directories and the tables about the decided outputs of runs without a name.
func (l *lister) findCommits(ctx context.Context) (err error) {
	f, sinks := &l.facts, runs.Sinks(l.graph)
	f.Committed, f.Erased = map[string]bool{}, map[string]bool{}
	for _, run := range f.Runs {
		for _, o := range run.Outputs {
			switch n := sinks[o.Key]; {
			case run.Name != "", o.State == runs.Begun, n == nil:
			case n.WritesFiles():
				f.Committed[o.ID], err = publish.PublishedBy(ctx, n.Sink.Path, o.ID)
			case (n.WritesTable() || o.HasEntry) && (o.State == runs.Published || o.State == runs.Committing) && !run.Incremental:
				f.Erased[o.ID], err = l.isErased(ctx, n, o)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// isErased reports whether a table was removed since a commit, or restored to before it.
func (l *lister) isErased(ctx context.Context, n *plan.Node, o runs.Output) (bool, error) {
	stored, err := l.openLedger(ctx, n)
	if err != nil {
		return false, err
	}
	defer stored.Close()
	v, err := stored.View(ctx, l.facts.Command, ledger.Scope{})
	if err != nil {
		return false, err
	}
	isNew := v.Number == 0 && !v.Foreign && !v.Lost
	lacksEntry := o.HasEntry && !v.Lost && !v.ForgetsCommits() && !slices.Contains(v.Commits, o.ID)
	return isNew && o.State == runs.Published || lacksEntry || v.Undone[o.ID], nil
}

// checkNotMoved returns an error if the default place of the record has changed with the job's outputs, and the old one
// has an unfinished commit.
func (l *lister) checkNotMoved(ctx context.Context, present runs.Store) error {
	g := l.graph
	if g.Run.Dir != g.DefaultCheckpoints() {
		return nil
	}
	unfinished := func(store runs.Store) bool {
		other, _ := runs.Record{Store: store, Graph: g}.Read(ctx) //nolint:errcheck // the job need not be allowed to
		return slices.ContainsFunc(other.Runs, func(r *runs.Run) bool { return r.PendingIn(runs.Sinks(g)) })
	}
	for _, dir := range g.BesideOutputs() {
		if folder, err := provider.FolderAt(ctx, dir); err == nil && dir != g.Run.Dir && unfinished(folder) {
			return fault.Stopf("an earlier run has not finished its commit, and has its record beside another output: "+
				"add --checkpoints %s", folder)
		}
	}
	own, inConnector := present.(connectorStore)
	for _, store := range l.connectorStores() {
		if g.Exclusive() && (!inConnector || store.(connectorStore).op.ID != own.op.ID) && unfinished(store) {
			return fault.Stopf("an earlier run has not finished its commit, and has its record in %s, which was its "+
				"first output: undo the change of the job's outputs until it has", store)
		}
	}
	return nil
}

// noteFailure records a run with a name whose listing has failed, so that a retry has its time, and its place before
// later runs. A stop leaves that only if rows depend on it: later runs read the input of an incremental one, unless its
// time chooses that input.
func (l *lister) noteFailure(ctx context.Context, err error) {
	run := l.graph.Run
	isNamedTry := run.ID != "" && !run.Finishes && l.graph.Repair() == "" && !l.ReadOnly
	isRefused := !l.decision.Admitted && (fault.IsStop(err) || errors.As(err, new(*plan.BusyError)))
	mayStop := fault.IsStop(err) || errors.As(err, new(*plan.UnfinishedError))
	needsTime := l.UsesTime || !l.graph.OnlyNew()
	if !isNamedTry || isRefused || mayStop && !needsTime {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if record, err := l.openRecord(ctx); err == nil {
		record.Note(ctx, l.decision.Try) //nolint:errcheck // the next try can record the run
	}
}

// announceAfter is how long a lease is watched before the user is told.
const announceAfter = time.Second

// announce says that the job waits for the lease of another one, unless stop is called soon.
func (j *Job) announce(holder string) (stop func() bool) {
	return time.AfterFunc(announceAfter, func() {
		if j.Waiting != nil {
			j.Waiting(fmt.Sprintf("to see whether job %s is still running, or its lease expires", holder))
		}
	}).Stop
}
