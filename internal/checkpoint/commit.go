package checkpoint

import (
	"context"
	"errors"
	"slices"
	"strings"

	"fletch/engine/plan"
	"fletch/storage"
)

// Commit calls commit for a connector's sink, between two marks. A connector can't be asked whether it has committed, so they tell
// a resumed job. refused reports whether an error of commit proves that nothing is committed.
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

// A job may be resumed while it still runs elsewhere. It writes its mark and then reads the record, and the new run writes the record and then
// reads the marks. So at least one of them notices the other, and only one commits.

// checkNotResumed returns an error unless the directory's record is still that of a job. A resumed run removes it when it has succeeded.
func (d Dir) checkNotResumed(ctx context.Context, job string) error {
	var r record
	switch err := d.readRecord(ctx, &r); {
	case err != nil && !errors.Is(err, plan.ErrDamaged):
		return err
	case errors.Is(err, storage.ErrGone) || err == nil && !r.isLatest(job):
		return permanentf("another run has taken over or removed %s, and may have committed the same records: only one job at a time may use it", d.folder)
	}
	return nil
}

// checkNoLateCommit returns an error if the previous run has begun to commit a sink since this one was listed.
func (d Dir) checkNoLateCommit(ctx context.Context, r *record) error {
	if len(r.Runs) < 2 {
		return nil
	}
	marks, err := d.marks(ctx)
	own := "." + r.Runs[len(r.Runs)-1].ID + "-"
	if slices.ContainsFunc(marks, func(name string) bool { return !slices.Contains(r.Marks, name) && !strings.Contains(name, own) }) {
		return permanentf("the previous run is still running, and commits its outputs: wait for its end")
	}
	return err
}

// marks returns the names of the marks that precede commits.
func (d Dir) marks(ctx context.Context) ([]string, error) {
	return d.list(ctx, startedPrefix, func(string) bool { return true })
}

// committed reports whether a run has committed a connector's sink.
func (d Dir) committed(ctx context.Context, n *plan.Node, id string) (bool, error) {
	names, err := d.list(ctx, markPrefix, func(name string) bool { return name == startedPrefix+id || name == committedPrefix+id })
	if err != nil || len(names) == 0 || slices.Contains(names, committedPrefix+id) {
		return len(names) > 0, err
	}
	return false, permanentf("an earlier run may have committed to %s: check whether its records are there. If they are, rename %s/%s to %s; if not, remove that file",
		n.Connector.Name, d.folder, names[0], committedPrefix+id)
}
