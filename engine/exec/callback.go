package exec

import (
	"errors"
	"fmt"
	"runtime"
)

// errRecovered means that records are lost in a later operator, as the function has swallowed its panic.
var errRecovered = errors.New("the function recovered from a panic of a later operator; recover only around code of your own")

// feed is what user code calls to feed a consumer: yield or emit.
type feed[U any] struct {
	callback
	out func(U) bool
}

func newFeed[U any](t *Task, node int, name string, out func(U) bool) *feed[U] {
	f := &feed[U]{callback: callback{task: t, node: node, name: name, more: true}, out: out}
	t.callbacks = append(t.callbacks, &f.callback)
	return f
}

func (f *feed[U]) yield(u U) bool {
	if !f.more || f.at != inFunction {
		return f.refuse()
	}
	f.task.maybeYield()
	f.at = inConsumer
	f.more = f.out(u)
	if f.at != inConsumer {
		return f.refuse() // another goroutine has been here in the meantime
	}
	f.at = inFunction
	f.task.Enter(f.node)
	return f.more
}

// callback guards a function that feeds a consumer. The function may continue after it was told to stop, recover from panics of the
// consumer, call back from other goroutines, or call back after it has returned. In each case no record may be lost silently, and none may
// reach a consumer that wants no more.
//
// There is no lock, as that would cost more than many functions do. Other goroutines are noticed by the state they find or
// leave.
type callback struct {
	task *Task
	node int    // of the function
	name string // "yield" or "emit"
	more bool   // the consumer wants more
	at   phase

	refused bool // a record came while another one was in the consumer
	late    bool // a record came while the function was not running
}

// phase is what the task's goroutine is doing.
type phase uint8

const (
	outside    phase = iota // not in the function
	inFunction              // in the function, but not in the consumer
	inConsumer              // in the consumer; it stays so if the function recovers from a panic there
	over                    // the run has ended well
)

// begin precedes each call of the function.
func (c *callback) begin() {
	c.task.op = c.node
	c.at = inFunction
}

// end follows each call of the function. It reports whether the consumer wants more.
func (c *callback) end() bool {
	if c.at != inFunction || c.refused || c.late {
		c.fail()
	}
	c.at = outside
	return c.more
}

// refuse notes that a record is lost, unless the consumer wants no more. After the end of the run nothing reads such a note, so
// refuse panics, in the user's own goroutine.
func (c *callback) refuse() bool {
	switch {
	case !c.more:
	case c.at == over:
		panic(fmt.Sprintf("%v: %v", c.task.program[c.node], c.stray()))
	case c.at == outside:
		c.late = true
	default:
		c.refused = true
	}
	return false
}

// fail unwinds the run after a call in which records were lost, or may have been.
func (c *callback) fail() {
	if c.at == inConsumer && !c.late && !c.left() {
		c.task.Enter(c.node)
		c.task.check(c.task.blameFunction(errRecovered, nil))
	}
	c.task.check(c.blame())
}

// left waits a moment for another goroutine to leave the consumer. None does if the function has recovered from a panic there.
func (c *callback) left() bool {
	for range 1000 {
		if c.at != inConsumer {
			return true
		}
		runtime.Gosched()
	}
	return false
}

// close follows the last record of a run. It returns an error if a record was lost since the last call of the function.
func (c *callback) close() error {
	if c.refused || c.late {
		return c.blame()
	}
	c.at = over
	return nil
}

// blame names no record, as the current one may be later than the lost one.
func (c *callback) blame() error {
	c.task.enterMany(c.node)
	return c.task.blame(c.stray(), nil)
}

func (c *callback) stray() error {
	return fmt.Errorf("%s was called from another goroutine or after the function had returned, and a record is lost: "+
		"collect the results, and %[1]s them in the function itself", c.name)
}
