package jobinput

import (
	"context"
	"maps"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
)

// A repair reads files that the outputs have consumed. So it lists all, chooses among them by the ledgers' entries, and
// only then opens the chosen ones for their fingerprints.

// listForRepair lists all files. It fingerprints those that no position has, which may have moved.
func (t *trackedFiles) listForRepair(ctx context.Context) error {
	if err := t.listAll(ctx); err != nil {
		return err
	}
	for _, p := range t.positions {
		has, err := p.Has(t.inputs())
		if err != nil {
			return err
		}
		for i := range has {
			t.Files[i].Deferred = t.Files[i].Deferred || has[i]
		}
	}
	return t.fingerprint(ctx)
}

// Upstreams reads the ledgers of the outputs that some files may have been parts of.
func (l *Listing) Upstreams(ctx context.Context, files []string) ([]*ledger.Upstream, error) {
	locations, sources := map[string]string{}, slices.Concat(l.whole, l.tracked.sources)
	for _, name := range files {
		for _, dir := range ledger.OutputsOf(name) {
			if location, ok := locate(dir, sources); ok {
				locations[dir] = location
			}
		}
	}
	return listing.Each(slices.Sorted(maps.Keys(locations)), listing.MaxListings, func(dir string) (*ledger.Upstream, error) {
		upstream, err := upstreamLedger(ctx, dir, locations[dir])
		if err != nil {
			return nil, err
		}
		return upstream.Upstream(ctx)
	})
}

// Narrow drops the tracked files that a repair does not record, and gathers the evidence about the others. recorded is
// by name.
func (l *Listing) Narrow(ctx context.Context, recorded map[string]ledger.Input) error {
	t := &l.tracked
	if len(t.sources) == 0 {
		return nil
	}
	files, listed := t.Files, t.listed
	t.Files, t.listed = nil, nil
	clear(t.byKey)
	for i, f := range files {
		if _, ok := recorded[f.Name]; ok {
			f.Deferred = false
			t.byKey[f.Entry().Key()] = len(t.Files)
			t.Files = append(t.Files, f)
			t.listed = append(t.listed, listed[i])
		}
	}
	if err := t.gather(ctx); err != nil {
		return err
	}
	rebuilds := t.scope.Repair == plan.Rebuild
	for i := 0; rebuilds && i < len(t.positions); i++ {
		if err := t.restart(ctx, t.positions[i]); err != nil {
			return err
		}
	}
	return t.markUpstreams(ctx, rebuilds)
}

// restart makes a position begin a new index. That needs the marks of the copies which the old one has consumed.
func (t *trackedFiles) restart(ctx context.Context, p *ledger.Position) error {
	empty := *p
	empty.Index, empty.CopiedMarks = new(consumed.List), nil
	err := t.trace(ctx, &empty, make([]ledger.Evidence, len(t.Files)))
	p.Extends, p.CopiedMarks = false, empty.CopiedMarks
	return err
}
