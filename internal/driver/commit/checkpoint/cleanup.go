package checkpoint

import (
	"context"
	"errors"
	"io/fs"

	"fletch/fault"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// Cleanup removes what is not needed any more after a job has ended, unless a later job has begun to use the directory.
//
// After a success it removes the pieces and seals, then the record, and then the directory.
func Cleanup(ctx context.Context, g *plan.Graph, job string, succeeded bool) error {
	d, err := Open(ctx, g)
	if err != nil {
		return err
	}
	r, err := recordOf(g)
	if err != nil {
		return err
	}
	switch latest, missing, err := d.latestRun(ctx); {
	case missing && succeeded && !g.Checkpoints.Keep: // an earlier call was interrupted, or another try has finished the run
		if err := d.removeOrphans(ctx); err != nil {
			return err
		}
		return d.removeRest(ctx)
	case latest != job:
		return err
	}
	keep := succeeded && g.Checkpoints.Keep || !succeeded && g.Resumable()
	err = d.remove(ctx, prefix, func(name string) bool {
		return hasPrefix(name, loopPrefix) || !keep && hasPrefix(name, sealPrefix, piecePrefix, quarantinePrefix)
	})
	if err != nil || keep && !succeeded {
		return err
	}
	// Another run may have begun while the pieces were removed.
	still := func(found *record) error {
		if found.owner().Run != job {
			return fault.Permanentf("another run has taken over %s: %w", d.folder, errOtherRun)
		}
		return nil
	}
	if keep {
		r.Succeeded = job
		r.Runs = nil // the next run writes all outputs again
		return d.swapRecord(ctx, appendValue(nil, format, &r), still)
	}
	if err := d.swapRecord(ctx, nil, still); errors.Is(err, errOtherRun) {
		return nil
	} else if err != nil {
		return err
	}
	return d.removeRest(ctx)
}

// removeOrphans removes what a job has stored after the record was gone. Not all names tell whose they are, so it looks for a later run after the listing.
func (d Dir) removeOrphans(ctx context.Context) error {
	names, err := d.list(ctx, prefix, func(name string) bool { return hasPrefix(name, loopPrefix, sealPrefix, piecePrefix, quarantinePrefix) })
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(names) == 0 {
		return nil
	} else if err != nil {
		return err
	}
	if _, missing, err := d.latestRun(ctx); !missing {
		return err
	}
	return d.folder.Delete(ctx, names...)
}

// removeRest removes the directory, once the record is gone.
func (d Dir) removeRest(ctx context.Context) error {
	if err := d.removeMarks(ctx); err != nil {
		return err
	}
	return d.folder.Remove(ctx, prefix)
}

// Discard removes the checkpoints of an abandoned run with a time, so that no job resumes it. The job has not begun.
func Discard(ctx context.Context, job plan.Graph, submitted int64) error {
	if job.Run.Dir == "" {
		return nil
	}
	job.Checkpoints = &plan.Checkpoints{Dir: job.Run.Dir}
	d, err := Open(ctx, &job)
	if err != nil {
		return err
	}
	var found record
	switch err := d.readRecord(ctx, &found); {
	case errors.Is(err, provider.ErrGone), errors.Is(err, plan.ErrDamaged):
		return nil
	case err != nil || found.Job != job.Job || found.Submitted != submitted || len(found.Runs) == 0:
		return err
	}
	job.Earlier = &plan.Earlier{Record: found.encode()}
	return Cleanup(ctx, &job, found.owner().Run, true)
}
