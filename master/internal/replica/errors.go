package replica

import (
	"context"
	"errors"
)

var (
	// ErrUnknown means that the result of a command is unknown: leadership, the disk or the caller's context ended
	// first. The command may still be applied. The caller sends it again, which is safe because commands are
	// idempotent.
	ErrUnknown = errors.New("it is not known whether the command was applied")
	// ErrTooLarge means that a command does not fit into an entry of the log. The error says the limit.
	ErrTooLarge = errors.New("the command is too large")
)

// failure says why a replica can't be trusted any more. It keeps the first cause, and nothing is tried again after it.
type failure struct {
	context context.Context // ends at the first failure
	set     context.CancelCauseFunc
}

func newFailure() *failure {
	ctx, set := context.WithCancelCause(context.Background())
	return &failure{context: ctx, set: set}
}

// cause returns the first failure, or nil.
func (f *failure) cause() error { return context.Cause(f.context) }
