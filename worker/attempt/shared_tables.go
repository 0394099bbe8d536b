package attempt

import (
	"strings"
	"sync"

	"fletch/engine/exec"
)

// sharedTables holds the lookup tables that the attempts of a job share, for each stage with started attempts. They include those that wait
// for a seat in the pool, so the tables outlast the change from one attempt to the next.
type sharedTables struct {
	sync.Mutex
	stages map[int]*usedTables
}

type usedTables struct {
	*exec.SharedTables
	users int
}

// join returns the tables of a stage for one more attempt, which calls leave when it has ended.
func (j *Job) join(stage int) *exec.SharedTables {
	s := &j.tables
	s.Lock()
	defer s.Unlock()
	u := s.stages[stage]
	if u == nil {
		if s.stages == nil {
			s.stages = map[int]*usedTables{}
		}
		u = &usedTables{SharedTables: exec.NewSharedTables(j.Pool)}
		s.stages[stage] = u
	}
	u.users++
	return u.SharedTables
}

// leave ends the use by one attempt. The last one gives back the memory.
func (j *Job) leave(stage int) {
	s := &j.tables
	s.Lock()
	defer s.Unlock()
	u := s.stages[stage]
	if u.users--; u.users == 0 {
		delete(s.stages, stage)
		u.Close()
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
