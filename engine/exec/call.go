package exec

import (
	"context"
	"errors"
	"math/bits"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"fletch/engine/plan"
	"fletch/fault"
)

// Call is an operator whose function waits for a service. Its requests are shuffled by their keys, which are hashes, and each task owns a
// range of keys. A task works in two steps:
//
//  1. It groups its requests with the saved results of its range, passes on those that it finds, and puts the other requests into a backlog,
//     in the order of their keys (call_saved.go). Only this step needs a seat in the memory pool.
//  2. It starts a goroutine for each call (call_dispatch.go, call_retry.go, call_limits.go, call_refusals.go), and passes on the
//     outcomes as they come. The goroutines save their results (call_saver.go).
//
// The next stage sorts the outcomes into the order of the input (call_answers.go), so no call waits for an earlier one. It also
// checks how many have failed (call_tally.go).
type Call struct {
	// The nodes: the exchange of the requests, those of CallCount and CallTally, and the dataset of the failures.
	Node, Count, Tally, Failures int
	// The types of the job, and those of the exchanges.
	Request, Result, Failure  reflect.Type
	Requests, Counts, Tallies *Type

	Func          CallFunc
	Batch         int // the most requests of a call
	Name, Version string
	Unnamed       bool // Name is made of the job's name and Node
	Limits        []CallLimit
	Timeout       time.Duration
	Attempts      int
	MaxFailed     float64 // zero: see tolerance
}

// CallFunc makes one call for n adjacent requests, and returns as many adjacent results.
type CallFunc func(ctx context.Context, requests unsafe.Pointer, n int) (results unsafe.Pointer, err error)

// callTask is what one task of a Call knows.
type callTask struct {
	*Call
	task    *Task
	spec    *plan.Calls
	keys    keyRange
	permits int // its part of the concurrency
	numbers *numbering
	request *Type
	saved   *Type // see savedType
	out     func(Vector) bool
	// tolerance is the share of the requests that may fail.
	tolerance float64
	current   outcome
}

// Run makes the calls for the requests of src, and feeds a stream with their outcomes.
func (c *Call) Run(t *Task, src Source, to Stream) (err error) {
	x := &callTask{Call: c, task: t, spec: t.program[c.Node].Calls, numbers: c.numbering(t), out: to.Consume, tolerance: c.tolerance(t)}
	x.keys, x.permits = callRange(t.Ordinal, t.Partitions(c.Node), x.spec.Concurrency)
	if x.request, err = TypeOf(c.Request); err != nil {
		return err
	}
	if x.saved, err = TypeOf(savedType(c.Request, c.Result)); err != nil {
		return err
	}
	finished := false
	t.Calls.addPermits(t.Ordinal, x.permits, x.spec.Concurrency)
	defer func() {
		if !finished { // the task may run again in another process
			t.Calls.removePermits(t.Ordinal, x.permits)
		}
	}()
	store, err := x.openSaved()
	if err != nil {
		return t.withOperator(err)
	}
	todo := newBacklog(t, c.Node, c.Requests)
	defer todo.close()
	if err := t.withSeat(func() error { return x.reuse(src, store, todo) }); err != nil {
		return err
	}
	t.key, t.record, t.row = nil, nil, -1
	if err := src.Close(); err != nil { // its buffer is needed no more, and the calls may take hours
		return err
	}
	if err := newDispatcher(x, todo, store).run(); err != nil {
		return err
	}
	finished, t.metrics.Calls = true, t.Progress.Calls.Load()
	return nil
}

// withSeat calls f with a share of the memory like that of an ordinary task, in place of the task's own.
func (t *Task) withSeat(f func() error) error {
	own := t.Share
	t.Progress.Waits.Store(true)
	seat, err := own.Pool().Join(t.Coroutine)
	t.Progress.Waits.Store(false)
	if err != nil {
		return err
	}
	t.Share = seat
	defer func() {
		t.Share = own
		t.metrics.PeakBytes = seat.Peak()
		seat.Close()
	}()
	return f()
}

// tolerance returns the share of the requests that may fail for good. If the failures reach no output, none may, or records would be lost
// unnoticed.
func (c *Call) tolerance(t *Task) float64 {
	if c.MaxFailed > 0 {
		return c.MaxFailed
	}
	reached := map[int]bool{c.Failures: true}
	for _, op := range t.program[c.Failures+1:] {
		reached[op.ID] = slices.ContainsFunc(slices.Concat(op.Inputs, op.Sides), func(id int) bool { return reached[id] })
		if reached[op.ID] && op.Encode != nil {
			return 0.5
		}
	}
	return 0
}

// fatal returns an error that fails the job at once. Running the task again would repeat its calls.
func (c *Call) fatal(t *Task, e *OperatorError) error {
	e.Op = t.program[c.Node].String()
	if p, ok := errors.AsType[*callPanic](e.Err); ok {
		e.Stack = p.stack
	}
	return fault.WithClass(fault.Permanent, e)
}

// keyRange is a range of the first eight bytes of keys. Both ends belong to it.
type keyRange struct{ first, last uint64 }

// The space of keys is divided evenly among the permits to have a call in flight, and these among the tasks. So the requests of a task are
// in proportion to its permits, even if the tasks don't divide the concurrency.

// callPartition returns the task of a key.
func callPartition(key uint64, tasks, concurrency int) uint32 {
	permit, _ := bits.Mul64(key, uint64(concurrency))
	return uint32(permit * uint64(tasks) / uint64(concurrency))
}

// callRange returns the keys of a task, and the number of its permits.
func callRange(task, tasks, concurrency int) (keys keyRange, permits int) {
	firstPermit := func(task int) int { return (task*concurrency + tasks - 1) / tasks }
	firstKey := func(permit int) uint64 {
		if permit == concurrency {
			return 0 // 2^64
		}
		key, rest := bits.Div64(uint64(permit), 0, uint64(concurrency))
		return key + min(rest, 1)
	}
	from, to := firstPermit(task), firstPermit(task+1)
	return keyRange{firstKey(from), firstKey(to) - 1}, to - from
}
