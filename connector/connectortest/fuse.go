package connectortest

import (
	"context"
	"sync/atomic"
)

// maxLooks bounds the tries of a call that looks at its context very often.
const maxLooks = 200

// fuse is a context that causes an event once it has been looked at a number of times. Clients of databases and services look at their context
// for each request, so longer and longer fuses put the event between any two requests of a call, without a clock.
type fuse struct {
	context.Context
	event context.CancelFunc
	left  atomic.Int64
}

// newFuse causes the event at once if looks is zero.
func newFuse(ctx context.Context, looks int64, event context.CancelFunc) *fuse {
	f := &fuse{Context: ctx, event: event}
	f.left.Store(looks + 1)
	f.burn()
	return f
}

func (f *fuse) Done() <-chan struct{} {
	f.burn()
	return f.Context.Done()
}

func (f *fuse) Err() error {
	f.burn()
	return f.Context.Err()
}

func (f *fuse) burn() {
	if f.left.Add(-1) == 0 {
		f.event()
	}
}

func (f *fuse) burnt() bool { return f.left.Load() <= 0 }
