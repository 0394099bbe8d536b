package attempt

import (
	"slices"

	"fletch/internal/base/plan"
	"fletch/shuffle"
)

// joinLoop returns what the process keeps for the loop of a stage, or nil if the stage is in none. The attempt calls
// leaveLoop when it has ended. Masters don't announce the end of a loop, but it is over when a stage downstream begins.
func (j *Job) joinLoop(stage *plan.Stage) *sharedState {
	s := &j.shared
	s.Lock()
	defer s.Unlock()
	for loop := range s.loops {
		if loop != stage.Loop && j.follows(stage, loop, map[int]bool{}) {
			s.dropLoopLocked(loop)
		}
	}
	if stage.Loop == 0 {
		return nil
	}
	if s.loops[stage.Loop] == nil {
		if s.loops == nil {
			s.loops = map[int]*sharedState{}
		}
		s.loops[stage.Loop] = &sharedState{users: 1} // the map is a user
	}
	s.loops[stage.Loop].users++
	return s.loops[stage.Loop]
}

// follows reports whether a stage waits for a loop, directly or not.
func (j *Job) follows(stage *plan.Stage, loop int, seen map[int]bool) bool {
	for _, id := range stage.Parents {
		if seen[id] {
			continue
		}
		seen[id] = true
		if parent := &j.Stages[id]; parent.Loop == loop || j.follows(parent, loop, seen) {
			return true
		}
	}
	return false
}

// leaveLoop ends the use of what joinLoop has returned.
func (j *Job) leaveLoop(kept *sharedState) {
	if kept == nil {
		return
	}
	j.shared.Lock()
	defer j.shared.Unlock()
	kept.leave()
}

// isConstant reports whether all rounds of a loop read the same blocks of an exchange. It is false outside loops.
func (j *Job) isConstant(exchange, loop int) bool {
	writesInRounds := func(s plan.Stage) bool { return s.Loop == loop && slices.Contains(s.Outputs, exchange) }
	return loop != 0 && exchange != loop && !slices.ContainsFunc(j.Stages, writesInRounds)
}

// fetches reports whether the attempt reads blocks of other workers.
func (s *Spec) fetches() bool {
	for _, producers := range s.Producers {
		if slices.ContainsFunc(producers, func(p shuffle.Producer) bool { return p.Worker != "" }) {
			return true
		}
	}
	return false
}

// SetPoolLimit changes the limit of Pool. If what the process keeps for loops no longer fits, it is dropped when the
// attempts that use it have ended.
func (j *Job) SetPoolLimit(bytes int64) {
	j.Pool.SetLimit(bytes)
	if j.Pool.HasRoomForCaches() {
		return
	}
	s := &j.shared
	s.Lock()
	defer s.Unlock()
	for loop := range s.loops {
		s.dropLoopLocked(loop)
	}
}

func (s *sharedStates) dropLoopLocked(loop int) {
	s.loops[loop].leave()
	delete(s.loops, loop)
}
