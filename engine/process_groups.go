package engine

import (
	"cmp"
	"iter"
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/group"
	"fletch/internal/base/plan"
)

// ProcessGroups is [Process] for groups: it calls the reducer f with each key and its values, and returns what f emits.
// See docs/guide/mapreduce.md.
//
// The values come in the given order, such as Desc(temperature). Equal values, or all if there is no order, keep the
// order of the input. They stream, so a group may be larger than the memory, and can be ranged over once.
//
// An error or a panic fails the job, with the key in its message. With --max-failed-records, the group is quarantined
// instead: the job continues as if the key had no records, and the group counts as one failed record.
func ProcessGroups[K, V, U any](
	in Dataset[KV[K, V]], f func(t *Task, key K, values iter.Seq[V], emit func(U)) error, orders ...Order[V],
) Dataset[U] {
	kv, by := reflect.TypeFor[KV[K, V]](), criteriaOf(orders)
	return Dataset[U]{d: in.d.processGroups("ProcessGroups", kv, reflect.TypeFor[U](), reducerOf(f), f != nil, by)}
}

// ProcessGroups2 is [ProcessGroups] with two outputs. It returns what f passes to first, and what it passes to second.
func ProcessGroups2[K, V, A, B any](
	in Dataset[KV[K, V]], f func(t *Task, key K, values iter.Seq[V], first func(A), second func(B)) error,
	orders ...Order[V],
) (Dataset[A], Dataset[B]) {
	reduce := func(t *Task, feed *exec.Feed) groupCall {
		first, second := emitters[A, B](feed)
		return func(key unsafe.Pointer, values, _ group.Values) {
			if err := f(t, *(*K)(key), group.Seq[V](values), first, second); err != nil {
				feed.Fail(err)
			}
		}
	}
	const name = "ProcessGroups2"
	typ := reflect.TypeFor[either[A, B]]()
	both := in.d.processGroups(name, reflect.TypeFor[KV[K, V]](), typ, reduce, f != nil, criteriaOf(orders))
	return Dataset[A]{d: both.branch(name+".first", typ, 1)}, Dataset[B]{d: both.branch(name+".second", typ, 2)}
}

// ProcessCoGroups is [ProcessGroups] for two datasets. It calls f with each key that is in either, and with its values
// in both, in the order of the input. A dataset without the key has no values.
func ProcessCoGroups[K, V, W, U any](
	left Dataset[KV[K, V]], right Dataset[KV[K, W]],
	f func(t *Task, key K, lefts iter.Seq[V], rights iter.Seq[W], emit func(U)) error,
) Dataset[U] {
	reduce := func(t *Task, feed *exec.Feed) groupCall {
		yield := exec.Yielding[U](feed)
		emit := func(u U) { yield(u) }
		return func(key unsafe.Pointer, lefts, rights group.Values) {
			if err := f(t, *(*K)(key), group.Seq[V](lefts), group.Seq[W](rights), emit); err != nil {
				feed.Fail(err)
			}
		}
	}
	in := pairsOf(left.d, right.d, reflect.TypeFor[KV[K, V]](), reflect.TypeFor[KV[K, W]]())
	return Dataset[U]{d: in.processCoGroups("ProcessCoGroups", reflect.TypeFor[U](), reduce, f != nil)}
}

// ProcessCoGroups2 is [ProcessCoGroups] with two outputs, such as the matches of a join and the records without one.
func ProcessCoGroups2[K, V, W, A, B any](
	left Dataset[KV[K, V]], right Dataset[KV[K, W]],
	f func(t *Task, key K, lefts iter.Seq[V], rights iter.Seq[W], first func(A), second func(B)) error,
) (Dataset[A], Dataset[B]) {
	reduce := func(t *Task, feed *exec.Feed) groupCall {
		first, second := emitters[A, B](feed)
		return func(key unsafe.Pointer, lefts, rights group.Values) {
			if err := f(t, *(*K)(key), group.Seq[V](lefts), group.Seq[W](rights), first, second); err != nil {
				feed.Fail(err)
			}
		}
	}
	const name = "ProcessCoGroups2"
	typ := reflect.TypeFor[either[A, B]]()
	in := pairsOf(left.d, right.d, reflect.TypeFor[KV[K, V]](), reflect.TypeFor[KV[K, W]]())
	both := in.processCoGroups(name, typ, reduce, f != nil)
	return Dataset[A]{d: both.branch(name+".first", typ, 1)}, Dataset[B]{d: both.branch(name+".second", typ, 2)}
}

// reducer is a group.Grouper whose function gets the task.
type reducer func(t *Task, feed *exec.Feed) groupCall

// groupCall calls a job's function with one group.
type groupCall = func(key unsafe.Pointer, left, right group.Values)

//go:noinline
func reducerOf[K, V, U any](f func(*Task, K, iter.Seq[V], func(U)) error) reducer {
	return func(t *Task, feed *exec.Feed) groupCall {
		yield := exec.Yielding[U](feed)
		emit := func(u U) { yield(u) }
		return func(key unsafe.Pointer, values, _ group.Values) {
			if err := f(t, *(*K)(key), group.Seq[V](values), emit); err != nil {
				feed.Fail(err)
			}
		}
	}
}

func (in dataset) processGroups(name string, kv, typ reflect.Type, f reducer, isGiven bool, by criteria) dataset {
	out, g := in.group(name, kv, typ, nil, cmp.Or(given(isGiven), by.checkEach()), by, nil)
	return out.reducing(g, typ, f)
}

func (in inputs) processCoGroups(name string, typ reflect.Type, f reducer, isGiven bool) dataset {
	out, g := in.coGroup(name, typ, nil, isGiven, nil)
	return out.reducing(g, typ, f)
}

// reducing gives the dataset's operator, a grouping, its function. It returns the dataset for the job.
func (in dataset) reducing(g *group.Operator, typ reflect.Type, f reducer) dataset {
	lookups := in.job.visibleLookups()
	in.op().QuarantinesGroups = true
	g.Callback = "emit"
	g.Call = func(feed *exec.Feed) groupCall { return f(lookups.task(feed.Task(), in.op()), feed) }
	if len(lookups) == 0 {
		return in
	}
	// The root of a stage can't have side inputs. It reads those of the node through which all of its results pass.
	pass := func(_ *exec.Task, _ dataset, to exec.Stream) exec.Stream { return to }
	out := in.narrow(in.op().Op+".lookups", typ, plan.KeepsOrder, nil, pass)
	out.op().Role, out.op().Sides = plan.RoleBookkeeping, lookups.exchanges()
	return out
}
