package checkpoint

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"fletch/engine/plan"
	"fletch/storage"
)

// Cleanup removes what is not needed any more after a job has ended, unless a later job has begun to use the directory.
func Cleanup(ctx context.Context, g *plan.Graph, job string, succeeded bool) error {
	d, err := Open(ctx, g)
	if err != nil {
		return err
	}
	var r record
	switch err := d.readRecord(ctx, &r); {
	case errors.Is(err, storage.ErrGone) && succeeded && !g.Checkpoints.Keep: // an earlier call may have been interrupted
		return d.removeRest(ctx, g)
	case err != nil && !errors.Is(err, plan.ErrDamaged):
		return err
	case err != nil || !r.isLatest(job):
		return nil
	}
	keep := succeeded && g.Checkpoints.Keep || !succeeded && g.Resumable()
	err = d.remove(ctx, prefix, func(name string) bool {
		return hasPrefix(name, loopPrefix) || !keep && hasPrefix(name, sealPrefix, piecePrefix, quarantinePrefix)
	})
	if err != nil || keep && !succeeded {
		return err
	}
	// Until the record changes, a resumed job knows that the outputs are published. One may have begun while the pieces were removed.
	var current record
	if err := d.readRecord(ctx, &current); err != nil && !errors.Is(err, plan.ErrDamaged) {
		return err
	} else if err != nil || !current.isLatest(job) {
		return nil
	}
	if keep {
		r.Runs = nil // the next run writes all outputs again
		return put(ctx, d, recordName, &r)
	}
	if err := d.folder.Delete(ctx, recordName); err != nil {
		return err
	}
	return d.removeRest(ctx, g)
}

// removeRest removes the marks of a job's runs and the directory, once the record is gone.
func (d Dir) removeRest(ctx context.Context, g *plan.Graph) error {
	r, err := recordOf(g)
	if err != nil {
		return err
	}
	err = d.remove(ctx, markPrefix, func(name string) bool {
		return slices.ContainsFunc(r.Runs, func(r run) bool { return strings.Contains(name, "."+r.ID+"-") })
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return d.folder.Remove(ctx, prefix)
}
