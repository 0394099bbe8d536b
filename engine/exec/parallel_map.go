package exec

import (
	"cmp"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"
	"unsafe"

	"fletch/engine/coro"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

const (
	// A function is slow if it has taken slowTotal, and plan.SlowCall for each record.
	slowTotal = 100 * time.Millisecond
	// callsPerCore is how many calls may have begun for each core. Their results wait for those of earlier records.
	// A core has only one after a large result, as nothing counts these, and after a heavyCall, because the scheduler
	// replaces the runners of long ones.
	callsPerCore = 4
	heavyCall    = 250 * time.Millisecond
)

// ParallelMap is Map for a function that needs nothing of its task. The planner divides work by bytes, so a small input
// has one task, however long its records take. If the function turns out to be slow while cores are idle, other
// coroutines call it. The task passes the results on in their order, so nothing downstream can tell.
//
// A job that has chosen its partitions knows how many calls run at a time, and its function may rely on that.
func ParallelMap(t *Task, node int, from, typ *Type, f Mapper, to Stream) Stream {
	if t.Program().choosesPartitionsBefore(node) {
		return Map(t, node, from, typ, f, to)
	}
	m := &parallelMap{
		task: t, node: node, from: from, f: f, out: NewOutput(t, node, typ, to),
		nanosBefore: t.nanosByNode[node],
	}
	return Stream{Consume: m.consume}
}

// choosesPartitionsBefore reports whether a node's records have passed a Repartition or a PartitionBy.
func (p Program) choosesPartitionsBefore(node int) bool {
	isUpstream := make([]bool, node+1)
	isUpstream[node] = true
	for id := node; id >= 0; id-- { // a node comes after its inputs
		if !isUpstream[id] {
			continue
		}
		if x := p[id].Exchange; x != nil && x.Partitioning.IsExplicit() {
			return true
		}
		for _, input := range p[id].Inputs {
			isUpstream[input] = true
		}
	}
	return false
}

type parallelMap struct {
	task *Task
	node int
	from *Type
	f    Mapper
	out  *Output

	records     int64         // so far
	nanosBefore int64         // that earlier runs of the task have spent in the node
	spentAside  time.Duration // by the calls of other coroutines
	samplings   int64         // those of the task, when the function was last judged
	slow        bool
	isHeavy     bool // see callsPerCore
}

// mapCall is the function's call for one record.
type mapCall struct {
	record  Vector
	claimed atomic.Bool // by its coroutine or by the task, whichever comes first
	ended   coro.Future[struct{}]

	// These are set before ended is completed.
	result unsafe.Pointer
	took   time.Duration
	crash  *crash
}

// consume judges the function after each vector. It cuts the first ones, because each may take seconds. The cuts decide
// which records a Limit spares the function, so they don't depend on the cores.
func (m *parallelMap) consume(v Vector) bool {
	more := true
	for at := 0; more && at < len(v.Rows); {
		n := int(min(int64(len(v.Rows)-at), max(m.records, 1)))
		some := v.cut(m.from, at, at+n)
		if cores := m.cores(); cores > 1 && n > 1 {
			more = m.mapOn(cores, some)
		} else {
			more = m.out.passMapped(m.f, m.from, some)
		}
		m.records += int64(n)
		at += n
	}
	return more
}

// cores returns how many cores the next calls should use.
func (m *parallelMap) cores() int {
	t := m.task
	if t.samplings != m.samplings { // a slow function may become fast, as after loading a model
		m.samplings = t.samplings
		spent := time.Duration(t.nanosByNode[m.node]-m.nanosBefore) + m.spentAside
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
	window := cores
	for i, row := range v.Rows {
		for next := i + len(calls); next < len(v.Rows) && len(calls) < window; next++ {
			calls = append(calls, m.begin(v.cut(m.from, next, next+1)))
		}
		t.Advance()
		t.op, t.row = m.node, int(row)
		c := calls[0]
		calls[0], calls = nil, calls[1:]
		m.finish(c)
		m.isHeavy = m.isHeavy || c.took > heavyCall || m.out.typ.Sizer.Of(c.result) > VectorBytes
		if window = callsPerCore * cores; m.isHeavy {
			window = cores
		}
		if !m.out.Add(c.result, row) {
			return false
		}
	}
	return m.out.Flush()
}

// begin starts the call for a record.
func (m *parallelMap) begin(one Vector) *mapCall {
	t := m.task
	c := &mapCall{record: one, result: m.out.typ.Make(1).First}
	t.Coroutine.Spawn(cmp.Or(t.labels[m.node], t.Context), func(own *coro.Coroutine) error {
		if c.claim() {
			m.runAside(&Task{Coroutine: own, Progress: t.Progress}, c)
		}
		return nil
	})
	return c
}

func (c *mapCall) claim() bool { return c.claimed.CompareAndSwap(false, true) }

// run makes a call.
func (m *parallelMap) run(t *Task, c *mapCall) {
	began := time.Now()
	m.f(t, c.record, c.result, nil)
	c.result = m.copied(c.result)
	c.took = time.Since(began)
}

// copied returns a copy of a result, which has to wait while later calls may use its memory again. A result that its
// codec refuses stays as it is, because the job would not fail here on one core.
func (m *parallelMap) copied(result unsafe.Pointer) unsafe.Pointer {
	typ := m.out.typ
	if typ.Clone == nil {
		return result
	}
	own := typ.Make(1).First
	typ.Copy(own, result)
	if batch.Catch(func() { typ.Clone(own) }) != nil {
		return result
	}
	return own
}

// runAside is run for the call's own coroutine.
func (m *parallelMap) runAside(t *Task, c *mapCall) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	returned := false
	defer func() {
		if value := recover(); !returned {
			c.crash = new(t.crashOf(value))
		}
		c.ended.Complete(struct{}{}, nil)
	}()
	m.run(t, c)
	returned = true
}

// finish completes the current record's call, or fails the run as that call would have. If the call still waits for a
// core, the task makes it. So the task never seems stuck while other work has all cores.
func (m *parallelMap) finish(c *mapCall) {
	t := m.task
	if c.claim() {
		m.run(t, c)
		return
	}
	t.PublishTicks()                 // a new quantum begins afterwards, and may never be used up
	coro.Join(t.Coroutine, &c.ended) //nolint:errcheck // it has no error
	m.spentAside += c.took
	if c.crash != nil {
		t.AbortOn(t.blameCrash(*c.crash))
	}
}

// stop drops the calls that have not begun, and waits for the others.
func (m *parallelMap) stop(calls []*mapCall) {
	for _, c := range slices.DeleteFunc(calls, (*mapCall).claim) {
		coro.Join(m.task.Coroutine, &c.ended) //nolint:errcheck // it has no error
	}
}
