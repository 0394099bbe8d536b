package object

import (
	"context"
	"errors"
	"fmt"

	"fletch/internal/base/files/object/retry"
)

var errUnsettled = errors.New("a failed write may still reach the store")

// writeSettled makes a conditional write that can publish the job. After a timeout, a broken connection or a server
// error, such a write may still land, so no read proves that it has failed. It is sent again: once the store accepts it
// or finds the condition false, the earlier request can't succeed any more. Otherwise the error wraps errUnsettled.
//
// A fence would settle it too, but the next try of a job that replaces would take the new version for another job's.
func (o *output) writeSettled(ctx context.Context, key string, text []byte, when Condition) error {
	inDoubt := false // the store may refuse the client's own retry, as when credentials expire
	err := o.write(retry.Observed(ctx, func() { inDoubt = true }), key, text, when)
	if retry.IsTransient(err) {
		inDoubt, err = true, o.write(ctx, key, text, when)
	}
	settled := err == nil || errors.Is(err, ErrChanged) || errors.Is(err, ErrNotFound)
	if settled || !inDoubt {
		return err
	}
	o.sole.Store(false) // the request is like a stale publisher, which an abort must fence
	return fmt.Errorf("%w: %w", errUnsettled, err)
}
