package state

import (
	"iter"
	"slices"

	"fletch/internal/base/plan"
)

// Move records that a worker holds copies of the outputs of one that leaves. The bytes are the same, so no reader has to restart. Attempts
// that From does not hold any more are ignored. The command is refused as Fenced if the epoch of To has ended.
type Move struct {
	Job      string
	Attempts []AttemptID
	From, To Holder
}

func (c Move) apply(m *Machine) (Outcome, error) {
	return m.change(c.Job, func(j *Job) (*Job, error) {
		if err := m.workers.fence(c.To); err != nil || j.open() != nil {
			return j, err
		}
		after := j
		for _, id := range c.Attempts {
			after = after.move(Producer{id, c.From}, c.To)
		}
		if after != j {
			after.Moves++
		}
		return after, nil
	})
}

// move returns the job with another holder for the output of a winner, which may be the state of a loop by now.
func (j *Job) move(p Producer, to Holder) *Job {
	if t := j.task(p.Attempt); t != nil && t.Committed && t.Winner == p.Attempt && t.Holder == p.Holder {
		moved, stage := *t, *j.Stages[t.Stage]
		moved.Holder = to
		stage.tasks = stage.tasks.set(t.Index, &moved)
		return j.with(&stage)
	}
	for _, l := range j.Loops {
		if i := slices.Index(l.Current.Blocks, p); i >= 0 {
			moved := *l
			moved.Current.Blocks = slices.Clone(l.Current.Blocks)
			moved.Current.Blocks[i].Holder = to
			return j.withLoop(&moved)
		}
	}
	return j
}

// Held yields the outputs that tasks of the job have yet to read, with their holders. The cost grows with their number.
func (j *Job) Held() iter.Seq[Producer] {
	return func(yield func(Producer) bool) {
		for _, l := range j.Loops {
			for _, p := range l.Current.Blocks {
				if !j.Ended(l) && !yield(p) {
					return
				}
			}
		}
		for _, s := range j.Stages {
			if !j.needs(s) && !j.feedsLoop(s) {
				continue
			}
			for t := range s.Tasks() {
				if t.Committed && !yield(Producer{t.Winner, t.Holder}) {
					return
				}
			}
		}
	}
}

// feedsLoop reports whether the next round of a loop would read the blocks of a stage outside it.
func (j *Job) feedsLoop(s *Stage) bool {
	return slices.ContainsFunc(s.Outputs, func(out int) bool {
		if s.KindOf(out) != plan.Blocks || !j.readsBlocks(out) {
			return false
		}
		return slices.ContainsFunc(j.exchanges[j.exchange(out)].readers, func(reader int) bool {
			head := j.Stages[reader].Loop
			return head != 0 && head != s.Loop && !j.Ended(j.loop(head))
		})
	})
}
