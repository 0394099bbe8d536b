package randomjob

import (
	"cmp"
	"iter"
	"slices"
	"sync"
	"time"
)

// The steps in this file are deterministic. They test who owns the memory of a record.

func mapAndFilter(f functions, in dataset) dataset {
	most := func(r record) bool { return stamp(r)%16 != 0 }
	return in.Map(f.change).Filter(most).MapValues(f.byGroup, f.change)
}

// slowly returns f, but its first call computes for so long that the engine takes the next thousand for slow.
func slowly(f func(record) record) func(record) record {
	const firstCall = 150 * time.Millisecond
	var first sync.Once
	return func(r record) record {
		first.Do(func() {
			for began := time.Now(); time.Since(began) < firstCall; {
				r.hash()
			}
		})
		return f(r)
	}
}

// slowMap follows a sort. That of a small job has one task, so other cores are idle.
func slowMap(f functions, in dataset) dataset {
	return in.SortBy(f.consume).Map(slowly(f.change))
}

// mapIntoBuffer returns the same memory from each call. Only one task may use it.
func mapIntoBuffer(f functions, in dataset) dataset {
	var buffer record
	change := slowly(f.change)
	return in.Repartition(1).Map(func(r record) record {
		r = change(r)
		if f.Reuse {
			return r.copyInto(&buffer)
		}
		return r
	})
}

func (f functions) upToTwo(r record, emit func(record)) {
	emit = f.emitter(emit)
	for n := range r.hash() % 3 {
		emit(f.variant(r.clone(), n))
	}
	f.consume(r)
}

// emitTwice reads a record after it has emitted it, and emits its memory again.
func emitTwice(f functions, in dataset) dataset {
	return in.Filter(f.oneIn(2)).Process(func(r record, emit func(record)) {
		emit(r)
		r.ID = r.hash()
		emit(r)
	}).Map(f.change)
}

func twoOutputs(f functions, in dataset) dataset {
	first, second := in.Filter(f.oneIn(2)).Process2(func(r record, first, second func(record)) {
		first(r)
		r.ID = r.hash()
		f.emitter(second)(r)
	})
	return first.Map(f.change).Union(second.Map(f.change))
}

func batches(f functions, in dataset) dataset {
	return in.ProcessBatch(func(batch []record, emit func(record)) {
		emit = f.emitter(emit)
		for _, r := range slices.Backward(batch) {
			emit(f.change(r))
		}
	})
}

func branches(f functions, in dataset) dataset {
	branch := func(n int64) dataset {
		return in.Map(func(r record) record { return f.variant(r, n) }).Filter(f.oneIn(3))
	}
	return branch(1).Union(branch(2)).Union(in.Filter(f.oneIn(3)))
}

func checkpoint(f functions, in dataset) dataset {
	return in.Checkpoint(f.name("checkpoint")).Map(f.change)
}

// loop joins the state of each round with the same constant.
func loop(f functions, in dataset) dataset {
	keepID := func(state, constant record) record { return f.changeBy(state, f.consume(constant)) }
	return in.Iterate(2, func(state dataset) dataset { return state.Join(joinOn, in, idField, f.anyPair, keepID) })
}

func sortAndNumber(f functions, in dataset) dataset {
	return in.SortBy(f.consume).Enumerate().Map(f.changeByDraw)
}

func topN(f functions, in dataset) dataset {
	return in.TopN(f.rows*15/16, f.consume).Enumerate().Map(f.changeByDraw).Repartition(partitions)
}

func distinct(f functions, in dataset) dataset {
	again := func(r record) bool { return r.hash()%4 == 0 }
	return in.Union(in.Filter(again)).DistinctBy(stamp).Map(f.change)
}

// label is a reducer that keeps its values, and gives each one of two lists that it has made by appending to the key.
func (f functions) label(k key, values iter.Seq[record], emit func(record)) {
	emit = f.emitter(emit)
	if !f.Change {
		k.Path = slices.Clip(k.Path)
	}
	lists := [][]int64{append(k.Path, 10), append(k.Path, 20)}
	seen := checksum([]byte(k.Day.Format(time.RFC3339)))
	kept := slices.Collect(values)
	for _, r := range kept {
		seen += r.hash()
	}
	for _, r := range kept {
		r = f.changeBy(r, seen)
		r.List = lists[r.ID%2]
		emit(r)
	}
}

func runningHash(f functions, in dataset) dataset {
	return in.GroupSorted(f.byGroup, f.consume, func(_ key, values iter.Seq[record], emit func(record)) {
		emit = f.emitter(emit)
		var previous int64
		for r := range values {
			r = f.changeBy(r, previous)
			previous = r.Mark
			emit(r)
		}
	})
}

func coGroup(f functions, in dataset) dataset {
	half := in.Filter(f.oneIn(2))
	return half.CoGroup(half.Map(func(r record) record { return f.variant(r, 1) }), f.byGroup, f.label)
}

func reduce(f functions, in dataset) dataset {
	return f.withTotals(in, in.Reduce(f.byGroup, f.merge))
}

func summarize(f functions, in dataset) dataset {
	return f.withTotals(in, in.Summarize(f.merge, func(s summary) record {
		total := f.changeBy(s.First, mix(f.consume(s.Second), f.consume(s.Last)))
		total.Group = s.Group
		return total
	}))
}

// withTotals pairs each record with the one total of its Group.
func (f functions) withTotals(in, totals dataset) dataset {
	return in.Join(joinOn, totals, groupField, f.anyPair, f.pair)
}

// selfJoin keeps a share of the pairs. On average, a record has itself and groupSize others in its Group.
func selfJoin(form joinForm) func(functions, dataset) dataset {
	return func(f functions, in dataset) dataset {
		some := func(l, r record) bool { return mix(f.consume(l), f.consume(r))%(groupSize+1) == 0 }
		return in.Join(form, in, groupField, some, f.pair)
	}
}

// broadcast puts a slice of the side input into each record, which the next function changes.
func broadcast(f functions, in dataset) dataset {
	return in.Broadcast(in.TopN(3, f.consume), func(r record, small []record) record {
		r = f.changeBy(r, small[0].hash())
		r.List = small[r.ID%int64(len(small))].List
		return r
	}).Map(f.change)
}

func ownTotal(f functions, in dataset) dataset {
	weigh := func(r record) record {
		r.Draw = r.hash() % 1000
		return r
	}
	most := func(r record, total int64) bool { return mix(stamp(r), total)%16 != 0 }
	return in.Map(weigh).MapWith(f.changeBy).FilterWith(most)
}

// anyPair is the condition of a join that drops no pair.
func (f functions) anyPair(l, r record) bool { return f.consume(l) >= 0 && f.consume(r) >= 0 }

func idField(r *record) *int64    { return &r.ID }
func groupField(r *record) *int64 { return &r.Group }
func drawField(r *record) *int64  { return &r.Draw }

func byID(a, b record) int { return cmp.Compare(a.ID, b.ID) }
