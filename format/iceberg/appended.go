package iceberg

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// commit is a snapshot after the position of the last run.
type commit struct {
	*snapshot
	written []*manifest // the manifests that it may have written
	changes bool        // it may have changed or deleted rows
}

// appended returns the manifests that have the files which were appended after Since.
func (s *scan) appended(ctx context.Context) (list []*manifest, _ error) {
	since, when, ok := s.parsePosition(s.Since)
	if !ok {
		return nil, s.Lost("another table has taken its place")
	}
	commits, err := s.commits(ctx, since, when)
	switch {
	case err != nil:
		return nil, err
	case commits == nil && s.hidesHistory():
		return s.addedManifests(ctx, since)
	case commits == nil:
		return nil, s.Lost("that snapshot has expired")
	}
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRequests)
	for _, c := range commits {
		if c.Summary.Operation != "replace" {
			reads.Go(func() error { return s.inspect(ctx, c) })
		}
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	for _, c := range slices.Backward(commits) {
		if !c.changes {
			list = append(list, c.written...)
		} else if err := s.Changed(fmt.Sprintf("snapshot %d (%s)", c.ID, cmp.Or(c.Summary.Operation, "unknown operation"))); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(list, func(m *manifest) bool { return m.Content != ofData || m.counted() && *m.Added == 0 }), nil
}

// commits returns the snapshot and its ancestors after since, from the newest on, or nil if nothing links them to it.
// That snapshot itself may have expired.
func (s *scan) commits(ctx context.Context, since snapshotID, when time.Time) (commits []*commit, _ error) {
	at := s.snapshot
	for ; at.Parent != nil && *at.Parent != noSnapshot && len(commits) < len(s.Snapshots); at = s.byID[*at.Parent] {
		if commits = append(commits, &commit{snapshot: at}); *at.Parent == since {
			return commits, nil
		}
		if s.byID[*at.Parent] == nil {
			break
		}
	}
	switch last := s.byID[since]; {
	case last == nil && when.UnixMilli() > s.Updated, // an outdated metadata file
		last != nil && s.selected && s.snapshot.ID != s.Current && last.Millis >= s.snapshot.Millis:
		return nil, s.Behind(fmt.Sprint("snapshot ", s.snapshot.ID))
	case at.Parent != nil && *at.Parent != noSnapshot && s.byID[*at.Parent] == nil:
		return nil, s.Lost(fmt.Sprintf("the history before snapshot %d has expired", at.ID))
	case last != nil:
		return nil, s.Lost(fmt.Sprintf("snapshot %d does not descend from it, as after a rollback", s.snapshot.ID))
	}
	// PyIceberg clears the ID of a parent that expires. A manifest from the directly preceding commit still proves it.
	list, err := s.manifests(ctx, at)
	if slices.ContainsFunc(list, func(m *manifest) bool {
		return m.Snapshot != nil && *m.Snapshot == since && m.Sequence > 0 && m.Sequence+1 == at.Sequence
	}) {
		at.Parent = &since
		return append(commits, &commit{snapshot: at}), err
	}
	return nil, err
}

// inspect finds out what a commit has done.
func (s *scan) inspect(ctx context.Context, c *commit) error {
	list, err := s.manifests(ctx, c.snapshot)
	if err != nil {
		return err
	}
	for _, m := range list {
		if m.Snapshot == nil || *m.Snapshot == c.ID {
			m.addedBy, c.written = c.snapshot, append(c.written, m)
		}
	}
	data, deletes := tallyOf(c.written, ofData), tallyOf(c.written, ofDeletes)
	switch {
	case c.Summary.Deleted > 0 || data.deleted > 0 || deletes.added > 0:
		c.changes = true
	case !data.incomplete && data.added < c.Summary.Added:
		return damaged(c.List, fmt.Errorf("it has %d of the snapshot's %d new data files", data.added, c.Summary.Added))
	case c.Summary.Operation == "append":
	case data.incomplete || deletes.incomplete || deletes.deleted > 0:
		c.changes = true
	default:
		c.changes, err = s.dropsFiles(ctx, c, list, data.added)
	}
	return err
}

// dropsFiles reports whether a commit may have left out files of its parent without marking them as deleted.
func (s *scan) dropsFiles(ctx context.Context, c *commit, list []*manifest, newFiles metric) (bool, error) {
	parent := s.byID[*c.Parent]
	if parent == nil { // a summary that counts files would have counted these
		return c.Summary.Added == 0 && c.Summary.Total == 0, nil
	}
	before, err := s.manifests(ctx, parent)
	was, is := tallyOf(before, ofData), tallyOf(list, ofData)
	return was.incomplete || was.live+newFiles != is.live || tallyOf(before, ofDeletes).live != tallyOf(list, ofDeletes).live, err
}
