package iceberg

import (
	"context"
	"slices"
	"strings"
	"time"

	"fletch/format/internal/table"
)

// revised is table.Snapshot.Revised.
func (v *view) revised(context.Context) (_ *table.Snapshot, err error) {
	next := *v
	if next.schema, err = newSchema(v.metadata, v.SchemaID); err != nil {
		return nil, err
	}
	return next.describe(), nil
}

// laterRedos returns the manifests of the redos after the snapshot that replace files of the scan.
func (s *scan) laterRedos(ctx context.Context) ([]*manifest, error) {
	if s.latest == s.snapshot.ID || s.snapshot.ID == noSnapshot {
		return nil, nil
	}
	latest := *s.view
	if latest.snapshot, latest.selected = s.byID[s.latest], false; latest.snapshot == nil {
		return nil, s.Lost("the table has no current snapshot")
	}
	commits, err := newScan(&latest, s.Scan).commits(ctx, s.snapshot.ID, time.Time{})
	if err != nil {
		return nil, err
	}
	commits = slices.DeleteFunc(commits, func(c *commit) bool {
		return c.Summary.Operation == "append" && c.Summary.Deleted == 0
	})
	return s.follow(ctx, commits, true)
}

// followAll tells the scan that it has all files of some manifests.
func (s *scan) followAll(ctx context.Context, list []*manifest) error {
	all, err := s.locations(ctx, list)
	if err == nil {
		_, err = s.Follow(table.Commit{Effect: table.Appends, Added: all})
	}
	return err
}

// changedFiles returns table.Commit.Added and Removed. It compares the commit with its parent, because a writer need
// not mark the files that it drops. Only the oldest commit can lack its parent, and the scan has no files before that.
func (s *scan) changedFiles(ctx context.Context, c *commit, effect table.Effect) (added, removed []string, err error) {
	parent := s.byID[*c.Parent]
	if effect == table.Appends || parent == nil {
		added, err = s.locations(ctx, c.written)
		return added, nil, err
	}
	before, err := s.manifests(ctx, parent)
	if err != nil {
		return nil, nil, err
	}
	after, err := s.manifests(ctx, c.snapshot)
	if err != nil {
		return nil, nil, err
	}
	if added, removed, err = s.compareLists(ctx, before, after); err != nil {
		return nil, nil, err
	}
	if deletes := tallyOf(c.written, ofDeletes); deletes.added > 0 || deletes.incomplete {
		err = s.eachDataFile(ctx, after, c.written, func(f *contentFile, hasDeletes bool) {
			if hasDeletes {
				removed = append(removed, strings.Clone(f.Location))
			}
		})
	}
	return added, removed, err
}

// compareLists reads only the manifests that two lists don't share.
func (s *scan) compareLists(ctx context.Context, before, after []*manifest) (added, removed []string, _ error) {
	location := func(m *manifest) string { return m.Location }
	was, err := s.locations(ctx, difference(before, after, location))
	if err != nil {
		return nil, nil, err
	}
	is, err := s.locations(ctx, difference(after, before, location))
	itself := func(location string) string { return location }
	return difference(is, was, itself), difference(was, is, itself), err
}

// locations returns those of all data files in some manifests.
func (s *scan) locations(ctx context.Context, list []*manifest) (all []string, _ error) {
	err := s.eachDataFile(ctx, list, nil, func(f *contentFile, _ bool) { all = append(all, strings.Clone(f.Location)) })
	return all, err
}

// difference returns the elements of a whose keys are not in b.
func difference[T any](a, b []T, key func(T) string) []T {
	inB := map[string]bool{}
	for _, e := range b {
		inB[key(e)] = true
	}
	return slices.DeleteFunc(slices.Clone(a), func(e T) bool { return inB[key(e)] })
}
