package tablesink

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
)

// Version is what one commit has done to a table's data files.
type Version struct {
	Name string // such as "version 7 (MERGE)"
	Job  string // Commit.Job, if Fletch has written it
	// Copies says that the added files have only rows of the removed ones, as after a compaction or a delete.
	Copies bool
	// Added and Removed have values of LiveFile.Location. Removed may be empty unless Copies is set.
	Added, Removed []string
}

// erasure finds out whether the files that a repair removes have rows of other writers.
type erasure struct {
	recorded Names  // the files of the runs that it repairs
	job      string // all files of this job may be removed too, unless it is empty
	// unexplained has the locations of the files whose rows are not yet traced back to those.
	unexplained map[string]bool
}

// checkOthers stops a repair that would erase rows which it can't attribute to its runs. A redo replaces the rows of
// its job's earlier runs in the partitions that it writes for the first time, as the run would have done.
func (c *Commit) checkOthers(ctx context.Context, base Head, live []LiveFile, r *plan.Removal) error {
	e := erasure{recorded: namesIn(r.Files), unexplained: map[string]bool{}}
	if !r.All {
		e.job = c.Job
	}
	replaced := c.Replaced()
	for _, f := range live {
		if c.Mode == Replace || c.Mode == ReplacePartitions && replaced[f.Partition] {
			e.suspect(f.Location)
		}
	}
	evidence, err := e.trace(ctx, base)
	if err != nil || evidence == "" {
		return err
	}
	return conflict{fault.Stopf("the %s would erase rows that other writers may have added: %s. "+
		"Copy those rows elsewhere if you need them, and add --adopt, which gives them up", c.Repair, evidence)}
}

func (e *erasure) suspect(location string) {
	if !e.recorded[path.Base(location)] {
		e.unexplained[location] = true
	}
}

// trace follows the rows back through the table's history. It describes what it can't explain, if anything.
func (e *erasure) trace(ctx context.Context, base Head) (evidence string, _ error) {
	if len(e.unexplained) == 0 {
		return "", nil
	}
	for v, err := range base.History(ctx) {
		if err != nil {
			return "", err
		}
		if evidence = e.undo(v); evidence != "" || len(e.unexplained) == 0 {
			return evidence, nil
		}
	}
	first := slices.Min(slices.Collect(maps.Keys(e.unexplained)))
	return fmt.Sprintf("neither the ledger nor the table's history shows the origin of %s, such as %.200s",
		units.Plural(len(e.unexplained), "data file"), path.Base(first)), nil
}

// undo replaces the unexplained files of a version by those that it has made them from, or else describes one.
func (e *erasure) undo(v Version) (evidence string) {
	i := slices.IndexFunc(v.Added, func(location string) bool { return e.unexplained[location] })
	if i < 0 {
		return ""
	}
	isOfJob := e.job != "" && v.Job == e.job
	isCopy := v.Copies && len(v.Removed) > 0
	if !isOfJob && !isCopy {
		return fmt.Sprintf("%s has added the data file %.200s", v.Name, path.Base(v.Added[i]))
	}
	for _, location := range v.Added {
		delete(e.unexplained, location)
	}
	if isCopy {
		for _, location := range v.Removed {
			e.suspect(location)
		}
	}
	return ""
}
