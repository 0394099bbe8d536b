package sim

import (
	"math/rand/v2"
	"slices"

	"fletch/internal/base/plan"
	plannedchecks "fletch/internal/base/plan/checks"
	"fletch/master/state"
)

// fickle reports whether the job's functions emit their records in another order in each attempt, as if they ranged
// over maps, and give them other keys, as if they drew random numbers. The planner does not know that.
func (j *job) fickle() bool { return j.salt>>32%2 == 0 }

// keyOf returns the hash of the key that a record has in an exchange.
func (r *run) keyOf(x *plan.Node, rec record) uint64 {
	if id := r.out.id; r.job.fickle() && x.Calls == nil {
		return mix(uint64(rec) ^ mix(id.Term<<32^id.Number))
	}
	return mix(uint64(rec))
}

// call does what a function does to the order of records.
func (r *run) call(in []record) {
	if id := r.out.id; r.job.fickle() {
		rand.New(rand.NewPCG(id.Term, id.Number)).Shuffle(len(in), func(i, k int) { in[i], in[k] = in[k], in[i] })
	}
}

// mostSpoiled is how many blocks of a job may be damaged.
const mostSpoiled = 3

// findsDamage may fail an attempt because of a damaged block, if another task of its stage has committed. Lost workers
// rarely hit that moment, at which two executions could be mixed.
func (t *attempt) findsDamage() bool {
	w, producers := t.agent.world, t.producers.GetAttempts()
	if w.churn || w.now >= w.luck.until || len(producers) == 0 || t.job.spoiled == mostSpoiled {
		return false
	}
	if j := w.raft.truth.Job(t.id.Job); j.Fence(t.id) != nil || j.Stages[t.id.Stage].Committed == 0 || w.chance(1, 2) {
		return false
	}
	t.job.spoiled++
	t.lose([]string{pick(w, producers)}, "a checksum does not match")
	return true
}

// partitionsOf returns what an attempt has written to an exchange, as blocks or as pieces.
func (j *job) partitionsOf(w *written, exchange int) [][]record {
	if b := w.blocks[exchange]; b != nil {
		return b.partitions
	}
	return w.stored[exchange]
}

// checksums returns those that an attempt reports. It has none for forks, as no job is resumed.
func (j *job) checksums(w *written) (all plan.Checksums) {
	if j.checks == nil {
		j.checks = plannedchecks.New(j.graph, j.stages)
	}
	for _, c := range j.checks.Stages[w.id.Stage] {
		if c.Fork {
			continue
		}
		var hashes []uint64
		for p, records := range j.partitionsOf(w, c.Node) {
			for _, rec := range records {
				hashes = append(hashes, mix(uint64(rec)^mix(uint64(p))))
			}
		}
		all = append(all, plan.Summed{Dataset: c.Dataset, Checksum: plan.ChecksumOf(hashes, c.Ordered)})
	}
	return all
}

// taskOf identifies the task of an attempt, over all its stage attempts.
func taskOf(id state.AttemptID) stageAttempt { return stageAttempt{id.Job, id.Stage, id.Task, 0} }

// changesRecords reports whether a command commits a task with other output than before, so that readers may restart.
// With deterministic functions that is only the order of blocks that several tasks read.
func (c *checks) changesRecords(command state.Command, j *state.Job) (stage int, changes bool) {
	commit, isCommit := command.(state.Commit)
	if !isCommit {
		return 0, false
	}
	own, id := c.world.job(j.ID), commit.Attempt
	before, now := c.lastWinners[taskOf(id)], c.world.written[id.String()]
	if before == nil {
		return 0, false
	}
	return id.Stage, slices.ContainsFunc(j.Stages[id.Stage].Outputs, func(x int) bool {
		isShared := slices.ContainsFunc(j.Stages, func(s *state.Stage) bool {
			return slices.Contains(s.Sides, x) || s.Root == x && s.Pass > 0
		})
		same := slices.EqualFunc(own.partitionsOf(before, x), own.partitionsOf(now, x), slices.Equal)
		return !same && (own.fickle() || isShared)
	})
}

// noteWinner follows the checks of a command that has changed a job.
func (c *checks) noteWinner(command state.Command, j *state.Job) {
	commit, isCommit := command.(state.Commit)
	if isCommit && j.Fence(commit.Attempt) == nil {
		c.lastWinners[taskOf(commit.Attempt)] = c.world.written[commit.Attempt.String()]
	}
}

// oneExecution checks that all tasks of a complete job have read the same records of each task: those of its last
// winner. The only task of a stage may have read an earlier one's, if these went nowhere else.
func (c *checks) oneExecution(j *state.Job) {
	sameRecords := func(a, b []record) bool { return contentOf(a) == contentOf(b) }
	for _, s := range j.Stages {
		for t := range s.Tasks() {
			for _, x := range s.Reads() {
				for _, read := range c.world.written[t.Winner.String()].inputs[x] {
					writer, last := j.Stages[read.id.Stage], c.lastWinners[taskOf(read.id)]
					isPrivate := s.Len() == 1 && len(writer.Outputs) == 1
					if last == read || isPrivate || writer.Loop != 0 || writer.KindOf(x) != plan.Blocks {
						continue
					}
					if !slices.EqualFunc(read.blocks[x].partitions, last.blocks[x].partitions, sameRecords) {
						c.world.violated(readStands, "%s has read of %s, and %s has other records",
							t.Winner, read.name, last.name)
					}
				}
			}
		}
	}
}
