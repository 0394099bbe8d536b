package steps

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/internal/checkpoint"
	"fletch/internal/commit/runs"
	"fletch/internal/dirstore"
	"fletch/internal/plan"
	"fletch/storage"
)

// lister is the part of the list step that concerns the job's run.
type lister struct {
	*Job
	graph     *plan.Graph // a copy, which gets what is found
	choice    runs.Choice
	histories histories
	try       try
	files     runs.Files
	warnings  []string
	refused   bool // the record does not allow the run
	adopted   bool // --adopt has settled a position, so the user has not asked to skip a gap in a table as well
}

// load finds out what earlier tries have left to do. The search is nil if the job has no checkpoint directory. The caller closes the histories,
// even after an error.
func (l *lister) load(ctx context.Context) (*checkpoint.Search, error) {
	record, err := l.openRecord(ctx)
	if err != nil {
		return nil, err
	}
	if record == nil {
		return l.choose(ctx, nil)
	}
	snapshot, err := record.Read(ctx)
	if err == nil {
		if err := l.checkNotMoved(ctx, record); err != nil {
			return nil, err
		}
	}
	if err == nil && snapshot.Held() {
		// If the submitter has to make another job anyway, only that one watches the leases.
		if _, err := l.choose(ctx, &snapshot); errors.As(err, new(*plan.ResumeError)) || errors.As(err, new(*plan.UnfinishedError)) {
			return nil, err
		}
		snapshot, err = snapshot.Watch(ctx, l.announce)
	}
	if l.unlessOptional(err) != nil {
		return nil, err
	}
	return l.choose(ctx, &snapshot)
}

// choose is load with the record, or nil. It reads the histories after that, because a holder may have committed while it was watched.
func (l *lister) choose(ctx context.Context, record *runs.Snapshot) (_ *checkpoint.Search, err error) {
	if err := l.histories.close(); err != nil {
		return nil, err
	}
	if l.histories, err = l.openHistories(ctx); err != nil {
		return nil, err
	}
	var terms checkpoint.Terms
	if g := l.graph; record != nil {
		outputs := runs.Outputs{
			Runs: map[int][]string{}, Replacers: map[int]string{},
			Has: func(n *plan.Node, id string) (bool, error) { return storage.PublishedBy(ctx, n.Sink.Path, id) },
		}
		for sink, h := range l.histories {
			outputs.Runs[sink], outputs.Replacers[sink] = h.Runs, h.Replacer
		}
		l.choice, err = record.Choose(outputs)
		if l.refused = err != nil && !errors.As(err, new(*plan.UnfinishedError)); err != nil {
			return nil, err
		}
		l.try.Try, l.try.Inherited = l.choice.Try, l.choice.Staged
		terms = checkpoint.Terms{Recorded: true, Fixed: g.Run.ID != "" || g.Run.Finishes || l.choice.Resumes, Reread: g.Run.ID != "" && !g.Run.Resume && !l.choice.Partial}
		if l.choice.Resumes {
			terms.Resumes = l.choice.Run.Submitted
		}
	}
	if l.graph.Checkpoints == nil {
		return nil, nil
	}
	return checkpoint.Load(ctx, l.ID, l.graph, terms)
}

// checkNotMoved returns an error if the default place of the record has changed with the job's outputs, and the old one has an unfinished commit.
func (l *lister) checkNotMoved(ctx context.Context, record *runs.Record) error {
	g := l.graph
	if g.Run.Dir != g.DefaultCheckpoints() {
		return nil
	}
	unfinished := func(store runs.Store) bool {
		found, err := runs.Record{Store: store, Graph: g}.Unfinished(ctx)
		return found && err == nil // the job need not be allowed to read there
	}
	for _, dir := range g.BesideOutputs() {
		if folder, err := dirstore.Open(ctx, dir); err == nil && dir != g.Run.Dir && unfinished(folder) {
			return permanentf("an earlier run has not finished its commit, and has its record beside another output: add --checkpoints %s", folder)
		}
	}
	own, inConnector := record.Store.(connectorStore)
	for _, store := range l.connectorStores() {
		if g.TakesTurns() && (!inConnector || store.(connectorStore).op.ID != own.op.ID) && unfinished(store) {
			return permanentf("an earlier run has not finished its commit, and has its record in %s, which was its first output: "+
				"undo the change of the job's outputs until it has", store)
		}
	}
	return nil
}

// noteFailure records a run with a name whose listing has failed.
func (l *lister) noteFailure(ctx context.Context) {
	if run := l.graph.Run; run == nil || run.ID == "" || run.Finishes || l.refused || l.ReadOnly {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	if record, err := l.openRecord(ctx); err == nil {
		record.Note(ctx, l.try.Try) //nolint:errcheck // the listing's error says more, and the next try can record the run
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

// written returns the sinks for which the job computes records.
func (l *lister) written() []*plan.Node {
	return slices.DeleteFunc(l.graph.Sinks(), func(n *plan.Node) bool {
		return slices.Contains(l.choice.Published, n.ID) || slices.Contains(l.choice.Staged, n.ID)
	})
}

// inputs lists the sources of files, and finds the ranges of the sources with a position.
func (l *lister) inputs(ctx context.Context, stages []plan.Stage) (map[int][]plan.Split, error) {
	g, pinned := l.graph, l.choice.Files
	if g.Run == nil && g.OnlyNew() && (len(g.Sinks()) > 1 || g.HasConnector(plan.Sink)) {
		return nil, permanentf("a job with a position and several outputs, or a connector, needs version 1.9 of fletch and of all masters")
	}
	scope := storage.Scope{Keep: pinned.Keep(g, l.choice.Partial), Partial: l.choice.Partial}
	l.try.Updates, l.try.Bases = map[int]*plan.Update{}, map[int][]byte{}
	for _, n := range l.written() {
		if h := l.histories[n.ID]; h != nil {
			scope.Outputs, l.try.Updates[n.ID] = append(scope.Outputs, h), l.update(n)
		}
	}
	var err error
	if scope.Tables, err = l.advance(ctx, stages); err != nil {
		return nil, err
	}
	splits, err := storage.InputsIn(ctx, g, stages, &scope)
	if err == nil && pinned != nil && (!l.choice.Partial || g.Run.Recompute) && pinned.ForgetIncomplete(g, runs.FilesOf(g, splits)) {
		scope.Keep = pinned.Keep(g, l.choice.Partial)
		splits, err = storage.InputsIn(ctx, g, stages, &scope)
	}
	if err != nil {
		return nil, err
	}
	for sink, u := range l.try.Updates {
		u.Roots, l.try.Bases[sink] = append(u.Roots, scope.Roots...), l.histories[sink].Base()
	}
	if g.KeepsRecord() {
		l.files = runs.FilesOf(g, splits)
		for _, n := range l.written() { // the names of appended parts prove a commit only until the output is compacted
			if n.WritesFiles() && n.Lasts() && n.Appends() && l.try.Updates[n.ID] == nil {
				l.try.Updates[n.ID] = l.update(n)
			}
		}
	}
	return splits, l.checkFiles()
}

// update begins what the commit stores in an output.
func (l *lister) update(n *plan.Node) *plan.Update {
	u := &plan.Update{Run: l.choice.Entry}
	if l.graph.KeepsRecord() {
		u.Commit = l.outputID(n)
	}
	if n.Replaces() {
		u.Replaces, u.Supersedes = n.Sink.CopyOf == "", l.choice.Before[n.ID]
	}
	return u
}

// checkFiles compares what the job reads with what the run's first try has listed.
func (l *lister) checkFiles() error {
	for _, n := range l.choice.Files.Unknown(l.graph) {
		if l.choice.Partial && n.Source.OnlyNew && !n.ReadsTable() { // it is limited to the original files
			continue
		}
		l.warnings = append(l.warnings, fmt.Sprintf("%v reads all that is there now: files that the run's first try has listed are gone, or its patterns or conditions have changed", n))
	}
	changed := l.choice.Files.Changed(l.graph, l.files)
	if changed == nil || !l.choice.Partial {
		return nil
	}
	if !l.graph.Run.Recompute {
		return permanentf("%v: files have changed or are gone since %v published some of its outputs: restore them; or run the job once with --recompute, "+
			"which computes the other outputs from the files that are there, so that they may lack records", changed, l.choice.Run)
	}
	l.warnings = append(l.warnings, fmt.Sprintf("%v: files have changed or are gone, so the outputs that %v has already published keep other records than %s",
		changed, l.choice.Run, pathsOf(l.written())))
	for _, u := range l.try.Updates {
		u.Repairs = true
	}
	return nil
}

// progress returns what the other steps and the planner need.
func (l *lister) progress() (*plan.Progress, error) {
	g, c := l.graph, l.choice
	if g.Run == nil {
		return nil, nil
	}
	replaces := !slices.ContainsFunc(g.Sinks(), func(n *plan.Node) bool { return !n.Replaces() })
	if replaces && len(c.Published)+len(c.Staged) == 0 {
		l.try.Supersedes = c.Before[g.Sinks()[0].ID]
	}
	state, err := json.Marshal(l.try)
	if err != nil {
		return nil, err
	}
	p := &plan.Progress{Published: slices.Concat(c.Published, c.Staged), Staged: c.Totals, State: string(state)}
	if l.files != nil {
		files, err := json.Marshal(l.files)
		if p.Files = string(files); err != nil {
			return nil, err
		}
	}
	switch done := len(c.Published) == len(g.Sinks()); {
	case done && !g.Run.Finishes:
		why := "has already succeeded"
		if replaces {
			why += ", or a later run has replaced its outputs"
		}
		p.Notes = []string{fmt.Sprintf("%v %s: nothing is written", c.Run, why)}
	case !done:
		for _, sink := range c.Published {
			note := g.Nodes[sink].Sink.Path + " is skipped: an earlier try has published it"
			if g.Nodes[sink].Replaces() && c.Entry != "" {
				note += ", or a later run has replaced it"
			}
			p.Notes = append(p.Notes, note)
		}
		for _, sink := range c.Staged {
			p.Notes = append(p.Notes, g.Nodes[sink].Sink.Path+" gets the records that an earlier try has staged")
		}
	}
	return p, nil
}

// warn warns that a job continues an earlier run, because its data is as old as that run. It also warns of commits that stay unfinished.
func (l *lister) warn(search *checkpoint.Search) {
	l.warnings = append(l.warnings, l.choice.Stranded...)
	for _, sink := range l.choice.Overtaken {
		l.warnings = append(l.warnings, fmt.Sprintf("%s stays as it is, because another run has replaced it since %v began", l.graph.Nodes[sink].Sink.Path, l.choice.Run))
	}
	switch c := l.choice; {
	case c.Resumes && len(c.Staged) > 0 && len(l.written()) == 0:
		l.warnings = append(l.warnings, fmt.Sprintf("this job completes the commit of %v, whose data is from %s", c.Run, runs.Age(c.Run.Submitted)))
	case c.Partial && len(l.written()) > 0:
		l.warnings = append(l.warnings, fmt.Sprintf("this job computes %s again for %v, whose data is from %s: if the code or a source has changed since, "+
			"the published outputs keep other records", pathsOf(l.written()), c.Run, runs.Age(c.Run.Submitted)))
	case c.Listed && (len(l.written()) > 0 || c.Run.Name == ""):
		l.warnings = append(l.warnings, fmt.Sprintf("this job resumes %v, whose data is from %s", c.Run, runs.Age(c.Run.Submitted)))
	case search != nil && search.Resumes():
		l.warnings = append(l.warnings, "this job resumes an earlier run, whose data is from "+runs.Age(l.graph.Submitted))
	}
}
