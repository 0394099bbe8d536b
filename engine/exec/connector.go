package exec

import (
	"context"
	"errors"
	"runtime/debug"
	"time"
	"unsafe"

	"fletch/fault"
	"fletch/internal/base/plan"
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

	// A source with a position has these in place of Plan.
	Advance   func(ctx context.Context, from string) (to string, err error)
	PlanRange func(ctx context.Context, from, to string) ([]plan.Split, error)

	Renew func(ctx context.Context, output string, term time.Duration, process string, decided bool) error // may be nil
	Load  func(ctx context.Context, key string) ([]byte, error)
	// Swap replaces a value, and commits the receipts in the same action if there are any.
	Swap func(ctx context.Context, output string, receipts []string, key string, old, next []byte) error
	// Audit is Load, with what other programs have done to the destination. It may be nil.
	Audit func(ctx context.Context, key string) ([]byte, plan.Audit, error)
	// For returns the functions whose Swap commits for a run. It may be nil.
	For func(plan.RunCommit) *Connector
	// CheckRemoval returns a permanent error if the removal of For would not be exact. It changes nothing. It gets no
	// output and no receipts before the job has staged its rows. It is nil if the sink can't remove rows.
	CheckRemoval func(ctx context.Context, output string, receipts []string) error

	// In returns the functions of a sink that writes a table. They depend on the submitted graph, which has absolute paths and the snapshots
	// that the job reads.
	In func(g *plan.Graph) *Connector
	// Route returns the port of the exchange before such a sink. Its Finish has no receipt.
	Route func(t *Task, output string, to Shuffled) (Transfer, error)
	// CheckConditions probes the store of such a sink, and returns an error if commits could be lost there.
	CheckConditions func(ctx context.Context) error
	// Written returns the data files in the receipts of such a sink.
	Written func(ctx context.Context, output string, receipts []string) ([]plan.Written, error)
	// Sparing returns the functions of such a sink whose commits leave some partitions as they are: see plan.Written.
	Sparing func(partitions []string) *Connector
}

// Shuffled is where a task writes an exchange.
type Shuffled struct {
	Port
	Partitions int
	Task       int // its index in the stage
}

// In returns a sink with its steps for a submitted graph.
func (op *Operator) In(g *plan.Graph) *Operator {
	if op.Steps.In == nil {
		return op
	}
	bound := *op
	bound.Steps = op.Steps.In(g)
	return &bound
}

// These are the errors of package connector with the same names.
var (
	ErrConflict  = plan.ErrConflict
	ErrNotStaged = errors.New("the staged records are gone")
)

// Transfer passes the records of one attempt to a connector.
type Transfer interface {
	Port
	// Finish follows the last batch. If there were no records, the receipt is empty, unless one is needed.
	Finish(needed bool) (receipt string, err error)
	// Stop cancels the transfer unless it has finished, and waits for its end.
	Stop()
}

// BadRecord returns the error of a sink that has refused one of its records. The attempt then searches for such records: see CheckInSearch.
func (op *Operator) BadRecord(err error) error {
	return fault.WithClass(fault.User, &OperatorError{Op: op.String(), Err: err, ofRecord: true})
}

// CheckInSearch makes a sink fail in a search at each record that the result of open refuses. Open may block.
func (op *Operator) CheckInSearch(open func(context.Context) (func(record unsafe.Pointer) error, error)) {
	write := op.Write
	op.Write = func(t *Task, port Port, partitions int) Stream {
		if t.Search == nil {
			return write(t, port, partitions)
		}
		return op.checkRecords(t, open)
	}
}

// WriteOrCheck is Sink for a port that may refuse records. In a search, each batch has one record, which fails if the port does.
func (op *Operator) WriteOrCheck(t *Task, port Port, typ *Type) Stream {
	if t.Search == nil {
		return Sink(t, op.ID, port, typ)
	}
	check := func(record unsafe.Pointer) error {
		builder := typ.codec.NewBuilder(t.Memory)
		defer builder.Release()
		if err := builder.Append(record, 1); err != nil {
			return err
		}
		rec := builder.Record()
		defer rec.Release()
		return port.Write(rec, nil)
	}
	return op.checkRecords(t, func(context.Context) (func(unsafe.Pointer) error, error) { return check, nil })
}

func (op *Operator) checkRecords(t *Task, open func(context.Context) (func(unsafe.Pointer) error, error)) Stream {
	var check func(unsafe.Pointer) error
	return Stream{Consume: t.Each(op.Out, func(one Vector) bool {
		if t.op = op.ID; check == nil {
			t.AbortOn(t.WithOperator(t.Do(func() (err error) {
				check, err = open(t.Context)
				return err
			})))
		}
		if err := check(one.First); err != nil {
			t.AbortOn(t.BlameFunction(err, nil))
		}
		return true
	})}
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

// rolledBack marks an error, and keeps its text and class.
type rolledBack struct{ error }

func (e rolledBack) Unwrap() error { return e.error }

// RolledBack is connector.RolledBack.
func RolledBack(err error) error {
	if err == nil {
		return nil
	}
	return rolledBack{err}
}

// IsRolledBack reports whether RolledBack has marked an error that another try may fix.
func IsRolledBack(err error) bool {
	return errors.As(err, new(rolledBack)) && fault.ClassOf(err) == fault.Retryable
}
