package sim

import (
	"slices"
	"time"

	"fletch/master/schedule"
	"fletch/master/state"
)

// attemptChecker has the attempts that the workers know, to check what leaders order.
type attemptChecker struct {
	world   *world
	known   map[stageAttempt][]*attempt // by task: those that a worker runs, or whose end it still has to report
	doubled []stageAttempt              // those of which two attempts were known at the same time
}

// begun checks an attempt whose order a worker has accepted.
func (x *attemptChecker) begun(t *attempt) {
	w, a := x.world, t.agent
	w.stats.Attempts++
	w.happened(a.id, "begins", t.name)
	filled := 0
	for _, o := range a.attempts {
		if o.callOperator() == nil {
			filled++
		}
	}
	most := a.slots
	if t.order.GetExtra() {
		w.stats.Extra++
		most *= schedule.UserOvercommit
	}
	if filled > most && t.callOperator() == nil {
		w.violated(slotsKept, "%s has %d slots and runs %d attempts", a.id, a.slots, filled)
	}
	x.checkConcurrency(t)
	x.checkNeeds(t)
	id := stageAttemptOf(t.id)
	x.known[id] = append(x.known[id], t)
	if len(x.known[id]) > 1 {
		x.countSeconds(t)
	}
}

// ordered checks an attempt that a leader orders. At the beginning of its term, a leader waits until the workers have said what they run.
// So it repeats nothing that is still running, unless that is slow.
func (x *attemptChecker) ordered(r *leaderTerm, name string) {
	id, err := state.ParseAttemptID(name)
	if err != nil || x.world.now-r.began >= maxGracePeriod {
		return
	}
	for _, t := range x.known[stageAttemptOf(id)] {
		if of, _ := x.world.raft.truth.Worker(t.agent.id); of.Epoch == t.epoch && !of.Lost && !t.decided && !r.knows(t) {
			x.world.violated(neededAgain, "%s is ordered %v after the term's beginning, and %s has %s", name, x.world.now-r.began, t.agent.id, t.name)
		}
	}
}

// orderedCalls checks that a leader orders no attempt that makes calls beside one that it knows of.
func (x *attemptChecker) orderedCalls(r *leaderTerm, name string) {
	id, err := state.ParseAttemptID(name)
	if err != nil {
		return
	}
	r.ordered[stageAttemptOf(id)] = true
	for _, t := range x.known[stageAttemptOf(id)] {
		if t.callOperator() != nil && !t.over && !t.abandoned() && (t.id.Term == r.term || t.id.Term < r.term && r.heard[t.agent]) {
			x.world.violated(callsAtOnce, "%s is ordered while %s makes its calls", name, t.name)
		}
	}
}

// stepped checks that a leader has left no task that makes calls waiting. It does so while nothing has gone wrong, and so no task has a
// reason to wait.
func (x *attemptChecker) stepped(r *leaderTerm) {
	w := x.world
	if w.troubled || w.teams || w.stats.Terms > 1 || w.luck.failures > 0 || len(r.heard) == 0 {
		return
	}
	for _, j := range r.replica.machine.Active() {
		for i, s := range j.Stages {
			if !s.MakesCalls(j.Graph) || !j.Runnable(i) {
				continue
			}
			for t := range s.Tasks() {
				if !t.Committed && !r.ordered[stageAttempt{j.ID, i, t.Index, t.StageAttempt}] {
					w.violated(callsAtOnce, "task %d of stage %d of job %s makes calls, and waits", t.Index, i, j.ID)
				}
			}
		}
	}
}

// maxGracePeriod is how long package lead waits at most for the workers to connect to a new leader.
const maxGracePeriod = 2 * time.Second

// countSeconds checks how many tasks have two running attempts that the same leader has ordered.
func (x *attemptChecker) countSeconds(latest *attempt) {
	w := x.world
	doubled, slots := 0, 0
	if id := stageAttemptOf(latest.id); !slices.Contains(x.doubled, id) {
		x.doubled = append(x.doubled, id)
	}
	x.doubled = slices.DeleteFunc(x.doubled, func(id stageAttempt) bool { return len(x.known[id]) < 2 })
	for _, id := range x.doubled {
		n := 0
		for _, t := range x.known[id] {
			if of, _ := w.raft.truth.Worker(t.agent.id); !t.over && t.id.Term == latest.id.Term && of.Epoch == t.epoch {
				n++
			}
		}
		if n > 2 {
			w.violated(fewSeconds, "%d attempts are at work like %s", n, latest.name)
		}
		doubled += n / 2
	}
	for _, o := range w.workers {
		slots += o.slots
	}
	if doubled > 0 {
		w.stats.Seconds++
	}
	if doubled > max(slots/4, 1) {
		w.violated(fewSeconds, "%d tasks have second attempts, with %d slots", doubled, slots)
	}
}

// forgotten records that a worker no longer knows an attempt: the leader has heard of its end, or the worker has ended.
func (x *attemptChecker) forgotten(t *attempt) {
	if t == nil {
		return
	}
	id := stageAttemptOf(t.id)
	if x.known[id] = slices.DeleteFunc(x.known[id], func(o *attempt) bool { return o == t }); len(x.known[id]) == 0 {
		delete(x.known, id)
	}
}

// decided records that the state has learned of an attempt's failure.
func (x *attemptChecker) decided(id state.AttemptID) {
	for _, t := range x.known[stageAttemptOf(id)] {
		t.decided = t.decided || t.id == id
	}
}
