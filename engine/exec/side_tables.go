package exec

import (
	"slices"
	"sync"

	"fletch/engine/coro"
	"fletch/internal/base/data/budget"
	"fletch/internal/base/plan"
)

// SideTables holds the read-only tables that a process has built from side inputs, for all attempts of a job. A table
// outlasts its readers, because the next attempt is likely to need it, even in the next stage. The zero value is empty.
// It is safe for concurrent use.
type SideTables struct {
	mu struct {
		sync.Mutex
		tables map[sideID]*sideTable
	}
}

// sideID identifies the records of a side input. Other attempts may write other records: after a loss, and in each round
// of a loop.
type sideID struct {
	exchange int
	writers  string
}

// sideTable is a table that one attempt builds, while the others wait.
type sideTable struct {
	memory *budget.Common
	built  coro.Future[any] // nil if the attempt has failed

	// The lock of SideTables guards these.
	bytes   int64
	readers int // runs, including the one that builds it
	stage   int // that has read it last
}

// SharedSide returns the table of a side input, which is valid until the run ends. It calls build unless the process
// has the table, and unwinds the run if that fails. Build calls take with the memory that it needs. That never waits,
// because the tasks that hold memory may be waiting for the table, so build must keep within Pool.MostCommon.
func SharedSide[T any](t *Task, exchange int, build func(take func(bytes int64)) (*T, error)) *T {
	id := sideID{exchange, t.Writers(exchange)}
	for {
		x, isNew := t.Sides.join(t, id)
		t.AtEnd(func() { t.Sides.leave(x) })
		if isNew {
			return buildSide(t, id, x, build)
		}
		t.Progress.Waits.Store(true)
		table, err := coro.AwaitOthers(t.Coroutine, &x.built)
		t.Progress.Waits.Store(false)
		t.AbortOn(err)
		if table != nil {
			return table.(*T)
		}
	}
}

// buildSide builds a table. However that ends, it wakes the attempts that wait. After a failure, the next one begins again.
func buildSide[T any](t *Task, id sideID, x *sideTable, build func(take func(bytes int64)) (*T, error)) *T {
	var built any
	defer func() {
		if built == nil {
			t.Sides.drop(id)
		}
		x.built.Complete(built, nil)
	}()
	table, err := build(func(bytes int64) { t.Sides.grow(x, bytes, t.Share.Pool().MostCommon()) })
	t.AbortOn(t.WithOperator(err))
	built = table
	return table
}

// join adds a reader to a table. If that is new, it replaces the idle ones of the same exchange.
func (s *SideTables) join(t *Task, id sideID) (x *sideTable, isNew bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x = s.mu.tables[id]
	if isNew = x == nil; isNew {
		s.dropIdleLocked(func(other sideID, _ *sideTable) bool { return other.exchange == id.exchange })
		if s.mu.tables == nil {
			s.mu.tables = map[sideID]*sideTable{}
		}
		x = &sideTable{memory: t.Share.Pool().NewCommon()}
		s.mu.tables[id] = x
	}
	x.readers++
	x.stage = t.stage.ID
	return x, isNew
}

func (s *SideTables) leave(x *sideTable) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x.readers--
}

// grow takes more memory for a table. Idle tables give way if all of them together would exceed a limit.
func (s *SideTables) grow(x *sideTable, bytes, limit int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	x.bytes += bytes
	total := int64(0)
	for _, table := range s.mu.tables {
		total += table.bytes
	}
	if total > limit {
		s.dropIdleLocked(func(sideID, *sideTable) bool { return true })
	}
	x.memory.Must(bytes)
}

// Enter precedes an attempt at a stage. It drops the tables of earlier stages, except those that the stage is likely
// to read: in the next round of a loop, or right after a stage that has read them.
func (s *SideTables) Enter(stages []plan.Stage, stage *plan.Stage) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropIdleLocked(func(id sideID, x *sideTable) bool {
		isSameLoop := stage.Loop != 0 && stage.Loop == stages[x.stage].Loop
		isNext := slices.Contains(stage.Parents, x.stage) && slices.Contains(stage.Sides, id.exchange)
		return !isSameLoop && !isNext && waitsFor(stages, stage.ID, x.stage)
	})
}

// waitsFor reports whether a stage waits for an earlier one, directly or not.
func waitsFor(stages []plan.Stage, stage, earlier int) bool {
	waits := map[int]bool{earlier: true}
	for id := earlier + 1; id <= stage; id++ {
		waits[id] = slices.ContainsFunc(stages[id].Parents, func(parent int) bool { return waits[parent] })
	}
	return stage != earlier && waits[stage]
}

func (s *SideTables) drop(id sideID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mu.tables[id].memory.Close()
	delete(s.mu.tables, id)
}

// dropIdleLocked drops those of the chosen tables that have no readers.
func (s *SideTables) dropIdleLocked(isChosen func(sideID, *sideTable) bool) {
	for id, x := range s.mu.tables {
		if x.readers == 0 && isChosen(id, x) {
			x.memory.Close()
			delete(s.mu.tables, id)
		}
	}
}
