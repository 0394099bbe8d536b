// Package fakeworker is a worker without executors, for tests and benchmarks of masters. It takes orders as a real worker does, and a
// function decides how each attempt ends. This package is not an API.
package fakeworker

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"

	"fletch/internal/base/auth/trust"
	"fletch/internal/cluster/api"
	"fletch/test/loopback"
)

// Worker is a worker. Set its fields before Run.
type Worker struct {
	ID          string
	Incarnation string
	Masters     []string           // addresses
	Credentials *trust.Credentials // nil if the cluster has no secret
	Slots       int
	Address     string // of its HTTP server, which is optional
	// Attempt runs an attempt and returns its end, or nil to leave it running until it is stopped. It is called on the worker's receiving
	// goroutine if Inline is set, and otherwise on a new goroutine. Its ctx ends with a StopOrder.
	Attempt func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded
	Inline  bool
	// Step, if set, is called like Attempt in place of Perform.
	Step func(ctx context.Context, job *api.JobOrder, start *api.StartOrder) *api.AttemptEnded

	// Connected, if set, is called after each Welcome.
	Connected func(*api.Welcome)

	mu struct {
		sync.Mutex
		jobs    map[string]*api.JobOrder
		stops   map[string]context.CancelFunc // running attempts
		ended   map[string]*api.AttemptEnded  // not yet acknowledged
		fresh   []*api.AttemptEnded           // of ended, those not sent on this stream yet
		probed  []*api.Probed                 // for the next heartbeat
		dropped []string
		epoch   uint64
	}
	address string        // where it listens, as a worker does, without answering
	news    chan struct{} // capacity one: there is something to report
}

// retryAfter is how long a worker waits before it tries the next master.
const retryAfter = 50 * time.Millisecond

// Run serves until ctx ends.
func (w *Worker) Run(ctx context.Context) error {
	w.mu.jobs, w.mu.stops, w.mu.ended = map[string]*api.JobOrder{}, map[string]context.CancelFunc{}, map[string]*api.AttemptEnded{}
	w.news = make(chan struct{}, 1)
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", loopback.Address()) // refuses connections once the worker has ended
	if err != nil {
		return err
	}
	defer listener.Close() // nothing connects to it
	w.address = cmp.Or(w.Address, listener.Addr().String())
	var attempts sync.WaitGroup
	defer attempts.Wait()
	for i := 0; ctx.Err() == nil; i++ {
		address := w.Masters[i%len(w.Masters)]
		err := w.connect(ctx, address, &attempts)
		if notLeader, ok := errors.AsType[*api.NotLeader](err); ok && notLeader.Leader != "" {
			i = max(slices.Index(w.Masters, notLeader.Leader), 0) - 1
		}
		select {
		case <-ctx.Done():
		case <-time.After(retryAfter):
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, stop := range w.mu.stops {
		stop()
	}
	return nil
}

// connect serves one stream until it ends.
func (w *Worker) connect(ctx context.Context, address string, attempts *sync.WaitGroup) error {
	connection, err := grpc.NewClient("passthrough:///"+address, api.DialOptions(w.Credentials)...)
	if err != nil {
		return err
	}
	defer connection.Close() // the stream's error is enough
	g, ctx := errgroup.WithContext(ctx)
	stream, err := api.NewWorkersClient(connection).Connect(ctx)
	if err != nil {
		return err
	}
	if err := stream.Send(&api.WorkerMessage{Message: &api.WorkerMessage_Hello{Hello: w.hello()}}); err != nil {
		return err
	}
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	welcome := first.GetWelcome()
	w.mu.Lock()
	if w.mu.epoch != 0 && w.mu.epoch != welcome.GetEpoch() {
		w.dropLocked()
	}
	w.mu.epoch = welcome.GetEpoch()
	w.mu.fresh = nil
	for _, e := range w.mu.ended {
		w.mu.fresh = append(w.mu.fresh, e)
	}
	w.mu.Unlock()
	if w.Connected != nil {
		w.Connected(welcome)
	}
	g.Go(func() error {
		return w.report(ctx, stream, time.Duration(welcome.GetHeartbeatMillis())*time.Millisecond)
	})
	g.Go(func() error {
		for {
			m, err := stream.Recv()
			if err != nil {
				return err
			}
			w.take(ctx, m, attempts)
		}
	})
	return g.Wait()
}

func (w *Worker) hello() *api.Hello {
	w.mu.Lock()
	defer w.mu.Unlock()
	h := &api.Hello{
		Id: w.ID, Incarnation: w.Incarnation, Address: w.address, Slots: int32(w.Slots),
		Mounts: "fake", Epoch: w.mu.epoch,
	}
	for name := range w.mu.stops {
		h.Running = append(h.Running, name)
	}
	for name := range w.mu.ended {
		h.Running = append(h.Running, name)
	}
	for id := range w.mu.jobs {
		h.Jobs = append(h.Jobs, id)
	}
	return h
}

// dropLocked forgets what was ordered in an epoch that has ended.
func (w *Worker) dropLocked() {
	for name, stop := range w.mu.stops {
		stop()
		delete(w.mu.stops, name)
	}
	clear(w.mu.jobs)
	clear(w.mu.ended)
}

// report sends what is new, or a heartbeat if nothing is.
func (w *Worker) report(ctx context.Context, stream api.Workers_ConnectClient, heartbeat time.Duration) error {
	ticks := time.NewTicker(heartbeat)
	defer ticks.Stop()
	for {
		w.mu.Lock()
		status := &api.Heartbeat{Ended: w.mu.fresh, Probed: w.mu.probed}
		w.mu.fresh, w.mu.probed = nil, nil
		w.mu.Unlock()
		if err := stream.Send(&api.WorkerMessage{Message: &api.WorkerMessage_Heartbeat{Heartbeat: status}}); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-w.news:
		case <-ticks.C:
		}
	}
}

// take carries out an order.
func (w *Worker) take(ctx context.Context, m *api.MasterMessage, attempts *sync.WaitGroup) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case m.GetJob() != nil:
		w.mu.jobs[m.GetJob().GetJob()] = m.GetJob()
	case m.GetStart() != nil:
		start := m.GetStart()
		job, epoch := w.mu.jobs[start.GetJob()], w.mu.epoch
		run := w.Attempt
		if start.GetTask().GetStep() != nil {
			run = w.step
		} else if w.Inline {
			w.endLocked(run(ctx, job, start), epoch)
			return
		}
		ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
		w.mu.stops[start.GetAttempt()] = stop
		attempts.Go(func() {
			end := run(ctx, job, start)
			if end == nil {
				<-ctx.Done()
				end = Failed(start, context.Canceled)
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			stop()
			if w.mu.stops[start.GetAttempt()] != nil { // otherwise it was dropped
				delete(w.mu.stops, start.GetAttempt())
				w.endLocked(end, epoch)
			}
		})
	case m.GetProbe() != nil:
		w.mu.probed = append(w.mu.probed, &api.Probed{Worker: m.GetProbe().GetWorker()})
		w.wake()
	case m.GetStop() != nil:
		if stop := w.mu.stops[m.GetStop().GetAttempt()]; stop != nil {
			stop()
		}
	case m.GetDone() != nil:
		for _, name := range m.GetDone().GetAttempts() {
			delete(w.mu.ended, name)
		}
		w.mu.dropped = append(w.mu.dropped, m.GetDone().GetDropped()...)
	case m.GetEndJob() != nil:
		delete(w.mu.jobs, m.GetEndJob().GetJob())
		for name, stop := range w.mu.stops {
			if strings.HasPrefix(name, m.GetEndJob().GetJob()+"_") {
				stop()
			}
		}
	}
}

func (w *Worker) endLocked(end *api.AttemptEnded, epoch uint64) {
	end.Epoch = epoch
	w.mu.ended[end.GetAttempt()] = end
	w.mu.fresh = append(w.mu.fresh, end)
	w.wake()
}

// wake has a heartbeat sent at once.
func (w *Worker) wake() {
	select {
	case w.news <- struct{}{}:
	default:
	}
}

// Jobs returns the jobs that the worker has been told about and has not been told to forget.
func (w *Worker) Jobs() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var ids []string
	for id := range w.mu.jobs {
		ids = append(ids, id)
	}
	return ids
}

// Succeeded returns the end of an attempt that has written what result says.
func Succeeded(start *api.StartOrder, result *api.Result) *api.AttemptEnded {
	return &api.AttemptEnded{Attempt: start.GetAttempt(), Result: result}
}

// Failed returns the end of an attempt that has failed.
func Failed(start *api.StartOrder, err error) *api.AttemptEnded {
	return &api.AttemptEnded{Attempt: start.GetAttempt(), Error: api.ErrorOf(err)}
}
