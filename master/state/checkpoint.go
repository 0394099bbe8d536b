package state

import (
	"slices"
	"sort"

	"fletch/internal/base/plan"
)

// A checkpoint's pieces are the parts of its writers' winners. Like those of sinks, they are in storage, which outlives workers. If a sealed
// checkpoint of an earlier run is used, they are those of its seal, and the stages that only lead to it are skipped.

// begin puts a new snapshot, none of whose stages has tasks, at the beginning of its work.
func (j *Job) begin(loops []plan.LoopSpec) {
	j.Loops = nil
	for _, l := range loops {
		j.Loops = append(j.Loops, &Loop{LoopSpec: l, SavedAt: j.Submitted, Saves: j.saveEvery() == 1})
	}
	j.exchanges = exchangesOf(j.Stages, j.Loops)
	for _, s := range j.Stages {
		s.Skipped = s.Reuse.Unneeded
		if seal := j.storedSeal(s); s.Seals && seal != nil {
			bytes := make([]int64, s.Partitions)
			for _, p := range seal.Pieces {
				bytes[p.Partition] = p.Bytes
			}
			j.exchanges[j.exchange(s.Root)].bytes = bytes
		}
	}
	j.NextAction = j.nextAction()
}

// storedSeal returns the seal of a stage's root if that is a checkpoint of an earlier run, and nil otherwise.
func (j *Job) storedSeal(s *Stage) *plan.Seal {
	if !s.Reuse.Stored {
		return nil
	}
	return j.Graph.StoredOf(s.Root).Seal
}

// sealer returns the stage that seals a node, or nil if the node is not a checkpoint.
func (j *Job) sealer(node int) *Stage {
	for _, s := range j.Stages {
		if s.Seals && s.Root == node {
			return s
		}
	}
	return nil
}

// piecesOf returns the pieces of some partitions of a stage's root: a checkpoint whose writers are complete.
func (j *Job) piecesOf(reader *Stage, lo, hi int) (pieces []plan.Part) {
	if seal := j.storedSeal(reader); seal != nil {
		return within(seal.Pieces, lo, hi)
	}
	checkpoint := reader.Root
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
func (j *Job) quarantinedBefore(sealer *Stage, except int) (parts []plan.Part) {
	return j.quarantineParts(func(stage int) bool { return stage != except && slices.Contains(sealer.Reuse.Upstream, stage) })
}
