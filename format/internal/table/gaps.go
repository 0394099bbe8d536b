package table

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/fault"
	"fletch/internal/base/text/units"
)

// The methods in this file concern what a Scan with Since can't deliver as appended rows.

const rebuildAdvice = "rebuild the outputs (--id NEW --rebuild), which drops the rows that the table no longer has"

// gapAdvice returns the ways out, given the rows that --adopt would skip.
func gapAdvice(lost string) string {
	return rebuildAdvice + "; or run the job once with --adopt, which loses " + lost
}

// maxNamed is how many skipped commits or files a warning names.
const maxNamed = 10

// changed is called for each commit after Since that has changed or deleted rows, such as "version 7 (MERGE)", from the oldest on. If it returns
// nil, the format skips all of that commit.
func (s *Scan) changed(commit string) error {
	if !s.options.SkipChanges && !s.adopt {
		return fault.Stopf("%.100s has changed or deleted rows since the last run, which has read up to %s: "+
			rebuildAdvice+"; or skip such commits and read only the appends, once with --adopt, "+
			"or always with the option SkipChanges(), which loses the rows that they have inserted or updated, "+
			"and doubles those that are appended again, as after a restore",
			commit, s.Since)
	}
	s.skipped = append(s.skipped, fmt.Sprintf("%.100s", commit))
	return nil
}

func (s *Scan) skippedWarning() string {
	switch {
	case len(s.skipped) == 0:
		return ""
	case !s.options.SkipChanges:
		return "--adopt skips the commits that change or delete rows, with the rows that they add: " +
			units.List(s.skipped, maxNamed)
	}
	return fmt.Sprintf("the run skips %d of the new commits, because they change or delete rows; the first is %s",
		len(s.skipped), s.skipped[0])
}

// lostError is the reason why the commits after a position can't be followed.
type lostError struct{ error }

// Lost returns the error for a position from which the commits can't be followed. why is a clause, such as "that snapshot has expired".
func (s *Scan) Lost(why string) error {
	if s.Revised {
		return fault.Stopf("it is unknown what has become of the rows that the run has read up to %s: %s", s.until, why)
	}
	return fault.Stopf("the last run has read up to %s, but %w, so it is unknown which rows are new: %s",
		s.Since, lostError{errors.New(why)}, gapAdvice(s.unread()+", and doubles any that a rebuild has yet to add"))
}

func (s *Scan) unread() string {
	return "all rows that were added since the last run, up to " + s.until
}

// Behind returns the error for a job that has selected an ancestor of Since. Moving the position back would double rows.
func (s *Scan) Behind(selected string) error {
	return fault.Stopf("the last run has read up to %s, but this one selects the earlier %s: select a later one",
		s.Since, selected)
}

// maxProbes is how many files are looked for at once.
const maxProbes = 32

// skipGaps leaves out all files if the format's error says that the position is lost, and otherwise those that were removed.
func (s *Scan) skipGaps(ctx context.Context, snapshot *Snapshot, err error) error {
	if lost, ok := errors.AsType[lostError](err); ok {
		s.files = nil
		s.gap = fmt.Sprintf("--adopt skips %s: that run has read up to %s, but %v", s.unread(), s.Since, lost)
		return nil
	} else if err != nil {
		return err
	}
	total := len(s.files)
	removed, err := s.dropMissing(ctx, snapshot.Store)
	if len(removed) > 0 {
		s.gap = fmt.Sprintf("--adopt skips the rows of %d of the %d new files after %s, which were removed: %s",
			len(removed), total, s.Since, units.List(removed, maxNamed))
	}
	return err
}

// dropMissing leaves out the files that no longer exist, and describes them.
func (s *Scan) dropMissing(ctx context.Context, store Store) ([]string, error) {
	probes, ctx := errgroup.WithContext(ctx)
	probes.SetLimit(maxProbes)
	removed := make([]string, len(s.files))
	for i := range s.files {
		probes.Go(func() error {
			_, err := store.readRange(ctx, s.files[i].Location, 0, 1)
			if errors.Is(err, fs.ErrNotExist) {
				removed[i] = s.files[i].describe()
				s.files[i], err = File{}, nil
			}
			return err
		})
	}
	err := probes.Wait()
	removed = slices.DeleteFunc(removed, func(name string) bool { return name == "" })
	slices.Sort(removed)
	s.files = slices.DeleteFunc(s.files, func(f File) bool { return f.Location == "" })
	return removed, err
}

func (f *File) describe() string {
	name := fmt.Sprintf("%.200s", path.Base(f.Location))
	if f.Rows < 0 {
		return name
	}
	return name + " (" + units.Plural(int(f.Rows), "row") + ")"
}
