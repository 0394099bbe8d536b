package pool

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/data/batch"
)

const (
	// maxBatchBytes ends a batch of large records early. It is fixed, because a model's answers may depend on what else is in the batch.
	maxBatchBytes = 8 << 20
	// batchesPerProgram is how many batches the tasks try to have under way for each program, so that a slow batch leaves no program idle.
	batchesPerProgram = 4
)

// stream passes the records of one run through a pool. The pool's goroutines use only hold, warn and what never changes.
type stream struct {
	*Spec
	task  *exec.Task
	op    *exec.Operator
	f     *Functions // may be nil
	in    *exec.Type
	keyer batch.RowKeyer // of in
	out   *exec.Output
	log   *slog.Logger
	stage *stageBytes

	pool *pool           // nil before the first batch
	ctx  context.Context // ends with the run

	// Batches are on the Go heap, because the pool may use them after the run. Their memory is taken with hold.
	requests, records *batch.RowBuilder // records stays empty if they are the requests
	collected         int64             // bytes that are held for these
	number            int64             // of records that have been sent
	flights           []*flight         // the oldest first

	rec, question, result unsafe.Pointer // room for one record, request and answer

	mu struct {
		sync.Mutex
		held int64 // of the task's share
	}
}

// flight is a batch whose results have not been passed on yet.
type flight struct {
	requests, records arrow.Record
	first             int64 // the number of its first record
	bytes             int64 // that are held for it, without the answer
	replies           *coro.Future[[]reply]
}

// stageBytes is the memory of one program of each pool that a run uses.
type stageBytes struct {
	sum   int64
	specs []*Spec
}

func newStream(t *exec.Task, op *exec.Operator, spec *Spec, f *Functions, to exec.Stream) exec.Stream {
	if !isNeeded(t, op) {
		return exec.Stream{Consume: func(exec.Vector) bool { return true }}
	}
	ctx, cancel := context.WithCancel(t.Context)
	s := &stream{Spec: spec, task: t, op: op, f: f, in: spec.request, out: exec.NewOutput(t, op.ID, op.Out, to), log: t.Logger(op), ctx: ctx}
	if f != nil {
		s.in = t.Program()[op.Inputs[0]].Out
	}
	s.rec, s.question, s.result = s.in.Make(1).First, s.request.Make(1).First, s.answer.Make(1).First
	s.resetBuilders()
	if s.stage = exec.StateOf[stageBytes](t.RunState()); !slices.Contains(s.stage.specs, spec) {
		s.stage.sum, s.stage.specs = s.stage.sum+spec.MemoryBytes, append(s.stage.specs, spec)
	}
	t.AtEnd(func() {
		if cancel(); s.pool != nil {
			s.pool.streams.Add(-1)
		}
		t.Share.Give(s.hold(0))
	})
	var err error
	s.keyer, err = batch.RowKeyerOf(s.in.Type)
	s.check(err)
	return exec.Stream{Consume: t.Each(s.in, s.add), Finish: s.finish}
}

func (s *stream) resetBuilders() {
	s.requests, s.records = s.request.Codec().NewBuilder(memory.DefaultAllocator), s.in.Codec().NewBuilder(memory.DefaultAllocator)
}

// hold takes bytes that are in use from the task's share, or gives them back if n is negative. It returns how many are held.
func (s *stream) hold(n int64) int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() == nil {
		s.mu.held += n
		s.task.Share.Must(max(n, 0))
		s.task.Share.Give(max(-n, 0))
	}
	return s.mu.held
}

func (s *stream) warn(text string) { s.task.Warnings.Add(s.op.ID, fmt.Sprintf("%v: %s", s.op, text)) }

// add adds one record to the next batch.
func (s *stream) add(one exec.Vector) bool {
	t, request := s.task, one.First
	if t.Enter(s.op.ID); !s.out.More() || s.isQuarantined(one.First) {
		return s.out.More()
	}
	if t.Search != nil {
		s.resetBuilders() // the last record may have failed halfway
	}
	if s.f != nil {
		s.check(s.records.Append(one.First, 1)) // first, because the function may change the record
		request = s.question
		s.f.Request(request, one.First)
	}
	s.check(s.requests.Append(request, 1))
	bytes := int64(s.requests.Bytes() + s.records.Bytes())
	switch {
	case t.Search != nil: // a failure downstream has to belong to the current record
		s.check(s.finish())
	case s.requests.Len() == s.BatchRows || bytes >= maxBatchBytes:
		for s.send(); s.isFull() && s.out.More(); {
			s.receive()
		}
	case bytes-s.collected >= exec.VectorBytes:
		s.holdCollected()
	}
	return s.out.More()
}

func (s *stream) holdCollected() {
	bytes := int64(s.requests.Bytes() + s.records.Bytes())
	s.hold(bytes - s.collected)
	s.collected = bytes
}

func (s *stream) finish() error {
	if s.task.Enter(s.op.ID); s.requests.Len() > 0 && s.out.More() {
		s.send()
	}
	for len(s.flights) > 0 && s.out.More() {
		s.receive()
	}
	return nil
}

// send sends the collected records to the pool.
func (s *stream) send() {
	if s.pool == nil {
		s.join()
	}
	s.holdCollected()
	f := &flight{requests: s.requests.Record(), first: s.number, bytes: s.collected}
	if f.records = f.requests; s.f != nil {
		f.records = s.records.Record()
	}
	s.flights, s.number, s.collected = append(s.flights, f), s.number+f.requests.NumRows(), 0
	f.replies = s.pool.send(s, f.requests)
}

// join opens the pool, unless another task has.
func (s *stream) join() {
	t := s.task
	value, err := coro.Await(t.Coroutine, coro.Go(t.Coroutine, func() (any, error) { return s.resource.Get(s.ctx) }))
	s.check(err)
	s.pool = value.(*pool)
	s.pool.streams.Add(1)
}

// isFull reports whether the stream has to wait for its oldest batch. Alone, it keeps all programs busy if its share allows that. Beyond what
// they work on, it leaves most of the share to the task's other operators.
func (s *stream) isFull() bool {
	n, share := int64(len(s.flights)), s.task.Share
	programs := 1 + (s.pool.slots.Load()-1)/s.pool.streams.Load()
	return n > 0 && !share.Take(0) || n >= batchesPerProgram*programs || n > programs && s.hold(0) > share.Sure()/4
}

// receive waits for the oldest batch, and passes on its results.
func (s *stream) receive() {
	f, row := s.flights[0], s.task.EnterMany(s.op.ID)
	s.flights[0], s.flights = nil, s.flights[1:]
	defer s.hold(-f.bytes)
	replies := s.await(f.replies)
	if replies[0].unproven {
		replies = s.settle(f, replies)
	}
	for i, r := range replies {
		s.emit(f, i, r)
	}
	s.task.SetRow(row)
}

// await does not count as being stuck, because each exchange has a deadline.
func (s *stream) await(future *coro.Future[[]reply]) []reply {
	t := s.task
	t.PublishTicks()
	t.Progress.Waits.Store(true)
	r, err := coro.Await(t.Coroutine, future)
	t.Progress.Waits.Store(false)
	s.check(err)
	t.Alive()
	return r
}

// emit passes on the results of a reply, which is for the rows of a batch from a given one on.
func (s *stream) emit(f *flight, from int, r reply) {
	defer s.hold(-r.bytes)
	if r.answer == nil {
		s.reject(f, from, r.crash)
		return
	}
	records, answers := s.decoder(s.in, f.records), s.decoder(s.answer, r.answer)
	s.task.CountRun(f.bytes + r.bytes) // results may be views of both
	for i := 0; i < answers.Len() && s.out.More(); i++ {
		s.task.Advance()
		if len(r.badRows) > 0 && r.badRows[0].Row == i {
			s.reject(f, from+i, fmt.Errorf("the answer of %s: %w", s.name(), &r.badRows[0].Error))
			r.badRows = r.badRows[1:]
			continue
		}
		if s.f == nil {
			answers.Read(s.out.Next(), i, 1)
		} else {
			records.Read(s.rec, from+i, 1)
			answers.Read(s.result, i, 1)
			s.f.Merge(s.out.Next(), s.rec, s.result)
		}
		s.out.Added(-1)
	}
	s.out.Flush()
}

func (s *stream) decoder(typ *exec.Type, rec arrow.Record) *batch.RowDecoder {
	d := typ.Codec().NewDecoder()
	s.check(d.Reset(rec))
	return d
}

// check unwinds the run after a failure for which no record is to blame.
func (s *stream) check(err error) {
	if err == nil {
		return
	}
	t := s.task
	if t.EnterMany(s.op.ID); fault.ClassOf(err) == fault.Retryable { // it has no class
		err = t.Blame(err, nil)
	}
	t.AbortOn(t.WithOperator(err))
}
