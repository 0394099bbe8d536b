package join

import (
	"sync"

	"fletch/engine/budget"
	"fletch/engine/coro"
	"fletch/engine/exec"
)

// sharedTables holds the read-only lookup tables that the attempts at one stage build from side inputs and share. The first attempt that
// needs a table makes it, while the others wait. If that attempt fails or is cancelled, the next one tries. All methods may be called from
// any goroutine.
type sharedTables struct {
	mu struct {
		sync.Mutex
		tables map[tableID]*sharedTable
	}
}

// tableID identifies a table by the node that needs it and by the attempts that wrote the side input. After a loss, other attempts
// may have written other records.
type tableID struct {
	node    int
	writers string
}

// sharedTable is a table that is being made or is complete. The garbage collector frees it after its last user has ended.
type sharedTable struct {
	memory *budget.Common
	made   coro.Future[any] // nil if the attempt has not made the table
}

// Close gives back the memory of all tables. It follows the end of the last attempt.
func (s *sharedTables) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.mu.tables {
		x.memory.Close()
	}
	s.mu.tables = nil
}

// get returns a table. If there is none, it calls build, which returns nil if the memory does not suffice.
func (s *sharedTables) get(t *exec.Task, id tableID, build func(memory *budget.Common) (any, error)) (any, error) {
	for {
		x, isNew := s.find(id, t.Share.Pool())
		if isNew {
			return s.add(id, x, build)
		}
		t.Progress.Waits.Store(true)
		table, err := coro.Await(t.Coroutine, &x.made)
		t.Progress.Waits.Store(false)
		switch {
		case table == any(tooLargeTable{}):
			return nil, nil
		case table != nil || err != nil: // the error is that this attempt was cancelled
			return table, err
		}
	}
}

// find returns a table, or a new entry for it that takes its memory from pool.
func (s *sharedTables) find(id tableID, pool *budget.Pool) (x *sharedTable, isNew bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x := s.mu.tables[id]; x != nil {
		return x, false
	}
	if s.mu.tables == nil {
		s.mu.tables = map[tableID]*sharedTable{}
	}
	x = &sharedTable{memory: pool.NewCommon()}
	s.mu.tables[id] = x
	return x, true
}

// tooLargeTable marks a table that does not fit in memory. The other attempts need not try.
type tooLargeTable struct{}

// add makes the table of a new entry. If that fails, also because the run is unwound, the entry is removed before the waiting attempts look
// for it again.
func (s *sharedTables) add(id tableID, x *sharedTable, build func(memory *budget.Common) (any, error)) (table any, err error) {
	var made any // for the others
	defer func() {
		if made == nil {
			s.remove(id)
		}
		if table == nil {
			x.memory.Close()
		}
		x.made.Complete(made, nil)
	}()
	if table, err = build(x.memory); err != nil {
		return nil, err
	}
	if made = table; table == nil {
		made = tooLargeTable{}
	}
	return table, nil
}

func (s *sharedTables) remove(id tableID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mu.tables, id)
}
