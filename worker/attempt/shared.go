package attempt

import (
	"strings"
	"sync"

	"fletch/engine/exec"
)

// sharedStates holds what the attempts of a job share, for each stage with started attempts. They include those that wait for a seat in the
// pool, so lookup tables outlast the change from one attempt to the next.
type sharedStates struct {
	sync.Mutex
	stages  map[int]*sharedState
	expired map[int]int // by loop: the latest plan.Orders.BlocksFrom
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

// leave ends the use by one attempt. The last one gives back the memory.
func (j *Job) leave(stage int) {
	s := &j.shared
	s.Lock()
	defer s.Unlock()
	u := s.stages[stage]
	if u.users--; u.users == 0 {
		delete(s.stages, stage)
		u.state.Close()
	}
}

// writers identifies the attempts that wrote an exchange. A name has no comma.
func (s *Spec) writers(exchange int) string {
	names := make([]string, len(s.Producers[exchange]))
	for i := range names {
		names[i] = s.Producers[exchange][i].Attempt
	}
	return strings.Join(names, ",")
}
