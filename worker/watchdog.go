package worker

import (
	"context"
	"errors"
	"sync"
	"time"
)

// timeouts limit how long a master may be silent.
type timeouts struct {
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
func (l *link) watch(ctx context.Context, master string, within timeouts, heard <-chan timeouts) (err error) {
	for err == nil {
		within, err = l.await(ctx, master, within, heard)
	}
	return err
}

// await waits for the master's next message. It returns when the message after that is due.
func (l *link) await(ctx context.Context, master string, within timeouts, heard <-chan timeouts) (next timeouts, err error) {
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
				other <- leaderSearch{creds: l.agent.config.Credentials, exclude: self, maxBackoff: l.agent.config.waits.backoff}.find(ctx, others)
			})
		case leader := <-other:
			return timeouts{}, &movedError{leader}
		case <-silent.C:
			return timeouts{}, errSilent
		case <-ctx.Done():
			return timeouts{}, ctx.Err()
		}
	}
}
