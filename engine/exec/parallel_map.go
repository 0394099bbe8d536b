package exec

import (
	"cmp"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"
	"unsafe"

	"fletch/engine/coro"
	"fletch/internal/base/plan"
)

const (
	// A function is slow if it has taken slowTotal, and plan.SlowCall for each record.
	slowTotal = 100 * time.Millisecond
	// callsPerCore is how many calls may have begun for each core. Their results wait for those of earlier records.
	callsPerCore = 4
)

// ParallelMap is Map for a function that needs nothing of its task. The planner divides work by bytes, so a small input
// has one task, however long its records take. If the function turns out to be slow while cores are idle, other
// coroutines call it. The task passes the results on in their order, so nothing downstream can tell.
func ParallelMap(t *Task, node int, from, typ *Type, f Mapper, to Stream) Stream {
	m := &parallelMap{
		task: t, node: node, from: from, f: f, out: NewOutput(t, node, typ, to),
		nanosBefore: t.nanosByNode[node],
	}
	return Stream{Consume: m.consume}
}

type parallelMap struct {
	task *Task
	node int
	from *Type
	f    Mapper
	out  *Output

	records     int64 // so far
	nanosBefore int64 // that earlier runs of the task have spent in the node
	samplings   int64 // those of the task, when the function was last judged
	slow        bool
}

// mapCall is the function's call for one record.
type mapCall struct {
	claimed atomic.Bool // by its coroutine, or by a task that no longer wants it
	ended   coro.Future[struct{}]

	// These are set before ended is completed.
	result unsafe.Pointer
	crash  *crash
}

// consume judges the function after each vector. It cuts the first ones, because each may take seconds.
func (m *parallelMap) consume(v Vector) bool {
	for at := 0; at < len(v.Rows); {
		rest := v.cut(m.from, at, len(v.Rows))
		if cores := m.cores(); cores > 1 && len(rest.Rows) > 1 {
			m.records += int64(len(rest.Rows))
			return m.mapOn(cores, rest)
		}
		n := int(min(int64(len(rest.Rows)), max(m.records, 1)))
		if !m.out.passMapped(m.f, m.from, rest.cut(m.from, 0, n)) {
			return false
		}
		m.records += int64(n)
		at += n
	}
	return true
}

// cores returns how many cores the next calls should use.
func (m *parallelMap) cores() int {
	t := m.task
	if t.samplings != m.samplings { // a slow function may become fast, as after loading a model
		m.samplings = t.samplings
		spent := time.Duration(t.nanosByNode[m.node] - m.nanosBefore)
		m.slow = spent >= max(slowTotal, plan.SlowCall*time.Duration(m.records))
	}
	if !m.slow || t.blamedRows() == 1 {
		return 1
	}
	return t.Share.Pool().CoresPerShare()
}

// mapOn passes on the results of a vector. No call is running when it returns or is unwound, because the records are
// valid only until then.
func (m *parallelMap) mapOn(cores int, v Vector) bool {
	t := m.task
	var calls []*mapCall // of the records from the current one on
	defer func() { m.stop(calls) }()
	for i, row := range v.Rows {
		for next := i + len(calls); next < len(v.Rows) && len(calls) < callsPerCore*cores; next++ {
			calls = append(calls, m.begin(v.cut(m.from, next, next+1)))
		}
		t.Advance()
		t.op, t.row = m.node, int(row)
		result := m.await(calls[0])
		calls[0], calls = nil, calls[1:]
		if !m.out.Add(result, row) {
			return false
		}
	}
	return m.out.Flush()
}

// begin starts the call for a record.
func (m *parallelMap) begin(one Vector) *mapCall {
	t := m.task
	c := &mapCall{result: m.out.typ.Make(1).First}
	t.Coroutine.Spawn(cmp.Or(t.labels[m.node], t.Context), func(own *coro.Coroutine) error {
		if c.claimed.CompareAndSwap(false, true) {
			c.run(&Task{Coroutine: own, Progress: t.Progress}, m.f, one)
		}
		return nil
	})
	return c
}

func (c *mapCall) run(t *Task, f Mapper, one Vector) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	returned := false
	defer func() {
		if value := recover(); !returned {
			c.crash = new(t.crashOf(value))
		}
		c.ended.Complete(struct{}{}, nil)
	}()
	f(t, one, c.result, nil)
	returned = true
}

// await returns the result of the current record's call, or fails the run as that call would have.
func (m *parallelMap) await(c *mapCall) unsafe.Pointer {
	t := m.task
	t.PublishTicks() // a new quantum begins afterwards, and may never be used up
	_, err := coro.Await(t.Coroutine, &c.ended)
	t.AbortOn(err)
	if c.crash != nil {
		t.AbortOn(t.blameCrash(*c.crash))
	}
	return c.result
}

// stop drops the calls that have not begun, and waits for the others.
func (m *parallelMap) stop(calls []*mapCall) {
	begun := slices.DeleteFunc(calls, func(c *mapCall) bool { return c.claimed.CompareAndSwap(false, true) })
	for _, c := range begun {
		coro.Join(m.task.Coroutine, &c.ended) //nolint:errcheck // it has no error
	}
}
