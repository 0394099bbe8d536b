package randomjob

import (
	"iter"
	"slices"
)

// The steps in this file use the operators of docs/guide/mapreduce.md. Each draws random numbers on which its result
// does not depend, and has a gate, so it also runs on a cluster that loses a worker.

// shard returns a random key.
func (f functions) shard(r record) key { return key{Path: []int64{f.draw(r) % f.groups()}} }

// changeEach is a reducer whose results don't depend on the groups.
func (f functions) changeEach(_ key, values iter.Seq[record], emit func(record)) {
	emit = f.emitter(emit)
	for r := range values {
		emit(f.change(r))
	}
}

func randomReducers(f functions, in dataset) dataset {
	split := func(_ key, values iter.Seq[record], first, second func(record)) {
		for r := range values {
			if r.hash()%2 == 0 {
				f.emitter(first)(r)
			} else {
				f.emitter(second)(f.change(r))
			}
		}
	}
	first, second := in.ProcessGroups2(f.shard, f.consume, split)
	first, second = first.ProcessCoGroups2(second, f.shard, split)
	return f.atGate(first.ProcessCoGroups(second, f.shard, f.changeEach)).ProcessGroups(f.byGroup, f.label)
}

// randomLookup makes a table of some of its own random IDs. A mapper and a reducer change what they find there.
func randomLookup(f functions, in dataset) dataset {
	drawn := in.Map(f.drawID)
	some := drawn.Filter(func(r record) bool { return r.ID%64 == 0 })
	find := func(r record, get func(draw int64) (record, bool)) record {
		found, ok := get(r.Draw)
		if !ok {
			return r
		}
		return f.changeBy(r, f.consume(found))
	}
	mapped, reduced := drawn.Lookup(some, f.shard, find)
	return f.atGate(reduced).Join(joinOn, mapped, idField, f.anyPair, f.pair)
}

func randomPartitions(f functions, in dataset) dataset {
	choose := func(r record) int {
		n := f.draw(r) % partitions
		f.consume(r)
		return int(n)
	}
	return f.atGate(in.PartitionBy(choose, f.consume))
}

// randomCollections collects records by random keys, in two rounds, and takes them apart again.
func randomCollections(f functions, in dataset) dataset {
	spread := func(c collection, emit func(record)) {
		ids := int64(0)
		for _, r := range c.List {
			ids ^= r.ID
		}
		for _, r := range c.List {
			if _, inSet := slices.BinarySearch(c.IDs, r.ID); inSet && len(c.IDs) == len(c.List) && ids == c.Folded {
				f.emitter(emit)(f.change(r))
			}
		}
	}
	salt := func(r record) record {
		r.Draw = f.draw(r) % f.groups()
		return r
	}
	last := in.Repeat(2, func(state dataset) dataset { return state.Map(salt).Collect(spread) })
	return f.atGate(last.Map(salt).Collect(spread))
}
