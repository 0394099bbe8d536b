package lead

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"fletch/fault"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
	"fletch/master/schedule"
	"fletch/master/state"
)

const (
	// Heartbeat is how often each side of a connection sends a message. If it has nothing to say, the message is empty.
	Heartbeat = 500 * time.Millisecond
	// silenceTimeout is how long a connection may carry no message before it is given up, unless the worker has proved slow.
	silenceTimeout = 4 * time.Second
)

// Stream sends messages to a worker. Its methods return at once.
type Stream interface {
	Send(m *api.MasterMessage)
	// Close ends the stream. Disconnect is called after it, if it was not called before.
	Close(why error)
}

// Connection is one stream of a worker. Invariants:
//
//  1. A worker has at most one current connection. Messages on any other are ignored, which loses nothing: the worker repeats the end of an
//     attempt until it is acknowledged.
//  2. A connection becomes current only after state.Register is applied. So every order is given in an epoch that the state has recorded, and
//     that all later leaders know.
//  3. The first message on it is the Welcome, with the term and the epoch. So the worker drops what an ended epoch has left before it gets
//     an order.
//  4. What the worker was told is remembered for each connection, because messages may have been lost with the previous one.
//  5. The end of a connection changes nothing in the state. Attempts keep running, and the next Hello says which ones still do. That is
//     also how a new leader learns of them. Tries of steps end with the connection, with an unknown outcome.
type Connection struct {
	hello   *api.Hello
	stream  Stream
	worker  *worker // nil until the worker is registered
	heard   time.Time
	timeout time.Duration  // how long it may carry no message
	last    *api.Heartbeat // nil before the first one
	ended   error          // why the stream ended, if it ended before the registration
	jobs    map[string]*sentJob
	stopped map[string]bool     // attempts whose stop was ordered
	copies  map[string]*copying // that were ordered and not answered, by attempt
	reach
}

// sentJob is what a worker has been told about a job.
type sentJob struct {
	producers map[int]uint64 // version by stage
	listed    bool           // the order had what the job's list step has found, and its stages unless filesOnly
	filesOnly bool           // the order had no code of the job
}

func (c *Connection) send(m *api.MasterMessage) { c.stream.Send(m) }

var (
	errSilent   = fault.WithClass(fault.Retryable, errors.New("the worker was silent for too long"))
	errLost     = fault.WithClass(fault.Fenced, errors.New("the worker was declared lost: it has to connect again"))
	errReplaced = fault.WithClass(fault.Fenced, errors.New("the worker has connected again"))
)

// Connect registers a worker, which takes a command, and then calls then with the result. Messages that the worker
// sends earlier must not be passed to Heartbeat. The caller has checked the hello. If another living process has the
// same worker ID, the new one is refused. Otherwise two copies of one data directory would keep evicting each other.
func (l *Coordinator) Connect(now time.Time, stream Stream, hello *api.Hello, then func(error)) *Connection {
	c := &Connection{hello: hello, stream: stream, jobs: map[string]*sentJob{}, stopped: map[string]bool{}, copies: map[string]*copying{}}
	address, lives := l.duplicate(now, hello)
	if !lives {
		l.register(now, c, then)
		return c
	}
	l.host.Probe(address, func(now time.Time, refused bool) {
		if _, lives := l.duplicate(now, hello); lives && !refused {
			then(fault.WithClass(fault.Permanent, fmt.Errorf("worker %s is already running at %s: start this one with a data directory that is not a copy", hello.GetId(), address)))
			return
		}
		l.register(now, c, then)
	})
	return c
}

// duplicate returns the address of another process with the worker's ID, if that process was heard from just now.
func (l *Coordinator) duplicate(now time.Time, hello *api.Hello) (address string, lives bool) {
	w := l.workers[hello.GetId()]
	if w == nil || w.connection == nil || w.connection.hello.GetIncarnation() == hello.GetIncarnation() || w.address == hello.GetAddress() {
		return "", false
	}
	return w.address, now.Sub(w.connection.heard) <= 2*Heartbeat
}

func (l *Coordinator) register(now time.Time, c *Connection, then func(error)) {
	hello := c.hello
	register := state.Register{Worker: hello.GetId(), Incarnation: hello.GetIncarnation(), Address: hello.GetAddress(), At: now}
	l.host.Propose(register, func(now time.Time, _ state.Outcome, err error) {
		if err == nil {
			l.connect(now, c)
		}
		if err == nil && c.ended != nil { // the registration counts, and so does the new epoch
			l.Disconnect(now, c, c.ended)
		}
		then(err)
	})
}

// connect makes c the current connection of its worker, once the worker is registered. The attempts that the worker
// reports count, unless its epoch was raised: then the worker drops them.
func (l *Coordinator) connect(now time.Time, c *Connection) {
	var registered state.Worker
	l.host.Read(func(s *state.Machine) { registered, _ = s.Worker(c.hello.GetId()) })
	w := l.workers[c.hello.GetId()]
	if w == nil {
		w = &worker{id: c.hello.GetId()}
		l.workers[w.id] = w
	}
	if w.connection != nil {
		l.Disconnect(now, w.connection, errReplaced)
	}
	if w.epoch != registered.Epoch {
		for id := range w.running {
			delete(l.running, id)
		}
		w.running, w.handover = nil, nil
		l.stale = true
	}
	if w.epoch != registered.Epoch || w.restarting {
		for _, j := range l.jobs {
			delete(j.machineFaults, w.id) // this is usually another process, which may find what the earlier one lacked
		}
	}
	known := w.running
	w.epoch, w.address, w.connection, c.worker = registered.Epoch, c.hello.GetAddress(), c, w
	w.kind = schedule.Kind{Labels: c.hello.GetLabels(), Dedicated: c.hello.GetDedicated(), MemoryBytes: c.hello.GetMemoryBytes()}
	w.mounts = cmp.Or(c.hello.GetMounts(), w.id)
	w.leaving, w.ending, w.restarting, w.probe = c.hello.GetLeaving(), false, false, probe{}
	w.suspended = l.faults.tooMany(w.id, now) // until Tick compares all workers
	w.running = map[state.AttemptID]*attempt{}
	if c.hello.GetEpoch() == w.epoch {
		for _, name := range c.hello.GetRunning() {
			if id, err := state.ParseAttemptID(name); err == nil {
				l.adopt(now, w, id, name, known[id])
			}
		}
	}
	// An ordered attempt that the worker does not report never arrived there, or it has ended and the worker reports
	// that next.
	for id, a := range known {
		if w.running[id] == nil && l.running[id] == a {
			delete(l.running, id)
		}
	}
	l.scheduler.Put(w.view())
	delete(l.awaited, w.id)
	l.excluded, l.probing.current = nil, false
	// A large result on a slow network looks like silence until all of it has arrived, and the worker begins its next connection with it.
	// So that heartbeat gets twice the time, up to about a minute.
	c.heard, c.timeout = now, silenceTimeout<<min(w.silences, 4)
	l.welcome(c)
	l.stopOrphans(c)
	l.sendPauses(now, c)
	l.config.Log.Info("worker connected", "worker", w.id, "address", w.address, "epoch", w.epoch, "running", len(w.running))
}

// welcome tells a worker what it must know before its first order.
func (l *Coordinator) welcome(c *Connection) {
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Welcome{Welcome: &api.Welcome{
		Cluster: l.config.Cluster, Term: l.config.Term, Epoch: c.worker.epoch,
		HeartbeatMillis: Heartbeat.Milliseconds(), SilenceMillis: silenceTimeout.Milliseconds(),
	}}})
	l.redirect(c)
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Epochs{Epochs: l.epochs}})
	for _, id := range sorted(l.jobs) {
		c.sendStaging(l.jobs[id])
	}
	for _, id := range c.hello.GetJobs() {
		if l.jobs[id] == nil {
			c.worker.endJob(id)
		}
	}
	for _, id := range sorted(l.cleaning) {
		c.sendStaging(l.cleaning[id])
	}
}

// adopt tracks an attempt that a worker reports as running.
func (l *Coordinator) adopt(now time.Time, w *worker, id state.AttemptID, name string, known *attempt) {
	if other := l.running[id]; other != nil && other.worker != w {
		return // another worker was ordered to run it; the state decides what this one's result is worth
	}
	if known == nil {
		known = &attempt{id: id, name: name, worker: w, adopted: now}
	}
	w.running[id], l.running[id] = known, known
	if id.Term == l.config.Term {
		l.number = max(l.number, id.Number+1)
	}
}

// Disconnect handles the end of a stream. The worker may come back before it is declared lost.
func (l *Coordinator) Disconnect(now time.Time, c *Connection, why error) {
	c.stream.Close(why)
	c.ended = why
	if w := c.worker; w != nil && w.connection == c {
		w.connection, w.gone = nil, now
		l.interruptTries(now, w)
		l.scheduler.SetSlots(w.id, 0)
		l.arbiter.Withdraw(func(s ratelimit.Source) bool { return s.Worker == w.id })
		l.config.Log.Warn("worker disconnected", "worker", w.id, "reason", why)
	}
}

// Heartbeat handles a worker's report.
func (l *Coordinator) Heartbeat(now time.Time, c *Connection, s *api.Heartbeat) {
	if c.worker == nil || c.worker.connection != c {
		return // released or replaced: the worker reports the same again on its other connection
	}
	if c.last == nil { // if it was slow, so are its repetitions, and the result of a step that is ordered again
		c.timeout, c.worker.silences = max(silenceTimeout, 2*now.Sub(c.heard)), 0
	}
	c.heard, c.last = now, s
	if w := c.worker; w.leaving != s.GetLeaving() || w.ending != s.GetEnding() {
		w.leaving, w.ending = s.GetLeaving(), s.GetEnding()
		l.scheduler.SetSlots(w.id, w.slots())
	}
	l.hearHandover(now, c, s)
	for _, p := range s.GetProgress() {
		if id, err := state.ParseAttemptID(p.GetAttempt()); err == nil {
			if a := c.worker.running[id]; a != nil {
				a.rows, a.bytes, a.fileBytes, a.calls = p.GetRows(), p.GetBytes(), p.GetFileBytes(), p.GetCalls().Plan()
			}
		}
	}
	c.worker.observeCounters(s.GetCounted())
	l.observeStores(now, c.worker, s.GetStores())
	l.observeUsage(c.worker, s.GetJobs())
	l.hearProbes(now, c, s.GetProbed())
	l.hearFiller(now, c)
	for _, e := range s.GetEnded() {
		l.end(now, c, e)
	}
	if s.GetKept() && !c.worker.restarting {
		l.releaseForRestart(c.worker)
	}
}
