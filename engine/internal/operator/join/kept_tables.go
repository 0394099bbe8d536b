package join

import (
	"sync"
	"unique"

	"fletch/engine/budget"
)

// idleRounds is for how many rounds a table stays without being used. Its task may have moved to another worker, or
// its partitions to other tasks.
const idleRounds = 2

// keptTables holds the tables of constant inputs that a process keeps for the next rounds of a loop. All methods may
// be called from any goroutine.
type keptTables struct {
	mu struct {
		sync.Mutex
		round  int // of the latest visit
		tables map[keptID]*keptTable
	}
}

// keptID identifies the records of a table: the partitions lo to hi-1, as some attempts have written them.
type keptID struct {
	node, lo, hi int
	writers      unique.Handle[string]
}

// keptTable is what a process knows about some partitions that it has joined.
type keptTable struct {
	round  int     // of the latest visit
	missed float64 // what the table would have saved so far: see buildCost
	tried  bool    // an attempt has begun to build the table
	table  *joinTable
	memory *budget.Common // nil without a table
}

// visit returns the table if it is kept, or else whether the caller should build it. That is tried only once.
func (k *keptTables) visit(id keptID, round int) (table *joinTable, builds bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if round != k.mu.round {
		k.mu.round = round
		k.dropLocked(func(x *keptTable) bool { return x.round < round-1-idleRounds })
	}
	x := k.mu.tables[id]
	if x == nil {
		if k.mu.tables == nil {
			k.mu.tables = map[keptID]*keptTable{}
		}
		k.mu.tables[id] = &keptTable{round: round}
		return nil, false
	}
	builds = !x.tried && x.missed >= buildCost
	x.round, x.tried = round, x.tried || builds
	return x.table, builds
}

// miss notes what a table would have saved.
func (k *keptTables) miss(id keptID, saving float64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if x := k.mu.tables[id]; x != nil {
		x.missed += saving
	}
}

// keep takes over a table and its memory.
func (k *keptTables) keep(id keptID, table *joinTable, memory *budget.Common) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if x := k.mu.tables[id]; x != nil && x.table == nil {
		x.table, x.memory = table, memory
	} else { // the attempt has outlasted several rounds
		memory.Close()
	}
}

// Close gives back the memory of all tables.
func (k *keptTables) Close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.dropLocked(func(*keptTable) bool { return true })
}

func (k *keptTables) dropLocked(unneeded func(*keptTable) bool) {
	for id, x := range k.mu.tables {
		if !unneeded(x) {
			continue
		}
		delete(k.mu.tables, id)
		if x.memory != nil {
			x.memory.Close()
		}
	}
}
