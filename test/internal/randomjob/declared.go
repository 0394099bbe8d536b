package randomjob

import (
	"fmt"
	"iter"
	"path/filepath"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/textio"
)

// declared is a dataset of the engine's job. It passes records between the engine and the functions without a copy.
type declared struct {
	records engine.Dataset[record]
	dir     string // of the outputs
}

func (d declared) with(records engine.Dataset[record]) dataset { return declared{records, d.dir} }

func recordsOf(d dataset) engine.Dataset[record] { return d.(declared).records }

// emitted returns the sequence of what f emits.
func emitted(f func(emit func(record))) iter.Seq[record] {
	return func(yield func(record) bool) {
		more := true
		f(func(r record) { more = more && yield(r) })
	}
}

func concat(left, right iter.Seq[record]) iter.Seq[record] {
	return emitted(func(emit func(record)) {
		for r := range left {
			emit(r)
		}
		for r := range right {
			emit(r)
		}
	})
}

func reducer(f groupFunc) func(key, iter.Seq[record]) iter.Seq[record] {
	return func(k key, values iter.Seq[record]) iter.Seq[record] {
		return emitted(func(emit func(record)) { f(k, values, emit) })
	}
}

func (d declared) Map(f func(record) record) dataset { return d.with(engine.Map(d.records, f)) }

func (d declared) MapValues(by keyFunc, f func(record) record) dataset {
	return d.with(engine.Values(engine.MapValues(engine.KeyBy(d.records, by), f)))
}

func (d declared) Filter(keep func(record) bool) dataset {
	return d.with(engine.Filter(d.records, keep))
}

func (d declared) FlatMap(f emitFunc) dataset {
	return d.with(engine.FlatMap(d.records, func(r record) iter.Seq[record] {
		return emitted(func(emit func(record)) { f(r, emit) })
	}))
}

func (d declared) Process(f emitFunc) dataset {
	return d.with(engine.Process(d.records, func(_ *engine.Task, r record, emit func(record)) error {
		f(r, emit)
		return nil
	}))
}

func (d declared) Process2(f func(r record, first, second func(record))) (dataset, dataset) {
	a, b := engine.Process2(d.records, func(_ *engine.Task, r record, first, second func(record)) error {
		f(r, first, second)
		return nil
	})
	return d.with(a), d.with(b)
}

func (d declared) ProcessBatch(f func(batch []record, emit func(record))) dataset {
	return d.with(engine.ProcessBatch(d.records, 50, func(_ *engine.Task, batch []record, emit func(record)) error {
		f(batch, emit)
		return nil
	}))
}

func (d declared) Union(other dataset) dataset {
	return d.with(engine.Union(d.records, recordsOf(other)))
}

func (d declared) Repartition(n int) dataset { return d.with(engine.Repartition(d.records, n)) }

func (d declared) Checkpoint(name string) dataset {
	return d.with(engine.Checkpoint(d.records, name, ""))
}

func (d declared) Iterate(rounds int, body func(dataset) dataset) dataset {
	round := func(state engine.Dataset[record]) (engine.Dataset[record], engine.Dataset[bool]) {
		next := recordsOf(body(d.with(state)))
		return next, engine.Map(next, func(record) bool { return false })
	}
	last, _ := engine.Iterate(d.records, rounds, round)
	return d.with(last)
}

func (d declared) Repeat(rounds int, body func(dataset) dataset) dataset {
	round := func(state engine.Dataset[record]) engine.Dataset[record] { return recordsOf(body(d.with(state))) }
	return d.with(engine.Repeat(d.records, rounds, round))
}

func (d declared) PartitionBy(choose func(record) int, rank rankFunc) dataset {
	parted := engine.PartitionBy(d.records, partitions, choose, engine.Asc(rank))
	return d.with(engine.Filter(parted, func(record) bool { return true })) // a grouping must not follow directly
}

func (d declared) Sample() dataset { return d.with(engine.Sample(d.records, 0.5, 1)) }

func (d declared) Enumerate() dataset {
	return d.with(engine.Map(engine.Enumerate(d.records), func(numbered engine.KV[int64, record]) record {
		numbered.Value.Draw = numbered.Key
		return numbered.Value
	}))
}

func (d declared) SortBy(rank rankFunc) dataset {
	return d.with(engine.SortBy(d.records, engine.Asc(rank)))
}

func (d declared) TopN(n int, rank rankFunc) dataset {
	return d.with(engine.TopN(d.records, n, engine.Asc(rank)))
}

func (d declared) DistinctBy(rank rankFunc) dataset {
	return d.with(engine.DistinctBy(d.records, rank))
}

func (d declared) GroupByKey(by keyFunc, f groupFunc) dataset {
	return d.with(engine.GroupByKey(engine.KeyBy(d.records, by), reducer(f)))
}

func (d declared) GroupSorted(by keyFunc, rank rankFunc, f groupFunc) dataset {
	return d.with(engine.GroupSorted(engine.KeyBy(d.records, by), reducer(f), engine.Asc(rank)))
}

func (d declared) CoGroup(other dataset, by keyFunc, f groupFunc) dataset {
	both := func(k key, left, right iter.Seq[record]) iter.Seq[record] { return reducer(f)(k, concat(left, right)) }
	return d.with(engine.CoGroup(engine.KeyBy(d.records, by), engine.KeyBy(recordsOf(other), by), both))
}

func (d declared) ProcessGroups(by keyFunc, f groupFunc) dataset {
	reduce := func(_ *engine.Task, k key, values iter.Seq[record], emit func(record)) error {
		f(k, values, emit)
		return nil
	}
	return d.with(engine.ProcessGroups(engine.KeyBy(d.records, by), reduce))
}

func (d declared) ProcessGroups2(by keyFunc, rank rankFunc, f splitFunc) (dataset, dataset) {
	reduce := func(_ *engine.Task, k key, values iter.Seq[record], first, second func(record)) error {
		f(k, values, first, second)
		return nil
	}
	a, b := engine.ProcessGroups2(engine.KeyBy(d.records, by), reduce, engine.Asc(rank))
	return d.with(a), d.with(b)
}

func (d declared) ProcessCoGroups(other dataset, by keyFunc, f groupFunc) dataset {
	reduce := func(_ *engine.Task, k key, left, right iter.Seq[record], emit func(record)) error {
		f(k, concat(left, right), emit)
		return nil
	}
	return d.with(engine.ProcessCoGroups(engine.KeyBy(d.records, by), engine.KeyBy(recordsOf(other), by), reduce))
}

func (d declared) ProcessCoGroups2(other dataset, by keyFunc, f splitFunc) (dataset, dataset) {
	reduce := func(_ *engine.Task, k key, left, right iter.Seq[record], first, second func(record)) error {
		f(k, concat(left, right), first, second)
		return nil
	}
	a, b := engine.ProcessCoGroups2(engine.KeyBy(d.records, by), engine.KeyBy(recordsOf(other), by), reduce)
	return d.with(a), d.with(b)
}

func (d declared) Collect(f func(collection, func(record))) dataset {
	xor := func(a, b int64) int64 { return a ^ b }
	collections := engine.Summarize(d.records, func(r *record, c *collection) agg.Columns {
		return agg.Columns{
			agg.Key(&c.Draw, &r.Draw), agg.List(&c.List, r), agg.Set(&c.IDs, &r.ID), agg.FoldFunc(&c.Folded, &r.ID, xor, xor),
		}
	})
	return d.with(engine.FlatMap(collections, func(c collection) iter.Seq[record] {
		return emitted(func(emit func(record)) { f(c, emit) })
	}))
}

func (d declared) Lookup(small dataset, by keyFunc, f lookupFunc) (mapped, reduced dataset) {
	table := engine.NewLookup(engine.KeyBy(recordsOf(small), func(r record) int64 { return r.Draw }))
	mapper := func(t *engine.Task, r record, emit func(record)) error {
		emit(f(r, func(draw int64) (record, bool) { return table.Get(t, draw) }))
		return nil
	}
	reduce := func(t *engine.Task, _ key, values iter.Seq[record], emit func(record)) error {
		for r := range values {
			if err := mapper(t, r, emit); err != nil {
				return err
			}
		}
		return nil
	}
	return d.with(engine.Process(d.records, mapper)), d.with(engine.ProcessGroups(engine.KeyBy(d.records, by), reduce))
}

func (d declared) Reduce(by keyFunc, merge pairFunc) dataset {
	return d.with(engine.Values(engine.Reduce(engine.KeyBy(d.records, by), merge)))
}

func (d declared) Summarize(merge pairFunc, result func(summary) record) dataset {
	summaries := engine.Summarize(d.records, func(r *record, s *summary) agg.Columns {
		return agg.Columns{
			agg.Key(&s.Group, &r.Group),
			agg.Fold(&s.First, r, merger(merge)),
			agg.MaxBy(&s.Last, r, &r.ID),
			agg.Fold(&s.Second, r, merger(merge)),
		}
	})
	return d.with(engine.Map(summaries, result))
}

// merger is an aggregator whose accumulator starts as the first record itself.
type merger func(a, b record) record

func (m merger) Add(acc *engine.Optional[record], r record) {
	if acc.Valid {
		r = m(acc.Value, r)
	}
	*acc = engine.Some(r)
}

func (m merger) Merge(acc *engine.Optional[record], other engine.Optional[record]) {
	if other.Valid {
		m.Add(acc, other.Value)
	}
}

func (merger) Finish(acc engine.Optional[record]) record { return acc.Value }

func (d declared) Join(form joinForm, other dataset, on fieldFunc, test testFunc, result pairFunc) dataset {
	match := func(l, r *record) engine.Match { return engine.Equal(on(l), on(r)).And(engine.If(l, r, test)) }
	if form == joinOn {
		return d.with(engine.JoinOn(d.records, recordsOf(other), match, result))
	}
	type pair struct{ Left, Right record }
	pairs := engine.JoinAll(func(p *pair) []engine.Input {
		return []engine.Input{
			engine.In(&p.Left, d.records),
			engine.In(&p.Right, recordsOf(other), match(&p.Left, &p.Right)),
		}
	})
	return d.with(engine.Map(pairs, func(p pair) record { return result(p.Left, p.Right) }))
}

func (d declared) AntiJoin(other dataset) dataset {
	sameID := func(l, r *record) engine.Match { return engine.Equal(&l.ID, &r.ID) }
	return d.with(engine.AntiJoinOn(d.records, recordsOf(other), sameID))
}

func (d declared) Broadcast(small dataset, f func(r record, small []record) record) dataset {
	return d.with(engine.Broadcast(d.records, recordsOf(small), func(r record, small []record) iter.Seq[record] {
		return func(yield func(record) bool) { yield(f(r, small)) }
	}))
}

func (d declared) MapWith(f func(r record, total int64) record) dataset {
	return d.with(engine.MapWith(d.records, d.total(), f))
}

func (d declared) FilterWith(keep func(r record, total int64) bool) dataset {
	return d.with(engine.FilterWith(d.records, d.total(), keep))
}

func (d declared) total() engine.Dataset[int64] {
	return engine.Summarize(d.records, func(r *record, sum *int64) agg.Columns {
		return agg.Columns{agg.Sum(sum, &r.Draw)}
	})
}

func (d declared) Gate(gate Gate, records int) dataset {
	if gate.Dir == "" {
		return d
	}
	return d.with(engine.Process(d.records, gate.after(records)))
}

func (d declared) Witness(name string, _ func([]int64) bool) dataset {
	d.Write(name, func(r record) string { return fmt.Sprint(r.ID, r.Draw) })
	return d
}

func (d declared) Write(name string, line func(record) string) {
	textio.Write(engine.Map(d.records, line), filepath.Join(d.dir, name))
}
