package lookup

import (
	"sync"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/data/budget"
)

// versions holds the tables that a process has of one side input. There is one for each set of attempts that have
// written it, because their records may differ: after a loss, and in each round of a loop.
type versions struct {
	mu struct {
		sync.Mutex
		byWriters map[string]*version
	}
}

// version is a table that one attempt builds, while the others wait.
type version struct {
	memory  *budget.Common
	built   coro.Future[*table] // nil if the attempt has failed
	isReady bool                // guarded by the lock of versions
}

// shared returns the table for a task's attempt. It unwinds the run if that fails.
func (o *Operator) shared(t *exec.Task) *table {
	all, writers := exec.StateOf[versions](t.SideState(o.Exchange)), t.Writers(o.Exchange)
	for {
		v, isNew := all.find(writers, t.Share.Pool())
		if isNew {
			return o.lead(t, all, writers, v)
		}
		t.Progress.Waits.Store(true)
		table, err := coro.Await(t.Coroutine, &v.built)
		t.Progress.Waits.Store(false)
		t.AbortOn(err)
		if table != nil {
			return table
		}
	}
}

// lead builds a version. However that ends, it wakes the attempts that wait.
func (o *Operator) lead(t *exec.Task, all *versions, writers string, v *version) (built *table) {
	defer func() {
		all.settle(writers, built != nil)
		v.built.Complete(built, nil)
	}()
	table, err := o.build(t, v.memory)
	t.AbortOn(t.WithOperator(err))
	return table
}

// find returns a version, and adds it if there is none. A new one replaces those that are ready.
func (all *versions) find(writers string, pool *budget.Pool) (v *version, isNew bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if v := all.mu.byWriters[writers]; v != nil {
		return v, false
	}
	for others, old := range all.mu.byWriters {
		if old.isReady {
			all.dropLocked(others)
		}
	}
	if all.mu.byWriters == nil {
		all.mu.byWriters = map[string]*version{}
	}
	v = &version{memory: pool.NewCommon()}
	all.mu.byWriters[writers] = v
	return v, true
}

// settle follows the building of a version. If that has failed, the next attempt begins again.
func (all *versions) settle(writers string, succeeded bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if succeeded {
		all.mu.byWriters[writers].isReady = true
	} else {
		all.dropLocked(writers)
	}
}

// Close gives back the memory of all versions. No attempt uses them any more.
func (all *versions) Close() {
	all.mu.Lock()
	defer all.mu.Unlock()
	for writers := range all.mu.byWriters {
		all.dropLocked(writers)
	}
}

func (all *versions) dropLocked(writers string) {
	all.mu.byWriters[writers].memory.Close()
	delete(all.mu.byWriters, writers)
}
