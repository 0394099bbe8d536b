package sim

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// attempt is an attempt that was ordered and has not ended.
type attempt struct {
	agent     *agent
	job       *assigned
	order     *api.StartOrder
	orders    *plan.Orders // not nil
	name      string
	id        state.AttemptID
	epoch     uint64 // in which it was ordered
	begun     bool   // its executor has it
	over      bool
	decided   bool // the state has recorded its failure
	stopping  bool
	succeeded bool
	caller    *caller // nil unless it has begun to make calls

	// What it reads, one holder after the other.
	producers *api.ProducersOrder // nil: nothing
	holders   []holder
	reads     map[int][]*written // by exchange
	at        int                // index of the holder from which it is reading
	try       int
	trouble   time.Duration // since when that one has not answered; zero if it answers
}

// written is what an attempt has written. Its readers keep a reference.
type written struct {
	name        string
	id          state.AttemptID
	worker      string
	incarnation string
	epoch       uint64          // in which it was ordered
	blocks      map[int]*blocks // by exchange
	parts       []part
	pieces      []plan.Part
	failed      []record // on which functions fail, and that were not quarantined before
	reads       *reads
	inputs      map[int][]*written // by exchange: the producers that it has read
	stored      map[int][][]record // by node: the records of its pieces
	flaw        string             // why it must not count
}

// part is a part of a sink.
type part struct {
	plan.Part
	content content
}

// begin takes the order for an attempt.
func (a *agent) begin(m *api.StartOrder) {
	name := m.GetAttempt()
	if a.attempt(name) != nil || a.hasEnded(name) || a.held[name] != nil {
		return // an order that was repeated
	}
	if m.GetTask().GetStep() != nil {
		a.perform(m)
		return
	}
	id, err := state.ParseAttemptID(name)
	j := a.job(m.GetJob())
	if err != nil || j == nil || j.filesOnly {
		a.world.violated(noFault, "%s is ordered from %s, which does not know the job", name, a.id)
		return
	}
	if a.leaving.begun && !a.leaving.pauses {
		a.world.plannedFailures.declined(name)
		a.conclude(nil, &api.AttemptEnded{Attempt: name, Epoch: a.epoch, Error: errLeaving})
		return
	}
	orders := &plan.Orders{}
	if task, err := m.GetTask().Plan(); err == nil && task.Orders != nil {
		orders = task.Orders
		a.expire(j.id, orders)
	}
	t := &attempt{agent: a, job: j, order: m, orders: orders, name: name, id: id, epoch: a.epoch, reads: map[int][]*written{}}
	a.attempts = append(a.attempts, t)
	a.world.attemptChecker.begun(t)
	if j.loaded == 0 {
		j.loaded = a.world.now + a.world.skewed(5*time.Millisecond, time.Second)
	}
	a.process.after(j.loaded-a.world.now, t.begin)
}

// begin starts the attempt in its executor. The latest list of producers counts.
func (t *attempt) begin() {
	if t.over {
		return
	}
	t.begun = true
	p := t.job.producers[t.order.GetTask().GetStage()]
	if p.GetVersion() < t.order.GetProducers() {
		t.fail(fault.Permanent, fmt.Sprintf("it reads version %d of its producers: known is %d", t.order.GetProducers(), p.GetVersion()))
		return
	}
	if t.producers = p; p.GetVersion() > t.order.GetProducers() && t.abandoned() {
		t.fail(fault.Cancelled, "its producers are those of another round")
		return
	}
	names := make([][]string, len(p.GetWorkers()))
	for i, name := range p.GetAttempts() {
		names[p.GetHolders()[i]] = append(names[p.GetHolders()[i]], name)
	}
	for i, list := range names {
		t.holders = append(t.holders, holder{address: p.GetWorkers()[i], epoch: p.GetEpochs()[i], attempts: list})
	}
	for _, x := range p.GetExchanges() {
		for _, i := range x.GetAttempts() {
			t.reads[int(x.GetExchange())] = append(t.reads[int(x.GetExchange())], t.agent.world.written[p.GetAttempts()[i]])
		}
	}
	if t.readPieces() && !t.outlastsHolder() {
		t.fetch()
	}
}

// work runs the stage's operators and ends the attempt.
func (t *attempt) work() {
	a := t.agent
	if t.over {
		return
	}
	if a.world.plannedFailures.hangs(t) {
		return
	}
	if class, fails := a.world.plannedFailures.failure(t); fails {
		t.fail(class, "bad luck")
		return
	}
	if a.world.unmounted == a.worker && a.world.plannedFailures.mayFail(t) {
		t.finish(&api.AttemptEnded{Error: &api.Error{Class: uint32(fault.Retryable), Message: "a mount is missing", OfMachine: true}})
		return
	}
	task, err := t.order.GetTask().Plan()
	if err != nil {
		t.fail(fault.Permanent, err.Error())
		return
	}
	if t.planLost(task) {
		t.finish(&api.AttemptEnded{Error: api.ErrorOf(plan.ErrLost)})
		return
	}
	quarantined, err := api.PlanRecords(t.order.GetOmit())
	if err != nil {
		t.fail(fault.Permanent, err.Error())
		return
	}
	omit := map[plan.RecordID]int{}
	for _, id := range quarantined {
		omit[id]++
	}
	for _, ids := range t.orders.Skip {
		for _, rec := range a.world.written[ids.Name].failed {
			omit[idOf(rec)]++
		}
	}
	w := &written{
		name: t.name, id: t.id, worker: a.id, incarnation: a.incarnation, epoch: t.epoch, blocks: map[int]*blocks{}, reads: a.world.readsOf(t),
		inputs: t.reads, stored: map[int][][]record{},
	}
	(&run{rand: a.world.rand, job: t.job.job, stage: &t.job.stages[t.id.Stage], task: task, orders: t.orders, reads: t.reads, omit: omit, out: w}).do()
	result, err := t.store(w)
	if err != nil {
		t.fail(fault.ClassOf(err), err.Error())
		return
	}
	a.world.written[t.name] = w
	if len(result.Shuffles) > 0 {
		a.held[t.name] = w
	}
	t.finish(&api.AttemptEnded{Result: api.ResultOf(result)})
}

// store puts parts into storage and returns what the attempt reports about its output.
func (t *attempt) store(w *written) (*plan.Result, error) {
	r := &plan.Result{Parts: w.pieces, Checksums: t.job.checksums(w)}
	parts := w.parts
	if len(w.failed) > 0 {
		// What is quarantined is published with the job's first output.
		sink := slices.IndexFunc(t.job.graph.Nodes, func(n plan.Node) bool { return n.Kind == plan.Sink })
		quarantined := part{Sink: sink, Name: w.name + "-quarantine", Rows: int64(len(w.failed)), content: contentOf(w.failed)}
		r.Quarantine = &plan.Quarantine{First: "a function fails", Part: quarantined.Part}
		for _, rec := range w.failed {
			r.Quarantine.Records = append(r.Quarantine.Records, idOf(rec))
		}
		if t.job.settings.MaxFailedRecords > plan.MaxInlineRecords {
			r.Quarantine.Records, r.Quarantine.IDs = nil, plan.Part{Sink: sink, Name: w.name, Rows: quarantined.Rows}
		}
		parts = append(slices.Clone(parts), quarantined)
	}
	for _, p := range parts {
		if err := t.job.output(p.Sink).create(p.Name, p.content); err != nil {
			return nil, err
		}
	}
	for _, p := range w.parts {
		if t.job.graph.Nodes[p.Sink].Connector != nil {
			p.Receipt = p.Name
		}
		r.Parts = append(r.Parts, p.Part)
	}
	for _, x := range t.job.stages[t.id.Stage].Outputs {
		if b := w.blocks[x]; b != nil {
			r.Shuffles = append(r.Shuffles, plan.ShuffleOutput{Exchange: x, Bytes: t.job.sizes(b)})
			if b.folded.Records > 0 {
				r.Folded = append(r.Folded, b.folded)
			}
		}
	}
	return r, nil
}

// fail ends the attempt with an error.
func (t *attempt) fail(class fault.Class, why string) {
	t.finish(&api.AttemptEnded{Error: &api.Error{Class: uint32(class), Message: why}})
}

// finish ends the attempt.
func (t *attempt) finish(m *api.AttemptEnded) {
	if t.over {
		return
	}
	t.over, t.succeeded = true, m.GetError() == nil
	if t.caller != nil {
		t.caller.cancel()
	}
	a := t.agent
	a.attempts = slices.DeleteFunc(a.attempts, func(o *attempt) bool { return o == t })
	m.Attempt, m.Epoch = t.name, t.epoch
	a.conclude(t, m)
}

// unfinished reports whether the attempt has ended without a result, or with its process.
func (t *attempt) unfinished() bool { return !t.succeeded && (t.over || t.agent.process.ended) }

// abandoned reports whether the attempt can't win, because its worker was declared lost or its task has started over.
func (t *attempt) abandoned() bool {
	truth := t.agent.world.raft.truth
	of, _ := truth.Worker(t.agent.id)
	return of.Epoch != t.epoch || of.Lost || truth.Job(t.id.Job).Fence(t.id) != nil
}
