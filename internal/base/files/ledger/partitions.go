package ledger

import (
	"context"
	"maps"
	"path"
	"slices"

	"fletch/fault"
	"fletch/internal/base/plan"
)

func (c *Commit) replacesPartitions() bool { return c.proposal != nil && c.proposal.Partitions }

// ReplacePartitions returns the files that the commit removes, if it replaces partitions of a directory. written has
// the partitions of the job's parts, and present the files that the output has. It also returns the partitions whose
// parts the commit leaves out, because later runs have replaced them.
func (c *Commit) ReplacePartitions(
	ctx context.Context, written, present []string,
) (replaced []string, spared map[string]bool, err error) {
	if !c.replacesPartitions() {
		return nil, nil, nil
	}
	if spared, err = c.Overtaken(ctx); err != nil {
		return nil, nil, err
	}
	emptied := map[string]bool{}
	var files []plan.Written
	for _, partition := range written {
		if !spared[partition] {
			emptied[partition] = true
			files = append(files, plan.Written{Replaces: partition})
		}
	}
	redo := c.Run.Removal
	if redo != nil {
		if err := c.CheckPartitions(ctx, files); err != nil {
			return nil, nil, err
		}
		for _, f := range redo.Files { // the other files there are newer than the run
			delete(emptied, path.Dir(f.Name))
		}
	}
	c.proposal.Emptied = slices.Sorted(maps.Keys(emptied))
	replaced, err = c.ledger.Manifest.FilesIn(c.proposal.Emptied, present)
	if err == nil && redo != nil && !redo.ErasesOthers {
		err = c.checkErasure(ctx, replaced)
	}
	return replaced, spared, err
}

// checkErasure stops a redo that replaces a partition for the first time, unless all files there are of earlier runs of
// its job.
func (c *Commit) checkErasure(ctx context.Context, replaced []string) error {
	h, err := c.ledger.History(ctx)
	if err != nil {
		return err
	}
	isEarlier := map[string]bool{}
	for _, e := range h.Present() {
		for _, f := range e.Files {
			isEarlier[f.Name] = e.Job == c.proposal.Job && e.Submitted < c.proposal.Submitted
		}
	}
	for _, name := range replaced {
		if !isEarlier[name] {
			return fault.Stopf("the redo would erase rows that other writers may have added, as in %s. Copy those "+
				"rows elsewhere if you need them, and add --adopt, which gives them up", name)
		}
	}
	return nil
}
