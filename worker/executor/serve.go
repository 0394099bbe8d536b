package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime/debug"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/engine/coro"
	"fletch/fault"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/diag/outage"
	"fletch/internal/cluster/api"
)

// Config configures an executor.
type Config struct {
	// Open opens the job's plugin. It does not check the file, because the agent, which runs the same program, has just
	// done so. Reading the whole file again would take longer than opening it.
	Open Opener
	// Agent is the connection to the agent.
	Agent net.Conn
	// Files is where the agent sends descriptors.
	Files *net.UnixConn

	grace time.Duration // replaces the constant in tests
}

const (
	// reportEvery is how often progress is reported.
	reportEvery = 200 * time.Millisecond
	// grace is how long attempts may take to unwind after the agent has gone. A second later the agent's end kills the
	// executor, or later if it has a profile.
	grace = time.Second
)

// executor is the state of Serve. The loop owns it.
type executor struct {
	config  Config
	agent   api.ExecutorsClient
	out     *outbox
	files   *descriptors
	rates   *ratelimit.Client
	serving context.Context // ends with the executor

	orders chan *api.AgentMessage // unbuffered; never closed
	loaded chan loaded            // capacity 1; never closed
	ended  chan ended             // unbuffered; never closed

	performing map[string]context.CancelCauseFunc // the running steps, by name
	performed  chan *api.AttemptEnded             // unbuffered; never closed
	rolledBack string                             // why a step has last rolled back

	loading bool
	code    *code            // nil until the first Load is answered
	job     *job             // nil until it is loaded with its stages
	ticks   <-chan time.Time // nil until there is something to report
	limits  limits
	traffic traffic

	stopProfile func() []byte // nil unless a profile is recorded
}

// maxStackBytes ends an endless recursion. It has room for a million calls. By default the runtime would first allocate
// and copy eight times as much.
const maxStackBytes = 128 << 20

// Serve runs the attempts that the agent orders, until its connection or ctx ends. It returns nil, or an error that
// names the attempts that did not unwind in time and are left behind. It takes over the two connections.
func Serve(ctx context.Context, config Config) (err error) {
	debug.SetMaxStack(maxStackBytes)
	conn, err := dial(config.Agent)
	if err != nil {
		return errors.Join(fmt.Errorf("connect to the agent: %w", err), config.Agent.Close(), config.Files.Close())
	}
	serving, end := context.WithCancelCause(ctx)
	x := &executor{
		config: config, agent: api.NewExecutorsClient(conn), out: newOutbox(), files: newDescriptors(config.Files), serving: serving,
		orders: make(chan *api.AgentMessage), loaded: make(chan loaded, 1), ended: make(chan ended), rates: ratelimit.New(),
		performing: map[string]context.CancelCauseFunc{}, performed: make(chan *api.AttemptEnded),
	}
	var g errgroup.Group
	defer func() {
		end(errEnded)
		x.putProfile()
		err = errors.Join(err, conn.Close(), config.Files.Close(), g.Wait(), x.unwind())
	}()
	stream, err := x.agent.Connect(serving)
	if err != nil {
		return gone(err)
	}
	x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Hello{Hello: &api.ExecutorHello{Pid: int64(os.Getpid())}}})
	run := func(part func() error) {
		g.Go(func() error {
			err := part()
			end(err)
			return gone(err)
		})
	}
	run(func() error { return x.receive(stream) })
	run(func() error { return x.out.run(serving, stream.Send) })
	run(x.files.run)
	run(func() error {
		x.rates.Run(serving, x.out.addRates)
		return nil
	})
	return x.loop()
}

func (x *executor) grace() time.Duration { return cmp.Or(x.config.grace, grace) }

// errEnded is the cause with which everything is cancelled when the executor ends.
var errEnded = errors.New("the executor is ending")

// gone returns nil for an error that only says that the connection has ended, or is ending.
func gone(err error) error {
	for _, end := range []error{io.EOF, errGone, errEnded, api.ErrUnreachable, context.Canceled} {
		if errors.Is(err, end) {
			return nil
		}
	}
	return err
}

// receive passes messages to the loop until the connection ends.
func (x *executor) receive(stream api.Executors_ConnectClient) error {
	for {
		m, err := stream.Recv()
		if err != nil {
			return fmt.Errorf("receive from the agent: %w", err)
		}
		if grants := m.GetRates(); grants != nil { // they must not wait for the loop
			x.rates.Receive(grants.Plain())
			continue
		}
		select {
		case x.orders <- m:
		case <-x.serving.Done():
			return nil
		}
	}
}

// loop follows the agent's orders until the connection ends or an order is invalid.
func (x *executor) loop() error {
	trafficTicks := time.Tick(outage.Interval)
	for {
		select {
		case m := <-x.orders:
			if err := x.handle(m); err != nil {
				return fmt.Errorf("order of the agent: %w", err)
			}
		case l := <-x.loaded:
			x.begin(l)
		case e := <-x.ended:
			x.end(e)
		case e := <-x.performed:
			x.endStep(e)
		case <-trafficTicks:
			x.reportTraffic()
		case <-x.ticks:
			x.report(time.Now())
		case <-x.serving.Done():
			return nil
		}
	}
}

// handle carries out an order. An error means that the agent made a mistake.
func (x *executor) handle(m *api.AgentMessage) error {
	switch m := m.Message.(type) {
	case *api.AgentMessage_Load:
		if x.loading || x.job != nil {
			return errors.New("a second job to load")
		}
		return x.load(m.Load)
	case *api.AgentMessage_Limits:
		x.limits.set(m.Limits)
		if x.job != nil {
			x.job.limit(x.limits)
			if tickets := m.Limits.GetTickets(); len(tickets) > 0 {
				x.job.fetch.SetAccess(accessOf(tickets, m.Limits.GetServers()))
			}
		}
		return nil
	case *api.AgentMessage_Start:
		if step := m.Start.GetTask().GetStep(); step != nil && x.code != nil {
			x.startStep(m.Start.GetAttempt(), step)
			return nil
		}
	case *api.AgentMessage_Stop:
		if stop := x.performing[m.Stop.GetAttempt()]; stop != nil {
			stop(fault.WithClass(fault.Cancelled, errors.New(m.Stop.GetReason())))
		}
	}
	if x.job == nil && x.code != nil && m.GetStart() == nil {
		return nil // it concerns only tasks, and the agent repeats it after the next Load
	}
	if x.job == nil {
		return errors.New("there is no job yet")
	}
	switch m := m.Message.(type) {
	case *api.AgentMessage_Producers:
		return x.job.setProducers(m.Producers)
	case *api.AgentMessage_Epochs:
		x.job.attempts.Shuffle.SetEpochs(m.Epochs.GetStanding(), m.Epochs.GetLatest())
		return nil
	case *api.AgentMessage_Start:
		return x.start(m.Start)
	case *api.AgentMessage_Stop:
		x.stop(m.Stop)
		return nil
	case *api.AgentMessage_Stack:
		x.sendStack(m.Stack.GetAttempt())
		return nil
	default:
		return fmt.Errorf("the message %T is unknown", m)
	}
}

// unwind cancels the running attempts and waits for them. Those that do not return in time are left behind.
func (x *executor) unwind() error {
	killed := time.Now().Add(2 * x.grace()) // by the agent
	x.finishLoading()
	if x.code == nil {
		return nil
	}
	defer x.code.close(killed)
	if x.job == nil {
		return nil
	}
	err := x.job.close()
	if stuck, ok := errors.AsType[*coro.StuckError](err); ok {
		return fmt.Errorf("functions did not return and are left behind: %w", stuck)
	}
	return err
}
