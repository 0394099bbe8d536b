package jobinput

import (
	"context"
	"maps"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
)

// A repair reads files that the outputs have consumed. So it lists all, chooses among them by the ledgers' entries, and
// only then opens the chosen ones for their fingerprints.

func (n *newFiles) listConsumed(ctx context.Context) error {
	if len(n.sources) == 0 {
		return nil
	}
	if err := n.openPositions(); err != nil {
		return err
	}
	return n.listAll(ctx)
}

// All returns the files of the sources of new files, and those of each other source. Call it before Narrow.
func (l *Listing) All() (followed []ledger.Input, loaded [][]ledger.Input) {
	for i := range l.newOnes.Files {
		followed = append(followed, l.newOnes.Files[i].Input)
	}
	loaded = make([][]ledger.Input, len(l.whole))
	for k, s := range l.whole {
		for i := range s.Files {
			loaded[k] = append(loaded[k], s.Files[i].Input())
		}
	}
	return followed, loaded
}

// Upstreams reads the ledgers of the outputs that some files may have been parts of.
func (l *Listing) Upstreams(ctx context.Context, files []string) ([]*ledger.Upstream, error) {
	locations, sources := map[string]string{}, slices.Concat(l.whole, l.newOnes.sources)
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

// Narrow drops the files that a repair does not record from its sources of new files, and the omitted ones from the
// others. It then gathers the evidence about the recorded files. Both maps are by name.
func (l *Listing) Narrow(ctx context.Context, recorded map[string]ledger.Input, omitted map[string]bool) error {
	for _, s := range l.whole {
		s.Files = slices.DeleteFunc(s.Files, func(f listing.File) bool { return omitted[f.Input().Name] })
	}
	n := &l.newOnes
	if len(n.sources) == 0 {
		return nil
	}
	files, listed := n.Files, n.listed
	n.Files, n.listed, n.byKey = nil, nil, map[consumed.Key]int{}
	for i, f := range files {
		if _, ok := recorded[f.Name]; ok {
			n.byKey[f.Entry().Key()] = len(n.Files)
			n.Files, n.listed = append(n.Files, f), append(n.listed, listed[i])
		}
	}
	n.Roots = listing.WithFileRoots(n.scope.Roots, n.listed)
	if err := n.gather(ctx); err != nil {
		return err
	}
	for i := range n.Files {
		for k := range n.Files[i].Evidence {
			// A file's own earlier version does not make its content common.
			if e := &n.Files[i].Evidence[k]; len(e.Twins) > 0 {
				e.ReadMarks = nil
			}
		}
	}
	return nil
}
