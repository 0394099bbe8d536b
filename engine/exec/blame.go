package exec

import (
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"

	"fletch/engine/batch"
	"fletch/engine/plan"
	"fletch/fault"
)

// abort carries an error out of nested operators.
type abort struct{ error }

// check unwinds the run with err unless it is nil. User code on the way may recover from the panic. Run still fails.
func (t *Task) check(err error) {
	if err != nil {
		t.aborted = cmp.Or(t.aborted, err)
		panic(abort{t.aborted})
	}
}

// blame adds the current operator and record to err. A failure after the attempt was cancelled counts as a result of that.
func (t *Task) blame(err error, stack []byte) error {
	class := fault.User
	if t.Context.Err() != nil {
		class = fault.Cancelled
	}
	e := &OperatorError{Op: t.operator(), Position: t.position(), Group: t.group(), Err: err, Stack: stack}
	if e.Position != "" && t.record != nil {
		e.Record = beginning(textOf(t.record()))
	}
	return fault.WithClass(class, e)
}

// blameFunction is blame for a function of the job, which may have failed because of the current record.
func (t *Task) blameFunction(err error, stack []byte) error {
	ofResource := isOfResource(err)
	err = t.blame(err, stack)
	if e, ok := errors.AsType[*OperatorError](err); ok && !ofResource {
		e.ofRecord = t.source != nil && t.op != t.root && (t.op >= len(t.program) || t.program[t.op].Kind != plan.Join) // however the join runs
	}
	return err
}

// operator returns the name of the current operator.
func (t *Task) operator() string {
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
	return fmt.Sprintf("at the key %s of partition %d", beginning(textOf(t.key())), t.Ordinal)
}

// withOperator adds the name of the current operator to err, unless it has one.
func (t *Task) withOperator(err error) error {
	if _, ok := errors.AsType[*OperatorError](err); ok || err == nil {
		return err
	}
	return fmt.Errorf("%s: %w", t.operator(), err)
}

// recovered returns the error of a run. A deferred function calls it with the value of recover, and with whether the run
// reached its end.
func (t *Task) recovered(value any, ended bool) error {
	if t.aborted != nil {
		return t.verified(t.aborted)
	}
	switch v := value.(type) {
	case nil:
		if ended {
			return nil
		}
		return t.blame(ErrGoexit, nil)
	case *batch.ValueError:
		return t.verified(t.blameFunction(v, nil))
	default:
		return t.verified(t.blameFunction(&PanicError{v}, debug.Stack()))
	}
}
