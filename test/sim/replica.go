package sim

import (
	"fmt"
	"reflect"
	"strings"

	"fletch/master/state"
)

// replica is one master's copy of the state. It is the real one, to which it applies the log.
type replica struct {
	world   *world
	name    string
	machine *state.Machine
	applied int // entries of the log
	saved   state.Snapshot
	savedAt int // entries in the saved snapshot
}

func newReplica(w *world, name string) *replica {
	return &replica{world: w, name: name, machine: state.New()}
}

// catchUp applies the rest of the log and returns the outcomes.
func (r *replica) catchUp(log []logged) (outcomes []outcome) {
	for ; r.applied < len(log); r.applied++ {
		entry := &log[r.applied]
		o, err := r.machine.Apply(entry.command)
		if have := digest(o, err); have != entry.digest {
			r.world.violated(sameState, "entry %d, %T, has another outcome on %s than elsewhere", r.applied, entry.command, r.name)
		}
		outcomes = append(outcomes, outcome{Outcome: o, err: err})
	}
	if len(outcomes) > 0 && r.world.chance(1, 50) {
		r.saved, r.savedAt = r.machine.Snapshot(), r.applied
	}
	return outcomes
}

// restart makes the replica begin again with the snapshot on its disk.
func (r *replica) restart() {
	saved := r.saved
	saved.Jobs = nil
	for _, j := range r.saved.Jobs {
		loaded, err := state.Load(j.Save())
		if err != nil {
			r.world.violated(sameState, "a snapshot of %s can't be loaded: %v", r.name, err)
			return
		}
		saved.Jobs = append(saved.Jobs, loaded)
	}
	machine, err := state.Restore(saved)
	if err != nil {
		r.world.violated(sameState, "a snapshot of %s can't be restored: %v", r.name, err)
		return
	}
	r.machine, r.applied = machine, r.savedAt
}

// compare compares the whole state with another machine's, to which the same log was applied.
func (r *replica) compare(with *state.Machine) {
	if !reflect.DeepEqual(r.machine.Snapshot(), with.Snapshot()) {
		r.world.violated(sameState, "the state of %s is another one than elsewhere", r.name)
	}
}

// digest sums up the outcome of a command.
func digest(o state.Outcome, err error) uint64 {
	h := uint64(fnvOffset)
	if err != nil {
		h = hashText(h, err.Error())
	}
	h = mix(hashText(h, o.Worker.ID+o.Worker.Incarnation) ^ o.Worker.Epoch)
	if j := o.Job; j != nil {
		h = mix(hashText(h, j.ID) ^ uint64(j.Status)<<8 ^ uint64(j.NextAction) ^ uint64(len(j.Events))<<16)
		for _, s := range j.Stages {
			h = mix(h ^ uint64(s.Len()) ^ uint64(s.Committed)<<20 ^ uint64(s.Failed)<<40)
		}
	}
	return h
}

// describe says what a command is and what it is about.
func describe(c state.Command) (what, about string) {
	what = strings.TrimPrefix(fmt.Sprintf("%T", c), "state.")
	switch c := c.(type) {
	case state.Submit:
		about = c.ID
	case state.Plan:
		about = fmt.Sprintf("%s: divides %d stages, skips %v", c.Job, len(c.Divisions), c.Skip)
	case state.Commit:
		about = fmt.Sprintf("%s on %s, epoch %d", c.Attempt, c.Worker, c.Epoch)
	case state.Fail:
		about = fmt.Sprintf("%s on %s, epoch %d: %s: %s", c.Attempt, c.Worker, c.Epoch, c.Class, c.Message)
	case state.Register:
		about = c.Worker + " as " + c.Incarnation
	case state.Lose:
		about = fmt.Sprintf("%s in epoch %d: %s", c.Worker, c.Epoch, c.Reason)
	case state.Publish:
		about = c.Job
	case state.Published:
		about = c.Job
	case state.Abort:
		about = c.Job + ": " + c.Message
	case state.Cancel:
		about = c.Job
	case state.Expire:
		about = c.Job
	case state.Note:
		about = c.Job + ": " + c.Text
	}
	return what, about
}
