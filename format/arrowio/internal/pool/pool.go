package pool

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/coro"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
)

var errClosed = errors.New("the pool is closed")

// pool is the programs of a Spec in this process. Unless their number is given, it follows the memory, which other pools, resources and a
// worker's other jobs take and return. It is safe for concurrent use.
type pool struct {
	*Spec
	free    chan *slot   // has room for all slots; never closed
	streams atomic.Int64 // that use it now
	// proof is a request that has been answered. If a program fails on that too, its failures are not due to the records.
	proof atomic.Pointer[arrow.Record]

	mu       sync.Mutex // guards what changes the following fields or adds to requests
	slots    atomic.Int64
	indexes  [maxProcesses]bool // that slots have
	threads  atomic.Int64       // for each new program
	suspects []plan.RecordID    // that crashed programs before the first answer; at most maxUnproven
	closed   atomic.Bool
	requests sync.WaitGroup
}

func newPool(s *Spec) *pool { return &pool{Spec: s, free: make(chan *slot, maxProcesses)} }

// send returns at once, with the future replies to a batch. When the stream's run ends, a program that has the batch still finishes it,
// because other tasks would have to wait for a new one.
func (p *pool) send(from *stream, request arrow.Record) *coro.Future[[]reply] {
	p.mu.Lock()
	defer p.mu.Unlock()
	done := new(coro.Future[[]reply])
	if p.closed.Load() {
		done.Complete(nil, errClosed)
		return done
	}
	p.growLocked(from)
	p.requests.Go(func() {
		select {
		case s := <-p.free:
			replies, err := s.serve(from, request)
			for _, r := range replies {
				from.hold(r.bytes)
			}
			if p.shrink(s, from.task.Ledger) {
				s.stop(exitGrace)
			} else {
				p.free <- s
			}
			done.Complete(replies, err)
		case <-from.ctx.Done():
			done.Complete(nil, context.Cause(from.ctx))
		}
	})
	return done
}

// suspect notes a record that crashed programs before the first answer, and returns how many all tasks have noted. A task may run again, so
// each record counts once.
func (p *pool) suspect(id plan.RecordID) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.suspects) < maxUnproven && !slices.Contains(p.suspects, id) {
		p.suspects = append(p.suspects, id)
	}
	return len(p.suspects)
}

func (p *pool) followsMemory() bool { return p.Processes == 0 && p.MemoryBytes > 0 }

// growLocked adds the slots that are missing, and reserves their memory. All pools of a stage get the same number.
func (p *pool) growLocked(from *stream) {
	ledger, cores := from.task.Ledger, int64(from.task.Share.Pool().Cores())
	n := cmp.Or(int64(p.Processes), min(cores, maxProcesses))
	most, free := ledger.Room()
	if p.followsMemory() {
		n = max(min(n, most/from.stage.sum), 1)
	}
	p.threads.Store(max(cores/n, 1))
	if p.followsMemory() {
		n = max(min(n, p.slots.Load()+free/p.MemoryBytes), 1)
	}
	if p.slots.Load() < n {
		from.log.Info("the pool grows", "program", p.name(), "processes", n)
	}
	for ; p.slots.Load() < n; p.slots.Add(1) {
		index := slices.Index(p.indexes[:], false)
		p.indexes[index] = true
		p.free <- &slot{pool: p, index: index, unreserve: ledger.Reserve(p.MemoryBytes, true)}
	}
}

// shrink removes a slot if the memory no longer has room for it, and reports whether it did.
func (p *pool) shrink(s *slot, ledger *budget.Ledger) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, free := ledger.Room(); free >= 0 || !p.followsMemory() || p.slots.Load() == 1 {
		return false
	}
	p.indexes[s.index] = false
	p.slots.Add(-1)
	s.unreserve()
	return true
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
	for range p.slots.Load() {
		s := <-p.free
		exits.Go(func() {
			s.stop(grace)
			s.unreserve()
		})
	}
	exits.Wait()
	return nil
}
