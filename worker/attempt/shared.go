package attempt

import (
	"slices"
	"strings"
	"sync"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// sharedStates holds what the attempts of a job share, for each stage with started attempts. They include those that wait for a seat in the
// pool, so lookup tables outlast the change from one attempt to the next.
type sharedStates struct {
	sync.Mutex
	stages  map[int]*sharedState
	loops   map[int]*sharedState // by loop: what outlasts its rounds
	expired map[int]int          // by loop: the latest plan.Orders.BlocksFrom
}

// expires reports whether an attempt is the first one with a later BlocksFrom for its loop.
func (s *sharedStates) expires(loop, from int) bool {
	s.Lock()
	defer s.Unlock()
	if s.expired[loop] >= from {
		return false
	}
	if s.expired == nil {
		s.expired = map[int]int{}
	}
	s.expired[loop] = from
	return true
}

type sharedState struct {
	state exec.State
	users int
}

// leave ends one use, and reports whether it was the last. That one gives back the memory.
func (u *sharedState) leave() (last bool) {
	if u.users--; u.users == 0 {
		u.state.Close()
	}
	return u.users == 0
}

// join returns the state of a stage for one more attempt, which calls leave when it has ended.
func (j *Job) join(stage int) *sharedState {
	s := &j.shared
	s.Lock()
	defer s.Unlock()
	u := s.stages[stage]
	if u == nil {
		if s.stages == nil {
			s.stages = map[int]*sharedState{}
		}
		u = new(sharedState)
		s.stages[stage] = u
	}
	u.users++
	return u
}

// leave ends the use by one attempt.
func (j *Job) leave(stage int) {
	s := &j.shared
	s.Lock()
	defer s.Unlock()
	if s.stages[stage].leave() {
		delete(s.stages, stage)
	}
}

// writers identifies the attempts whose blocks of an exchange the run reads. A name has no comma.
func (r *run) writers(exchange int) string {
	input := slices.Index(r.job.Program[r.stage.Root].Inputs, exchange)
	var names []string
	for _, p := range plan.Striped(&r.spec.Task, input, r.spec.Producers[exchange]) {
		names = append(names, p.Attempt)
	}
	return strings.Join(names, ",")
}
