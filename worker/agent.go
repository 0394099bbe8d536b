package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"fletch/fault"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/plugins"
	"fletch/shuffle/transfer"
)

// agent is the state of a running worker. The loop owns it. Only the loop calls the functions below, unless they say
// otherwise.
type agent struct {
	*Worker
	ctx     context.Context // of the actors
	group   *errgroup.Group // of the actors
	inbox   chan func()     // functions for the loop to call; unbuffered, never closed
	ready   chan struct{}   // closed when the loop has applied the restart state
	gone    chan struct{}   // closed when the loop has ended
	link    *link
	metrics *metrics
	blocks  *transfer.Handler // serves them to other workers

	term      uint64      // the highest that a leader has named
	epoch     uint64      // of the latest Welcome; zero before the first
	epochs    *api.Epochs // of all workers, from the latest message of a leader; nil before
	jobs      map[string]*job
	staging   map[string][]string // by job, the staging directories of all jobs of the cluster
	staged    map[string][]string // the value of staging before the latest Welcome
	attempts  map[string]*attempt // waiting or running
	outcomes  outcomes
	held      map[string]*job          // by attempt, the job whose committed output it is
	checked   map[file]bool            // those that can be used
	fetching  map[file]bool            // those that are being fetched
	children  map[*child]bool          // all executors, including the spare
	spare     *child                   // started, without a job; nil if there is none
	spareAt   time.Time                // when to start the next spare after one has died
	program   string                   // SHA-256 of the program that the next spare runs: the latest job's; empty for this program
	number    int                      // of the next directory
	recentCPU map[string]time.Duration // by user: see trackCPU
	ticked    time.Time                // when tick was last called
	leaving   leaving
	copied    []*api.Copied    // for the next heartbeat
	probed    []*api.Probed    // likewise
	pauses    ratelimit.Pauses // for executors that start later
	disk      disk
	unstarted error // why the latest job could not be started, or nil
}

func newAgent(ctx context.Context, w *Worker, g *errgroup.Group) *agent {
	a := &agent{
		Worker: w, ctx: ctx, group: g, inbox: make(chan func()), ready: make(chan struct{}), gone: make(chan struct{}),
		jobs: map[string]*job{}, attempts: map[string]*attempt{}, held: map[string]*job{}, checked: map[file]bool{},
		fetching: map[file]bool{}, children: map[*child]bool{}, staging: map[string][]string{},
	}
	a.blocks = transfer.NewHandler(w.outputs.registry)
	a.link = newLink(a)
	a.metrics = newMetrics(a)
	return a
}

// loop serves until the actors' context ends, the worker has left, or its data directory is gone.
func (a *agent) loop() error {
	defer close(a.gone)
	if err := a.adopt(a.dir.restart); err != nil {
		return err
	}
	a.collectFiles() // the disk may be full of what an earlier process has kept
	close(a.ready)
	ticks := time.NewTicker(a.config.waits.poll)
	defer ticks.Stop()
	a.keepSpare()
	for !a.leaving.over {
		select {
		case f := <-a.inbox:
			f()
		case <-ticks.C:
			if err := a.dir.removed(); err != nil {
				return err
			}
			a.tick(time.Now())
			a.checkDisk(time.Now())
		case within := <-a.shutdownWithin:
			a.beginShutdown(within)
		case <-a.ctx.Done():
			return nil
		}
	}
	return errLeft
}

// suspendedAfter is the time without a tick after which the agent must have been suspended, for example by SIGSTOP or with its machine.
const suspendedAfter = 2 * time.Second

// tick checks deadlines.
func (a *agent) tick(now time.Time) {
	if missed := now.Sub(a.ticked); !a.ticked.IsZero() && missed > suspendedAfter {
		a.extendDeadlines(missed)
	}
	a.trackCPU(now.Sub(a.ticked))
	a.ticked = now
	a.checkMemory(now)
	a.shareCPU()
	a.checkAttempts(now)
	a.checkLoading(now)
	a.checkLeaving(now)
	a.checkRates()
	a.checkOutages(now)
	a.renewTickets()
	a.keepSpare()
}

// extendDeadlines extends the deadlines of executors and attempts by the time in which the agent was suspended. They may have
// been suspended together with the agent.
func (a *agent) extendDeadlines(missed time.Duration) {
	a.config.Log.Warn("this worker was suspended", "for", missed)
	for _, t := range a.attempts {
		t.progressAt = t.progressAt.Add(missed)
		if !t.stopBy.IsZero() {
			t.stopBy = t.stopBy.Add(missed)
		}
	}
	for c := range a.children {
		c.lowered = c.lowered.Add(missed)
		if !c.loadBy.IsZero() {
			c.loadBy = c.loadBy.Add(missed)
		}
	}
}

// post passes f to the loop, and returns whether the loop will call it. It may be called from anywhere but the loop.
func (a *agent) post(f func()) bool {
	select {
	case a.inbox <- f:
		return true
	case <-a.gone:
		return false
	}
}

// ask makes the loop call f and returns the result. It may be called from anywhere but the loop.
func ask[T any](a *agent, f func() T) (result T, ok bool) {
	done := make(chan struct{})
	if !a.post(func() { result = f(); close(done) }) {
		return result, false
	}
	<-done
	return result, true
}

// close releases what the jobs have left, after the loop and all actors have ended.
func (a *agent) close() error {
	var errs []error
	for _, j := range a.jobs {
		if a.leaving.savedAt.IsZero() {
			errs = append(errs, j.outputs.end()())
		} else {
			errs = append(errs, j.outputs.detach())
		}
		errs = append(errs, j.log.end())
	}
	return errors.Join(errs...)
}

// hello introduces the worker to a leader.
func (a *agent) hello() *api.Hello {
	h := &api.Hello{
		Id: a.ID(), Incarnation: a.incarnation, Cluster: cmp.Or(a.dir.identity.Cluster, a.config.Cluster), Address: a.address, Version: a.config.Version,
		Pid: pid, Slots: int32(a.config.Slots), MemoryBytes: a.config.MemoryBytes, Epoch: a.epoch,
		Leaving: a.leaving.begun(), Build: plugins.BuildID(), Platform: plugins.ThisPlatform,
		Confined: a.hidden != nil, Unconfined: a.unconfinedReason, Limited: a.groups != nil,
		UnconfinedSecrets: a.config.UnconfinedSecrets, Mounts: mountNamespace(), Landlock: uint32(a.landlock),
		Labels: a.config.Labels, Dedicated: a.config.Dedicated,
	}
	h.Running = append(slices.Collect(maps.Keys(a.attempts)), a.outcomes.names(a.epoch)...)
	h.Jobs = slices.Collect(maps.Keys(a.jobs))
	return h
}

// welcome adopts the epoch that a leader names. Everything of an older epoch is dropped.
func (a *agent) welcome(m *api.Welcome) error {
	if m.GetTerm() < a.term {
		return fmt.Errorf("%w: %d after %d", errEarlierTerm, m.GetTerm(), a.term)
	}
	if want := a.config.Cluster; want != "" && want != m.GetCluster() {
		return fault.WithClass(fault.Permanent, fmt.Errorf("it is a master of cluster %s, but this worker belongs to %s: correct --cluster or --master", m.GetCluster(), want))
	}
	if err := a.dir.claim("", m.GetCluster()); err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	a.term = m.GetTerm()
	if a.epoch != 0 && a.epoch != m.GetEpoch() {
		a.config.Log.Warn("this worker was declared lost: dropping its jobs", "epoch", m.GetEpoch(), "before", a.epoch)
		a.dropJobs()
	}
	a.epoch = m.GetEpoch()
	a.staged, a.staging = a.staging, map[string][]string{} // jobs may have ended meanwhile, and the leader names the others next
	a.outcomes.resendAll()
	a.copied, a.probed = nil, nil // the leader orders again what it still wants
	a.restartRates()
	return nil
}

// dropJobs releases everything that the worker runs and holds, because its epoch has ended. Attempts that ended in that
// epoch are still reported. It is the replicated state that refuses them, so nothing depends on the worker's behaviour.
func (a *agent) dropJobs() {
	ended := a.outcomes
	a.outcomes = outcomes{} // collects the ends of the running attempts, which no one needs
	for id := range a.jobs {
		a.endJob(id)
	}
	a.outcomes = ended
}

// handle carries out an order of the leader.
func (a *agent) handle(m *api.MasterMessage) {
	if a.leaving.frozen && m.GetReleased() == nil {
		return
	}
	switch m := m.GetMessage().(type) {
	case *api.MasterMessage_Job:
		a.staged = nil // the leader has named the jobs that go on, and this job may have to publish what another one has left
		a.order(m.Job)
	case *api.MasterMessage_Staging:
		a.stage(m.Staging)
	case *api.MasterMessage_Producers:
		a.setProducers(m.Producers)
	case *api.MasterMessage_Epochs:
		a.setEpochs(m.Epochs)
	case *api.MasterMessage_Start:
		a.start(m.Start)
	case *api.MasterMessage_Stop:
		a.stop(m.Stop)
	case *api.MasterMessage_Done:
		a.done(m.Done)
	case *api.MasterMessage_EndJob:
		delete(a.staging, m.EndJob.GetJob())
		a.endJob(m.EndJob.GetJob())
	case *api.MasterMessage_Leave:
		a.leave(time.Duration(m.Leave.GetForMillis()) * time.Millisecond)
	case *api.MasterMessage_Copy:
		a.copyOutputs(m.Copy)
	case *api.MasterMessage_Probe:
		a.probe(m.Probe)
	case *api.MasterMessage_Rates:
		a.granted(m.Rates)
	case *api.MasterMessage_Released:
		a.released()
	}
}

// setEpochs passes on the current epochs of all workers. Readers stop waiting for a worker that held their blocks in
// another epoch.
func (a *agent) setEpochs(m *api.Epochs) {
	a.epochs = m
	for c := range a.children {
		if c.loaded {
			c.send(epochsMessage(m))
		}
	}
}

func epochsMessage(m *api.Epochs) *api.AgentMessage {
	return &api.AgentMessage{Message: &api.AgentMessage_Epochs{Epochs: m}}
}

// done forgets acknowledged ends, and drops outputs that will not be read.
func (a *agent) done(m *api.Done) {
	failpoint.Pass(failpoint.WorkerAcknowledged)
	a.outcomes.acknowledge(m.GetAttempts())
	a.drop(m.GetDropped())
}

// drop drops the outputs of attempts.
func (a *agent) drop(attempts []string) {
	var removes []func() error
	for _, name := range attempts {
		if j := a.held[name]; j != nil {
			delete(a.held, name)
			removes = append(removes, j.outputs.drop(name))
		}
	}
	if len(removes) > 0 {
		a.remove(removes...)
	}
}

// remove deletes outputs outside the loop. Otherwise heartbeats would wait for a slow disk.
func (a *agent) remove(removes ...func() error) {
	a.group.Go(func() error {
		for _, remove := range removes {
			a.warn("delete outputs", remove())
		}
		return nil
	})
}

// warn logs an error that has no consequences. It does nothing if err is nil.
func (a *agent) warn(doing string, err error) {
	if err != nil {
		a.config.Log.Warn("could not "+doing, "error", err)
	}
}

// directory returns a new path below work.
func (a *agent) directory(name string) string {
	a.number++
	return filepath.Join(a.dir.work(), name+"."+strconv.Itoa(a.number))
}
