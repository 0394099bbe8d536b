package attempt

import (
	"slices"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// sideState is what the attempts of a process have built from one side input. It outlasts them, because the next
// attempt is likely to need it, even in the next stage.
type sideState struct {
	state exec.State
	users int
	loop  int // of the stage that has used it last; zero outside loops
}

// joinSides returns the states of a stage's side inputs. The attempt calls leaveSides when it has ended. Idle states
// of other side inputs give back their memory, unless the next round of the stage's loop needs them.
func (j *Job) joinSides(stage *plan.Stage) map[int]*sideState {
	s := &j.shared
	s.Lock()
	defer s.Unlock()
	for exchange, side := range s.sides {
		isSameLoop := side.loop != 0 && side.loop == stage.Loop
		if side.users == 0 && !isSameLoop && !slices.Contains(stage.Sides, exchange) {
			side.state.Close()
			delete(s.sides, exchange)
		}
	}
	if s.sides == nil {
		s.sides = map[int]*sideState{}
	}
	joined := map[int]*sideState{}
	for _, exchange := range stage.Sides {
		if s.sides[exchange] == nil {
			s.sides[exchange] = new(sideState)
		}
		side := s.sides[exchange]
		side.users++
		side.loop = stage.Loop
		joined[exchange] = side
	}
	return joined
}

// leaveSides ends the use of what joinSides has returned.
func (j *Job) leaveSides(joined map[int]*sideState) {
	j.shared.Lock()
	defer j.shared.Unlock()
	for _, side := range joined {
		side.users--
	}
}
