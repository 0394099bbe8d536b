package format3

import (
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// jobRecords are the further kinds of a job's record. They correspond to those of its submission.
var jobRecords = []protowire.Number{9, 11, 12, 13, 16, 17}

// Record returns today's record for an old one, which it may change. It returns nil if the record belongs to a job
// without a plan: see Reader.Jobs.
func (r *Reader) Record(m *api.SnapshotRecord) (*api.SnapshotRecord, error) {
	record := new(api.SnapshotRecord_Job)
	if has, err := decodeOld(m, record, jobRecords...); err != nil {
		return nil, err
	} else if has {
		m.Record = &api.SnapshotRecord_Job_{Job: record}
	}
	switch c := m.GetRecord().(type) {
	case *api.SnapshotRecord_Job_:
		return r.job(m, c.Job)
	case *api.SnapshotRecord_Splits, *api.SnapshotRecord_Stage_,
		*api.SnapshotRecord_Tasks_, *api.SnapshotRecord_Exchange_:
		if r.current != nil {
			return nil, r.current.load(m)
		}
	}
	for _, t := range m.GetTasks().GetTasks() {
		restoreResult(t.GetResult())
	}
	return m, nil
}

func (r *Reader) job(m *api.SnapshotRecord, record *api.SnapshotRecord_Job) (_ *api.SnapshotRecord, err error) {
	r.restoreGraph(record.GetId(), record.GetGraph())
	record.Args = maskArgs(record.GetArgs())
	if f := record.GetFailure(); f != nil {
		f.Ending = endingOf(f.GetEnding(), f.GetClass(), f.GetMessage())
	}
	r.current = nil
	if record.GetPlan() != nil {
		restoreTallies(record)
		return m, nil
	}
	if r.current, err = newJob(record); err != nil {
		return nil, err
	}
	r.add(r.current)
	return nil, nil
}

// load adds a record that follows that of the job.
func (j *job) load(m *api.SnapshotRecord) (err error) {
	switch c := m.GetRecord().(type) {
	case *api.SnapshotRecord_Splits:
		j.splits = append(j.splits, c.Splits)
	case *api.SnapshotRecord_Exchange_:
		j.written[c.Exchange.GetNode()] = plan.Sum(c.Exchange.GetBytes())
	case *api.SnapshotRecord_Stage_:
		s := newStage()
		s.record = c.Stage
		s.metrics, err = c.Stage.GetMetrics().Plan()
		j.stages = append(j.stages, s)
	case *api.SnapshotRecord_Tasks_:
		if len(j.stages) == 0 {
			return errors.New("tasks precede their stage")
		}
		s := j.stages[len(j.stages)-1]
		for _, t := range c.Tasks.GetTasks() {
			index := t.GetTask().GetIndex()
			s.tasks[index] = &task{stageAttempt: t.GetStageAttempt(), result: t.GetResult(), failures: t.GetFailures()}
			s.measured[index] = t.GetMeasured()
		}
	}
	return err
}
