package jobinput

import (
	"context"
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/newfiles"
)

// findStale looks for repairs of the outputs that the job reads. Half a commit is completed first.
func (n *newFiles) findStale(ctx context.Context) error {
	if slices.ContainsFunc(n.Outputs, func(o newfiles.Output) bool { return o.Done }) {
		return nil
	}
	if err := n.openFollowed(ctx); err != nil {
		return err
	}
	listed := make([]string, len(n.Files))
	for i := range listed {
		listed[i] = n.Files[i].Name
	}
	for _, dir := range slices.Sorted(maps.Keys(n.upstream)) {
		for _, p := range n.positions {
			stale, marks, err := p.FindStale(ctx, n.upstream[dir], listed)
			if err != nil {
				return err
			}
			n.Stale, n.Marks = append(n.Stale, stale...), append(n.Marks, marks...)
		}
	}
	return nil
}

// openFollowed adds the ledgers of outputs without new parts, because a repair may only have removed some.
func (n *newFiles) openFollowed(ctx context.Context) error {
	for _, root := range n.Roots {
		for _, dir := range ledger.OutputsOf(root + "part-") {
			follows, err := n.positions[0].Follows(dir)
			if location, ok := locate(dir, n.sources); err == nil && follows && ok && n.upstream[dir] == nil {
				n.upstream[dir], err = upstreamLedger(ctx, dir, location)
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
