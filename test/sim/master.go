package sim

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/planlog"
	"fletch/master/lead"
	"fletch/master/schedule"
	"fletch/master/state"
)

// master is one master: a replica of the state and, in the terms in which it leads, the real lead.Coordinator.
type master struct {
	world      *world
	name       string // also its address
	host       *host
	process    *process
	skew       time.Duration // of its clock
	replica    *replica
	planner    *planlog.Planner // of its build, which may be another one after each start
	leaderTerm *leaderTerm      // nil if it does not lead, as far as it knows
}

func newMaster(w *world, name string) *master {
	m := &master{world: w, name: name, host: &host{name: name}, replica: newReplica(w, name)}
	m.begin()
	return m
}

// begin starts the master's process.
func (m *master) begin() {
	m.process = &process{world: m.world, name: m.name, host: m.host}
	m.planner = m.world.newPlanner()
	m.skew = m.world.between(-m.world.skew, m.world.skew)
	m.world.network.listen(m.name, &listener{process: m.process, accept: m.accept, served: m})
}

// kill ends the master's process.
func (m *master) kill(machine bool) {
	if m.leaderTerm != nil {
		m.leaderTerm.over, m.leaderTerm = true, nil
	}
	m.world.raft.left(m)
	m.world.network.leave(m.name, machine)
	m.process.end(machine)
}

// restart starts a new process with what is on the master's disk.
func (m *master) restart() {
	if m.process.ended {
		m.replica.restart()
		m.begin()
	}
}

// clock is the time on the master's clock.
func (m *master) clock() time.Time { return beginning.Add(m.world.now + m.skew) }

var beginning = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// leads reports whether the master leads and a quorum agrees.
func (m *master) leads() bool {
	r := m.world.raft
	return m.leaderTerm != nil && r.leader == m && r.term == m.leaderTerm.term && r.quorum(m)
}

var errNotLeader = &api.NotLeader{}

// leaderTerm is a term in which a master leads. It is what package master builds around a lead.Coordinator, without goroutines.
type leaderTerm struct {
	*master
	term        uint64
	began       time.Duration
	leader      *lead.Coordinator
	over        bool
	queue       []proposal
	applying    bool // a batch is under way
	stepping    bool // a step is under way
	wakes       int  // how often the time of the next Advance has been set
	connections []*connection
	told        map[*agent]bool // the workers that have said what they run
	heard       map[*agent]bool // those of them that were welcomed, and have answered
	ordered     map[stageAttempt]bool
}

type proposal struct {
	command state.Command
	then    lead.Then
}

// lead begins a term.
func (m *master) lead(term uint64) {
	r := &leaderTerm{
		master: m, term: term, began: m.world.now, told: map[*agent]bool{}, heard: map[*agent]bool{}, ordered: map[stageAttempt]bool{},
	}
	m.leaderTerm = r
	m.world.stats.Terms++
	m.world.latestTerm = term
	m.world.happened(m.name, "leads", fmt.Sprintf("term %d", term))
	r.leader = lead.New(lead.Config{
		Master: m.name, Cluster: "sim", Term: term, LostAfter: lostAfter, Log: slog.New(logTo{m.world, m.name}), Ended: func(string) {}, JobEnded: func(state.Status) {},
	}, r, m.clock())
	r.step()
	m.process.every(lead.TickInterval, func() bool {
		r.do(func() { r.leader.Tick(m.clock()) })
		return !r.over
	})
}

// lostAfter is the masters' setting.
const lostAfter = 10 * time.Second

// end ends the term on this master, and with it the workers' streams.
func (r *leaderTerm) end(why string) {
	r.world.happened(r.name, "leads no more", why)
	r.over, r.leaderTerm = true, nil
	for _, c := range slices.Clone(r.connections) {
		c.end.close(errNotLeader)
	}
}

// do calls f for the leader, which then examines its jobs.
func (r *leaderTerm) do(f func()) {
	if !r.over {
		f()
		r.soon()
	}
}

// later calls do after a time.
func (r *leaderTerm) later(d time.Duration, f func()) { r.process.after(d, func() { r.do(f) }) }

// soon makes the leader examine its jobs once, after everything that arrives until then.
func (r *leaderTerm) soon() {
	if r.stepping {
		return
	}
	r.stepping = true
	r.process.after(r.world.between(0, 200*time.Microsecond), func() {
		if r.stepping = false; !r.over {
			r.step()
		}
	})
}

func (r *leaderTerm) step() {
	wake := r.leader.Advance(r.clock())
	r.world.attemptChecker.stepped(r)
	wake = schedule.Earlier(wake, r.flush())
	r.wakes++
	if now := r.wakes; !wake.IsZero() {
		r.process.after(wake.Sub(r.clock()), func() {
			if now == r.wakes && !r.over {
				r.step()
			}
		})
	}
}

// Read implements lead.Host.
func (r *leaderTerm) Read(f func(*state.Machine)) { f(r.replica.machine) }

// Propose implements lead.Host.
func (r *leaderTerm) Propose(c state.Command, then lead.Then) {
	r.Read(func(known *state.Machine) { r.world.checks.proposed(c, known) })
	r.queue = append(r.queue, proposal{c, then})
}

func commandsOf(batch []proposal) []state.Command {
	commands := make([]state.Command, len(batch))
	for i, p := range batch {
		commands[i] = p.command
	}
	return commands
}

// flush proposes the waiting commands, one batch at a time, or returns when they are due.
func (r *leaderTerm) flush() (due time.Time) {
	if r.applying || len(r.queue) == 0 {
		return time.Time{}
	}
	if due = r.leader.PrepareBatch(r.clock(), r.planner, commandsOf(r.queue)); !due.IsZero() {
		return due
	}
	batch := r.queue
	r.queue, r.applying = nil, true
	r.world.raft.propose(r.master, r.term, commandsOf(batch), func(outcomes []outcome) {
		pause := time.Duration(0)
		if outcomes[0].unknown {
			pause = 50 * time.Millisecond
		}
		r.later(pause, func() { r.land(batch, outcomes) })
	})
	return time.Time{}
}

// land passes on the outcome of a batch, and proposes again what is undecided.
func (r *leaderTerm) land(batch []proposal, outcomes []outcome) {
	r.applying = false
	if outcomes[0].unknown {
		r.queue = append(batch, r.queue...)
		return
	}
	for i, p := range batch {
		p.then(r.clock(), outcomes[i].Outcome, outcomes[i].err)
	}
}

// Plan implements lead.Host.
func (r *leaderTerm) Plan(work func(*planlog.Planner, time.Time) state.Command, then func(time.Time, state.Command)) {
	r.later(r.world.skewed(time.Millisecond, r.world.luck.duty), func() { then(r.clock(), work(r.planner, r.clock())) })
}

// Probe implements lead.Host.
func (r *leaderTerm) Probe(address string, then func(time.Time, bool)) {
	answered := false
	answer := func(refused bool) {
		r.do(func() {
			if !answered {
				answered = true
				then(r.clock(), refused)
			}
		})
	}
	r.world.network.reach(r.process, address, func(_ *listener, err error) { answer(err != nil) })
	r.process.after(time.Second, func() { answer(false) })
}
