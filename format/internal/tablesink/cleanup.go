package tablesink

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/fault"
)

func (s *sink) cleanup(ctx context.Context, id string) error {
	st, err := s.update(ctx, id, func(st *staging) { st.Closed = true })
	if st == nil && fault.ClassOf(err) == fault.Permanent { // there is no record, or Begin has reported why it can't be read
		return nil
	}
	if err != nil {
		return err
	}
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
			removals.Go(func() error { return st.side.Delete(ctx, stateName(t.Supersedes)) })
		}
	}
	removals.Go(func() error { return st.remove(ctx, st.DataDir, st.prefix(), keep) })
	removals.Go(func() error { return st.remove(ctx, s.sideDir(st.store), st.prefix(), nil) })
	removals.Go(func() error { return st.abandonUploads(ctx) })
	if err := removals.Wait(); err != nil {
		return err
	}
	return st.side.Delete(ctx, st.name)
}

// settle returns the outcomes of a closed record. The request of a pending try may still be on its way, so an empty commit takes its place.
func (s *sink) settle(ctx context.Context, st *staging) (outcomes []Outcome, err error) {
	if len(st.Tries) == 0 {
		return nil, nil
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
	if err := st.side.Delete(ctx, stateName(t.ID)); err != nil || st.MetadataDir == "" {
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
		return err
	}
	folder, err := st.store.Folder(ctx, dir)
	if err != nil {
		return err
	}
	return folder.Delete(ctx, slices.Collect(maps.Keys(found))...)
}

func (st *staging) abandonUploads(ctx context.Context) error {
	folder, err := st.store.Folder(ctx, st.DataDir)
	if err == nil {
		err = folder.Abandon(ctx, st.prefix())
	}
	if fault.ClassOf(err) == fault.Permanent { // vended credentials rarely allow listing uploads
		return nil
	}
	return err
}
