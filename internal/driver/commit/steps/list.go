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

// List lists the sources that lead to a sink, and looks for what earlier runs have left. partitions is the job's setting. The warnings are
// for people.
func (j *Job) List(ctx context.Context, partitions int) (l plan.Listing, warnings []string, err error) {
	for tries := 1; ; tries++ {
		l, warnings, err = j.list(ctx, partitions)
		// The record and the ledgers are read one after another, so a commit in between makes outputs seem to disagree.
		mayBeTorn := tries == 1 && fault.IsStop(err) && len(j.Graph.Sinks()) > 1
		if !mayBeTorn && !errors.Is(err, ledger.ErrOutdated) || tries == maxListings {
			return l, warnings, err
		}
	}
}

// maxListings is how often a job lists while others commit to the ledgers that it reads.
const maxListings = 3

func (j *Job) list(ctx context.Context, partitions int) (l plan.Listing, warnings []string, err error) {
	if warnings, err = runs.KeepTime(ctx, j.Graph, j.ReadOnly); err != nil {
		return l, nil, err
	}
	ls, err := j.newLister()
	if err != nil {
		return l, nil, err
	}
	g, stages := ls.graph, ls.stages
	search, err := ls.load(ctx) // first, because the inputs of a resumed job may depend on its time
	defer func() {
		if err != nil {
			err = ls.withDoubtfulFiles(ctx, err)
			ls.noteFailure(ctx, err)
		}
		err = errors.Join(ls.facts.CompleteRefusal(err), ls.closeLedgers())
	}()
	if err != nil {
		return l, nil, err
	}
	if len(ls.decision.Sinks(g, decide.Compute)) == 0 {
		l = unread(g, stages, search)
		l.Progress, err = ls.complete(ctx)
		return l, append(warnings, ls.decision.Warnings...), err
	}
	if l.Splits, l.Progress, err = ls.inputs(ctx); err != nil {
		return l, nil, err
	}
	l.Found = map[int]plan.Found{}
	warnings = slices.Concat(warnings, ls.decision.Warnings, ls.warnings, pathname.Warnings(g))
	if search != nil && search.Resumes() && !ls.decision.Retries {
		warnings = append(warnings, "this job resumes an earlier run, whose data is from "+decide.Age(g.Submitted, time.Now()))
	}
	for i := range g.Nodes {
		if source := g.Nodes[i].Source; source != nil && source.Found != nil {
			l.Found[i] = *source.Found
		}
	}
	if search == nil {
		return l, warnings, j.planRest(ctx, g, stages, l.Splits)
	}
	if l.Earlier, err = search.Find(ctx, l.Splits, partitions); err != nil {
		return l, nil, err
	}
	return l, warnings, j.planNeeded(ctx, l.Graph(g), stages, plan.Facts{Splits: l.Splits, Partitions: partitions}, search)
}

// unread returns the listing of a job that computes nothing. Its inputs may be gone.
func unread(g *plan.Graph, stages []plan.Stage, search *checkpoint.Search) plan.Listing {
	l := plan.Listing{Splits: map[int][]plan.Split{}}
	for _, s := range stages {
		if g.Nodes[s.Root].Listed() {
			l.Splits[s.Root] = make([]plan.Split, 1)
		}
	}
	if search != nil {
		l.Earlier = search.Skip()
	}
	return l
}

// Stages returns the stages before they are settled. Their roots include the sources that the job reads.
func (j *Job) Stages() ([]plan.Stage, error) {
	stages, err := planner.DefaultRules().Stages(j.Graph)
	return stages, fault.WithClass(fault.Permanent, err)
}

// planRest plans the connectors' sources that have no splits.
func (j *Job) planRest(ctx context.Context, g *plan.Graph, stages []plan.Stage, splits map[int][]plan.Split) (err error) {
	for _, s := range stages {
		if n := &g.Nodes[s.Root]; n.Connector != nil && splits[n.ID] == nil {
			if splits[n.ID], err = j.plan(ctx, n.ID, n.Source.Found); err != nil {
				return err
			}
		}
	}
	return nil
}

// planNeeded is planRest for a job that may be resumed. It leaves a connector alone if checkpoints make it unnecessary.
//
// It predicts the leader's plan with the rules of this build. If the leader needs such a source after all, its tasks report the plan as lost: see
// plan.Split.Recorded. If the leader finds a checkpoint volatile, its orders forbid the use of earlier pieces.
func (j *Job) planNeeded(ctx context.Context, g *plan.Graph, stages []plan.Stage, facts plan.Facts, search *checkpoint.Search) error {
	for _, s := range stages {
		if n := &g.Nodes[s.Root]; n.Connector != nil {
			facts.Splits[n.ID] = search.Sizes(n)
		}
	}
	for rules := planner.DefaultRules(); ; {
		if err := j.planRest(ctx, g, stages, facts.Splits); err != nil {
			return err
		}
		settled, err := rules.Settle(g, stages, facts)
		if err != nil {
			return fault.WithClass(fault.Permanent, err)
		}
		reuse, known := planner.NewReuse(assumeFit(g, settled), settled, "", nil), len(facts.Splits)
		maps.DeleteFunc(facts.Splits, func(source int, splits []plan.Split) bool {
			return g.Nodes[source].Connector != nil && splits[0].Recorded() &&
				slices.ContainsFunc(settled, func(s plan.Stage) bool { return s.Root == source && !reuse.Skipped[s.ID] })
		})
		if len(facts.Splits) == known {
			search.Finish(facts.Splits, reuse.Volatile)
			return nil
		}
	}
}

// assumeFit returns a copy of a graph whose seals fit these stages. The layout of a seal is that of the leader's rules, which may not be this build's.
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
