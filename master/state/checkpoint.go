package state

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"fletch/engine/plan"
	"fletch/fault"
)

// A checkpoint's pieces are the parts of its writers' winners. Like those of sinks, they are in storage, which outlives workers. If a sealed
// checkpoint of an earlier run is used, they are those of its seal, and the stages that only lead to it are skipped.

// Reuse returns what the job takes from earlier runs. The job must be listed.
func (j *Job) Reuse() *plan.Reuse { return j.reuse }

// begin puts a new snapshot, none of whose stages has tasks, at the beginning of its work.
func (j *Job) begin() {
	j.reuse = plan.NewReuse(j.Graph, j.Plan(), j.Damaged)
	j.exchanges, j.Loops = exchangesOf(j.Graph, j.Stages), j.loopsOf()
	for i, s := range j.Stages {
		s.Skipped = j.reuse.Skipped[i]
		if seal := j.reuse.Used[s.Root]; s.Seals && seal != nil {
			bytes := make([]int64, s.Partitions)
			for _, p := range seal.Pieces {
				bytes[p.Partition] = p.Bytes
			}
			j.exchanges[j.exchange(s.Root)].bytes = bytes
		}
	}
	j.NextStep = j.nextStep()
}

// startOver handles an attempt's report that a piece is damaged. All stages are planned again, including those that were skipped for the
// piece's checkpoint. That is simple and rare, and costs little: the tasks that write checkpoints take the pieces that are intact.
func (j *Job) startOver(c *Fail) *Job {
	after := *j
	after.Resets++
	if root := j.Stages[c.Attempt.Stage].Root; j.reuse.Used[root] != nil {
		after.Damaged = append(slices.Clip(j.Damaged), root)
	}
	if times := after.Resets - len(after.Damaged); times >= j.Settings.MaxLost {
		message := fmt.Sprintf("what the job has stored in %s was lost %d times: all workers must see that directory, and no other job may use it; the last time: %s",
			j.Graph.Checkpoints.Dir, times, c.Message)
		return j.end(Failed, &Failure{Attempt: c.Attempt, Worker: c.Worker, Class: fault.FetchFailed, Message: message, At: c.At}, c.At)
	}
	after.Quarantined = nil
	after.unplan(func(*Stage) bool { return true }, c.At)
	after.begin()
	return after.note(c.At, "the job starts over, and keeps the intact pieces of its checkpoints: "+c.Message)
}

// piecesOf returns the pieces of some partitions of a checkpoint, whose writers are complete.
func (j *Job) piecesOf(checkpoint, lo, hi int) (pieces []plan.Part) {
	if seal := j.reuse.Used[checkpoint]; seal != nil {
		return within(seal.Pieces, lo, hi)
	}
	for _, s := range j.writers(checkpoint) {
		first := j.firstPiece(s, checkpoint)
		from := sort.Search(s.Len(), func(i int) bool { _, end := s.Task(i).ordinals(); return first+end > lo })
		for i := from; i < s.Len(); i++ {
			if begin, _ := s.Task(i).ordinals(); first+begin >= hi {
				break
			}
			for _, p := range s.Task(i).Parts {
				if p.Partition += first; p.Sink == checkpoint && lo <= p.Partition && p.Partition < hi {
					pieces = append(pieces, p)
				}
			}
		}
	}
	return pieces
}

// firstPiece is plan.KeptPartition for the first split or partition that a stage reads.
func (j *Job) firstPiece(s *Stage, checkpoint int) int {
	writers := j.exchanges[j.exchange(checkpoint)].writers
	return slices.Index(writers, s.ID) * (s.OutputPartitions[slices.Index(s.Outputs, checkpoint)] / len(writers))
}

// within returns those of some pieces, which are in the order of their partitions, that belong to the partitions lo to hi-1.
func within(pieces []plan.Part, lo, hi int) []plan.Part {
	from := sort.Search(len(pieces), func(i int) bool { return pieces[i].Partition >= lo })
	to := sort.Search(len(pieces), func(i int) bool { return pieces[i].Partition >= hi })
	return pieces[from:to]
}

// quarantinedBefore returns the files of the records that the stages before a checkpoint have quarantined, except for one stage.
func (j *Job) quarantinedBefore(checkpoint, except int) (parts []plan.Part) {
	if len(j.Quarantined) == 0 {
		return nil
	}
	before, all := j.reuse.Before(checkpoint), slices.Clone(j.Quarantined)
	slices.SortStableFunc(all, func(a, b Quarantined) int { return cmp.Or(cmp.Compare(a.Stage, b.Stage), cmp.Compare(a.Task, b.Task)) })
	for i := range all {
		if q := &all[i]; q.Stage != except && slices.Contains(before, q.Stage) {
			parts = append(parts, q.Part)
		}
	}
	return parts
}
