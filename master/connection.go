package master

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc/peer"

	"fletch/fault"
	"fletch/internal/base/coord/queue"
	"fletch/internal/cluster/api"
	"fletch/master/lead"
)

// workersServer serves the part of the masters' API that workers use.
type workersServer struct {
	api.UnimplementedWorkersServer
	*Master
	refusals refusals
}

// helloTimeout is how long a worker may take to introduce itself.
const helloTimeout = 10 * time.Second

// connection is one stream of a worker. It implements lead.Stream.
type connection struct {
	// outbox holds messages until the stream takes them, so the leader's loop never waits for a slow worker.
	outbox *queue.Queue[*api.MasterMessage]
	cancel func(error) // ends the connection
	// The leader's loop owns the fields below.
	known *lead.Connection // nil until the loop has handled the worker's Hello
	ended error            // why the stream has ended; nil before
}

// Connect serves a worker until its stream or the term ends. When it returns, its receiving goroutine may still wait.
// That goroutine ends with the stream, which gRPC closes after Connect has returned.
func (s *workersServer) Connect(stream api.Workers_ConnectServer) error {
	l, err := s.leader()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(stream.Context())
	defer cancel(nil)
	stopping := context.AfterFunc(l.ctx, func() { cancel(l.notLeader()) })
	defer stopping()
	c := &connection{outbox: queue.New[*api.MasterMessage](), cancel: cancel}
	late := time.AfterFunc(helloTimeout, func() { cancel(errors.New("the worker sent no Hello in time")) })
	defer late.Stop()
	go func() { cancel(l.receive(ctx, stream, c, late)) }()
	beats := time.NewTicker(lead.Heartbeat)
	beats.Stop() // the first message must be the Welcome
	defer beats.Stop()
	for {
		select {
		case <-c.outbox.Ready():
			for _, m := range c.outbox.Take() {
				if err := l.shared.send(stream, m); err != nil {
					cancel(err)
				}
			}
			beats.Reset(lead.Heartbeat)
		case <-beats.C: // tell the worker that this master is alive, even if there is nothing to order
			if err := stream.Send(&api.MasterMessage{}); err != nil {
				cancel(err)
			}
		case <-ctx.Done():
			why := context.Cause(ctx)
			l.post(func() { l.disconnect(c, why) })
			if errors.Is(why, io.EOF) {
				return nil
			}
			if fault.ClassOf(why) == fault.Permanent && s.refusals.isNew(time.Now(), why.Error()) {
				l.config.Log.Warn("refused a worker", "reason", why)
			}
			return why
		}
	}
}

// disconnect reports the end of a stream to the Coordinator.
func (l *leader) disconnect(c *connection, why error) {
	delete(l.loopbackWorkers, c)
	if c.ended = why; c.known != nil {
		l.lead.Disconnect(time.Now(), c.known, why)
	}
}

// receive handles a worker's messages until its stream ends. The returned error says why.
func (l *leader) receive(ctx context.Context, stream api.Workers_ConnectServer, c *connection, late *time.Timer) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	if first.GetHello() == nil {
		return fault.WithClass(fault.Permanent, errors.New("the first message must be a Hello"))
	}
	late.Stop()
	if err := l.register(ctx, c, first.GetHello()); err != nil {
		return err
	}
	for {
		m, err := stream.Recv()
		if err != nil {
			return err
		}
		switch m := m.GetMessage().(type) {
		case *api.WorkerMessage_Heartbeat:
			l.usage.record(time.Now(), first.GetHello(), m.Heartbeat)
			err = l.do(ctx, func() { l.lead.Heartbeat(time.Now(), c.known, m.Heartbeat) })
		case *api.WorkerMessage_Rates:
			err = l.do(ctx, func() { l.lead.Rates(time.Now(), c.known, m.Rates) })
		default:
			err = fault.WithClass(fault.Permanent, errors.New("every message after the first must be a Heartbeat or RateRequests"))
		}
		if err != nil {
			return err
		}
	}
}

// register checks a worker's Hello and registers the worker.
func (l *leader) register(ctx context.Context, c *connection, hello *api.Hello) error {
	if err := checkHello(hello, l.config.Cluster); err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	if err := l.checkIncarnation(ctx, hello); err != nil {
		return err
	}
	registered := make(chan error, 1)
	err := l.do(ctx, func() {
		if c.ended != nil {
			return
		}
		if from, ok := peer.FromContext(ctx); ok {
			if err := l.loopbackWorkers.admit(c, hello, from); err != nil {
				registered <- fault.WithClass(fault.Permanent, err)
				return
			}
		}
		c.known = l.lead.Connect(time.Now(), c, hello, func(err error) { registered <- err })
	})
	if err != nil {
		return err
	}
	refusal, err := await(ctx, l, registered)
	return cmp.Or(err, refusal)
}

// maxWaiting is how many messages may wait. A worker is told a few messages for each slot and job. One that falls further
// behind is disconnected.
const maxWaiting = 100_000

var errSlow = fault.WithClass(fault.Retryable, errors.New("the worker does not read its orders"))

// Send implements lead.Stream.
func (c *connection) Send(m *api.MasterMessage) {
	if c.outbox.Put(m) > maxWaiting {
		c.cancel(errSlow)
	}
}

// Close implements lead.Stream.
func (c *connection) Close(why error) { c.cancel(why) }
