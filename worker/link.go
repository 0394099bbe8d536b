package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/coord/queue"
	"fletch/internal/cluster/api"
)

// link maintains the stream to the leader. If there is none, it keeps looking for the leader among the masters.
type link struct {
	agent   *agent
	masters masters
	former  []string                        // incarnations: see rejoin
	behind  time.Time                       // since when only leaders of earlier terms have answered, or zero
	wakeup  chan struct{}                   // capacity 1: there are ends of attempts to report
	leader  atomic.Pointer[string]          // the leader's address while its stream is up
	rates   *queue.Queue[*api.RateRequests] // for the leader
}

func newLink(a *agent) *link {
	return &link{agent: a, masters: masters{configured: a.config.Masters}, wakeup: make(chan struct{}, 1), rates: queue.New[*api.RateRequests]()}
}

// wake makes the link report the ends of attempts at once.
func (l *link) wake() {
	select {
	case l.wakeup <- struct{}{}:
	default:
	}
}

const firstBackoff = 20 * time.Millisecond

// run returns when ctx ends, or with an error that another try can't fix.
func (l *link) run(ctx context.Context) error {
	waits := &l.agent.config.waits
	pauses, first := backoff.Backoff{First: firstBackoff, Max: waits.backoff}, timeouts{waits.late, waits.welcome}
	known, address := false, "" // whether a master has accepted this worker; the leader's address, if it is known
	refusal := ""               // the latest since then
	var refusedAt time.Time     // when it first came
	for {
		var conn *grpc.ClientConn
		if address, conn = l.connect(ctx, address); conn == nil {
			return nil
		}
		welcomed, err := l.session(ctx, address, conn, first)
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the end of ctx is not a failure
		}
		moved, hasMoved := errors.AsType[*movedError](err)
		switch { // give a slow master more time after each failure, or its Welcome would always come too late
		case welcomed:
			l.agent.config.Log.Warn("lost the leader, attempts continue", "master", address, "error", err)
			pauses.Reset()
			first, known, refusal = timeouts{waits.late, waits.welcome}, true, ""
			l.behind = time.Time{}
		case errors.Is(err, errEarlierTerm):
			l.refuseEarlierTerm(address, err)
		case errors.Is(err, api.ErrNewMasters):
			l.rejoin(address)
			known = true
		case fault.ClassOf(err) == fault.Permanent && (!known || err.Error() == refusal && time.Since(refusedAt) >= waits.refused):
			return fmt.Errorf("master %s refuses this worker: %w", address, err)
		case fault.ClassOf(err) == fault.Permanent && err.Error() != refusal:
			refusal, refusedAt = err.Error(), time.Now()
			l.refused(address, err)
		case errors.Is(err, errSilent):
			first.silent *= 2
		case hasMoved: // perhaps to the same master under another name
			first.late *= 2
		}
		l.agent.config.Log.Debug("looking for the leader", "after", address, "error", err)
		address = ""
		if hasMoved {
			address = moved.to
		} else if err := pauses.Wait(ctx); err != nil {
			return nil //nolint:nilerr // the end of ctx is not a failure
		}
	}
}

// connect returns the leader's address and a connection to it, which is nil if ctx ends first. It searches unless the address is known.
func (l *link) connect(ctx context.Context, known string) (string, *grpc.ClientConn) {
	config := &l.agent.config
	if known != "" {
		if conn, err := dialMaster(known, config.Credentials); err == nil {
			return known, conn
		}
	}
	search := leaderSearch{
		creds: config.Credentials, maxBackoff: config.waits.backoff,
		warn: l.warn, warnAfter: config.waits.search, refused: l.refused,
	}
	return search.connect(ctx, l.masters.all())
}

// refused logs a refusal. The worker keeps trying, because the masters may be about to change.
func (l *link) refused(master string, why error) {
	l.agent.config.Log.Warn("a master refuses this worker, trying again", "master", master, "error", why)
}

// warn logs that no leader was found.
func (l *link) warn(answers []string) {
	l.agent.config.Log.Warn("no master leads yet: is --master right, and is a majority of the masters running?", "answers", answers)
}

// session runs one stream and returns after its end. welcomed says whether the master has accepted the worker. first
// limits how long the master may take for that. It closes conn.
func (l *link) session(ctx context.Context, address string, conn *grpc.ClientConn, first timeouts) (welcomed bool, err error) {
	defer conn.Close()
	g, ctx := errgroup.WithContext(ctx)
	heard := make(chan timeouts, 1) // a message has arrived; the value says when the next one is due
	g.Go(func() error { return l.watch(ctx, address, first, heard) })
	g.Go(func() error {
		stream, welcome, err := l.greet(ctx, conn)
		if err != nil {
			return err
		}
		welcomed = true
		l.agent.config.Log.Info("connected to the leader", "master", address, "term", welcome.GetTerm(), "epoch", welcome.GetEpoch())
		l.leader.Store(&address)
		defer l.leader.Store(nil)
		heartbeat := time.Duration(welcome.GetHeartbeatMillis()) * time.Millisecond
		g.Go(func() error { return l.masters.learn(ctx, conn) })
		g.Go(func() error { return l.sendHeartbeats(ctx, stream, heartbeat) })
		return l.receiveOrders(stream, timeouts{heartbeat * 3 / 2, time.Duration(welcome.GetSilenceMillis()) * time.Millisecond}, heard)
	})
	err = g.Wait()
	return welcomed, err
}

type workerStream = grpc.BidiStreamingClient[api.WorkerMessage, api.MasterMessage]

// greet introduces the worker and waits for the Welcome.
func (l *link) greet(ctx context.Context, conn *grpc.ClientConn) (workerStream, *api.Welcome, error) {
	stream, err := api.NewWorkersClient(conn).Connect(ctx)
	if err != nil {
		return nil, nil, err
	}
	hello, ok := ask(l.agent, l.agent.hello)
	if !ok {
		return nil, nil, context.Canceled
	}
	hello.Former = l.former
	err = stream.Send(&api.WorkerMessage{Message: &api.WorkerMessage_Hello{Hello: hello}})
	if err != nil && !errors.Is(err, io.EOF) { // if it is EOF, Recv returns the reason
		return nil, nil, err
	}
	m, err := stream.Recv()
	for err == nil && m.GetMessage() == nil { // the master is alive, but has not registered this worker yet
		m, err = stream.Recv()
	}
	if err != nil {
		return nil, nil, err
	}
	welcome := m.GetWelcome()
	if welcome.GetHeartbeatMillis() <= 0 || welcome.GetSilenceMillis() <= 0 {
		return nil, nil, errors.New("its first message is not a valid Welcome")
	}
	refused, ok := ask(l.agent, func() error { return l.agent.welcome(welcome) })
	if !ok {
		return nil, nil, context.Canceled
	}
	return stream, welcome, refused
}

// receiveOrders passes the master's messages after the Welcome to the agent, until the stream ends.
func (l *link) receiveOrders(stream workerStream, next timeouts, heard chan<- timeouts) error {
	for {
		select {
		case heard <- next:
		default:
		}
		m, err := stream.Recv()
		if err != nil {
			return err
		}
		if !l.agent.post(func() { l.agent.handle(m) }) {
			return context.Canceled
		}
	}
}

// sendHeartbeats sends heartbeats, and an extra one as soon as an attempt ends. Between them it sends the executors' requests.
func (l *link) sendHeartbeats(ctx context.Context, stream workerStream, every time.Duration) error {
	ticks := time.NewTicker(every)
	defer ticks.Stop()
	for {
		for {
			beat, ok := ask(l.agent, func() beat { return l.agent.heartbeat(every) })
			if !ok {
				return context.Canceled
			}
			beat.message.DiskBytes, beat.message.DiskFreeBytes = l.agent.diskSpace()
			if err := stream.Send(&api.WorkerMessage{Message: &api.WorkerMessage_Heartbeat{Heartbeat: beat.message}}); err != nil {
				return nil // the receiver learns why
			}
			if !beat.more {
				break
			}
		}
		if !l.sendRates(ctx, stream, ticks.C) {
			return ctx.Err()
		}
	}
}

// sendRates sends requests until a heartbeat is due. It returns false if the stream has ended: the receiver learns why.
func (l *link) sendRates(ctx context.Context, stream workerStream, ticks <-chan time.Time) bool {
	for {
		select {
		case <-l.rates.Ready():
			for _, m := range l.rates.Take() {
				if stream.Send(&api.WorkerMessage{Message: &api.WorkerMessage_Rates{Rates: m}}) != nil {
					return false
				}
			}
		case <-ticks:
			return true
		case <-l.wakeup:
			return true
		case <-ctx.Done():
			return false
		}
	}
}

// pid is the ID of this process, which the masters show.
var pid = int64(os.Getpid())
