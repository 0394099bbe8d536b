package shuffle

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// deadline cancels a transfer that takes too long.
type deadline struct {
	ctx   context.Context
	stop  context.CancelFunc
	timer *time.Timer
	limit time.Duration
}

// startDeadline returns a context that ends after limit, and the deadline that can extend it.
func startDeadline(ctx context.Context, limit time.Duration) (context.Context, *deadline) {
	ctx, cancel := context.WithCancelCause(ctx)
	p := &deadline{ctx: ctx, limit: limit, timer: time.AfterFunc(limit, func() { cancel(errSlow) })}
	p.stop = func() { p.timer.Stop(); cancel(nil) }
	return ctx, p
}

// extend adds the time that n bytes may take.
func (p *deadline) extend(n int64) {
	p.timer.Reset(p.limit + time.Duration(n)*time.Second/minBytesPerSecond)
}

// cause returns err. If the time was up, it adds that.
func (p *deadline) cause(err error) error {
	if err != nil && errors.Is(context.Cause(p.ctx), errSlow) {
		return fmt.Errorf("%w: %w", errSlow, err)
	}
	return err
}
