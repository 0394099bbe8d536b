// Package lookup runs engine.Lookup: it indexes a side input by key, once for all attempts of a process, and finds
// single keys in it for the job's functions. The tables of joins, which are probed a vector at a time and may spill,
// are in package join.
package lookup

import (
	"sync"
	"sync/atomic"

	"fletch/engine/exec"
)

// Operator describes a table.
type Operator struct {
	Exchange int        // has all of its records
	Pairs    *exec.Type // of these, a KV
}

// Reader gives a function a table, which it opens at the first use. It is safe for concurrent use.
type Reader struct {
	Operator *Operator

	table  atomic.Pointer[Table]
	task   *exec.Task
	guests *exec.Guests
	sizes  *sizes
}

// NewReaders returns the readers of the tables that the function of a node may read.
func NewReaders(t *exec.Task, node int, tables []*Operator) []Reader {
	if len(tables) == 0 {
		return nil
	}
	readers := make([]Reader, len(tables))
	guests := exec.NewGuests(t, node)
	for i, o := range tables {
		readers[i] = Reader{Operator: o, task: t, guests: guests, sizes: exec.StateOf[sizes](t.RunState())}
	}
	return readers
}

// Table returns the table, and first builds it unless the process has it. If that fails, so does the run. The task's own
// goroutine is then unwound, and any other gets nil.
func (r *Reader) Table() *Table {
	if table := r.table.Load(); table != nil {
		return table
	}
	return r.firstTable()
}

func (r *Reader) firstTable() *Table {
	if exec.OnCoroutine() {
		r.open(r.task)
	} else {
		r.guests.Run(r.open)
	}
	return r.table.Load()
}

func (r *Reader) open(t *exec.Task) {
	if r.table.Load() != nil { // an earlier guest has opened it
		return
	}
	o, caller := r.Operator, t.Node()
	row := t.EnterMany(o.Exchange) // the current record is not to blame for the table
	source := t.SwapSource(nil)
	table := exec.SharedSide(t, o.Exchange, func(take func(int64)) (*Table, error) { return o.build(t, take) })
	t.AbortOn(checkSize(t, r.sizes.add(o.Exchange, table.bytes)))
	t.SwapSource(source)
	t.Enter(caller)
	t.SetRow(row)
	r.table.Store(table)
}

// sizes are those of the tables that a run has opened.
type sizes struct {
	mu         sync.Mutex
	byExchange map[int]int64
}

// add returns the size of all tables.
func (s *sizes) add(exchange int, bytes int64) (total int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byExchange == nil {
		s.byExchange = map[int]int64{}
	}
	s.byExchange[exchange] = bytes
	for _, bytes := range s.byExchange {
		total += bytes
	}
	return total
}
