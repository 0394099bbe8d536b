package exec

import (
	"errors"
	"fmt"
	"runtime"
)

// errRecovered means that records are lost in a later operator, as the function has swallowed its panic.
var errRecovered = errors.New("the function recovered from a panic of a later operator; recover only around code of your own")

// Feed takes the results that user code passes to yield or emit. The function may continue after it was told to stop, recover from panics of
// the consumer, call back from other goroutines, or call back after it has returned. In each case no record may be lost silently, and none
// may reach a consumer that wants no more.
//
// There is no lock, as that would cost more than many functions do. Other goroutines are noticed by the state they find or
// leave.
type Feed struct {
	Output
	name   string // "yield" or "emit"
	at     uint32 // what the task's goroutine is doing
	placed int    // the records whose rows are known

	refused bool // a record came while another one was in the consumer
	late    bool // a record came while the function was not running
}

// The values of Feed.at.
const (
	outside    = iota // not in the function
	inFunction        // in the function, but not in the consumer
	inConsumer        // in the consumer; it stays so if the function recovers from a panic there
	stopped           // in the function, and the consumer wants no more
	over              // the run has ended well
)

// NewFeed returns the feed of a node whose function gets a callback with the given name.
func NewFeed(t *Task, node int, name string, typ *Type, to Stream) *Feed {
	f := &Feed{Output: *NewOutput(t, node, typ, to), name: name}
	t.feeds = append(t.feeds, f)
	return f
}

// Begin precedes each call of the function.
func (f *Feed) Begin() {
	f.task.Enter(f.node)
	f.at = inFunction
}

// place notes that the records since its last call came from the current row.
func (f *Feed) place() {
	rows, row := f.rows[min(f.placed, f.n):f.n], int32(f.task.row)
	for i := range rows {
		rows[i] = row
	}
	f.placed = f.n
}

// pass follows a record that may have filled the vector. It passes that on while the function runs.
func (f *Feed) pass() bool {
	more := f.waits() || f.flushInFunction()
	if f.at != inConsumer {
		return f.refuse() // another goroutine has been here in the meantime
	}
	if f.at = inFunction; !more {
		f.at = stopped
	}
	return more
}

func (f *Feed) flushInFunction() bool {
	f.place()
	f.task.PublishTicks()
	f.task.emitting++
	defer f.task.emitted(f.task.ticks)
	return f.Flush()
}

// End follows each call of the function. It reports whether the consumer wants more.
func (f *Feed) End() bool {
	if f.at != inFunction && f.at != stopped || f.refused || f.late {
		f.fail()
	}
	f.at = outside
	f.place()
	return f.more
}

// Flush passes on the records. It returns false if no more are wanted.
func (f *Feed) Flush() bool {
	f.placed = 0
	return f.Output.Flush()
}

// refuse notes that a record is lost, unless the consumer wants no more. After the end of the run nothing reads such a note, so
// refuse panics, in the user's own goroutine.
func (f *Feed) refuse() bool {
	switch {
	case !f.more:
	case f.at == over:
		panic(fmt.Sprintf("%v: %v", f.task.Program()[f.node], f.stray()))
	case f.at == outside:
		f.late = true
	default:
		f.refused = true
	}
	return false
}

// fail unwinds the run after a call in which records were lost, or may have been.
func (f *Feed) fail() {
	if f.at == inConsumer && !f.late && !f.left() {
		f.task.Enter(f.node)
		f.task.AbortOn(f.task.BlameFunction(errRecovered, nil))
	}
	f.task.AbortOn(f.blame())
}

// left waits a moment for another goroutine to leave the consumer. None does if the function has recovered from a panic there.
func (f *Feed) left() bool {
	for range 1000 {
		if f.at != inConsumer {
			return true
		}
		runtime.Gosched()
	}
	return false
}

// close follows the last record of a run. It returns an error if a record was lost since the last call of the function.
func (f *Feed) close() error {
	if f.refused || f.late {
		return f.blame()
	}
	f.at = over
	return nil
}

// blame names no record, as the current one may be later than the lost one.
func (f *Feed) blame() error {
	f.task.EnterMany(f.node)
	return f.task.Blame(f.stray(), nil)
}

func (f *Feed) stray() error {
	return fmt.Errorf("%s was called from another goroutine or after the function had returned, and a record is lost: "+
		"collect the results, and %[1]s them in the function itself", f.name)
}

// Task returns the task that the feed belongs to.
func (f *Feed) Task() *Task { return f.task }
