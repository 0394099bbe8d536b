package pool

import (
	"errors"
	"fmt"
	"sync"
	"unsafe"

	"fletch/engine/batch/gather"
	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/plan"
)

// maxUnproven is on how many records a program may crash before its first answer. It is then taken to be broken.
const maxUnproven = 3

// isolate sends the records of a batch that crashes programs one by one, and returns a reply for each. Halving the batch would take fewer
// requests but more crashes, each of which loads the model again.
func (s *stream) isolate(f *flight) []reply {
	replies := make([]reply, f.requests.NumRows())
	var unproven []int
	for i := 0; i < len(replies) && len(unproven) < maxUnproven; i++ {
		switch replies[i] = s.sendAlone(f, i); {
		case replies[i].answer != nil:
		case !replies[i].proven:
			unproven = append(unproven, i)
		case s.task.MaxFailed == 0 && len(unproven) == 0:
			return replies[:i+1] // the job fails at this record
		}
	}
	if len(unproven) == 0 {
		return replies
	}
	if first := unproven[0]; s.pool.proof.Load() == nil {
		failed := s.failure(f, first, fmt.Errorf("the program has answered no record so far: %w", replies[first].crash))
		s.task.AbortOn(fault.WithClass(fault.User, failed.Failure))
	}
	for i, r := range replies {
		if r.answer == nil && !r.proven {
			replies[i] = s.sendAlone(f, i)
		}
	}
	return replies
}

func (s *stream) sendAlone(f *flight, row int) reply {
	request, err := gather.Rows(f.requests, []uint32{uint32(row)})
	s.check(err)
	var done coro.Future[reply]
	s.pool.send(s.ctx, s, request, &done)
	return s.await(&done)
}

// reject quarantines a record that has no valid answer, or unwinds the run. Nothing of it has gone downstream, so the run can go on.
func (s *stream) reject(f *flight, row int, why error) {
	t := s.task
	if !s.out.Flush() {
		return // its result is not wanted
	}
	if t.MaxFailed == 0 {
		t.AbortOn(fault.WithClass(fault.User, s.failure(f, row, fmt.Errorf("%w\n--max-failed-records quarantines such records", why)).Failure))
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
