package steps

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/driver/commit/decide"
	"fletch/internal/driver/commit/repair"
)

func (l *lister) readHistories(ctx context.Context) (err error) {
	if l.graph.Repair() == "" {
		return nil
	}
	l.facts.Histories = map[int]*ledger.History{}
	for _, sink := range slices.Sorted(maps.Keys(l.ledgers)) {
		if l.facts.Histories[sink], err = l.ledgers[sink].History(ctx); err != nil {
			return err
		}
	}
	return nil
}

// chooseRepairInputs takes the place of chooseInputs in a redo or a rebuild.
func (l *lister) chooseRepairInputs(ctx context.Context) (*jobinput.Listing, error) {
	target := l.decision.Target
	var stops []error // --adopt may answer several at once
	for _, o := range target.Outputs {
		err := l.unlessOutdated(ctx, o.Node, o.View.Commits, l.checkRemoval(ctx, o.Node, target.Removal(o)))
		if fault.IsStop(err) {
			stops = append(stops, err)
		} else if err != nil {
			return nil, err
		}
	}
	files, err := l.decideRepair(ctx)
	if fault.IsStop(err) {
		stops = append(stops, err)
	}
	switch {
	case len(stops) > 1:
		return nil, newfiles.Stop(stops...)
	case len(stops) == 1:
		return nil, stops[0]
	case err != nil:
		return nil, err
	}
	return files, l.narrow(ctx, files)
}

// decideRepair lists the sources, and decides what the repair reads.
func (l *lister) decideRepair(ctx context.Context) (*jobinput.Listing, error) {
	if err := l.listRanges(ctx); err != nil {
		return nil, err
	}
	files, err := l.listPresent(ctx)
	if err == nil {
		l.facts.Listing.Present.Upstreams, err = files.Upstreams(ctx, l.decision.Target.Inputs())
	}
	if err != nil {
		return nil, err
	}
	if l.decision, err = decide.Decide(l.facts); err != nil || l.graph.Adopt { // which gives up what seems to be gone
		err = cmp.Or(l.checkUpstreamsUnchanged(ctx), err)
	}
	return files, err
}

// checkUpstreamsUnchanged returns ledger.ErrOutdated if a job upstream has committed since the listing. Its ledger,
// which is read afterwards, then has parts that seem to be gone.
func (l *lister) checkUpstreamsUnchanged(ctx context.Context) error {
	before := l.facts.Listing
	if len(before.Present.Upstreams) == 0 {
		return nil
	}
	defer func() { l.facts.Listing = before }()
	if _, err := l.listPresent(ctx); err != nil {
		return err
	}
	for _, u := range before.Present.Upstreams {
		if !slices.Equal(before.Present.PartsOf(u), l.facts.Listing.Present.PartsOf(u)) {
			return fmt.Errorf("%s: %w", u.Name, ledger.ErrOutdated)
		}
	}
	return nil
}

// listPresent lists all files, including the consumed ones.
func (l *lister) listPresent(ctx context.Context) (*jobinput.Listing, error) {
	files, err := l.listFiles(ctx)
	if err != nil {
		return nil, err
	}
	listing := l.facts.Listing
	present := repair.Listing{Roots: l.facts.Roots, Known: map[int][]bool{}, Damage: map[int]error{}}
	present.Loaded = slices.Clone(listing.Loaded)
	for _, s := range l.facts.Sources {
		present.Loaded = append(present.Loaded, ledger.Input{Name: s.Name})
	}
	for _, f := range listing.Tracked.Files {
		present.Tracked = append(present.Tracked, f.Input)
	}
	for i, p := range files.Positions() {
		sink := l.tracked()[i].ID
		present.Damage[sink] = p.Damage
		if present.Known[sink], err = p.Has(present.Tracked); err != nil {
			return nil, err
		}
	}
	listing.Present = present
	return files, nil
}

// narrow reduces the listing to the repair's choice, and completes the decision with the fingerprints of these files.
func (l *lister) narrow(ctx context.Context, files *jobinput.Listing) error {
	d, listing := &l.decision, l.facts.Listing
	if err := files.Narrow(ctx, d.Choice.Recorded); err != nil {
		return err
	}
	listing.Tracked = files.Tracked()
	d.Files.Recorded = map[int]ledger.Input{}
	for i, f := range listing.Tracked.Files {
		f.Use, f.Was = d.Choice.Recorded[f.Name].Use, d.Choice.Recorded[f.Name].Was
		d.Files.Recorded[i] = f.Input
	}
	return d.Target.CheckNew(listing.Tracked.Files, l.tracked(), d.Choice)
}
