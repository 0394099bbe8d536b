package sim

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
)

// worker is a machine on which a worker's processes run, one after another.
type worker struct {
	world    *world
	id       string
	host     *host
	slots    int
	slowness int    // how many times as long as elsewhere its attempts take
	number   int    // of its latest process
	address  string // where that process listens, or did
	agent    *agent // that process; nil once it has ended
	kept     *agent // the previous process, if it has left what it held to the next one

	labels      []string
	dedicated   bool
	memoryBytes int64 // zero: not reported
}

// agent is one process of a worker. It speaks the protocol of the real one: see package worker.
type agent struct {
	*worker
	process     *process
	incarnation string

	link     *link
	term     uint64 // the highest one that a leader has named
	epoch    uint64 // of the latest Welcome; zero before the first
	epochs   *api.Epochs
	jobs     []*assigned
	attempts []*attempt // waiting or running
	steps    []*step
	outcomes []*ending // that the leader has not acknowledged
	held     map[string]*written
	leaving  leaving
	copied   []*api.Copied // for the next heartbeat
	probed   []*api.Probed // likewise
	pauses   ratelimit.Pauses
}

// ending is the end of an attempt.
type ending struct {
	ended   *api.AttemptEnded
	attempt *attempt      // nil if it was never here
	sent    time.Duration // on the current stream; negative before
}

func newWorker(w *world, id string) *worker {
	o := &worker{world: w, id: id, host: &host{name: id}, slots: 1 + w.rand.IntN(4), slowness: 1}
	if w.chance(1, 10) {
		o.slowness = 2 + w.rand.IntN(20)
	}
	w.after(w.between(0, time.Second), o.start)
	return o
}

// comeBack starts a new process a while after the previous one has ended.
func (w *worker) comeBack(d time.Duration) {
	w.world.after(d, func() {
		if w.agent != nil && w.agent.leaving.begun {
			w.comeBack(time.Second)
			return
		}
		w.start()
	})
}

// start starts a new process, at the address of the previous one or at another one.
func (w *worker) start() {
	if w.agent != nil {
		return
	}
	w.number++
	a := &agent{worker: w, process: &process{world: w.world, name: w.id, host: w.host}, held: map[string]*written{}}
	a.incarnation = fmt.Sprintf("%s.%d", w.id, w.number)
	w.world.network.leave(w.address, false) // its machine is there again
	before := w.address
	w.address = w.id + ":1"
	if w.world.luck.moves {
		w.address = fmt.Sprintf("%s:%d", w.id, w.number)
	}
	if w.kept != nil && w.address == before {
		a.adopt(w.kept)
	}
	w.agent, w.kept = a, nil
	w.world.network.listen(w.address, &listener{process: a.process, served: a, accept: func(*end) {}})
	a.link = newLink(a)
	a.link.find()
}

// kill ends the worker's process or its machine, and with it everything that it held.
func (w *worker) kill(machine bool) {
	a := w.agent
	w.agent = nil
	w.world.network.leave(w.address, machine)
	a.process.end(machine)
	for _, t := range a.attempts {
		w.world.attemptChecker.forgotten(t)
	}
	for _, o := range a.outcomes {
		w.world.attemptChecker.forgotten(o.attempt)
	}
}

// hello introduces the worker to a leader.
func (a *agent) hello() *api.Hello {
	h := &api.Hello{
		Id: a.id, Incarnation: a.incarnation, Cluster: "sim", Address: a.address, Slots: int32(a.slots), Epoch: a.epoch,
		Leaving: a.leaving.begun, Labels: a.labels, Dedicated: a.dedicated, MemoryBytes: a.memoryBytes,
	}
	for _, t := range a.attempts {
		h.Running = append(h.Running, t.name)
	}
	for _, o := range a.outcomes {
		if o.ended.GetEpoch() == a.epoch {
			h.Running = append(h.Running, o.ended.GetAttempt())
		}
	}
	for _, j := range a.jobs {
		h.Jobs = append(h.Jobs, j.id)
	}
	return h
}

// welcome accepts the epoch that a leader names. What belongs to an older epoch is dropped. Ends of attempts are reported all the same.
func (a *agent) welcome(m *api.Welcome) error {
	if m.GetTerm() < a.term {
		return fmt.Errorf("it leads term %d, but there was already a leader of term %d", m.GetTerm(), a.term)
	}
	a.term = m.GetTerm()
	if a.epoch != 0 && a.epoch != m.GetEpoch() {
		a.world.happened(a.id, "drops all", fmt.Sprintf("epoch %d, before %d", m.GetEpoch(), a.epoch))
		ended := a.outcomes
		for _, j := range slices.Clone(a.jobs) {
			a.endJob(j.id)
		}
		for _, o := range a.outcomes[len(ended):] {
			a.world.attemptChecker.forgotten(o.attempt)
		}
		a.outcomes = ended
	}
	a.epoch, a.copied = m.GetEpoch(), nil
	for _, o := range a.outcomes {
		o.sent = never
	}
	a.relay(&api.RateGrants{Resend: true})
	return nil
}

// obey carries out what the leader says.
func (a *agent) obey(m *api.MasterMessage) {
	if a.leaving.frozen && m.GetReleased() == nil {
		return
	}
	switch m := m.GetMessage().(type) {
	case *api.MasterMessage_Job:
		a.take(m.Job)
	case *api.MasterMessage_Producers:
		if j := a.job(m.Producers.GetJob()); j != nil {
			j.producers[m.Producers.GetStage()] = m.Producers
		}
		for _, t := range a.attempts {
			t.follow(m.Producers)
		}
	case *api.MasterMessage_Copy:
		a.copyOutputs(m.Copy)
	case *api.MasterMessage_Probe: // it succeeds, so that attempts meet the faults of the network
		a.probed = append(a.probed, &api.Probed{Worker: m.Probe.GetWorker()})
		if m.Probe.GetUrgent() {
			a.link.news()
		}
	case *api.MasterMessage_Epochs:
		a.learn(m.Epochs)
	case *api.MasterMessage_Start:
		a.begin(m.Start)
	case *api.MasterMessage_Stop:
		a.stop(m.Stop)
	case *api.MasterMessage_Done:
		a.done(m.Done)
	case *api.MasterMessage_EndJob:
		a.endJob(m.EndJob.GetJob())
	case *api.MasterMessage_Leave:
		a.bid(time.Duration(m.Leave.GetForMillis()) * time.Millisecond)
	case *api.MasterMessage_Rates:
		a.relay(m.Rates)
	case *api.MasterMessage_Released:
		if a.leaving.begun {
			a.leave("released")
		}
	}
}

// learn records which epochs are valid. Attempts that read from an ended one give up.
func (a *agent) learn(m *api.Epochs) {
	a.epochs = m
	for _, t := range slices.Clone(a.attempts) {
		t.giveUp()
	}
}

// over reports whether an epoch has ended, as far as this worker knows.
func (a *agent) over(epoch uint64) bool {
	return epoch <= a.epochs.GetLatest() && !slices.Contains(a.epochs.GetStanding(), epoch)
}

// stop takes the order to stop an attempt. An attempt that is not here has ended permanently.
func (a *agent) stop(m *api.StopOrder) {
	switch t := a.attempt(m.GetAttempt()); {
	case t != nil && !t.stopping:
		t.stopping = true
		a.process.after(a.world.skewed(time.Millisecond, 5*time.Second), func() { t.fail(fault.Cancelled, "stopped: "+m.GetReason()) })
	case slices.ContainsFunc(a.steps, func(s *step) bool { return s.name == m.GetAttempt() }): // it goes on, as a call in the kernel does
	case t == nil && !a.hasEnded(m.GetAttempt()):
		a.conclude(nil, &api.AttemptEnded{
			Attempt: m.GetAttempt(), Epoch: a.epoch, Error: &api.Error{Class: uint32(fault.Cancelled), Message: "the attempt is not running on this worker"},
		})
	}
}

// done forgets acknowledged ends, and drops outputs that will not be read again.
func (a *agent) done(m *api.Done) {
	a.outcomes = slices.DeleteFunc(a.outcomes, func(o *ending) bool {
		acknowledged := slices.Contains(m.GetAttempts(), o.ended.GetAttempt())
		if acknowledged {
			a.world.attemptChecker.forgotten(o.attempt)
		}
		return acknowledged
	})
	for _, name := range m.GetDropped() {
		delete(a.held, name)
	}
}

// conclude keeps the end of an attempt until the leader has acknowledged it.
func (a *agent) conclude(t *attempt, m *api.AttemptEnded) {
	a.outcomes = append(a.outcomes, &ending{ended: m, attempt: t, sent: never})
	a.link.news()
}

// never is earlier than any time.
const never = -time.Hour

func (a *agent) hasEnded(name string) bool {
	return slices.ContainsFunc(a.outcomes, func(o *ending) bool { return o.ended.GetAttempt() == name })
}

func (a *agent) attempt(name string) *attempt {
	for _, t := range a.attempts {
		if t.name == name {
			return t
		}
	}
	return nil
}

// heartbeat returns what the leader has to know now. It repeats what the leader has not acknowledged for a while.
func (a *agent) heartbeat() *api.Heartbeat {
	m := &api.Heartbeat{Leaving: a.leaving.begun, Ending: a.leaving.ending, Kept: a.leaving.kept > 0, ForGood: a.leaving.begun && !a.leaving.pauses}
	m.Copied, a.copied = a.copied, nil
	m.Probed, a.probed = a.probed, nil
	for _, o := range a.outcomes {
		if a.world.now-o.sent >= a.link.every {
			o.sent = a.world.now
			m.Ended = append(m.Ended, o.ended)
		}
	}
	return m
}
