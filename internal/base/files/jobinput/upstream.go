package jobinput

import (
	"context"
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
)

// findParts reads the ledgers of the outputs that the files are parts of. It returns the files by output.
func (t *trackedFiles) findParts(ctx context.Context) (map[string][]int, error) {
	parts, found := map[string][]int{}, make([]bool, len(t.Files))
	t.upstream = map[string]*ledger.Ledger{}
	for level := 0; ; level++ {
		byOutput := map[string][]int{}
		for i, f := range t.Files {
			if outputs := ledger.OutputsOf(f.Name); level < len(outputs) && !f.Deferred && !found[i] {
				byOutput[outputs[level]] = append(byOutput[outputs[level]], i)
			}
		}
		if len(byOutput) == 0 {
			return parts, nil
		}
		open := func(dir string) (*ledger.Ledger, error) {
			return upstreamLedger(ctx, dir, t.listed[byOutput[dir][0]].Beside(dir))
		}
		upstream, err := listing.Each(slices.Sorted(maps.Keys(byOutput)), listing.MaxListings, open)
		if err != nil {
			return nil, err
		}
		for _, l := range upstream {
			if l.Manifest.Job == "" {
				continue
			}
			t.upstream[l.Name] = l
			parts[l.Name] = append(parts[l.Name], byOutput[l.Name]...)
			for _, i := range byOutput[l.Name] {
				found[i] = true
			}
		}
	}
}

// upstreamLedger returns the ledger of an input directory, without its index. It may be empty. location is the directory
// with the options of its store.
func upstreamLedger(ctx context.Context, dir, location string) (*ledger.Ledger, error) {
	// publish.ManifestAt would list a plain directory.
	text, err := publish.ReadIn(ctx, location, manifest.Name, manifest.MaxBytes)
	if listing.UnlessPermanent(err) != nil {
		return nil, err
	}
	return ledger.Open(dir, consumed.Output{Manifest: manifest.Parse(text)}, publish.LedgerStore(location))
}

// trace adds what the ledgers upstream say about the parts to a position's evidence.
func (t *trackedFiles) trace(ctx context.Context, p *ledger.Position, all []ledger.Evidence) error {
	holders := map[string]string{}
	for dir, files := range t.parts {
		for _, i := range files {
			holders[t.Files[i].Name] = dir
		}
	}
	for _, dir := range slices.Sorted(maps.Keys(t.parts)) {
		var files []*ledger.Input
		var evidence []*ledger.Evidence
		for _, i := range t.parts[dir] {
			files = append(files, &t.Files[i].Input)
			evidence = append(evidence, &all[i])
		}
		if err := p.Trace(ctx, t.upstream[dir], files, evidence, holders); err != nil {
			return err
		}
	}
	return nil
}

// findStale looks for replaced parts in the outputs that the job reads. Half a commit is completed first.
func (t *trackedFiles) findStale(ctx context.Context) error {
	if t.scope.Partial {
		return nil
	}
	if err := t.openFollowed(ctx); err != nil {
		return err
	}
	listed := t.inputs()
	for _, dir := range slices.Sorted(maps.Keys(t.upstream)) {
		for _, p := range t.positions {
			stale, err := p.FindStale(ctx, t.upstream[dir], listed)
			if err != nil {
				return err
			}
			t.Stale = append(t.Stale, stale...)
		}
	}
	return t.markUpstreams(ctx, true)
}

// markUpstreams prepares the marks for the outputs that the job reads. seen says that no rows are stale afterwards.
func (t *trackedFiles) markUpstreams(ctx context.Context, seen bool) error {
	for _, dir := range slices.Sorted(maps.Keys(t.upstream)) {
		t.Seen = append(t.Seen, ledger.FollowsMark(dir))
		for _, p := range t.positions {
			if !seen {
				t.Seen = append(t.Seen, p.UnseenMark(dir))
				continue
			}
			marks, err := p.SeenMarks(ctx, t.upstream[dir])
			if err != nil {
				return err
			}
			t.Seen = append(t.Seen, marks...)
		}
	}
	return nil
}

// openFollowed adds the ledgers of outputs without new parts, because a commit may only have removed some.
func (t *trackedFiles) openFollowed(ctx context.Context) error {
	for _, root := range t.Roots {
		for _, dir := range ledger.OutputsOf(root + "part-") {
			follows, err := t.positions[0].Follows(dir)
			if location, ok := locate(dir, t.sources); err == nil && follows && ok && t.upstream[dir] == nil {
				t.upstream[dir], err = upstreamLedger(ctx, dir, location)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// locate returns a directory with the options of its store. ok is false if no source reads that bucket.
func locate(dir string, sources []*listedSource) (location string, ok bool) {
	if strings.HasPrefix(dir, "/") {
		return dir, true
	}
	for _, s := range sources {
		for _, pattern := range s.node.Source.Patterns {
			options := listing.StoreOptions.FindString(pattern)
			if listing.BucketOf(strings.TrimSuffix(pattern, options)) == listing.BucketOf(dir) {
				return strings.TrimSuffix(dir, "/") + options, true
			}
		}
	}
	return "", false
}
