package pool

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/arrowconv"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/gather"
)

// maxUnproven is on how many records a program may crash before the pool's first answer. It is then taken to be broken.
const maxUnproven = 3

// slot is the place of one program. It belongs to the goroutine that has received it from pool.free.
type slot struct {
	pool      *pool
	index     int
	unreserve func()
	program   *program // nil until it is needed, and after it has failed
}

// reply is the outcome of a batch, or of one record.
type reply struct {
	answer   arrow.Record       // nil if the request has crashed two programs
	badRows  []arrowconv.BadRow // of the answer
	bytes    int64              // of the answer
	crash    error              // the last one, if there is no answer
	unproven bool               // the pool had answered nothing, so the crash may not be due to the request
}

// serve returns one reply for a batch. If the batch crashes programs, it returns one for each record, up to the one that fails the job.
// Halving the batch would take fewer requests but more crashes, each of which loads the model again. The batch keeps the slot meanwhile, or
// a broken program would crash on all waiting batches before it is reported.
func (s *slot) serve(from *stream, request arrow.Record) (replies []reply, err error) {
	whole, err := s.ask(from, request)
	if err != nil || whole.answer != nil || request.NumRows() == 1 {
		return []reply{whole}, err
	}
	rows := make([]arrow.Record, request.NumRows())
	for i := range rows {
		if rows[i], err = gather.Rows(request, []uint32{uint32(i)}); err != nil {
			return nil, err
		}
	}
	var unproven []reply
	for i := 0; s.pool.proof.Load() == nil; i++ {
		if i == min(len(rows), maxUnproven) {
			return unproven, nil
		}
		_, err := s.try(from, rows[i])
		if c, crashed := errors.AsType[*crash](err); crashed && c.hasRead {
			unproven = append(unproven, reply{crash: c, unproven: true})
		} else if err != nil {
			return nil, err
		}
	}
	for i, failed := 0, 0; i < len(rows) && failed <= from.task.MaxFailed; i++ {
		r, err := s.ask(from, rows[i])
		if err != nil {
			return nil, err
		}
		if replies = append(replies, r); r.answer == nil {
			failed++
		}
	}
	return replies, nil
}

// ask gives a request to the program, and to a new one if that crashes. It returns an error if no record is to blame for a failure.
func (s *slot) ask(from *stream, request arrow.Record) (reply, error) {
	r, err := s.try(from, request)
	c, crashed := errors.AsType[*crash](err)
	if !crashed || c.late && s.pool.proof.Load() == nil { // a program that has never answered is not worth a second wait
		return r, err
	}
	from.warn(c.what + ", and was started again: the log has its standard error")
	from.log.Info("starting the program again", "process", s.index, "error", c.Error()) // it may have used up its lines of the log
	r, err = s.try(from, request)
	if c, crashed = errors.AsType[*crash](err); !crashed || !c.hasRead {
		return r, err
	}
	proof := s.pool.proof.Load()
	if proof == nil {
		return reply{crash: c, unproven: true}, nil
	}
	if _, err := s.try(from, *proof); err != nil {
		return reply{}, fmt.Errorf("the program also fails on records that it has answered before: %w", err)
	}
	return reply{crash: c}, nil
}

// try exchanges a request with the program, which it starts if necessary.
func (s *slot) try(from *stream, request arrow.Record) (r reply, err error) {
	if from.ctx.Err() != nil {
		return reply{}, context.Cause(from.ctx)
	}
	if s.program == nil {
		if s.program, err = startProgram(s.pool, s.index); err != nil {
			return reply{}, err
		}
	}
	log := from.log.With("process", s.index)
	s.program.log.To, s.program.printed.To = log, log
	if r, err = s.program.exchange(request); err != nil {
		s.program.close()
		s.program = nil
		return reply{}, err
	}
	if proof := s.pool.proof.Load(); proof == nil || batch.SizeOf(request) < batch.SizeOf(*proof) {
		s.pool.proof.Store(&request)
	}
	r.bytes = batch.SizeOf(r.answer)
	return r, nil
}

// stop ends the program's input, and kills it unless it exits in time.
func (s *slot) stop(grace time.Duration) {
	if s.program != nil {
		s.program.awaitExit(grace)
		s.program.close()
	}
}
