package sim

import (
	"fmt"
	"slices"
	"time"

	"fletch/fault"
	"fletch/master/state"
)

// raft keeps Raft's promises to the masters, without its messages. There is one log of commands that loses no acknowledged entry. Each term
// has one leader, which has the whole log. There is no promise for commands that an earlier leader has proposed without learning their
// outcome. A leader that is isolated or stopped believes for a while that it still leads.
type raft struct {
	world   *world
	term    uint64
	leader  *master // of term; nil if there is none
	log     []logged
	pending *batch // proposed in this term and not committed; nil if there is none
	truth   *state.Machine
	missing time.Duration // since when no quorum hears a leader; zero if one does
	patient time.Duration // how long the masters wait for a leader before they elect another one
}

// logged is a committed command.
type logged struct {
	command state.Command
	digest  uint64 // of its outcome, which is the same on each replica
}

// batch is what a leader proposes at once.
type batch struct {
	master   *master
	commands []state.Command
	then     func([]outcome) // of the leader; not called if the term ends before
}

// outcome is the result of a command.
type outcome struct {
	state.Outcome
	err     error
	unknown bool // it may or may not have been applied
}

const (
	// pollEvery is how often masters check whether there is a leader.
	pollEvery       = 100 * time.Millisecond
	electionTimeout = time.Second
)

func newRaft(w *world) *raft {
	r := &raft{world: w, truth: state.New()}
	r.truth.Observe((&journals{world: w, written: map[string]*lines{}}).observe)
	w.after(0, r.poll)
	return r
}

// quorum reports whether a master can exchange messages with a majority.
func (r *raft) quorum(m *master) bool {
	if m.process.ended || m.process.stopped {
		return false
	}
	n := 0
	for _, o := range r.world.masters {
		if !o.process.ended && !o.process.stopped && r.world.network.passes(m.host, o.host) && r.world.network.passes(o.host, m.host) {
			n++
		}
	}
	return 2*n > len(r.world.masters)
}

// left records that a master has ended. When it returns, it is a follower.
func (r *raft) left(m *master) {
	if r.leader == m {
		r.leader = nil
	}
}

// poll begins and ends terms.
func (r *raft) poll() {
	w := r.world
	w.after(pollEvery, r.poll)
	switch {
	case r.leader != nil && r.quorum(r.leader):
		r.missing = 0
	case r.missing == 0:
		r.missing, r.patient = w.now, w.between(electionTimeout, 2*electionTimeout)
	case w.now-r.missing > r.patient:
		r.elect()
	}
	for _, m := range w.masters {
		r.follow(m)
	}
}

// follow tells a master what a follower would learn.
func (r *raft) follow(m *master) {
	w := r.world
	hears := r.leader != nil && !r.leader.process.ended && !r.leader.process.stopped && w.network.passes(r.leader.host, m.host)
	switch {
	case m.process.ended || m.process.stopped || m == r.leader:
	case m.leaderTerm != nil:
		// A leader of an earlier term learns of a later one, or has missed its quorum for too long.
		if hears && w.chance(1, 3) || w.chance(1, 10) {
			m.leaderTerm.end("it learns of another term")
		}
	case hears && w.chance(2, 3):
		m.replica.catchUp(r.log)
	}
}

// elect begins another term if a quorum can agree on a leader.
func (r *raft) elect() {
	able := slices.DeleteFunc(slices.Clone(r.world.masters), func(m *master) bool { return !r.quorum(m) })
	if len(able) > 0 {
		r.begin(pick(r.world, able))
	}
}

// begin begins a term. The new leader's log may contain what the last leader proposed without learning the outcome. It is then committed.
func (r *raft) begin(m *master) {
	w := r.world
	if r.pending != nil && w.chance(1, 2) {
		r.apply(r.pending.commands)
	}
	r.term += 1 + uint64(w.rand.IntN(2))
	r.leader, r.pending, r.missing = m, nil, 0
	w.happened(m.name, "elected", fmt.Sprintf("term %d", r.term))
	if m.leaderTerm != nil {
		m.leaderTerm.end("it leads another term")
	}
	term := r.term
	m.process.after(w.skewed(time.Millisecond, 100*time.Millisecond), func() {
		if r.leader == m && r.term == term {
			m.replica.catchUp(r.log)
			m.lead(term)
		}
	})
}

// propose takes commands from a master that leads, or believes so, one batch at a time. It calls then when they are applied there, which
// may never happen.
func (r *raft) propose(m *master, term uint64, commands []state.Command, then func([]outcome)) {
	if r.leader != m || r.term != term {
		return // no other master hears it; it will learn that its term has ended
	}
	b := &batch{master: m, commands: commands, then: then}
	r.pending = b
	r.world.after(r.world.skewed(200*time.Microsecond, 20*time.Millisecond), func() { r.commit(b) })
}

// commit commits a batch when a quorum has it.
func (r *raft) commit(b *batch) {
	w := r.world
	if r.pending != b || r.leader != b.master {
		return // the next leader may have it, or not
	}
	if !r.quorum(b.master) {
		w.after(pollEvery, func() { r.commit(b) })
		return
	}
	r.pending = nil
	unknown := w.luck.undecided > 0 && w.chance(1, w.luck.undecided) // as after a transfer of leadership that failed
	if !unknown || w.chance(1, 2) {
		r.apply(b.commands)
	}
	outcomes := b.master.replica.catchUp(r.log)
	if unknown {
		w.happened(b.master.name, "undecided", "")
		b.then(slices.Repeat([]outcome{{unknown: true}}, len(b.commands)))
		return
	}
	b.then(outcomes[len(outcomes)-len(b.commands):])
}

// apply appends commands to the log.
func (r *raft) apply(commands []state.Command) {
	for _, c := range commands {
		what, about := describe(c)
		r.world.happened("state", what, about)
		before := r.truth.Active()
		o, err := r.truth.Apply(c)
		if err != nil {
			r.world.happened("state", fault.ClassOf(err).String(), err.Error())
		}
		r.log = append(r.log, logged{command: c, digest: digest(o, err)})
		r.world.checks.applied(c, before)
	}
}
