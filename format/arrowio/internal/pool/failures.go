package pool

import (
	"errors"
	"fmt"
	"sync"
	"unsafe"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/plan"
)

// settle returns the final replies to a batch whose records crashed programs before the pool's first answer. It unwinds the run if the program
// seems broken. A task with too few records to tell blames them: it can't wait for other tasks' answers, because they may need its slot.
func (s *stream) settle(f *flight, unproven []reply) []reply {
	crashed := len(unproven)
	for i := range min(len(s.flights), maxUnproven-crashed) { // so few records prove nothing
		crashed += len(s.await(s.flights[i].replies))
	}
	if s.pool.proof.Load() != nil {
		return s.await(s.pool.send(s, f.requests))
	}
	records := s.decoder(s.in, f.records)
	for row := range unproven {
		records.Read(s.rec, row, 1)
		crashed = max(crashed, s.pool.suspect(s.id(s.rec)))
	}
	if crashed >= maxUnproven || s.task.MaxFailed == 0 {
		failed := s.failure(f, 0, fmt.Errorf("the program has answered no record so far: %w", unproven[0].crash))
		s.task.AbortOn(fault.WithClass(fault.User, failed.Failure))
	}
	return unproven
}

// reject quarantines a record that has no valid answer, or unwinds the run. Nothing of it has gone downstream, so the run can go on.
func (s *stream) reject(f *flight, row int, why error) {
	t := s.task
	if !s.out.Flush() {
		return // its result is not wanted
	}
	if t.MaxFailed == 0 {
		if t.Stage().Loop == 0 { // loops quarantine nothing
			why = fmt.Errorf("%w\n--max-failed-records quarantines such records", why)
		}
		t.AbortOn(fault.WithClass(fault.User, s.failure(f, row, why).Failure))
	}
	if c, ok := errors.AsType[*crash](why); ok { // the quarantine keeps only the beginning of an error
		why = errors.New(c.brief())
	}
	t.AbortOn(t.AddFailed(s.failure(f, row, why)))
}

func (s *stream) failure(f *flight, row int, why error) exec.FailedRecord {
	s.decoder(s.in, f.records).Read(s.rec, row, 1)
	e := &exec.OperatorError{Op: s.op.String(), Position: fmt.Sprintf("%d of its task", f.first+int64(row)), Err: why}
	return exec.NewFailedRecord(s.id(s.rec), e, s.in.Interface(s.rec))
}

// isQuarantined reports whether an earlier attempt has quarantined a record here. The quarantine lists it, so it must have no result.
func (s *stream) isQuarantined(rec unsafe.Pointer) bool {
	return s.task.HasQuarantined() && s.task.Skips(s.id(rec))
}

// id includes the operator, because the record still reaches the other readers of the input.
func (s *stream) id(rec unsafe.Pointer) plan.RecordID {
	return exec.IDOf(s.keyer.Append(fmt.Appendf(nil, "pool %d\x00", s.op.ID), rec))
}

// failedNodes has the node at which each attempt's last run has failed, by the attempt's Progress.
type failedNodes struct{ sync.Map }

// isNeeded reports whether a run has to use the pool. A search sends one record at a time, which is slow, so it does that only if the failure
// may have been downstream. If it therefore misses a record, the next run fails there, and another search follows.
func isNeeded(t *exec.Task, op *exec.Operator) bool {
	failed := exec.StateOf[failedNodes](t.Shared)
	if t.Search != nil {
		node, known := failed.Load(t.Progress)
		return !known || node.(int) >= op.ID
	}
	t.AtEnd(func() {
		if t.Failure() != nil {
			failed.Store(t.Progress, t.Node())
		}
	})
	return true
}
