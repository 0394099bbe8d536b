package attempt

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/driver/commit/checkpoint"
)

// findings is what the earlier runs of an attempt have found, and the next one leaves out.
type findings struct {
	exec.Failures // of functions
	list          failedList
	damage        map[int]*exec.Damage // by the index of the file in the split; nil until the files were inspected

	searchedGroups bool
	groups         exec.Failures // on which the reducer fails; no retraction affects them
	groupList      failedList

	retracted      []failedList // of the searches whose guesses were not confirmed; later runs watch these contents
	retractedCount int64        // of their records
}

// maxRetractions ends the searches for records that differ in each run. Others need one, or two with a pool.
const maxRetractions = 3

// mayRetract reports whether the failures rest on a guess that another search can replace: see exec.ErrWrongGuess.
func (f *findings) mayRetract() bool { return f.Guessed && len(f.retracted) < maxRetractions }

// retract makes the next search find the failures again, and tell them from equal records.
func (f *findings) retract(dir string) {
	f.retracted, f.list = append(f.retracted, f.list), failedList{}
	f.retractedCount += int64(f.Count)
	f.forgetFailures(dir)
}

// forgetFailures empties the list.
func (f *findings) forgetFailures(dir string) {
	f.list.stored.close()
	f.Failures, f.list = exec.Failures{Keep: f.list.add}, failedList{stored: scratch{dir: dir}}
}

// each calls visit with the groups and the records that the next run skips.
func (f *findings) each(t *exec.Task, visit func(entry) error) error {
	if err := f.groupList.each(t, visit); err != nil {
		return err
	}
	return f.list.each(t, visit)
}

func (f *findings) close() {
	f.list.stored.close()
	f.groupList.stored.close()
	for i := range f.retracted {
		f.retracted[i].stored.close()
	}
}

// block runs f, which may block. Unlike exec.Task.Do, it waits for f even if the attempt is cancelled, so f may use the run's state.
func (r *run) block(f func() error) error {
	_, err := coro.Join(r.coroutine, coro.Go(r.coroutine, func() (struct{}, error) { return struct{}{}, f() }))
	return err
}

// openQuarantine tells the task which records to skip, and where to put those that it rejects.
func (r *run) openQuarantine() error {
	t := r.task
	t.CountsRecords = t.MaxFailed > plan.MaxInlineRecords || r.job.Graph.HasCheckpoints() // a resumed job may have another limit
	if t.Quarantined = &r.skip; t.Search == nil && !t.Sampled {
		r.rejected.stored.dir, t.Rejected.Keep = r.job.TempDir, r.rejected.add
	}
	n := int64(len(r.spec.Quarantined) + r.found.Count + r.found.groups.Count)
	for _, p := range r.orders.Skip {
		n += p.Rows
	}
	t.VerifiesGuess = r.found.mayRetract()
	if err := r.skip.reserve(r.job.TempDir, n, r.found.retractedCount); err != nil || n+r.found.retractedCount == 0 {
		return err
	}
	return r.block(func() error {
		for _, id := range r.spec.Quarantined {
			if err := r.skip.add(id); err != nil {
				return err
			}
		}
		for _, p := range r.orders.Skip {
			if err := r.job.Outputs[p.Sink].ReadQuarantine(t.Context, &r.skip, p); err != nil {
				return err
			}
		}
		for i := range r.found.retracted {
			if err := r.found.retracted[i].each(t, func(e entry) error { return r.skip.watch(e.id()) }); err != nil {
				return err
			}
		}
		return r.found.each(t, func(e entry) error { return r.skip.add(e.id()) })
	})
}

func (r *run) closeQuarantine() {
	r.skip.close()
	r.rejected.stored.close()
}

// writeQuarantine writes the records that the run has skipped to a part of the quarantine, which belongs to the job's first
// output of files. The records that the attempt was told to skip are already in a part of an earlier winner. A sampling stage
// writes none, because another stage reads the same records.
func (r *run) writeQuarantine(result *plan.Result) (err error) {
	t := r.task
	inline := t.MaxFailed <= plan.MaxInlineRecords
	first := slices.Concat(t.Rejected.First, r.found.groups.First, r.found.First)
	if !inline {
		result.Metrics.Records = t.Records
	}
	if len(first) == 0 || t.Sampled {
		return nil
	}
	if err := r.block(r.addSkipped); err != nil || t.Rejected.Count == 0 {
		return err
	}
	if t.Rejected.Count > t.MaxFailed {
		return exec.TooManyFailed(first, t.MaxFailed)
	}
	q := &plan.Quarantine{First: first[0].Error()}
	q.Part, err = r.stageQuarantine("", func(e entry) []byte {
		if q.Lost.Add(lossOf(e.line())); inline {
			q.Records = append(q.Records, e.id())
		}
		return e.line()
	})
	if q.Lost != (plan.Lost{}) && r.job.Graph.Copy() != nil { // it may replace the only file that has this data
		return fault.WithClass(fault.Permanent, fmt.Errorf("a job with sink.CopyOf can't quarantine damaged files, long records or groups, "+
			"because the copy would lack them: repair the file, raise --max-line, or fix the reducer\n%w", errors.Join(first...)))
	}
	if err == nil && !inline {
		q.IDs, err = r.stageQuarantine("-ids", func(e entry) []byte { id := e.id(); return id[:] })
	}
	if result.Quarantine = q; err != nil || r.spec.Task.Orders == nil || !r.job.Graph.HasCheckpoints() {
		return err
	}
	dir, err := r.dir() // for a run that skips this stage
	if err != nil {
		return err
	}
	return r.block(func() error {
		return dir.PutQuarantine(t.Context, q.Part, func(w io.Writer) error { return r.writeEntries(w, entry.line) })
	})
}

// addSkipped adds those findings to the rejected records that this run has skipped. The others did not come up in this run: perhaps a
// function wanted no more records before, or a sum of floats differed in its last bits.
func (r *run) addSkipped() error {
	return r.found.each(r.task, func(e entry) error {
		if missing, err := r.skip.Take(e.id()); missing || err != nil {
			return err
		}
		r.task.Rejected.Count++
		return r.rejected.addLine(e.id(), e.key(), e.line())
	})
}

// lossOf returns what a line adds to the summary. Of the records of an earlier job, only the lines are left.
func lossOf(line []byte) plan.Lost {
	var loss exec.Loss
	if !bytes.Contains(line, []byte(`"lost":`)) || json.Unmarshal(line, &loss) != nil {
		return plan.Lost{}
	}
	switch loss.Kind {
	case exec.LostFile:
		return plan.Lost{Files: 1, FileBytes: loss.Bytes}
	case exec.LostFilePart:
		return plan.Lost{FileParts: 1, FileBytes: loss.Bytes}
	case exec.LostLongRecord:
		return plan.Lost{LongRecords: 1, LongBytes: loss.Bytes}
	case exec.LostGroup:
		return plan.Lost{Groups: 1, GroupRecords: loss.Records}
	}
	return plan.Lost{}
}

// stageQuarantine commits a part with some bytes of each rejected record.
func (r *run) stageQuarantine(suffix string, content func(entry) []byte) (plan.Part, error) {
	if len(r.job.Outputs) == 0 {
		return plan.Part{}, fault.WithClass(fault.Permanent, errors.New("records are quarantined, but an earlier run has published all outputs of files, one of which would list them: "+
			"let the job's code drop them"))
	}
	sink := slices.Min(slices.Collect(maps.Keys(r.job.Outputs)))
	file, err := r.job.Outputs[sink].Create(r.spec.Name+suffix+"-quarantine", r.spec.Task.Index)
	if err != nil {
		return plan.Part{}, err
	}
	file.SetContext(r.storing)
	file.AddRows(int64(r.task.Rejected.Count))
	r.parts = append(r.parts, &part{run: r, sink: sink, file: file})
	if err := r.block(func() error { return r.writeEntries(file, content) }); err != nil {
		return plan.Part{}, err
	}
	return coro.Join(r.coroutine, r.beginCommit(sink, file.Commit))
}

func (r *run) writeEntries(w io.Writer, content func(entry) []byte) error {
	return r.rejected.each(r.task, func(e entry) error {
		_, err := w.Write(content(e))
		return err
	})
}

// restoreQuarantine reads the records that the stages before a checkpoint have quarantined in an earlier run. They count as this run's.
func (r *run) restoreQuarantine(dir checkpoint.Dir) error {
	t := r.task
	t.Rejected.First = []error{errors.New("an earlier run has quarantined it")}
	add := func(line []byte) error {
		t.Alive()
		t.Rejected.Count++
		return cmp.Or(context.Cause(t.Context), r.rejected.addLine(plan.RecordID{}, nil, line))
	}
	for _, p := range r.orders.Quarantine {
		if p.Rows > int64(t.MaxFailed-t.Rejected.Count) {
			return fault.WithClass(fault.Permanent, fmt.Errorf("%v: more than %d records were quarantined before it: raise --max-failed-records, or run the job without --resume",
				r.job.Program[r.stage.Root], t.MaxFailed))
		}
		if err := r.block(func() error { return dir.Quarantine(t.Context, p, add) }); err != nil {
			return err
		}
	}
	return nil
}
