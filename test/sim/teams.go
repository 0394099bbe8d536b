package sim

import (
	"slices"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// team is a user with a quota.
type team struct {
	name             string
	weight, maxSlots int32
}

// hasTeams reports whether the world of a seed has several users, and workers that differ.
func hasTeams(seed uint64) bool { return seed%5 == 2 || seed%5 == 4 }

var labelSets = [][]string{nil, nil, {"gpu"}, {"eu"}, {"eu", "gpu"}}

const mostMemory = 4 << 30 // of a worker

// drawTeams gives the jobs users and needs, and the workers labels and memory.
func (w *world) drawTeams() {
	teams := w.addTeams(func() int32 { return pick(w, []int32{0, 0, 1, 3}) })
	for _, o := range w.workers {
		o.labels, o.memoryBytes = pick(w, labelSets), mostMemory>>w.rand.IntN(3)
		o.dedicated = o.labels != nil && w.chance(1, 3)
	}
	for _, j := range w.jobs {
		j.team = pick(w, teams)
		for i := range j.graph.Nodes {
			if n := &j.graph.Nodes[i]; j.graph.Run != nil && (n.Kind == plan.Source || n.Kind == plan.Narrow || n.Calls != nil) && w.chance(1, 2) {
				n.Needs = plan.Needs{Labels: pick(w, labelSets), MemoryBytes: w.rand.Int64N(3) << 30}
			}
		}
	}
}

// addTeams adds some users to the state.
func (w *world) addTeams(maxSlots func() int32) (teams []team) {
	w.teams = true
	for _, name := range []string{"ann", "bob", "eve"} {
		t := team{name, 1 + w.rand.Int32N(3), maxSlots()}
		w.raft.apply([]state.Command{state.SetQuota{User: name, Settings: state.QuotaSettings{Weight: &t.weight, MaxSlots: &t.maxSlots}, At: beginning}})
		teams = append(teams, t)
	}
	return teams
}

// addUniversalWorker adds a worker that meets all needs, so that every job can end.
func (w *world) addUniversalWorker() {
	o := w.addWorker()
	o.labels, o.memoryBytes = labelSets[len(labelSets)-1], mostMemory
}

// checkNeeds checks that a worker has what a new attempt asks for.
func (x *attemptChecker) checkNeeds(t *attempt) {
	w, a := x.world, t.agent
	stage := &t.job.stages[t.id.Stage]
	root := t.job.graph.Nodes[stage.Root].Needs
	j := w.raft.truth.Job(t.id.Job)
	if j.Status.Ended() || j.Graph.Checkpoints != nil { // a stage may have read pieces instead of running its operators
		return
	}
	needs := j.Stages[t.id.Stage].Policy.Needs.With(root)
	if slices.ContainsFunc(needs.Labels, func(l string) bool { return !slices.Contains(a.labels, l) }) || a.dedicated && len(needs.Labels) == 0 {
		w.violated(needsMet, "%s needs %v, and runs on %s with %v", t.name, needs, a.id, a.labels)
	}
	asked := needs.MemoryBytes
	for _, o := range a.attempts {
		if o != t && !o.abandoned() {
			asked += o.order.GetMemoryBytes()
		}
	}
	if 3*asked > 2*a.memoryBytes {
		w.violated(needsMet, "with %s, the tasks on %s ask for %d of its %d bytes", t.name, a.id, asked, a.memoryBytes)
	}
	if !needs.IsZero() {
		w.stats.Needs++
	}
}

// checkSlotLimit checks the user's limit when a leader orders an attempt. What workers have reported to that leader counts too.
func (x *attemptChecker) checkSlotLimit(r *leaderTerm, name string) {
	w := x.world
	id, err := state.ParseAttemptID(name)
	if err != nil || w.job(id.Job).team.maxSlots == 0 || r.term != w.latestTerm || r.replica.machine.Job(id.Job).Stages[id.Stage].Policy.Slotless {
		return
	}
	owner, filled := w.job(id.Job).team, int32(1)
	for _, attempts := range x.known {
		for _, t := range attempts {
			if t.job.team == owner && !t.over && t.callOperator() == nil && !t.abandoned() && (t.id.Term == r.term || r.heard[t.agent]) {
				filled++
			}
		}
	}
	if filled > owner.maxSlots {
		w.violated(sharesKept, "with %s, %s fills %d slots, and may have %d", name, owner.name, filled, owner.maxSlots)
	}
}
