package join

import (
	"errors"
	"sync"

	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
)

// maxCrew limits how many attempts build one table together. On a cluster, each range of the side input costs a request to each worker.
const maxCrew = 32

// sharedTables holds the read-only lookup tables that the attempts at one stage build from side inputs and share. The first attempt that needs
// a table leads its crew, and the others help. If one of them fails or is cancelled, the others start over. All methods may be called from any
// goroutine.
type sharedTables struct {
	mu struct {
		sync.Mutex
		tables map[tableID]*sharedTable
	}
}

// tableID identifies a table by the node that needs it, its side input, and the attempts that wrote that. After a loss, other attempts
// may have written other records.
type tableID struct {
	node, exchange int
	writers        string
}

// sharedTable is a table that is being made or is complete. The garbage collector frees it after its last user has ended.
type sharedTable struct {
	memory *budget.Common
	crew   *crew
	keeper *keptTables // which gets it after the stage; nil unless its input is a constant of a loop
	// These are set before the crew is dismissed.
	table any  // nil if it does not fit in memory, so that the other attempts need not try
	made  bool // false if an attempt has failed
}

// buildTable makes a lookup's table or a key filter from a side input. The result does not depend on the crew. It returns errNoMemory if
// the memory is refused, for which it must not wait.
type buildTable func(t *exec.Task, c *crew, memory inputMemory) (any, error)

// Close gives back the memory of all tables, except those that a loop keeps. It follows the last attempt.
func (s *sharedTables) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, x := range s.mu.tables {
		if x.keeper != nil && x.table != nil {
			x.keeper.keepShared(id, x)
		} else {
			x.memory.Close()
		}
	}
	s.mu.tables = nil
}

// get returns the table that a node makes of a side input, or nil if the memory does not suffice.
func (s *sharedTables) get(t *exec.Task, node, exchange int, constant bool, build buildTable) (any, error) {
	for id := (tableID{node, exchange, t.Writers(exchange)}); ; {
		var err error
		x, added := s.find(t, id, constant)
		if added {
			err = s.lead(t, id, x, build)
		} else {
			err = x.crew.help(t)
		}
		if err != nil {
			return nil, err
		}
		if x.made {
			return x.table, nil
		}
	}
}

// find returns the entry of a table, and adds it if there is none.
func (s *sharedTables) find(t *exec.Task, id tableID, constant bool) (x *sharedTable, added bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x := s.mu.tables[id]; x != nil {
		return x, false
	}
	if s.mu.tables == nil {
		s.mu.tables = map[tableID]*sharedTable{}
	}
	var keeper *keptTables
	if constant && t.Kept != nil {
		keeper = exec.StateOf[keptTables](t.Kept)
		if x := keeper.takeShared(id); x != nil {
			s.mu.tables[id] = x
			return x, false
		}
	}
	pool := t.Share.Pool()
	x = &sharedTable{memory: pool.NewCommon(), crew: newCrew(max(min(t.Partitions(id.exchange), pool.Cores(), maxCrew), 1))}
	x.keeper, s.mu.tables[id] = keeper, x
	return x, true
}

// lead builds a table. After a failure, also if the run is unwound, the entry is removed before the helpers look for it again.
func (s *sharedTables) lead(t *exec.Task, id tableID, x *sharedTable, build buildTable) error {
	defer func() {
		if !x.made {
			s.remove(id)
		}
		if x.table == nil {
			x.memory.Close()
		}
		x.crew.dismiss()
	}()
	var memory inputMemory = x.memory
	if t.Kept != nil {
		kept := t.Kept
		memory = evicting{x.memory, func() { evictAll(kept) }}
	}
	table, err := build(t, x.crew, memory)
	switch {
	case err == nil:
		x.table, x.made = table, true
	case errors.Is(err, errNoMemory):
		x.made = true
	case !errors.Is(err, errHelperFailed):
		return err
	}
	return nil
}

func (s *sharedTables) remove(id tableID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mu.tables, id)
}
