package attempt

import (
	"cmp"
	"maps"
	"slices"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/engine/plan"
	"fletch/storage"
)

// writeQuarantine writes the records that the run has skipped to a part of the quarantine, which belongs to the job's first
// output of files. The records of Spec.Quarantined are already in a part of an earlier winner. A sampling stage writes
// none, because another stage reads the same records.
func (r *run) writeQuarantine(result *plan.Result) error {
	failed := slices.Concat(r.task.Unreadable(), r.skipped())
	switch {
	case len(failed) == 0, r.stage.Sampled:
		return nil
	case len(failed) > r.job.MaxFailed:
		return exec.TooManyFailed(failed, r.job.MaxFailed)
	}
	slices.SortStableFunc(failed, func(x, y exec.FailedRecord) int {
		return cmp.Or(cmp.Compare(x.File, y.File), cmp.Compare(x.Offset, y.Offset))
	})
	sink := slices.Min(slices.Collect(maps.Keys(r.job.Outputs)))
	file, err := r.job.Outputs[sink].Create(r.spec.Name+"-quarantine", r.spec.Task.Index)
	if err != nil {
		return err
	}
	p := &part{run: r, sink: sink, file: file}
	r.parts = append(r.parts, p)
	q := &plan.Quarantine{First: failed[0].Failure.Error()}
	for i := range failed {
		if path, err := storage.Absolute(failed[i].File); err == nil && failed[i].File != "" {
			failed[i].File = path
		}
		q.Records = append(q.Records, failed[i].ID)
		if _, err := file.Write(failed[i].Line()); err != nil {
			return err
		}
	}
	file.AddRows(int64(len(failed)))
	q.Part, err = coro.Join(r.coroutine, p.commit(r.coroutine))
	result.Quarantine = q
	return err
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
