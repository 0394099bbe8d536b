package engine

import (
	"errors"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/lookup"
	"fletch/internal/base/plan"
)

// Lookup is a table in which functions find values by key: a side input, like Hadoop's distributed cache.
type Lookup[K, V any] struct {
	_     [0]*KV[K, V]
	table *lookup.Operator
}

// NewLookup makes a table of a small dataset. Every function with a [Task] can read it, if its operator is declared
// later: those of Process, ProcessGroups and their variants, and of MapBatches. Fletch can't see which functions do,
// so all these operators wait until pairs is complete. Declare a lookup just before the first one that needs it.
//
// Each process builds the table when a function first reads it, and its tasks share it. The tables that a task reads
// may take an eighth of the process's memory. If they are larger, the job fails: use a join instead. The job also fails
// if a key has different values. A lookup that depends on the state of a loop can be read only inside that loop,
// and not by fileio.Process.
func NewLookup[K, V any](pairs Dataset[KV[K, V]]) Lookup[K, V] {
	return Lookup[K, V]{table: pairs.d.newLookup(reflect.TypeFor[KV[K, V]]())}
}

// Get returns the value of a key, and whether the table has the key. Keys are compared as in a grouping. The caller may
// change and keep the value, so one with slices, maps or pointers is copied for each call. Goroutines that the function
// starts may call Get at the same time.
func (l Lookup[K, V]) Get(t *Task, key K) (value V, ok bool) {
	table := t.table(l.table)
	if table == nil { // the task fails
		return value, false
	}
	if table.IsPlain {
		if found := table.FindPlain(unsafe.Pointer(&key)); found != nil {
			return *(*V)(found), true
		}
		return value, false
	}
	s := table.NewSearch()
	*(*K)(s.Key) = key
	if found := s.Find(); found != nil {
		value = *(*V)(found)
		ok = true
	}
	s.Close()
	return value, ok
}

func (in dataset) newLookup(kv reflect.Type) *lookup.Operator {
	all := in.gather("NewLookup", kv, plan.MakesOrder) // a table has no order
	all.op().IsLookup = true
	table := &lookup.Operator{Exchange: all.node, Pairs: all.typ}
	all.job.lookups = append(all.job.lookups, table)
	return table
}

// lookups are those that the function of an operator may read, in the order of their nodes.
type lookups []*lookup.Operator

// visibleLookups returns the lookups of an operator that is declared now.
func (j *Job) visibleLookups() lookups {
	if j == nil { // Job.add reports it
		return nil
	}
	return slices.Clone(j.lookups)
}

// dropLookupsOfRounds hides the lookups that depend on the state of the current loop from later operators.
func (j *Job) dropLookupsOfRounds() { j.lookups = slices.DeleteFunc(j.lookups, j.variesLookup) }

func (j *Job) variesLookup(l *lookup.Operator) bool { return j.varies(l.Exchange) }

// exchanges returns the side inputs of the operator.
func (all lookups) exchanges() (nodes []int) {
	for _, l := range all {
		nodes = append(nodes, l.Exchange)
	}
	return nodes
}

// task returns the Task for the operator's function.
func (all lookups) task(t *exec.Task, op *exec.Operator) *Task {
	task := taskOf(t, op)
	task.lookups = lookup.NewReaders(t, op.ID, all)
	return task
}

// withTask adds a narrow operator whose function gets a Task.
func (in dataset) withTask(
	name string, typ reflect.Type, order plan.Order, isGiven bool,
	link func(t *Task, out dataset, to exec.Stream) exec.Stream,
) dataset {
	visible := in.job.visibleLookups()
	if len(visible) > 0 && in.op().IsIndirect { // its records can't be kept for the rounds of a loop
		visible = slices.DeleteFunc(visible, in.job.variesLookup)
	}
	for _, l := range visible {
		in = in.beside(dataset{job: in.job, node: l.Exchange})
	}
	if len(visible) > 0 {
		in.spare(name)
	}
	out := in.narrow(name, typ, order, given(isGiven), func(t *exec.Task, out dataset, to exec.Stream) exec.Stream {
		return link(visible.task(t, out.op()), out, to)
	})
	out.op().Sides = visible.exchanges()
	return out
}

var errLookupNotVisible = errors.New("the function reads a Lookup that its operator does not have: " +
	"call NewLookup before this operator, in the same job, and inside the same loop if it depends on the loop's state")

// table returns the table of a lookup. If the function may not read that, or it can't be built, the run fails: see
// exec.Task.Refuse. The result is then nil.
func (t *Task) table(of *lookup.Operator) *lookup.Table {
	for i := range t.lookups {
		if r := &t.lookups[i]; r.Operator == of {
			return r.Table()
		}
	}
	t.task.Refuse(t.op, errLookupNotVisible)
	return nil
}
