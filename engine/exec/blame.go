package exec

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"

	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// A task knows which operator is running, and on which record, so that a failure can name both.

// Enter records that the code of a node begins to run. Failures are reported with that operator.
func (t *Task) Enter(node int) { t.op = node }

// EnterMany is Enter for code that works on many records, none of which can be blamed for a failure. The caller restores the
// row that it returns.
func (t *Task) EnterMany(node int) (row int) {
	row, t.op, t.row = t.row, node, -1
	return row
}

// Node returns the node whose code is running.
func (t *Task) Node() int { return t.op }

// SetRow makes a row of the source's last batch the current record. A negative row means that there is none.
func (t *Task) SetRow(row int) { t.row = row }

// SetKey says that functions get groups of records, and how to find the key of the current one. Key is nil after the last group.
func (t *Task) SetKey(key func() any) { t.key, t.record, t.row = key, nil, -1 }

// SwapSource replaces the source of the current record, and returns the earlier one. While it is nil, no record is to blame for a failure.
func (t *Task) SwapSource(src Source) (earlier Source) {
	earlier, t.source = t.source, src
	return earlier
}

// abort carries an error out of nested operators.
type abort struct{ error }

// AbortOn unwinds the run with err unless it is nil. User code on the way may recover from the panic. Run still fails.
func (t *Task) AbortOn(err error) {
	if err != nil {
		t.aborted = cmp.Or(t.aborted, err)
		panic(abort{t.aborted})
	}
}

// Blame adds the current operator and record to err. A failure after the attempt was cancelled counts as a result of that.
func (t *Task) Blame(err error, stack []byte) error {
	class := fault.User
	if t.Context.Err() != nil {
		class = fault.Cancelled
	}
	e := &OperatorError{Op: t.OperatorName(), Position: t.position(), Group: t.group(), Err: err, Stack: stack}
	if e.Position != "" && t.record != nil {
		e.Record = Excerpt(t.record())
	}
	return fault.WithClass(class, e)
}

// BlameFunction is Blame for a function of the job, which may have failed because of the current record.
func (t *Task) BlameFunction(err error, stack []byte) error {
	ofResource := IsOfResource(err)
	err = t.Blame(err, stack)
	if e, ok := errors.AsType[*OperatorError](err); ok && !ofResource {
		e.ofRecord = t.mayQuarantine()
	}
	return err
}

// mayQuarantine reports whether the code that is running works on a record or a group that another run can leave out.
func (t *Task) mayQuarantine() bool {
	switch {
	case t.source == nil:
		return false
	case t.op == t.root:
		return t.inGroup
	}
	return t.op >= len(t.program) || t.program[t.op].Kind != plan.Join // however the join runs
}

// OperatorName returns the name of the current operator.
func (t *Task) OperatorName() string {
	if t.op < len(t.program) {
		return t.program[t.op].String()
	}
	return ""
}

// position returns where the current record is in the input; empty if there is none.
func (t *Task) position() (p string) {
	if t.source == nil || t.row < 0 {
		return ""
	}
	defer func() {
		if v := recover(); v != nil {
			p = fmt.Sprintf("%d of its batch (Position: panic: %v)", t.row, v)
		}
	}()
	return t.source.Position(t.row)
}

// group returns where a function of many records is; empty for other functions. These are the functions of an exchange or join
// that the stage reads.
func (t *Task) group() string {
	switch {
	case t.source == nil || t.op != t.root || t.program[t.root].Kind == plan.Source:
		return ""
	case t.key == nil:
		return fmt.Sprintf("in partition %d", t.Ordinal)
	}
	return fmt.Sprintf("at the key %s of partition %d", Excerpt(t.key()), t.Ordinal)
}

// WithOperator adds the name of the current operator to err, unless it has one.
func (t *Task) WithOperator(err error) error {
	if _, ok := errors.AsType[*OperatorError](err); ok || err == nil {
		return err
	}
	return fmt.Errorf("%s: %w", t.OperatorName(), err)
}

// recovered returns the error of a run. A deferred function calls it with the value of recover, and with whether the run
// reached its end.
func (t *Task) recovered(value any, ended bool) error {
	if err := t.failureElsewhere(); err != nil { // the function has gone on without an answer, and may have failed for that
		return err
	}
	if t.aborted != nil {
		return t.verified(t.aborted)
	}
	if value == nil && ended {
		return nil
	}
	return t.verified(t.blameCrash(t.crashOf(value)))
}

// crash says why the job's code has not returned.
type crash struct {
	err      error
	stack    []byte
	ofRecord bool // the current record may be the cause
}

// crashOf takes the value of recover. Only the deferred function that has recovered it may call crashOf.
func (t *Task) crashOf(value any) crash {
	switch v := value.(type) {
	case nil:
		return crash{err: ErrGoexit}
	case memoryFault:
		return crash{err: ErrorOfPanic(v), stack: debug.Stack()}
	case *batch.ValueError:
		return crash{err: v, ofRecord: true}
	}
	c := crash{err: &PanicError{value}, ofRecord: true}
	if t.Search == nil || t.Search.Count < shownFailed { // more stacks would take most of the search's time
		c.stack = debug.Stack()
	}
	return c
}

func (t *Task) blameCrash(c crash) error {
	if c.ofRecord {
		return t.BlameFunction(c.err, c.stack)
	}
	return t.Blame(c.err, c.stack)
}

// verified returns the error of an Indirect source instead of the failure of a function that it may have caused. So the file is not
// quarantined, and the error keeps its class.
func (t *Task) verified(failure error) error {
	if src, ok := t.source.(Indirect); ok && OfRecord(failure) != nil {
		if err := src.Verify(); err != nil {
			t.op = t.root
			return t.WithOperator(err)
		}
	}
	return failure
}

// Fail unwinds the run because of what a node's function has done.
func (t *Task) Fail(node int, err error) {
	t.op = node
	t.AbortOn(t.Blame(err, nil))
}
