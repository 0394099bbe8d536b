package exec

import (
	"context"
	"errors"
	"sync"

	"fletch/engine/coro"
	"fletch/fault"
	"fletch/internal/base/plan"
)

// Guests runs code of the engine for the goroutines that a job's function starts. These can't use the task: its
// coroutine may be running, or blocked until they end. So a guest has a Task and a scheduler of its own, with which it
// can read side inputs. Guests is safe for concurrent use.
type Guests struct {
	host    *Task // only for what does not change during a run
	program Program
	stage   *plan.Stage
	node    int
	ctx     context.Context //nolint:containedctx // ends with the run

	busy    sync.Mutex // held while a guest runs
	release []func()   // what the guests hold; guarded by busy
}

var errRunEnded = errors.New("the run has ended")

// NewGuests returns the guests of a node. The run does not end while one is running.
func NewGuests(t *Task, node int) *Guests {
	ctx, cancel := context.WithCancelCause(t.Context)
	g := &Guests{host: t, program: t.program, stage: t.stage, node: node, ctx: ctx}
	t.AtEnd(func() {
		cancel(errRunEnded)
		g.busy.Lock()
		defer g.busy.Unlock()
		for _, release := range g.release {
			release()
		}
	})
	return g
}

// Run calls f and waits for it. If f unwinds its task, the host's run fails. Run does nothing if that has failed or
// ended.
func (g *Guests) Run(f func(*Task)) {
	g.busy.Lock()
	defer g.busy.Unlock()
	if g.hasEnded() || g.host.failureElsewhere() != nil {
		return
	}
	err := coro.RunAlone(g.ctx, "guest", func(c *coro.Coroutine) error { return g.serve(c, f) })
	if err != nil && !g.hasEnded() {
		g.host.failFromElsewhere(err)
	}
}

func (g *Guests) hasEnded() bool { return errors.Is(context.Cause(g.ctx), errRunEnded) }

func (g *Guests) serve(c *coro.Coroutine, f func(*Task)) (err error) {
	host := g.host
	t := &Task{
		Context:    g.ctx,
		Coroutine:  c,
		Share:      host.Share,
		Progress:   host.Progress,
		Partitions: host.Partitions,
		Writers:    host.Writers,
		SideInput:  host.SideInputFor(c),
		Sides:      host.Sides,
		program:    g.program,
		stage:      g.stage,
		root:       g.stage.Root,
		op:         g.node,
		row:        -1,
	}
	ended := false
	defer func() {
		err = t.recovered(recover(), ended)
		g.release = append(g.release, t.atEnd...)
	}()
	f(t)
	ended = true
	return nil
}

// Refuse fails the run because of how a node's function has used its task. No record is to blame. Any goroutine may
// call it, but it unwinds only the task's own. For any other it returns, and the run fails soon.
func (t *Task) Refuse(op *Operator, err error) {
	err = fault.WithClass(fault.User, &OperatorError{Op: op.String(), Err: err})
	if OnCoroutine() {
		t.AbortOn(err)
	}
	t.failFromElsewhere(err)
}

// failFromElsewhere makes the run fail when it next yields, or when it ends.
func (t *Task) failFromElsewhere(err error) { t.failedElsewhere.CompareAndSwap(nil, &err) }

func (t *Task) failureElsewhere() error {
	if err := t.failedElsewhere.Load(); err != nil {
		return *err
	}
	return nil
}
