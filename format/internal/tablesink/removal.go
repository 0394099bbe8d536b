package tablesink

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/table"
	"fletch/internal/base/plan"
)

// Names is a set of File.Name. These are random, so they identify files even after a table has moved.
type Names map[string]bool

func namesIn(files []plan.Written) Names {
	names := Names{}
	for _, f := range files {
		names[f.Name] = true
	}
	return names
}

// LiveFile describes a data file that a table has.
type LiveFile struct {
	Location   string
	Partition  string // a table.Key
	HasDeletes bool   // that may apply to it
}

func (s *sink) forRun(run plan.RunCommit) *exec.Connector {
	next := *s
	next.run = run
	return next.steps()
}

func (s *sink) checkRemoval(ctx context.Context, id string, receipts []string) error {
	r := s.run.Removal
	if r == nil {
		return nil
	}
	head, err := s.format.Open(ctx)
	if errors.Is(err, ErrNoTable) && len(r.Files) == 0 {
		return nil
	} else if err != nil {
		return err
	}
	refusal := s.rehearse(ctx, head, id, receipts)
	if refusal == nil || id == "" {
		return refusal
	}
	if landed, err := s.hasLanded(ctx, id); landed || err != nil { // then it has removed the files itself
		return err
	}
	return refusal
}

// rehearse returns the error that the removal would cause in a commit. Only the receipts show the replaced partitions.
func (s *sink) rehearse(ctx context.Context, head Head, id string, receipts []string) error {
	c := &Commit{Mode: s.mode}
	if s.mode == ReplacePartitions && len(receipts) > 0 {
		st, err := s.load(ctx, id)
		if err != nil {
			return err
		}
		if c.Files, err = s.filesToCommit(ctx, st, receipts); err != nil {
			return err
		}
	}
	return s.addRun(ctx, c, head)
}

func (s *sink) hasLanded(ctx context.Context, id string) (bool, error) {
	st, err := s.load(ctx, id)
	if err != nil {
		return false, table.Ignore(err, errNotStaged)
	}
	_, outcomes, err := s.outcomes(ctx, st)
	return st.Accepted != 0 || slices.Contains(outcomes, Landed), err
}

// addRun makes the sink's run a part of a commit.
func (s *sink) addRun(ctx context.Context, next *Commit, head Head) error {
	next.Job, next.Run = cmp.Or(s.run.Job, s.graph.Job), s.run.Run
	if s.run.Removal == nil {
		return nil
	}
	return next.addRemoval(ctx, head, s.run.Removal)
}

// addRemoval makes the commit a repair, unless that would not be exact on its base. It refuses with a conflict, so that
// no later run tries to complete the commit.
func (c *Commit) addRemoval(ctx context.Context, base Head, r *plan.Removal) error {
	c.Repair = plan.Redo
	removesRun := !r.All && len(r.Files) > 0
	switch {
	case r.All:
		c.Repair = plan.Rebuild
		c.Mode = Replace
	case removesRun && c.Mode == Replace: // the run has replaced the table once, so all other rows are newer
		c.Mode = Append
	}
	if c.Mode == Append && !removesRun {
		return nil
	}
	if _, err := base.Define(Replace); err != nil { // the table may allow only appends
		return err
	}
	if r.ErasesOthers && !removesRun {
		return nil
	}
	live, err := base.LiveFiles(ctx)
	if err == nil && removesRun {
		err = c.removeExactly(live, r.Files)
	}
	if err != nil || r.ErasesOthers {
		return err
	}
	return c.checkOthers(ctx, base, live, r)
}

func (c *Commit) removeExactly(live []LiveFile, files []plan.Written) error {
	c.Removes = namesIn(files)
	c.redone = map[string]bool{}
	found, withDeletes := Names{}, Names{}
	for _, f := range live {
		if name := path.Base(f.Location); c.Removes[name] {
			found[name] = true
			withDeletes[name] = withDeletes[name] || f.HasDeletes // a file can be added twice
			c.redone[f.Partition] = true
		}
	}
	for _, f := range files {
		if !found[f.Name] {
			return conflict{fault.Stopf("the run's file %s is no longer part of the table, "+
				"because its rows were compacted, replaced or deleted", f.Name)}
		}
		if withDeletes[f.Name] {
			return conflict{fault.Stopf("the table has deletes that may apply to the run's file %s, "+
				"so deleted rows could return", f.Name)}
		}
	}
	return nil
}
