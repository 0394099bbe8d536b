package steps

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
	"fletch/internal/driver/commit/checkpoint"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/runs"
)

// List lists the sources that lead to a sink, and looks for what earlier runs have left. partitions is the job's
// setting. The warnings are for people.
func (j *Job) List(ctx context.Context, partitions int) (l plan.Listing, warnings []string, err error) {
	for tries := 1; ; tries++ {
		l, warnings, err = j.list(ctx, partitions)
		// The record and the ledgers are read one after another, so a commit in between makes outputs seem to disagree.
		// A file that is moved during the listing seems gone to a repair.
		mayBeTorn := tries == 1 && fault.IsStop(err) && (len(j.Graph.Sinks()) > 1 || j.Graph.Repair() != "")
		if !mayBeTorn && !errors.Is(err, ledger.ErrOutdated) || tries == maxListings {
			return l, warnings, err
		}
	}
}

// maxListings is how often a job lists while others commit to the ledgers that it reads.
const maxListings = 3

func (j *Job) list(ctx context.Context, partitions int) (listing plan.Listing, warnings []string, err error) {
	if warnings, err = runs.KeepTime(ctx, j.Graph, j.ReadOnly); err != nil {
		return listing, nil, err
	}
	l, err := j.newLister()
	if err != nil {
		return listing, nil, err
	}
	search, err := l.load(ctx) // first, because the inputs of a resumed job may depend on its time
	if err == nil && len(l.decision.Sinks(l.graph, decide.Compute)) == 0 {
		listing, err = l.listNothing(ctx, search)
	} else if err == nil {
		listing, err = l.listSources(ctx, search, partitions)
	}
	if err != nil {
		err = l.withDoubtfulFiles(ctx, err)
		l.noteFailure(ctx, err)
	}
	warnings = slices.Concat(warnings, l.decision.Warnings, l.warnings)
	return listing, warnings, errors.Join(l.facts.CompleteRefusal(err), l.closeLedgers())
}

func (l *lister) listSources(ctx context.Context, search *checkpoint.Search, partitions int) (_ plan.Listing, err error) {
	g, listing := l.graph, plan.Listing{Found: map[int]plan.Found{}}
	if listing.Splits, listing.Progress, err = l.inputs(ctx); err != nil {
		return listing, err
	}
	l.warnings = append(l.warnings, pathname.Warnings(g)...)
	for i := range g.Nodes {
		if source := g.Nodes[i].Source; source != nil && source.Found != nil {
			listing.Found[i] = *source.Found
		}
	}
	if search == nil {
		return listing, l.planRest(ctx, listing.Splits)
	}
	if search.Resumes() && !l.decision.Retries {
		age := decide.Age(g.Submitted, time.Now())
		l.warnings = append(l.warnings, "this job resumes an earlier run, whose data is from "+age)
	}
	if listing.Earlier, err = search.Find(ctx, listing.Splits, partitions); err != nil {
		return listing, err
	}
	return listing, l.planNeeded(ctx, listing.Graph(g), plan.Facts{Splits: listing.Splits, Partitions: partitions}, search)
}

// listNothing returns the listing of a job that computes nothing. Its inputs may be gone.
func (l *lister) listNothing(ctx context.Context, search *checkpoint.Search) (listing plan.Listing, err error) {
	listing.Splits = map[int][]plan.Split{}
	for _, n := range l.roots {
		if n.Listed() {
			listing.Splits[n.ID] = make([]plan.Split, 1)
		}
	}
	if search != nil {
		listing.Earlier = search.Skip()
	}
	if l.graph.Repair() != "" { // it is computed again after its commit if its files have changed
		if _, err = l.listPresent(ctx); err == nil {
			l.decision, err = decide.Decide(l.facts)
		} else if fault.ClassOf(err) == fault.Permanent {
			err = nil
		}
	}
	if err == nil {
		listing.Progress, err = l.progress(ctx, nil, nil)
	}
	return listing, err
}

// Stages returns the stages before they are settled. Their roots include the sources that the job reads.
func (j *Job) Stages() ([]plan.Stage, error) {
	stages, err := planner.DefaultRules().Stages(j.Graph)
	return stages, fault.WithClass(fault.Permanent, err)
}

// planRest plans the connectors' sources that have no splits.
func (l *lister) planRest(ctx context.Context, splits map[int][]plan.Split) (err error) {
	for _, n := range l.roots {
		if n.Connector != nil && splits[n.ID] == nil {
			if splits[n.ID], err = l.plan(ctx, n.ID, n.Source.Found); err != nil {
				return err
			}
		}
	}
	return nil
}

// planNeeded is planRest for a job that may be resumed. It leaves a connector alone if checkpoints make it unnecessary.
//
// It predicts the leader's plan with the rules of this build. If the leader needs such a source after all, its tasks
// report the plan as lost: see plan.Split.Recorded. If the leader finds a checkpoint volatile, its orders forbid the
// use of earlier pieces.
func (l *lister) planNeeded(ctx context.Context, g *plan.Graph, facts plan.Facts, search *checkpoint.Search) error {
	for _, n := range l.roots {
		if n.Connector != nil {
			facts.Splits[n.ID] = search.Sizes(n)
		}
	}
	for rules := planner.DefaultRules(); ; {
		if err := l.planRest(ctx, facts.Splits); err != nil {
			return err
		}
		settled, err := rules.Settle(g, l.stages, facts)
		if err != nil {
			return fault.WithClass(fault.Permanent, err)
		}
		reuse, known := planner.NewReuse(assumeFit(g, settled), settled, "", nil), len(facts.Splits)
		maps.DeleteFunc(facts.Splits, func(source int, splits []plan.Split) bool {
			reads := func(s plan.Stage) bool { return s.Root == source && !reuse.Skipped[s.ID] }
			return g.Nodes[source].Connector != nil && splits[0].Recorded() && slices.ContainsFunc(settled, reads)
		})
		if len(facts.Splits) == known {
			search.Finish(facts.Splits, reuse.Volatile)
			return nil
		}
	}
}

// assumeFit returns a copy of a graph whose seals fit these stages. The layout of a seal is that of the leader's rules,
// which may not be this build's.
func assumeFit(g *plan.Graph, stages []plan.Stage) *plan.Graph {
	out, earlier, reuse := *g, *g.Earlier, planner.NewReuse(g, stages, "", nil)
	out.Earlier, earlier.Stored = &earlier, slices.Clone(earlier.Stored)
	for _, s := range stages {
		if stored := out.StoredOf(s.Root); s.Seals && stored != nil && stored.Seal != nil {
			stored.Seal = &plan.Seal{Layout: reuse.Layout(s.Root), Origin: stored.Seal.Origin, Quarantine: stored.Seal.Quarantine}
		}
	}
	return &out
}

// CheckEarlierRuns returns the error of List, if any, that makes the submitter try again in another way: see package
// rerun.
func (j *Job) CheckEarlierRuns(ctx context.Context) error {
	_, err := runs.KeepTime(ctx, j.Graph, j.ReadOnly) // the listing repeats its warnings
	if err != nil || j.Graph.Checkpoints == nil && !j.Graph.KeepsRecord() {
		return err
	}
	l, err := j.newLister()
	if err == nil {
		_, err = l.load(ctx)
	}
	return errors.Join(err, l.closeLedgers())
}
