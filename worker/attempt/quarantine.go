package attempt

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
	"fletch/worker/internal/checkpoint"
)

// writeQuarantine writes the records that the run has skipped to a part of the quarantine, which belongs to the job's first
// output of files. The records of Spec.Quarantined are already in a part of an earlier winner. A sampling stage writes
// none, because another stage reads the same records.
func (r *run) writeQuarantine(result *plan.Result) error {
	failed := slices.Concat(r.task.Unreadable(), r.skipped())
	switch {
	case r.restored != nil:
		return r.commitQuarantine(result, r.restored, r.restoredLines)
	case len(failed) == 0, r.stage.Sampled:
		return nil
	case len(failed) > r.task.MaxFailed:
		return exec.TooManyFailed(failed, r.task.MaxFailed)
	}
	slices.SortStableFunc(failed, func(x, y exec.FailedRecord) int {
		return cmp.Or(cmp.Compare(x.File, y.File), cmp.Compare(x.Offset, y.Offset))
	})
	q := &plan.Quarantine{First: failed[0].Failure.Error()}
	var lines []byte
	for i := range failed {
		if path, err := storage.Absolute(failed[i].File); err == nil && failed[i].File != "" {
			failed[i].File = path
		}
		q.Records, lines = append(q.Records, failed[i].ID), append(lines, failed[i].Line()...)
	}
	return r.commitQuarantine(result, q, lines)
}

// commitQuarantine writes the lines of q's records. A job with checkpoints also keeps them there, for a run that skips this stage.
func (r *run) commitQuarantine(result *plan.Result, q *plan.Quarantine, lines []byte) error {
	if len(r.job.Outputs) == 0 {
		return fault.WithClass(fault.Permanent, errors.New("records are quarantined, but an earlier run has published all outputs of files, one of which would list them: "+
			"let the job's code drop them"))
	}
	sink := slices.Min(slices.Collect(maps.Keys(r.job.Outputs)))
	file, err := r.job.Outputs[sink].Create(r.spec.Name+"-quarantine", r.spec.Task.Index)
	if err != nil {
		return err
	}
	file.SetContext(r.storing)
	p := &part{run: r, sink: sink, file: file}
	r.parts = append(r.parts, p)
	if _, err := file.Write(lines); err != nil {
		return err
	}
	file.AddRows(int64(len(q.Records)))
	if q.Part, err = coro.Join(r.coroutine, r.beginCommit(sink, file.Commit)); err != nil {
		return err
	}
	if result.Quarantine = q; r.spec.Task.Orders == nil || !r.job.Graph.HasCheckpoints() {
		return nil
	}
	dir, err := r.dir()
	if err != nil {
		return err
	}
	ctx, kept := r.task.Context, q.Part
	return r.task.Do(func() error { return dir.PutQuarantine(ctx, kept, lines) })
}

// restoreQuarantine reads the records that the stages before a checkpoint have quarantined in an earlier run. They count as this run's.
func (r *run) restoreQuarantine(dir checkpoint.Dir) error {
	ctx, rows := r.task.Context, int64(0)
	for _, p := range r.orders.Quarantine {
		if rows += p.Rows; rows > int64(r.task.MaxFailed) {
			return fault.WithClass(fault.Permanent, fmt.Errorf("%v: more than %d records were quarantined before it: raise --max-failed-records, or run the job without --resume",
				r.job.Program[r.stage.Root], r.task.MaxFailed))
		}
		lines, err := coro.Await(r.coroutine, coro.Go(r.coroutine, func() ([]byte, error) { return dir.Quarantine(ctx, p) }))
		if err != nil {
			return err
		}
		r.restoredLines = append(r.restoredLines, lines...)
	}
	r.restored = &plan.Quarantine{Records: make([]plan.RecordID, rows), First: "an earlier run has quarantined it"}
	return nil
}

// skipped returns those records of failed that this run has skipped. The others did not come up in this run: perhaps a
// function wanted no more records before, or a sum of floats differed in its last bits.
func (r *run) skipped() []exec.FailedRecord {
	return slices.DeleteFunc(slices.Clone(r.failed), func(f exec.FailedRecord) bool {
		missing := r.task.Quarantined[f.ID] > 0
		if missing {
			r.task.Quarantined[f.ID]--
		}
		return missing
	})
}
