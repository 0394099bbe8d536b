// A job whose submitter or masters have version 1.8 keeps no record of runs. Marks among its checkpoints say which
// connectors it has committed.

package checkpoint

import (
	"context"
	"slices"

	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
)

// Commit calls commit for a connector's sink, between two marks. A connector can't be asked whether it has committed,
// so they tell a resumed job. refused reports whether an error of commit proves that nothing is committed. After a
// crash:
//
//	no mark         commit was not called, or has certainly failed; a resumed job commits
//	committing      commit may have succeeded; a resumed job asks the user
//	and committed   it has succeeded; a resumed job skips the sink
//
// So the first mark must be durable before commit is called. Failing to write the second one, or to remove the first,
// only causes a question.
func Commit(ctx context.Context, g *plan.Graph, job string, sink int, commit func() error, refused func(error) bool) error {
	id := storage.OutputID(job, sink)
	d, err := Open(ctx, g)
	if err == nil { // for a clear error if the directory is gone
		err = d.checkNotResumed(ctx, job)
	}
	if err == nil {
		err = put(ctx, d, startedPrefix+id, &id)
	}
	if err != nil {
		return err
	}
	if err = d.checkNotResumed(ctx, job); err == nil {
		err = commit()
	}
	if err == nil {
		put(ctx, d, committedPrefix+id, &id) //nolint:errcheck // without it, a resumed job asks the user
	} else if refused(err) {
		d.folder.Delete(ctx, startedPrefix+id) //nolint:errcheck // likewise
	}
	return err
}

// Unmark removes the mark that precedes the commit of a connector's sink. The job must have ended without committing
// it.
func Unmark(ctx context.Context, g *plan.Graph, job string, sink int) error {
	d, err := Open(ctx, g)
	if err != nil {
		return err
	}
	mark := startedPrefix + storage.OutputID(job, sink)
	return d.remove(ctx, startedPrefix, func(name string) bool { return name == mark })
}

// A job may be resumed while it still runs elsewhere. It writes its mark and then reads the record, and the new run
// writes the record and then reads the marks. So at least one of them notices the other, and only one commits.

// checkNotResumed returns an error unless the directory's record is still that of a job.
func (d Dir) checkNotResumed(ctx context.Context, job string) error {
	latest, missing, err := d.latestRun(ctx)
	switch {
	case missing: // another worker may see it
		return fault.OfMachine(fault.Permanentf("another run has finished the job and removed %s, or the directory %w", d.folder, storage.ErrNotVisible))
	case err == nil && latest != job:
		return fault.Permanentf("another run has taken over %s, and may commit the same records: only one job at a time may use it", d.folder)
	}
	return err
}

// marks returns the names of the marks with a prefix.
func (d Dir) marks(ctx context.Context, prefix string) ([]string, error) {
	return d.list(ctx, prefix, func(string) bool { return true })
}

// committed reports whether a run has committed a connector's sink.
func (d Dir) committed(ctx context.Context, n *plan.Node, id string) (bool, error) {
	names, err := d.list(ctx, markPrefix, func(name string) bool { return name == startedPrefix+id || name == committedPrefix+id })
	if err != nil || len(names) == 0 || slices.Contains(names, committedPrefix+id) {
		return len(names) > 0, err
	}
	return false, fault.Permanentf("an earlier run may have committed to %s: check whether all outputs have its records; "+
		"if not, delete those that it has added, and start over in another directory (--checkpoints)", n.Connector.Name)
}
