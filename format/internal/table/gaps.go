package table

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"golang.org/x/sync/errgroup"
)

// The methods in this file concern what a Scan with Since can't deliver as appended rows.

const gapAdvice = "write the whole table to new outputs; or run the job once with --adopt, which goes on without these rows"

// Changed is called for each commit after Since that has changed or deleted rows, such as "version 7 (MERGE)", from the oldest on. If it returns
// nil, the format skips all of that commit.
func (s *Scan) Changed(commit string) error {
	if !s.options.SkipChanges && !s.adopt {
		return Errorf("%.100s has changed or deleted rows since the last run, which has read up to %s: write the whole table to new outputs; "+
			"or skip such commits and read only the appends, once with --adopt, or always with the option SkipChanges()", commit, s.Since)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.skipped++; s.skipped == 1 {
		s.firstSkipped = commit
	}
	return nil
}

// lostError is the reason why the commits after a position can't be followed.
type lostError struct{ error }

// Lost returns the error for a position from which the commits can't be followed. why is a clause, such as "that snapshot has expired".
func (s *Scan) Lost(why string) error {
	return Errorf("the last run has read up to %s, but %w, so it is unknown which rows are new: %s", s.Since, lostError{errors.New(why)}, gapAdvice)
}

// Behind returns the error for a job that has selected an ancestor of Since. Moving the position back would double rows.
func (s *Scan) Behind(selected string) error {
	return Errorf("the last run has read up to %s, but this one selects the earlier %s: select a later one", s.Since, selected)
}

// maxProbes is how many files are looked for at once.
const maxProbes = 32

// skipGaps leaves out all files if the format's error says that the position is lost, and otherwise those that were removed.
func (s *Scan) skipGaps(ctx context.Context, snapshot *Snapshot, err error) error {
	if lost, ok := errors.AsType[lostError](err); ok {
		s.files, s.gap = nil, fmt.Sprintf("--adopt skips all rows from %s to %s, because %v", s.Since, snapshot.ID, lost)
		return nil
	} else if err != nil {
		return err
	}
	probes, ctx := errgroup.WithContext(ctx)
	probes.SetLimit(maxProbes)
	for i := range s.files {
		probes.Go(func() error {
			_, err := snapshot.Store.readRange(ctx, s.files[i].Location, 0, 1)
			if errors.Is(err, fs.ErrNotExist) {
				s.files[i], err = File{}, nil
			}
			return err
		})
	}
	err = probes.Wait()
	all := len(s.files)
	if s.files = slices.DeleteFunc(s.files, func(f File) bool { return f.Location == "" }); len(s.files) < all {
		s.gap = fmt.Sprintf("--adopt skips the rows of %d of the %d new files, which were removed", all-len(s.files), all)
	}
	return err
}
