package worker

import (
	"context"
	"errors"
	"sync"
	"time"
)

// limits say how long a master may be silent.
type limits struct {
	late   time.Duration // before other masters are asked whether they lead
	silent time.Duration // before the worker gives up the stream
}

// errSilent ends the stream to a silent master.
var errSilent = errors.New("the master is silent")

// movedError ends the stream to a late master after another one has become the leader.
type movedError struct{ to string } // address

func (e *movedError) Error() string { return "master " + e.to + " leads" }

// watch returns when the stream to a master must be given up, and why. A broken stream is not enough of a sign, because
// a process that hangs keeps its connections open.
func (l *link) watch(ctx context.Context, master string, within limits, heard <-chan limits) (err error) {
	for err == nil {
		within, err = l.await(ctx, master, within, heard)
	}
	return err
}

// await waits for the master's next message. It returns when the message after that is due.
func (l *link) await(ctx context.Context, master string, within limits, heard <-chan limits) (next limits, err error) {
	late, silent := time.NewTimer(within.late), time.NewTimer(within.silent)
	defer late.Stop()
	defer silent.Stop()
	ctx, cancel := context.WithCancel(ctx)
	var search sync.WaitGroup
	defer search.Wait()
	defer cancel()
	other := make(chan string, 1) // receives the result of the search; never closed
	for {
		select {
		case next := <-heard:
			return next, nil
		case <-late.C:
			others, self := l.masters.others(master)
			search.Go(func() {
				other <- leaderSearch{creds: l.agent.config.Credentials, but: self, longest: l.agent.config.waits.backoff}.find(ctx, others)
			})
		case leader := <-other:
			return limits{}, &movedError{leader}
		case <-silent.C:
			return limits{}, errSilent
		case <-ctx.Done():
			return limits{}, ctx.Err()
		}
	}
}
