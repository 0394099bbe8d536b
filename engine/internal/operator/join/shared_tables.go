package join

import (
	"cmp"
	"sync"
	"sync/atomic"

	"fletch/engine/budget"
	"fletch/engine/coro"
	"fletch/engine/exec"
)

// maxRanges limits how many attempts read one side input together. On a cluster, each range costs a request to each worker.
const maxRanges = 32

// sharedTables holds the read-only lookup tables that the attempts at one stage build from side inputs and share. The attempts that need a
// table read ranges of its side input until none is left. The last one to end a range finishes the table, while the others wait. If one of
// them fails or is cancelled, the others start over. All methods may be called from any goroutine.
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
	id       tableID
	exchange int
	ranges   int64
	memory   *budget.Common
	builder  sideBuilder

	// An attempt that has claimed a range ends it, even if it is unwound. So a table for which attempts wait is always completed.
	claimed, ended  atomic.Int64     // ranges; claimed may exceed their number
	failed, refused atomic.Bool      // set before the range ends
	made            coro.Future[any] // nil if an attempt has failed
}

// tooLargeTable marks a table that does not fit in memory. The other attempts need not try.
type tooLargeTable struct{}

// newBuilder returns a builder for so many ranges, or nil if the memory is refused. It must not wait.
type newBuilder func(memory inputMemory, ranges int) sideBuilder

// Close gives back the memory of all tables. It follows the end of the last attempt.
func (s *sharedTables) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.mu.tables {
		x.memory.Close()
	}
	s.mu.tables = nil
}

// get returns the table that a node makes of a side input, or nil if the memory does not suffice.
func (s *sharedTables) get(t *exec.Task, node, exchange int, begin newBuilder) (any, error) {
	id := tableID{node, t.Writers(exchange)}
	for {
		x := s.find(t, id, exchange, begin)
		for i := x.claimed.Add(1) - 1; i < x.ranges; i = x.claimed.Add(1) - 1 {
			if err := s.read(t, x, int(i)); err != nil {
				return nil, err
			}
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

// find returns the entry of a table, and adds it if there is none.
func (s *sharedTables) find(t *exec.Task, id tableID, exchange int, begin newBuilder) *sharedTable {
	s.mu.Lock()
	defer s.mu.Unlock()
	if x := s.mu.tables[id]; x != nil {
		return x
	}
	if s.mu.tables == nil {
		s.mu.tables = map[tableID]*sharedTable{}
	}
	pool := t.Share.Pool()
	x, ranges := &sharedTable{id: id, exchange: exchange, memory: pool.NewCommon()}, max(min(t.Partitions(exchange), pool.Cores(), maxRanges), 1)
	if x.builder = begin(x.memory, ranges); x.builder != nil {
		x.ranges = int64(ranges)
	} else {
		x.made.Complete(tooLargeTable{}, nil)
	}
	s.mu.tables[id] = x
	return x
}

// read reads a range that the attempt has claimed. If it can't, it also ends the ranges that are not claimed yet.
func (s *sharedTables) read(t *exec.Task, x *sharedTable, i int) (err error) {
	granted, returned := false, false
	defer func() {
		ended := int64(1)
		if !returned || err != nil {
			x.failed.Store(true)
		} else if !granted {
			x.refused.Store(true)
		}
		if !granted || err != nil {
			ended += max(x.ranges-x.claimed.Swap(x.ranges), 0)
		}
		if x.ended.Add(ended) == x.ranges {
			err = cmp.Or(err, s.complete(t, x))
		}
	}()
	granted, err = readRange(t, x.exchange, i, int(x.ranges), x.builder)
	returned = true
	return err
}

// complete finishes a table whose ranges have all ended. After a failure, also if the run is unwound now, the entry is removed before the
// waiting attempts look for it again.
func (s *sharedTables) complete(t *exec.Task, x *sharedTable) (err error) {
	var table, made any
	defer func() {
		x.builder.release()
		x.builder = nil // it refers to the tasks that have read
		if made == nil {
			s.remove(x.id)
		}
		if table == nil {
			x.memory.Close()
		}
		x.made.Complete(made, nil)
	}()
	if x.failed.Load() {
		return nil
	}
	if !x.refused.Load() {
		if table, err = x.builder.finish(t); err != nil {
			return err
		}
	}
	if made = table; table == nil {
		made = tooLargeTable{}
	}
	return nil
}

func (s *sharedTables) remove(id tableID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.mu.tables, id)
}
