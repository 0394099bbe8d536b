package join

import (
	"sync"

	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
)

// keptTables holds the tables of constant inputs that a process keeps for the next rounds of a loop. Their users take
// them out, so all that it holds are idle, and can be evicted. All methods may be called from any goroutine.
type keptTables struct {
	mu struct {
		sync.Mutex
		round  int // of the latest visit
		tables map[exec.KeptID]*keptTable
		shared map[tableID]*sharedTable
		closed bool
	}
}

// keptTable is what a process knows about some partitions that it has joined.
type keptTable struct {
	round  int     // of the latest visit
	missed float64 // what the table would have saved so far: see buildCost
	tried  bool    // an attempt has begun to build the table
	table  *joinTable
	memory *budget.Common // nil without a table
}

func (x *keptTable) drop() {
	if x.table != nil {
		x.memory.Close()
		x.table, x.memory = nil, nil
	}
}

// visit takes out the table if it is kept, or says whether the caller should build it. That is tried only once.
func (k *keptTables) visit(id exec.KeptID, round int) (table *joinTable, memory *budget.Common, builds bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if round != k.mu.round {
		k.mu.round = round
		for id, x := range k.mu.tables {
			if x.round < round-1-exec.IdleRounds {
				x.drop()
				delete(k.mu.tables, id)
			}
		}
	}
	x := k.mu.tables[id]
	if x == nil {
		if k.mu.tables == nil {
			k.mu.tables = map[exec.KeptID]*keptTable{}
		}
		k.mu.tables[id] = &keptTable{round: round}
		return nil, nil, false
	}
	builds = !x.tried && x.missed >= buildCost
	x.round, x.tried = round, x.tried || builds
	table, memory, x.table, x.memory = x.table, x.memory, nil, nil
	return table, memory, builds
}

// miss notes what a table would have saved.
func (k *keptTables) miss(id exec.KeptID, saving float64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if x := k.mu.tables[id]; x != nil {
		x.missed += saving
	}
}

// keep takes over a table and its memory.
func (k *keptTables) keep(id exec.KeptID, table *joinTable, memory *budget.Common) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if x := k.mu.tables[id]; x != nil && x.table == nil {
		x.table, x.memory = table, memory
	} else { // the attempt has outlasted several rounds
		memory.Close()
	}
}

// takeShared takes out the table of a whole input, or returns nil. It drops one that other attempts have written.
func (k *keptTables) takeShared(id tableID) *sharedTable {
	k.mu.Lock()
	defer k.mu.Unlock()
	found := k.mu.shared[id]
	delete(k.mu.shared, id)
	for other, x := range k.mu.shared {
		if other.node == id.node {
			x.memory.Close()
			delete(k.mu.shared, other)
		}
	}
	return found
}

// keepShared takes over the table of a whole input.
func (k *keptTables) keepShared(id tableID, x *sharedTable) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.mu.closed || k.mu.shared[id] != nil {
		x.memory.Close()
		return
	}
	if k.mu.shared == nil {
		k.mu.shared = map[tableID]*sharedTable{}
	}
	k.mu.shared[id] = x
}

// evict gives back the memory of all tables. Those of partitions are not built again.
func (k *keptTables) evict() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, x := range k.mu.tables {
		x.drop()
	}
	for _, x := range k.mu.shared {
		x.memory.Close()
	}
	k.mu.shared = nil
}

// Close evicts all tables, and refuses those of stages that end later.
func (k *keptTables) Close() {
	k.mu.Lock()
	k.mu.closed = true
	k.mu.Unlock()
	k.evict()
}

// evicting is common memory for a table. If there is too little, it calls evict, and tries again.
type evicting struct {
	*budget.Common
	evict func()
}

func (m evicting) Take(bytes int64) bool {
	if m.Common.Take(bytes) {
		return true
	}
	m.evict()
	return m.Common.Take(bytes)
}

// evictAll makes all that the process keeps for a loop give way to a table that a stage needs now.
func evictAll(kept *exec.State) {
	exec.StateOf[exec.KeptBatches](kept).Close()
	exec.StateOf[keptTables](kept).evict()
}
