package call

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/data/layout"
)

const (
	// callBytes is what a call counts for in the task's memory, besides its requests. The stack of its function is not counted.
	callBytes = 512
	// stackBytes is what a call that waits for its key's turn costs at least.
	stackBytes = 8 << 10
	// maxEqual is how many equal requests a call lists. Further ones stay in the backlog until it has ended.
	maxEqual = 4096
	// watchEvery is how often a waiting task reports that it is alive, and looks for calls that ignore their deadline.
	watchEvery = 250 * time.Millisecond
	// overdueAfter is how long a function may run after its context has ended.
	overdueAfter = time.Minute
	// finishGrace is how long the calls of a cancelled attempt may go on if their results are saved, and returnGrace how long the attempt then
	// waits for the functions to return. An ending executor has a second for both, and for saving.
	finishGrace = 500 * time.Millisecond
	returnGrace = 100 * time.Millisecond
)

// call is one call of the function, with its retries. Its goroutine owns it until it puts it into the inbox.
type call struct {
	requests layout.Values
	keys     []string  // by request
	numbers  [][]int64 // by request: the records of the input that are equal to it
	more     bool      // the backlog may have more records that are equal to the last request
	bytes    int64
	deadline atomic.Int64 // while the function runs: when its context ends, as time since dispatcher.began; otherwise zero
	usesKeys atomic.Bool  // the function has asked for its idempotency keys

	called  bool // the function has been called
	queued  bool // it counts in dispatcher.queued
	results unsafe.Pointer
	err     error
}

// dispatcher starts the calls of a task and passes on their outcomes. The task's coroutine owns it, and is parked while it has nothing to do.
type dispatcher struct {
	*callTask
	todo    *backlog
	next    unsafe.Pointer // the record of the backlog that no call has yet; nil after the last one
	blocked bool           // a call has the flag more
	active  map[*call]struct{}
	bytes   int64 // of active
	room    int64 // the limit of bytes
	result  *layout.Layout

	sets         requestSets
	warnedOfKeys bool

	// The goroutines of the calls use the rest.
	saver    *saver           // nil if no results are saved
	earlier  earlierRuns      // set before the first call
	bucket   ratelimit.Bucket // pauses all calls of the operator
	program  exec.Program
	began    time.Time
	starting context.Context //nolint:containedctx // no function is called after it has ended
	running  context.Context //nolint:containedctx // the parent of the functions' contexts
	queued   atomic.Int64    // calls that wait for a permit
	inLine   atomic.Int64    // calls that wait without a permit, for their key or after a refusal; they count against room
	pausing  atomic.Int64    // calls that wait for a retry
	refused  atomic.Int64    // calls that the service refuses persistently
	drained  atomic.Bool     // see refusal
	stalled  atomic.Bool
	charged  atomic.Int64 // the costs of the first calls: see warmUp
	calls    sync.WaitGroup
	idle     chan *call // reaches a goroutine that has no call; unbuffered, closed when the task starts no more
	inbox    inbox
}

func newDispatcher(x *callTask, todo *backlog, store exec.SavedStore) *dispatcher {
	d := &dispatcher{callTask: x, todo: todo, active: map[*call]struct{}{}, room: x.task.Share.Sure(), result: layout.Of(x.Result), began: time.Now()}
	d.program, d.bucket = x.task.Program(), ratelimit.BucketOf("", x.task.Job+"/"+strconv.Itoa(x.Node)) // no limit of a job has an empty name
	if store != nil {
		d.saver = newSaver(x, store, d.inbox.wake)
	}
	return d
}

// run returns when all requests have an outcome, or the task has failed. However it ends, it saves the results that have arrived.
func (d *dispatcher) run() (err error) {
	t := d.task
	if d.next = d.todo.next(); d.next == nil && d.saver == nil {
		return nil
	}
	starting, stopStarting := context.WithCancel(t.Context)
	running, stopRunning := context.WithCancel(context.WithoutCancel(t.Context))
	d.starting, d.running, d.idle = starting, running, make(chan *call)
	d.saver.start(running)
	defer func() {
		stopStarting()
		close(d.idle)
		ended, failsJob := new(coro.Future[struct{}]), err != nil && fault.ClassOf(err) == fault.Permanent
		go func() { ended.Complete(struct{}{}, d.end(failsJob, stopRunning)) }()
		if _, failed := coro.Join(t.Coroutine, ended); err == nil {
			err = t.WithOperator(failed)
		} else if failed != nil && !errors.Is(err, failed) {
			t.Log.Warn("the last results could not be saved", "error", failed)
		}
		t.Share.Give(d.bytes)
	}()
	if err := d.readMarkers(); err != nil {
		return err
	}
	watch := time.AfterFunc(watchEvery, d.inbox.wake)
	defer watch.Stop()
	for watched := d.began; ; {
		if err := d.saver.failure(); err != nil {
			return t.WithOperator(err)
		}
		if d.startCalls(); len(d.active) == 0 {
			return nil
		}
		ended, err := d.inbox.await(t.Coroutine)
		for i := 0; i < len(ended) && err == nil; i++ {
			err = d.finish(ended[i])
		}
		if err == nil && time.Since(watched) >= watchEvery {
			err, watched = d.watch(), time.Now()
			watch.Reset(watchEvery)
		}
		if err != nil {
			return err
		}
	}
}

// startCalls starts goroutines until some wait for permits, so that a permit is used again at once. During an outage calls pause and leave
// their permits to others, so their number is limited too. Otherwise the whole input would use up its attempts.
// Calls that are refused again and again must not fill the queue, or no other request would be tried.
func (d *dispatcher) startCalls() {
	for {
		stalled := d.next == nil || d.blocked || d.bytes+stackBytes*d.inLine.Load() >= d.room && len(d.active) > 0
		d.stalled.Store(stalled)
		if stalled || d.queued.Load() >= d.mostQueued()+min(d.refused.Load(), fewCalls) || d.pausing.Load() >= 4*int64(d.permits) {
			return
		}
		c := d.take()
		d.drained.Store(d.next == nil)
		d.active[c] = struct{}{}
		d.bytes += c.bytes
		d.task.Share.Must(c.bytes)
		d.shared.begun.Add(int64(len(c.keys)))
		d.setQueued(c, true)
		select {
		case d.idle <- c:
		default:
			d.calls.Go(func() { d.serveAll(c) })
		}
	}
}

func (d *dispatcher) mostQueued() int64 { return int64(2 + d.permits/4) }

// setQueued notes whether a call waits for a permit. It wakes the task when half of the queue is left.
func (d *dispatcher) setQueued(c *call, queued bool) {
	switch {
	case c.queued == queued:
	case queued:
		d.queued.Add(1)
	case d.queued.Add(-1) == d.mostQueued()/2:
		d.inbox.wake()
	}
	c.queued = queued
}

// take makes a call of the next requests of the backlog.
func (d *dispatcher) take() *call {
	c := &call{requests: d.request.Make(d.Batch), bytes: callBytes + int64(d.request.Size)*int64(d.Batch)}
	var weights [ratelimit.MaxCharges]float64
	for d.next != nil && len(c.keys) < d.Batch && !c.more && (d.Batch == 1 || d.weigh(weights[:], requestOf(d.next)) || len(c.keys) == 0) {
		key, request := strings.Clone((*requestHead)(d.next).Key), c.requests.At(len(c.keys))
		d.request.Copy(request, requestOf(d.next))
		var numbers []int64
		for d.nextHas(key) && len(numbers) < maxEqual {
			numbers = append(numbers, d.takeNumber())
		}
		c.keys, c.numbers, c.more = append(c.keys, key), append(c.numbers, numbers), d.nextHas(key)
		c.bytes += d.request.Sizer.Of(request) + int64(8*cap(numbers)+3*len(key))
	}
	d.task.AbortOn(d.task.WithOperator(d.request.Detach(c.requests.First, len(c.keys)))) // a slow call would keep a whole batch in memory
	d.blocked = c.more
	return c
}

func (d *dispatcher) nextHas(key string) bool {
	return d.next != nil && (*requestHead)(d.next).Key == key
}

// takeNumber removes the next record of the backlog, and returns its number.
func (d *dispatcher) takeNumber() int64 {
	d.task.Advance()
	number := (*requestHead)(d.next).Row
	d.next = d.todo.next()
	return number
}

// finish passes on the outcomes of a call that has ended.
func (d *dispatcher) finish(c *call) error {
	t := d.task
	delete(d.active, c)
	d.bytes -= c.bytes
	t.Share.Give(c.bytes)
	if t.Context.Err() != nil { // it may be the reason of c.err
		return context.Cause(t.Context)
	}
	if c.err != nil {
		if err := d.tolerate(c); err != nil {
			return err
		}
		d.warnOfPanic(c.err)
	}
	d.warnOfKeys(c)
	for i, numbers := range c.numbers {
		for k, number := range numbers {
			if err := d.answer(c, i, number, k == 0); err != nil {
				return err
			}
		}
	}
	if c.more {
		for last := len(c.keys) - 1; d.nextHas(c.keys[last]); {
			if err := d.answer(c, last, d.takeNumber(), false); err != nil {
				return err
			}
		}
		d.blocked = false
		d.drained.Store(d.next == nil)
	}
	return nil
}

// answer passes on the outcome of request i of a call for one record of the input.
func (d *dispatcher) answer(c *call, i int, number int64, first bool) error {
	t, o := d.task, outcome{number: number, first: first, earlier: c.err != nil && d.earlier.sameInput, request: c.requests.At(i), err: c.err}
	t.Advance()
	if first {
		d.sets.add(c.keys[i], c.err)
	}
	switch counts := &t.Progress.Calls; {
	case c.err != nil:
		counts.Failed.Add(1)
	case first:
		counts.Done.Add(1)
	default:
		counts.Reused.Add(1)
	}
	if c.err == nil {
		o.result = layout.Values{First: c.results, Stride: d.result.Size}.At(i)
	} else if d.tolerance == 0 {
		return d.quarantine(c, i, number)
	}
	d.pass(o)
	return nil
}

// watch reports that the task is alive, unless it waits for something without a deadline. It fails if a function ignores its context.
func (d *dispatcher) watch() error {
	if !d.saver.isBehind() {
		d.task.Alive()
	}
	now := time.Since(d.began)
	for c := range d.active {
		if deadline := time.Duration(c.deadline.Load()); deadline > 0 && now-deadline > overdueAfter {
			return d.fatal(d.task, d.failureOf(c, 0, c.numbers[0][0], fmt.Errorf(
				"the function has not returned %v after its Timeout of %v: pass its context to everything that it waits for", overdueAfter, d.Timeout)))
		}
	}
	return nil
}

// end waits for the goroutines of the calls and saves their results. Calls in flight are paid for, so they may finish if their results are
// saved: within their timeout, or within finishGrace once the attempt is cancelled. A function that ignores its context is left behind.
//
// A task that fails the job has all other tasks cancelled. So it first pauses their calls, and waits for those that it can see.
func (d *dispatcher) end(failsJob bool, stopRunning context.CancelFunc) error {
	t, returned := d.task, make(chan struct{})
	go func() {
		d.calls.Wait()
		close(returned)
	}()
	wait := func(most time.Duration, cancelled <-chan struct{}) {
		select {
		case <-returned:
		case <-cancelled:
		case <-time.After(most):
		}
	}
	if d.saver != nil {
		d.saver.hurry()
		deadline := time.Now().Add(d.Timeout)
		if failsJob {
			t.Limits.Pause(d.bucket, d.Timeout+overdueAfter)
			for d.shared.unsaved.Load() > 0 && time.Now().Before(deadline) && backoff.Sleep(t.Context, watchEvery) == nil {
				t.Alive()
			}
		}
		wait(time.Until(deadline), t.Context.Done())
		wait(finishGrace, nil)
	}
	stopRunning()
	wait(returnGrace, nil)
	return d.saver.close()
}
