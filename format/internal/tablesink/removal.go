package tablesink

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"fletch/engine/exec"
	"fletch/format/internal/table"
	"fletch/internal/base/plan"
)

// Names is a set of File.Name. These are random, so they identify files even after a table has moved.
type Names map[string]bool

// LiveFile describes a data file that a table has.
type LiveFile struct {
	Partition  string // a table.Key
	HasDeletes bool   // that may apply to it
}

func (s *sink) forRun(run plan.RunCommit) *exec.Connector {
	next := *s
	next.run = run
	return next.steps()
}

func (s *sink) checkRemoval(ctx context.Context, id string, _ []string) error {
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
	refusal := new(Commit).addRemoval(ctx, head, r)
	if refusal == nil || id == "" {
		return refusal
	}
	if landed, err := s.hasLanded(ctx, id); landed || err != nil { // then it has removed the files itself
		return err
	}
	return refusal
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

// addRemoval makes the commit a repair, unless that would not be exact on its base.
func (c *Commit) addRemoval(ctx context.Context, base Head, r *plan.Removal) error {
	c.Repair = plan.Redo
	if !r.All && len(r.Files) == 0 {
		return nil
	}
	if _, err := base.Define(Replace); err != nil { // the table may allow only appends
		return err
	}
	if r.All {
		c.Repair, c.Mode = plan.Rebuild, Replace
		return nil
	}
	if c.Mode == Replace { // the run has replaced the table once, so all other rows are newer
		c.Mode = Append
	}
	return c.removeExactly(ctx, base, r.Files)
}

// removeExactly refuses with a conflict, so that no later run tries to complete the commit.
func (c *Commit) removeExactly(ctx context.Context, base Head, files []plan.Written) error {
	c.Removes, c.redone = Names{}, map[string]bool{}
	for _, f := range files {
		c.Removes[f.Name] = true
	}
	live, err := base.Find(ctx, c.Removes)
	if err != nil {
		return err
	}
	for _, f := range files {
		found, ok := live[f.Name]
		if !ok {
			return conflict{table.Errorf("the run's file %s is no longer part of the table, "+
				"because its rows were compacted, replaced or deleted", f.Name)}
		}
		if found.HasDeletes {
			return conflict{table.Errorf("the table has deletes that may apply to the run's file %s, "+
				"so deleted rows could return", f.Name)}
		}
		c.redone[found.Partition] = true
	}
	return nil
}
