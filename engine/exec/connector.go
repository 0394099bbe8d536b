package exec

import (
	"context"
	"runtime/debug"

	"fletch/engine/plan"
	"fletch/fault"
)

// Connector holds the functions of a source or sink that plan.Connector describes. Package connector makes them, and says what they must do.
// The argument output is the ID of the sink within its job.
type Connector struct {
	Plan    func(ctx context.Context) ([]plan.Split, error)
	Release func(ctx context.Context, splits []plan.Split) error
	Begin   func(ctx context.Context, output string) error
	Open    func(t *Task, output, attempt string) Transfer
	Commit  func(ctx context.Context, output string, receipts []string) error
	Cleanup func(ctx context.Context, output string) error
}

// Transfer passes the records of one attempt to a connector.
type Transfer interface {
	Port
	// Finish follows the last batch. If there were no records, the receipt is empty, unless one is needed.
	Finish(needed bool) (receipt string, err error)
	// Stop cancels the transfer unless it has finished, and waits for its end.
	Stop()
}

// Go calls f, which runs code of the operator, on a new goroutine, and passes its error to done. So does a panic or a runtime.Goexit, as an
// OperatorError.
func (op *Operator) Go(f func() error, done func(error)) {
	go func() {
		err := fault.WithClass(fault.User, &OperatorError{Op: op.String(), Err: ErrGoexit})
		defer func() {
			if v := recover(); v != nil {
				err = fault.WithClass(fault.User, &OperatorError{Op: op.String(), Err: &PanicError{v}, Stack: debug.Stack()})
			}
			done(err)
		}()
		err = f()
	}()
}
