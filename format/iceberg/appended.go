package iceberg

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/format/internal/table"
	"fletch/internal/base/plan"
)

// commit is a snapshot after the position of the last run.
type commit struct {
	*snapshot
	written []*manifest // the manifests that it may have written
	changes bool        // it may have changed or deleted rows
}

func (c *commit) isRedo() bool { return c.Summary.Repair == string(plan.Redo) }

// appended returns the manifests that have the files which were appended after Since.
func (s *scan) appended(ctx context.Context) ([]*manifest, error) {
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
	return s.follow(ctx, commits, false)
}

// follow returns the manifests that the scan wants of some commits. later is that of table.Commit.
func (s *scan) follow(ctx context.Context, commits []*commit, later bool) (list []*manifest, _ error) {
	// Without a redo, it does not matter which files they concern, so manifests that can't match stay unread.
	withFiles := s.Revised || slices.ContainsFunc(commits, (*commit).isRedo)
	described := make([]table.Commit, len(commits))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(maxRequests)
	if withFiles { // each one then makes several requests at once
		reads.SetLimit(maxDecoders)
	}
	for i, c := range commits {
		reads.Go(func() (err error) {
			described[i], err = s.describeCommit(ctx, c, withFiles)
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	for i, c := range slices.Backward(described) {
		c.Later = later
		if add, err := s.Follow(c); err != nil {
			return nil, err
		} else if add {
			list = append(list, commits[i].written...)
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

func (s *scan) describeCommit(ctx context.Context, c *commit, withFiles bool) (out table.Commit, err error) {
	version := fmt.Sprint("snapshot ", c.ID)
	out.Name = c.name()
	if c.Summary.Operation == "replace" {
		out.Effect = table.Compacts
	} else if err := s.inspect(ctx, c); err != nil {
		return out, err
	}
	if c.changes && c.isRedo() {
		out.Effect, out.Name = table.Redoes, table.RedoName(version, c.Summary.Job, c.Summary.Run, c.Millis)
	} else if c.changes {
		out.Effect = table.Changes
	}
	if withFiles {
		out.Added, out.Removed, err = s.changedFiles(ctx, c, out.Effect)
	}
	return out, err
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
