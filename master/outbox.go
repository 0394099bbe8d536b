package master

import (
	"errors"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/coord/queue"
)

// outbox holds the messages for one worker until its stream takes them, so the leader's loop never waits for a slow
// worker. It implements lead.Stream.
type outbox struct {
	*queue.Queue[*api.MasterMessage]
	cancel func(error) // ends the connection
}

// maxWaiting is how many messages may wait. A worker is told a few messages for each slot and job. One that falls further
// behind is disconnected.
const maxWaiting = 100_000

var errSlow = fault.WithClass(fault.Retryable, errors.New("the worker does not read its orders"))

func newOutbox(cancel func(error)) *outbox {
	return &outbox{Queue: queue.New[*api.MasterMessage](), cancel: cancel}
}

// Send implements lead.Stream.
func (o *outbox) Send(m *api.MasterMessage) {
	if o.Put(m) > maxWaiting {
		o.cancel(errSlow)
	}
}

// Close implements lead.Stream.
func (o *outbox) Close(why error) { o.cancel(why) }
