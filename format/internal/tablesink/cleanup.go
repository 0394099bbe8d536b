package tablesink

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/fault"
	"fletch/format/internal/table"
	"fletch/internal/base/files/provider"
)

func (s *sink) cleanup(ctx context.Context, id string) error {
	st, err := s.update(ctx, id, func(st *staging) { st.Closed = true })
	if st != nil && errors.Is(err, errors.ErrUnsupported) { // the store refuses the conditions, so Begin has failed
		return deleteFiles(ctx, st.side, st.name)
	}
	if st == nil && fault.ClassOf(err) == fault.Permanent { // there is no record, or Begin has reported why it can't be read
		return nil
	}
	if err != nil {
		return err
	}
	unguarded, err := st.side.IgnoresConditions(ctx)
	if err != nil {
		return err
	}
	var removals errgroup.Group
	removals.Go(func() error { return st.remove(ctx, s.sideDir(st.store), st.prefix(), nil) })
	removals.Go(func() error { return st.abandonUploads(ctx) })
	// Without conditions, nothing can stop a late commit or protect an earlier one. So any file that a commit may name is
	// left to the table's maintenance.
	if !unguarded && !st.Overwritten {
		removals.Go(func() error { return s.removeUncommitted(ctx, st) })
	}
	if err := removals.Wait(); err != nil {
		return err
	}
	return deleteFiles(ctx, st.side, st.name)
}

// removeUncommitted removes the data, metadata and states that the table does not need.
func (s *sink) removeUncommitted(ctx context.Context, st *staging) error {
	outcomes, err := s.settle(ctx, st)
	if err != nil {
		return err
	}
	var keep []string
	var removals errgroup.Group
	for i, t := range st.Tries {
		if outcomes[i] == Lost {
			removals.Go(func() error { return st.discard(ctx, t) })
		} else if keep = st.Files; outcomes[i] == Landed && t.Supersedes != 0 {
			removals.Go(func() error { return st.deleteCopies(ctx, stateName(t.Supersedes)) })
		}
	}
	removals.Go(func() error { return st.remove(ctx, st.DataDir, st.prefix(), keep) })
	return removals.Wait()
}

// settle returns the outcomes of a closed record. The request of a pending try may still be on its way, so an empty commit takes its place.
func (s *sink) settle(ctx context.Context, st *staging) (outcomes []Outcome, err error) {
	if len(st.Tries) == 0 {
		return nil, nil
	}
	if i := slices.IndexFunc(st.Tries, func(t Try) bool { return t.ID == st.Accepted }); i >= 0 {
		outcomes = slices.Repeat([]Outcome{Lost}, len(st.Tries))
		outcomes[i] = Landed
		return outcomes, nil
	}
	err = racing(ctx, func() (err error) {
		var head Head
		if head, outcomes, err = s.outcomes(ctx, st); err != nil || !slices.Contains(outcomes, Pending) {
			return err
		}
		publish, err := head.Prepare(ctx, &Commit{Try: newTry(head)})
		if err == nil {
			_, err = publish(ctx)
		}
		if fault.ClassOf(err) == fault.Permanent { // the try stays pending, and keeps its files
			return nil
		}
		return cmp.Or(err, errRaced)
	})
	return outcomes, err
}

// discard removes the files of a try that is lost.
func (st *staging) discard(ctx context.Context, t Try) error {
	if err := st.deleteCopies(ctx, stateName(t.ID)); err != nil || st.MetadataDir == "" {
		return err
	}
	return st.remove(ctx, st.MetadataDir, t.Prefix(), nil)
}

// remove removes the files of a directory whose names have a prefix, except some.
func (st *staging) remove(ctx context.Context, dir, prefix string, keep []string) error {
	found, err := st.sizes(ctx, dir, prefix)
	for _, name := range keep {
		delete(found, name)
	}
	if err != nil || len(found) == 0 {
		return unlessForbidden(err)
	}
	folder, err := st.store.Folder(ctx, dir)
	if err != nil {
		return err
	}
	return deleteFiles(ctx, folder, slices.Sorted(maps.Keys(found))...)
}

func deleteFiles(ctx context.Context, folder provider.Folder, names ...string) error {
	return unlessForbidden(folder.Delete(ctx, names...))
}

// unlessForbidden leaves files to the table's maintenance if the store or the credentials allow no listing or deleting.
// A table bucket allows neither, and removes unreferenced files itself.
func unlessForbidden(err error) error {
	if err != nil && fault.ClassOf(err) == fault.User {
		slog.Warn("unneeded files are left to the table's maintenance", "error", err)
		return nil
	}
	return table.Ignore(err, errors.ErrUnsupported)
}

func (st *staging) abandonUploads(ctx context.Context) error {
	folder, err := st.store.Folder(ctx, st.DataDir)
	if _, onDisk := folder.(provider.LocalFolder); err == nil && !onDisk {
		err = folder.Remove(ctx, st.prefix())
	}
	if isRefusal(err) { // vended credentials rarely allow listing uploads
		return nil
	}
	return err
}
