package pool

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/format/internal/arrowconv"
)

var errClosed = errors.New("the pool is closed")

// pool is the programs of a Spec in this process. It is safe for concurrent use.
type pool struct {
	*Spec
	streams atomic.Int64 // that use it now
	// proof is a request that has been answered. If a program fails on that too, its failures are not due to the records.
	proof atomic.Pointer[arrow.Record]

	mu        sync.Mutex // guards what sets the following fields or adds to requests
	free      chan *slot // has room for all slots; nil until a task has sized the pool; never closed
	closed    atomic.Bool
	requests  sync.WaitGroup
	unreserve func()
}

// slot is the place of one program.
type slot struct {
	index   int
	env     []string
	program *program // nil until it is needed, and after it has failed
}

// reply is what has become of a request.
type reply struct {
	answer  arrow.Record       // nil if the request has crashed two programs
	badRows []arrowconv.BadRow // of the answer
	crash   error              // the last one, if there is no answer
	proven  bool               // the next program has answered the pool's proof
	bytes   int64              // that the answer has taken from the task's share
}

func newPool(s *Spec) *pool { return &pool{Spec: s, unreserve: func() {}} }

// size makes the slots and reserves their memory, unless another task has. StageBytes is the memory of one program of each pool in the
// task's stage, all of which get the same number.
func (p *pool) size(t *exec.Task, stageBytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.free != nil || p.closed.Load() {
		return
	}
	n, cores := p.Processes, t.Share.Pool().Cores()
	if n == 0 {
		if n = cores; p.MemoryBytes > 0 {
			most, free := t.Ledger.Room()
			n = int(max(min(int64(cores), most/stageBytes, free/p.MemoryBytes), 1))
		}
	}
	t.Log.Info("starting a pool", "program", p.name(), "processes", n)
	p.free, p.unreserve = make(chan *slot, n), t.Ledger.Reserve(int64(n)*p.MemoryBytes, true)
	for i := range n {
		env := []string{fmt.Sprint("FLETCH_POOL_INDEX=", i), "PYTHONUNBUFFERED=1"}
		if os.Getenv("OMP_NUM_THREADS") == "" { // or each program would start a thread for each core
			env = append(env, fmt.Sprint("OMP_NUM_THREADS=", max(cores/n, 1)))
		}
		p.free <- &slot{index: i, env: env}
	}
}

// send returns at once, and completes a future with the reply to a request. When ctx ends, a program that has the request still finishes it,
// because other tasks would have to wait for a new one.
func (p *pool) send(ctx context.Context, from *stream, request arrow.Record, done *coro.Future[reply]) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed.Load() {
		done.Complete(reply{}, errClosed)
		return
	}
	p.requests.Go(func() {
		select {
		case s := <-p.free:
			r, err := p.serve(ctx, s, from, request)
			if p.free <- s; r.answer != nil {
				r.bytes = batch.SizeOf(r.answer)
				from.hold(r.bytes)
			}
			done.Complete(r, err)
		case <-ctx.Done():
			done.Complete(reply{}, context.Cause(ctx))
		}
	})
}

// serve gives a request to a slot's program, and to a new one if that crashes. It returns an error if no record is to blame for a failure.
func (p *pool) serve(ctx context.Context, s *slot, from *stream, request arrow.Record) (reply, error) {
	log := from.log.With("process", s.index)
	r, err := p.try(ctx, s, log, request)
	c, crashed := errors.AsType[*crash](err)
	if !crashed || c.late && p.proof.Load() == nil { // a program that has never answered is not worth a second wait
		return r, err
	}
	from.warn(c.what + ", and was started again: the log has its standard error")
	r, err = p.try(ctx, s, log, request)
	if c, crashed = errors.AsType[*crash](err); !crashed || !c.hasRead {
		return r, err
	}
	proof := p.proof.Load()
	if proof == nil {
		return reply{crash: c}, nil
	}
	if _, err := p.try(ctx, s, log, *proof); err != nil {
		return reply{}, fmt.Errorf("the program also fails on records that it has answered before: %w", err)
	}
	return reply{crash: c, proven: true}, nil
}

// try exchanges a request with a slot's program, which it starts if necessary.
func (p *pool) try(ctx context.Context, s *slot, log *slog.Logger, request arrow.Record) (r reply, err error) {
	if ctx.Err() != nil {
		return reply{}, context.Cause(ctx)
	}
	if s.program == nil {
		if s.program, err = startProgram(p, s.env); err != nil {
			return reply{}, err
		}
	}
	s.program.log.To, s.program.printed.To = log, log
	if r, err = s.program.exchange(request); err != nil {
		s.program.close()
		s.program = nil
	} else if proof := p.proof.Load(); proof == nil || batch.SizeOf(request) < batch.SizeOf(*proof) {
		p.proof.Store(&request)
	}
	return r, err
}

// Close kills the programs that are busy. The others get the end of their input, and some time to exit.
func (p *pool) Close(ctx context.Context) error {
	p.mu.Lock()
	p.closed.Store(true)
	p.mu.Unlock()
	p.requests.Wait()
	grace := exitGrace
	if deadline, ok := ctx.Deadline(); ok {
		grace = min(grace, time.Until(deadline)/2)
	}
	var exits sync.WaitGroup
	for range cap(p.free) {
		if s := <-p.free; s.program != nil {
			exits.Go(func() {
				s.program.awaitExit(grace)
				s.program.close()
			})
		}
	}
	exits.Wait()
	p.unreserve()
	return nil
}
