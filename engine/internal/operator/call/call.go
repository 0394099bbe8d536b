package call

import (
	"context"
	"errors"
	"math/bits"
	"reflect"
	"time"
	"unsafe"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/plan"
)

// Operator describes one Call of a job. Its methods run the nodes of that Call.
type Operator struct {
	// The nodes: the exchange of the requests, those of Count and Tally, and the datasets of the results and the failures.
	Node, Count, Tally, Results, Failures int
	// The types of the job, and those of the exchanges.
	Request, Result, Failure  reflect.Type
	Requests, Counts, Tallies *exec.Type

	Func          Func
	Batch         int // the most requests of a call
	Name, Version string
	Unnamed       bool // Name is made of the job's name and Node
	Limits        []Limit
	Timeout       time.Duration
	Attempts      int
	MaxFailed     float64          // zero: see tolerance
	MaxAge        time.Duration    // of saved results; zero is no limit
	Submitted     func() time.Time // the job's time, which may change until the job runs
}

// Func makes one call for n adjacent requests, and returns as many adjacent results.
type Func func(ctx context.Context, requests unsafe.Pointer, n int) (results unsafe.Pointer, err error)

// callTask is what one task of a Call knows.
type callTask struct {
	*Operator
	task    *exec.Task
	spec    *plan.Calls
	shared  *sharedCalls
	keys    keyRange
	permits int // its part of the concurrency
	numbers *numbering
	request *exec.Type
	saved   *exec.Type // see savedType
	out     func(exec.Vector) bool
	// tolerance is the share of the requests that may fail.
	tolerance float64
	current   outcome
}

// Run makes the calls for the requests of src, and feeds a stream with their outcomes.
func (c *Operator) Run(t *exec.Task, src exec.Source, to exec.Stream) (err error) {
	x := &callTask{Operator: c, task: t, spec: t.Program()[c.Node].Calls, numbers: c.numbering(t), out: to.Consume, tolerance: c.tolerance(t)}
	x.shared = exec.StateOf[sharedCalls](t.Shared)
	x.keys, x.permits = callRange(t.Ordinal, t.Partitions(c.Node), x.spec.Concurrency)
	if x.request, err = exec.TypeOf(c.Request); err != nil {
		return err
	}
	if x.saved, err = exec.TypeOf(savedType(c.Request, c.Result)); err != nil {
		return err
	}
	c.warnOfSkippedResults(t)
	finished := false
	x.shared.addPermits(t.Ordinal, x.permits, x.spec.Concurrency)
	defer func() {
		if !finished { // the task may run again in another process
			x.shared.removePermits(t.Ordinal, x.permits)
		}
	}()
	store, err := x.openSaved()
	if err != nil {
		return t.WithOperator(err)
	}
	todo := newBacklog(t, c.Node, c.Requests)
	defer todo.close()
	if err := t.WithSeat(func() error { return x.reuse(src, store, todo) }); err != nil {
		return err
	}
	t.SetKey(nil)
	if err := src.Close(); err != nil { // its buffer is needed no more, and the calls may take hours
		return err
	}
	d := newDispatcher(x, todo, store)
	if err := d.run(); err != nil {
		return err
	}
	if err := d.markFailures(); err != nil {
		return err
	}
	finished = true
	t.CountCalls()
	return nil
}

// fatal returns an error that fails the job at once. Running the task again would repeat its calls.
func (c *Operator) fatal(t *exec.Task, e *exec.OperatorError) error {
	e.Op = t.Program()[c.Node].String()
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
