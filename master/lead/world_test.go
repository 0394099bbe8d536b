package lead

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/journal"
	"fletch/internal/driver/control/planlog"
	"fletch/master/state"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world plays everything around a Coordinator: the state of one master, the workers and the time. Slow work is done
// when settle is called.
type world struct {
	t       *testing.T
	leader  *Coordinator
	machine *state.Machine
	now     time.Time
	term    uint64
	work    []func()        // slow work that has started and not finished
	refuse  map[string]bool // addresses where no process listens
	perform answer          // of new peers
	steps   []string        // that were ordered, each as its kind and its worker
	ended   map[string]int  // attempts by outcome
	peers   []*peer
	// network says why a probe fails, or "".
	network func(from, to string) string
	limited bool // the log refuses commands of more than entryBytes

	environment state.Environment // of the jobs that submit adds
}

const (
	lostAfter  = 10 * time.Second
	entryBytes = 1 << 20
)

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{t: t, perform: performed, machine: state.New(), now: time.Unix(1000, 0), refuse: map[string]bool{}, ended: map[string]int{}}
	w.block()
	w.lead()
	t.Cleanup(w.checkIncidents)
	return w
}

// checkIncidents checks that the incident of each event is what a journal without incidents gives for its text.
func (w *world) checkIncidents() {
	for _, j := range w.machine.Snapshot().Jobs {
		for _, e := range j.Events {
			note, err := journal.Parse(fmt.Appendf(nil, `{"event":"note","text":%q}`, e.Text))
			if err != nil || note.(*journal.Note).Incident != e.Incident {
				w.t.Errorf("the event %+v reads as %+v: %v", e, note, err)
			}
		}
	}
}

// lead begins a new term. The workers have to connect again.
func (w *world) lead() {
	w.term++
	w.work, w.peers = nil, nil
	w.leader = New(Config{
		Master: "m1", Cluster: "c", Term: w.term, LostAfter: lostAfter, Log: slog.New(slog.DiscardHandler),
		Ended: func(outcome string) { w.ended[outcome]++ }, JobEnded: func(state.Status) {},
	}, w, w.now)
	w.settle()
}

func (w *world) Read(f func(*state.Machine)) { f(w.machine) }

func (w *world) Propose(c state.Command, then Then) {
	w.work = append(w.work, func() {
		if w.limited && len(fmt.Sprint(c)) > entryBytes {
			then(w.now, state.Outcome{}, errors.New("too large"))
			return
		}
		o, err := w.machine.Apply(c)
		then(w.now, o, err)
	})
}

func (w *world) Plan(work func(*planlog.Planner, time.Time) state.Command, then func(time.Time, state.Command)) {
	w.work = append(w.work, func() { then(w.now, work(planlog.New(), w.now)) })
}

func (w *world) Probe(address string, then func(time.Time, bool)) {
	w.work = append(w.work, func() { then(w.now, w.refuse[address]) })
}

// settle finishes the slow work, and lets the Coordinator handle the changes.
func (w *world) settle() {
	for again := true; again; {
		w.leader.Advance(w.now)
		work := w.work
		w.work = nil
		for _, f := range work {
			f()
		}
		again = len(work) > 0
	}
}

// pass lets time pass, in which connected workers send their heartbeats.
func (w *world) pass(d time.Duration) {
	for until := w.now.Add(d); w.now.Before(until); {
		w.now = w.now.Add(TickInterval)
		for _, p := range w.peers {
			if !p.silent && p.closed == nil {
				p.say(&api.Heartbeat{})
			}
		}
		w.leader.Tick(w.now)
		w.settle()
	}
}

// graphOf returns a job that reads files, shuffles into two partitions and writes.
func graphOf(id string) *plan.Graph {
	return &plan.Graph{Job: id, Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Op: "Read", Source: &plan.Input{Patterns: []string{"in"}}},
		{ID: 1, Kind: plan.Exchange, Op: "Reduce", Inputs: []int{0}, Exchange: &plan.Shuffle{Partitions: 2}},
		{ID: 2, Kind: plan.Sink, Op: "Write", Inputs: []int{1}, Sink: &plan.Location{Path: "/out"}},
	}}
}

func (w *world) cancel(id string) {
	w.t.Helper()
	if _, err := w.machine.Apply(state.Cancel{Job: id, At: w.now}); err != nil {
		w.t.Fatal(err)
	}
	w.settle()
}

// submit adds such a job with this many files.
func (w *world) submit(id string, files int, settings state.Settings) {
	w.t.Helper()
	submit := state.Submit{ID: id, Graph: graphOf(id), Splits: map[int][]plan.Split{0: make([]plan.Split, files)}, Settings: settings, Environment: w.environment, At: w.now}
	if _, err := w.machine.Apply(planlog.New().Submit(submit)); err != nil {
		w.t.Fatal(err)
	}
	w.settle()
}

func (w *world) job(id string) *state.Job { return w.machine.Job(id) }

// peer is the worker's end of a Connection.
type peer struct {
	world      *world
	hello      *api.Hello
	connection *Connection
	epoch      uint64 // of its Welcome
	latest     *api.Epochs
	started    []*api.StartOrder // neither ended nor stopped
	answer     answer
	hanging    *api.StartOrder // the latest step that has not ended
	programs   []string        // of the jobs' orders
	preloads   bool            // an order has asked for that
	stopped    []string
	told       []string // jobs
	let        []string // jobs that it was told to release
	ending     bool
	forGood    bool
	copies     []string // ordered and not answered
	readsFrom  []string // the addresses in the latest list of producers
	dropped    []string
	granted    []uint64
	pauses     []time.Duration
	released   bool
	silent     bool
	closed     error
}

// connect introduces a worker that listens at ID:1.
func (w *world) connect(hello *api.Hello) *peer {
	w.t.Helper()
	p := w.introduce(hello)
	w.settle()
	if p.epoch == 0 {
		w.t.Fatalf("worker %s was not welcomed: %v", hello.GetId(), p.closed)
	}
	return p
}

// introduce is connect without waiting for the registration.
func (w *world) introduce(hello *api.Hello) *peer {
	p := &peer{world: w, hello: hello, answer: w.perform}
	hello.Mounts = cmp.Or(hello.Mounts, "shared")
	if hello.Incarnation == "" {
		hello.Incarnation = "one"
	}
	hello.Address = cmp.Or(hello.Address, hello.Id+":1")
	w.peers = append(w.peers, p)
	p.connection = w.leader.Connect(w.now, p, hello, func(err error) {
		if err != nil {
			w.t.Error(err)
		}
	})
	return p
}

func (p *peer) Send(m *api.MasterMessage) {
	switch {
	case m.GetWelcome() != nil:
		p.epoch = m.GetWelcome().GetEpoch()
	case m.GetEpochs() != nil:
		p.latest = m.GetEpochs()
	case m.GetJob() != nil:
		p.told = append(p.told, m.GetJob().GetJob())
		p.programs = append(p.programs, m.GetJob().GetProgram())
		p.preloads = p.preloads || m.GetJob().GetPreload()
	case m.GetStart().GetTask().GetStep() != nil:
		p.world.steps = append(p.world.steps, m.GetStart().GetTask().GetStep().GetKind().String()+" "+p.hello.GetId())
		if m.GetStart().GetTask().GetStep().GetKind() != api.Step_RELEASE { // nothing waits for its end
			p.world.work = append(p.world.work, func() { p.hanging = m.GetStart(); p.report(p.answer) })
		}
	case m.GetStart() != nil:
		p.started = append(p.started, m.GetStart())
	case m.GetStop() != nil:
		p.stopped = append(p.stopped, m.GetStop().GetAttempt())
	case m.GetDone() != nil:
		for _, name := range m.GetDone().GetDropped() {
			if _, err := state.ParseAttemptID(name); err == nil {
				p.dropped = append(p.dropped, name)
			}
		}
	case m.GetEndJob() != nil:
		p.let = append(p.let, m.GetEndJob().GetJob())
	case m.GetRates() != nil:
		p.granted = append(p.granted, m.GetRates().GetIds()...)
		for _, pause := range m.GetRates().Plain().Pauses {
			p.pauses = append(p.pauses, pause.For)
		}
	case m.GetCopy() != nil:
		p.copies = append(p.copies, m.GetCopy().GetAttempts()...)
	case m.GetProducers() != nil:
		p.readsFrom = m.GetProducers().GetWorkers()
	case m.GetProbe() != nil:
		answer := &api.Probed{Worker: m.GetProbe().GetWorker(), Error: p.world.network(p.hello.GetId(), m.GetProbe().GetWorker())}
		p.world.work = append(p.world.work, func() { p.say(&api.Heartbeat{Probed: []*api.Probed{answer}}) })
	case m.GetReleased() != nil:
		p.released = true
	}
}

func (p *peer) Close(why error) {
	if p.closed == nil {
		p.closed = why
	}
}

// end ends the step that hangs.
func (p *peer) end(a answer) {
	p.report(a)
	p.world.settle()
}

func (p *peer) report(a answer) {
	if e := a(p.hanging.GetTask().GetStep()); e != nil {
		e.Attempt = p.hanging.GetAttempt()
		p.say(&api.Heartbeat{Ended: []*api.AttemptEnded{e}})
	}
}

// say sends a heartbeat with the worker's state.
func (p *peer) say(h *api.Heartbeat) {
	h.Leaving = h.Leaving || p.hello.Leaving
	h.Ending = h.Ending || p.ending
	h.ForGood = h.ForGood || p.forGood
	p.hello.Leaving, p.ending, p.forGood = h.Leaving, h.Ending, h.ForGood
	p.world.leader.Heartbeat(p.world.now, p.connection, h)
}

// leave ends the stream.
func (p *peer) leave() {
	p.silent = true
	p.world.leader.Disconnect(p.world.now, p.connection, errTest)
	p.world.settle()
}

var errTest = errSilent

// finish ends the first n running attempts with their results, or with an error.
func (p *peer) finish(n int, failure *api.Error) {
	p.world.t.Helper()
	ends := &api.Heartbeat{}
	for _, start := range p.take(n) {
		e := &api.AttemptEnded{Attempt: start.GetAttempt(), Epoch: p.epoch, Error: failure}
		if failure == nil {
			e.Result = resultOf(start.GetTask())
		}
		ends.Ended = append(ends.Ended, e)
	}
	p.say(ends)
	p.world.settle()
}

func (p *peer) take(n int) []*api.StartOrder {
	p.world.t.Helper()
	if len(p.started) < n {
		p.world.t.Fatalf("%s runs %d attempts, want %d at least", p.hello.GetId(), len(p.started), n)
	}
	taken := p.started[:n]
	p.started = slices.Clone(p.started[n:])
	return taken
}

// resultOf returns what a task of the jobs that submit adds writes.
func resultOf(t *api.Task) *api.Result {
	if t.GetStage() == 0 {
		return &api.Result{Shuffles: []*api.ShuffleOutput{{Exchange: 1, Bytes: []int64{1 << 30, 1 << 30}}}}
	}
	r := &api.Result{}
	for p := t.GetLo(); p < t.GetHi(); p++ {
		r.Parts = append(r.Parts, &api.Part{Sink: 2, Partition: p, Name: "part"})
	}
	return r
}

// finishAll finishes all attempts of the workers until no new ones start.
func (w *world) finishAll(peers ...*peer) {
	w.t.Helper()
	for again := true; again; {
		again = false
		for _, p := range peers {
			if n := len(p.started); n > 0 {
				p.finish(n, nil)
				again = true
			}
		}
	}
}

// wantSucceeded fails the test unless a job has succeeded.
func (w *world) wantSucceeded(id string) {
	w.t.Helper()
	if j := w.job(id); j.Status != state.Succeeded {
		w.t.Errorf("job %s is %s: %v; it waits for %q", id, j.Status, j.Err(), w.leader.Waits(id))
	}
}
