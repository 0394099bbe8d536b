package executor

import (
	"context"
	"errors"
	"fmt"
	"runtime"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/fault"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/shuffle"
	"fletch/shuffle/transfer"
	"fletch/worker/attempt"
)

// job is the executor's only job: what its attempts share, and the running attempts.
type job struct {
	*description
	attempts  *attempt.Job
	fetch     *transfer.Client
	scheduler *coro.Scheduler
	stop      context.CancelFunc // of the scheduler
	stopped   chan error         // receives the scheduler's result; capacity 1
	producers map[int]producers  // by stage
	running   map[string]*running
}

// open prepares a job from its description.
func (x *executor) open(d *description, c *code, l limits) (*job, error) {
	code := c.job
	if code == nil {
		return nil, fault.WithClass(fault.Permanent, errors.New("the job has tasks, but no plugin"))
	}
	outputs, err := d.outputs()
	if err != nil {
		return nil, err
	}
	slots, cores := int(d.Slots), int(d.Parallelism)
	io := max(16, 4*runtime.GOMAXPROCS(0)) + 2*slots // each attempt that waits for a store without a seat blocks an I/O goroutine
	scheduler, err := coro.New(coro.Config{Runners: cores, IO: io, Grace: x.grace()})
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, err)
	}
	fetch := transfer.NewClient(d.Job, accessOf(d.Tickets, d.Servers))
	store, err := shuffle.NewStore(shuffle.Config{
		Dir: d.Dir, MemoryBytes: l.shuffleBytes(), AheadBytes: l.aheadBytes(),
		Durable: true, Place: x.place, Find: x.find, Fetch: fetch,
	})
	if err != nil {
		return nil, err
	}
	// A pool admits any record or side input that fits its greatest limit so far. Other jobs must not decide that. The share is applied later.
	pool := budget.NewPool(attempt.PoolBytes(max(l.aloneBytes, l.memoryBytes)), cores, slots)
	return &job{
		description: d, fetch: fetch, scheduler: scheduler, stopped: make(chan error, 1),
		producers: map[int]producers{}, running: map[string]*running{},
		attempts: &attempt.Job{
			Program: code.Program().Reordered(d.stages), Graph: plan.Reordered(d.graph, d.stages), Stages: d.stages,
			Outputs: outputs, SinkID: c.steps.SinkID, Shuffle: store, Memory: memory.NewGoAllocator(),
			Pool: pool, TempDir: d.Dir, MaxLineBytes: int(d.MaxLineBytes),
			MaxFailed: int(d.MaxFailedRecords), FewParts: !d.graph.FixedPartitions, Limits: x.rates,
		},
	}, nil
}

// accessOf returns the credentials for other workers.
func accessOf(tickets, servers []string) transfer.Access {
	access := transfer.Access{Tickets: tickets}
	if len(servers) > 0 {
		access.Protect = trust.Anonymous(servers...).Protect
	}
	return access
}

// outputs opens the outputs of files, which a step has staged. The client has made their paths absolute, which this process
// could not do.
func (d *description) outputs() (map[int]publish.Output, error) {
	outputs := map[int]publish.Output{}
	for i := range d.graph.Nodes {
		n := &d.graph.Nodes[i]
		if !n.WritesFiles() || !d.graph.Commits(i) {
			continue
		}
		o, err := publish.JoinOutput(publish.OutputID(d.Job, n.ID), d.graph.LocationOf(n))
		if err != nil {
			return nil, fmt.Errorf("%v: %w", n, err)
		}
		outputs[n.ID] = o
	}
	return outputs, nil
}

// serve lets attempts run until close.
func (j *job) serve() {
	ctx, stop := context.WithCancel(context.Background())
	j.stop = stop
	go func() { j.stopped <- j.scheduler.Run(ctx) }()
}

// close cancels the coroutines, whose contexts have ended with the executor, and gives them a moment to unwind.
// Committed outputs stay with the agent.
func (j *job) close() error {
	j.stop()
	defer j.fetch.Close()
	stuck := <-j.stopped
	return errors.Join(stuck, j.attempts.Shuffle.Close())
}
