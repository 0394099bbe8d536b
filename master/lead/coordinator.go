// Package lead makes the decisions of the leading master during its term: which workers are there and which are lost,
// what runs where, what follows from the end of an attempt, which worker performs a step, and which job cannot continue. It is pure. Messages of
// workers, results of commands and the time come in as calls. Commands, orders and slow work go out through a Host. So
// the simulator runs the same code as a master.
//
//	Connect, Heartbeat, Disconnect ----> Coordinator ----> Host.Propose: commands for the replicated state
//	Tick, Advance (the time) ----------^   |  `----------> Host.Plan, Probe: slow work
//	the functions that the Host was given -'  `----------> Stream.Send: orders
//
// What must survive the term is in the replicated state. A Coordinator learns the rest, which attempt runs where, from
// the workers: they report it when they connect. So losing a leader restarts nothing. This package is not an API.
package lead

import (
	"fmt"
	"log/slog"
	"time"

	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/schedule"
	"fletch/master/state"
)

// Host carries out what a Coordinator decides. Its methods return at once and don't call the Coordinator. The goroutine
// that owns the Coordinator calls the functions that the Host was given later, or never if the term ends first.
type Host interface {
	// Read calls f with the replicated state. The snapshots that f takes from it may be kept.
	Read(f func(*state.Machine))
	// Propose asks for a command to be applied. Commands are applied in the order in which they were proposed, and in
	// batches: see PrepareBatch.
	Propose(c state.Command, then Then)
	// Plan calls work, which may take long, on any goroutine, and passes on its command. Work uses only snapshots.
	Plan(work func(p *planlog.Planner, now time.Time) state.Command, then func(now time.Time, c state.Command))
	// Probe finds out whether an address refuses connections, because no process listens there any more.
	Probe(address string, then func(now time.Time, refused bool))
}

// Then is called when the result of a command is known: its outcome, or why it was refused.
type Then func(now time.Time, o state.Outcome, err error)

// Config sets up a Coordinator.
type Config struct {
	Master  string // ID of the leading master
	Cluster string // ID of the cluster
	Term    uint64
	// LostAfter is how long a worker may be gone before its tasks run elsewhere. If its process is known to have ended,
	// they run elsewhere sooner.
	LostAfter time.Duration
	Log       *slog.Logger
	// Ended is called at the end of each attempt, with "succeeded", "failed", or "refused" if it came too late.
	Ended func(outcome string)
	// JobEnded is called at the end of each job.
	JobEnded func(state.Status)
	// Platform returns the platform for which a plugin was built, or "" if it is not known. It must not block.
	Platform func(plugin string) string
	// Machine reports whether an address is a loopback address, or belongs to another machine (remote). Default: neither.
	Machine func(address string) (loopback, remote bool)
	// KeepLogs saves the logs of a worker that is about to leave for good. It calls then as a Host would, within seconds. It may be nil.
	KeepLogs func(worker string, then func())
	// Kinds are the kinds of workers that an autoscaler can add.
	Kinds []schedule.Kind
	// Hidden are paths that no output may replace or extend.
	Hidden [][]byte
	// Secrets decrypts the secrets of a job that has some, each as NAME=value. If its arguments are masked, the real ones
	// follow as a JSON array. It must not block.
	Secrets func(*state.Job) ([][]byte, error)
}

// Coordinator makes the decisions of one term. One goroutine owns it.
type Coordinator struct {
	config Config
	host   Host

	number     uint64              // of the next attempt
	scheduler  *schedule.Scheduler // the workers and what they run, as below
	workers    map[string]*worker
	running    map[state.AttemptID]*attempt
	jobs       map[string]*job // those that have not ended, and those that wait for their work to stop
	drafts     map[string]*job // submissions that are not in the state yet
	cleaning   map[string]*job // ended jobs that are being cleaned up
	steps      []*step
	stepNumber uint64             // of the next try
	arbiter    *ratelimit.Arbiter // the cluster's rate limits
	faults     faults
	probing    probing
	excluded   exclusions // nil: it has to be computed again
	// mixedAddresses is set if some workers are on other machines, and some can be reached only from this machine.
	mixedAddresses bool
	gracePeriod
	epochs   *api.Epochs // what workers were told
	stale    bool        // epochs is older than the state
	released []*Connection
	users    map[string]*user      // the owners of active jobs
	sizes    map[string]workerSize // by kind, of the workers that were last ready in this term
	began    time.Time
	ticked   time.Time // when Tick was last called
}

// TickInterval is how often Tick must be called.
const TickInterval = 250 * time.Millisecond

// New returns a Coordinator. It takes the known workers from the state, and cleans up after ended jobs that have
// leftovers.
func New(config Config, host Host, now time.Time) *Coordinator {
	if config.Platform == nil {
		config.Platform = func(string) string { return "" }
	}
	if config.Machine == nil {
		config.Machine = func(string) (loopback, remote bool) { return false, false }
	}
	l := &Coordinator{
		config: config, host: host, scheduler: schedule.New(), workers: map[string]*worker{}, running: map[state.AttemptID]*attempt{},
		jobs: map[string]*job{}, drafts: map[string]*job{}, cleaning: map[string]*job{}, faults: faults{}, gracePeriod: newGracePeriod(), began: now, ticked: now,
		sizes: map[string]workerSize{},
	}
	var all, active []*state.Job
	host.Read(func(s *state.Machine) {
		for _, w := range s.Workers() {
			if !w.Lost {
				l.workers[w.ID] = &worker{id: w.ID, epoch: w.Epoch, address: w.Address, gone: now}
				l.scheduler.Put(l.workers[w.ID].view())
				l.awaited[w.ID] = true
			}
		}
		all, active = s.Jobs(), s.Active()
	})
	l.arbiter = ratelimit.NewArbiter(now, len(all) > 0) // no earlier leader has granted a call if there never was a job
	for _, j := range all {
		if j.Leftovers && writesLate(j) { // its attempts may still run
			l.jobs[j.ID] = newJob(j)
		} else if j.Leftovers {
			l.cleanUp(now, newJob(j))
		}
	}
	for _, j := range active {
		if j.Status == state.Running {
			l.note(j.ID, now, fmt.Sprintf("master %s leads, in term %d", config.Master, config.Term))
		}
	}
	l.readEpochs()
	return l
}

// note adds an event to a job.
func (l *Coordinator) note(job string, now time.Time, text string) {
	l.noteIncident(job, now, text, state.Incident{})
}

// noteIncident adds an event that the advice takes into account.
func (l *Coordinator) noteIncident(job string, now time.Time, text string, i state.Incident) {
	l.host.Propose(state.Note{Job: job, Text: text, Incident: i, At: now}, func(time.Time, state.Outcome, error) {})
}

// Advance does what the state asks for: it performs next actions, ends jobs, starts and stops attempts, and grants calls. Call it
// after each change of the state, after other calls, and at the time that it returns, unless that is zero.
func (l *Coordinator) Advance(now time.Time) time.Time {
	due := l.grant(now) // first, because grants go stale
	active := l.activeJobs(now)
	l.readQuotas(active)
	l.holdBack(now, active)
	l.probeRoutes(now)
	for _, s := range active {
		j := l.jobs[s.ID]
		l.sendStaging(j)
		switch {
		case j.actionRunning:
		case hasOtherProtocol(s) && !s.Decided: // a decided commit goes on: some outputs may be published already
			propose := l.beginAction(j)
			propose(now, abort(now, s, api.ErrOldProgram))
		case !j.heldBack && s.NextAction != state.NoAction:
			l.runAction(now, j)
		}
		if j.heldBack && j.home != nil { // its executors would take memory while it waits
			l.dismiss(j)
		}
	}
	due = schedule.Earlier(due, l.advanceSteps(now))
	for _, s := range active {
		due = schedule.Earlier(due, l.renew(now, l.jobs[s.ID]))
	}
	if l.stale {
		l.sendEpochs()
	}
	return schedule.Earlier(due, l.assign(now, active))
}

// assign starts and stops attempts of the jobs that activeJobs returned.
func (l *Coordinator) assign(now time.Time, active []*state.Job) (wake time.Time) {
	if !l.graceOver() {
		return time.Time{}
	}
	l.informed = true
	if l.excluded == nil {
		l.excluded = l.findExclusions(now, active)
	}
	d := l.scheduler.Assign(active, schedule.Args{Now: now, Term: l.config.Term, Next: l.number, Excluded: l.excluded, Quotas: l.quotas()})
	for _, s := range d.Starts {
		l.start(now, s)
	}
	for _, s := range d.Stops {
		if r := l.running[s.Attempt]; r != nil {
			r.recalled = s.Recalled
			r.worker.stop(r, s.Cause)
		}
	}
	return d.Wake
}

// Tick checks deadlines: of silent workers, of workers that leave, and of jobs.
func (l *Coordinator) Tick(now time.Time) {
	late := now.Sub(l.ticked) > silenceTimeout/2
	if l.ticked = now; late {
		return // this process was held up: handle what the workers have sent meanwhile first
	}
	l.ticksLeft = max(l.ticksLeft-1, 0)
	for _, id := range sorted(l.workers) {
		l.watch(now, l.workers[id])
	}
	l.watchLeaving(now)
	l.closeReleased(now)
	l.setSlots(now)
	l.sumHoldings()
	l.enforceDiskQuotas(now)
	for _, id := range sorted(l.jobs) {
		l.watchJob(now, l.jobs[id])
	}
	l.watchSlots(now)
	l.excluded, l.probing.current = nil, false
}
