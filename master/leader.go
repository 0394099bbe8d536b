package master

import (
	"context"
	"sync"
	"time"

	"fletch/master/lead"
	"fletch/master/schedule"
	"fletch/master/state"
)

// leader runs the jobs during one term. It is the Host of a lead.Coordinator. The goroutine of loop owns its fields,
// except those that say otherwise. Other goroutines pass functions to it with do.
type leader struct {
	*Master
	term uint64          // safe for concurrent use
	ctx  context.Context // ends with the term; safe for concurrent use
	work sync.WaitGroup  // the loop's background work

	kept     keptLogs      // safe for concurrent use
	shared   sharedMessage // safe for concurrent use
	advisers advisers      // safe for concurrent use
	usage    usageHistory  // safe for concurrent use
	uploads  uploadLedger  // safe for concurrent use

	informed chan struct{} // closed with inform once the Coordinator is; safe for concurrent use
	inform   sync.Once

	// calls are functions for the loop to run. It is unbuffered and never closed.
	calls           chan func()
	lead            *lead.Coordinator
	loopbackWorkers loopbackWorkers
	secrets         map[string][]byte // of active jobs, decrypted, by job
	reencrypting    map[string]bool   // the jobs for which a state.Reencrypt is proposed
	commands
}

// maxCalls limits how many calls run before the loop looks at the jobs again.
const maxCalls = 4096

// run runs the jobs until ctx ends with the term.
func (m *Master) run(ctx context.Context, term uint64) {
	l := &leader{Master: m, term: term, calls: make(chan func()), loopbackWorkers: loopbackWorkers{}, secrets: map[string][]byte{}, reencrypting: map[string]bool{}}
	l.informed = make(chan struct{})
	l.ctx = ctx
	m.config.Log.Info("leading", "term", term)
	m.metrics.leads.Set(1)
	m.metrics.term.Set(float64(term))
	l.lead = lead.New(lead.Config{
		Master: m.config.ID, Cluster: m.config.Cluster, Term: term, LostAfter: m.config.LostAfter, Kinds: m.config.WorkerKinds, Log: m.config.Log,
		Ended:    func(outcome string) { m.metrics.ended.WithLabelValues(outcome).Inc() },
		JobEnded: func(s state.Status) { m.metrics.jobsEnded.WithLabelValues(s.String()).Inc() },
		KeepLogs: l.keepLogs,
		Platform: l.platformOf, Machine: machineOf(), Secrets: l.secretsOf, Hidden: m.config.hidden(),
	}, l, time.Now())
	l.openLedger()
	m.leading.Store(l)
	if m.config.Kubernetes != nil {
		l.work.Go(l.annotatePods)
	}
	l.loop()
	m.leading.Store(nil)
	m.metrics.leads.Set(0)
	m.metrics.workers.Set(0)
	m.metrics.running.Set(0)
	m.metrics.setJobs(0, 0)
	m.metrics.setUsers(nil)
	m.metrics.setDemand(lead.Demand{})
	l.work.Wait()
	m.config.Log.Info("no longer leading", "term", term)
}

// loop owns the leader.
func (l *leader) loop() {
	ticks := time.Tick(lead.TickInterval)
	demand := time.Tick(time.Second) // less often, because it looks at every task
	for {
		changed := l.replica.Changed()
		wake := l.advance()
		select {
		case f := <-l.calls:
			f()
			l.drain()
		case <-changed:
		case <-wake:
		case <-ticks:
			l.lead.Tick(time.Now())
			l.reencryptSecrets()
			l.metrics.setJobs(l.lead.Jobs())
		case <-demand:
			if l.lead.Informed() {
				l.metrics.setUsers(l.users())
				l.metrics.setDemand(l.lead.Demand())
			}
		case <-l.ctx.Done():
			return
		}
	}
}

// advance lets the Coordinator look at the jobs. The channel fires when it wants to do so again.
func (l *leader) advance() <-chan time.Time {
	now := time.Now()
	wake := l.lead.Advance(now)
	wake = schedule.Earlier(wake, l.flush(now))
	if l.lead.Informed() {
		l.inform.Do(func() { close(l.informed) })
	}
	l.metrics.workers.Set(float64(l.lead.Connected()))
	l.metrics.running.Set(float64(l.lead.RunningAttempts()))
	if wake.IsZero() {
		return nil
	}
	return time.After(wake.Sub(now))
}

// drain runs the calls that already wait, so that one call of advance serves many of them.
func (l *leader) drain() {
	for range maxCalls {
		select {
		case f := <-l.calls:
			f()
		default:
			return
		}
	}
}

// do runs f, which must not block, on the loop and waits for it. If it returns an error, the term or ctx has ended, and f has not run.
func (l *leader) do(ctx context.Context, f func()) error {
	done := make(chan struct{})
	call := func() {
		defer close(done)
		f()
	}
	select {
	case l.calls <- call:
	case <-l.ctx.Done():
		return l.notLeader()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	<-done // even if the term ends: the loop is running f, which writes the caller's variables
	return nil
}

// post is do for the loop's own background work: it does not wait for f.
func (l *leader) post(f func()) {
	select {
	case l.calls <- f:
	case <-l.ctx.Done():
	}
}

// await receives from c, unless the term or ctx ends first.
func await[T any](ctx context.Context, l *leader, c <-chan T) (value T, err error) {
	select {
	case value = <-c:
		return value, nil
	case <-l.ctx.Done():
		return value, l.notLeader()
	case <-ctx.Done():
		return value, context.Cause(ctx)
	}
}
