package randomjob

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
)

// sequential is a dataset of the model. Each operator runs at once, on slices. A function gets a deep copy of each
// record, and what it returns or emits is copied before it continues. So the records here never change.
type sequential struct {
	records []record
	written *outputs // by the engine
}

// collect returns the dataset of what f emits.
func (s sequential) collect(f func(emit func(record))) sequential {
	var records []record
	f(func(r record) { records = append(records, r.clone()) })
	return sequential{records, s.written}
}

func (s sequential) with(records []record) sequential { return sequential{records, s.written} }

func (s sequential) Map(f func(record) record) dataset {
	return s.Process(func(r record, emit func(record)) { emit(f(r)) })
}

func (s sequential) MapValues(by keyFunc, f func(record) record) dataset {
	return s.Map(func(r record) record {
		by(r)
		return f(r)
	})
}

func (s sequential) Filter(keep func(record) bool) dataset {
	return s.Process(func(r record, emit func(record)) {
		if keep(r) {
			emit(r)
		}
	})
}

func (s sequential) FlatMap(f emitFunc) dataset { return s.Process(f) }

func (s sequential) Process(f emitFunc) dataset {
	return s.collect(func(emit func(record)) {
		for _, r := range s.records {
			f(r.clone(), emit)
		}
	})
}

func (s sequential) Process2(f func(r record, first, second func(record))) (dataset, dataset) {
	var first dataset
	second := s.collect(func(second func(record)) {
		first = s.Process(func(r record, first func(record)) { f(r, first, second) })
	})
	return first, second
}

func (s sequential) ProcessBatch(f func(batch []record, emit func(record))) dataset {
	return s.Process(func(r record, emit func(record)) { f([]record{r}, emit) })
}

func (s sequential) Union(other dataset) dataset {
	return s.with(slices.Concat(s.records, other.(sequential).records))
}

func (s sequential) Repartition(int) dataset { return s }

func (s sequential) Checkpoint(string) dataset { return s }

func (s sequential) Iterate(rounds int, body func(dataset) dataset) dataset {
	var state dataset = s
	for range rounds {
		state = body(state)
	}
	return state
}

func (s sequential) Repeat(rounds int, body func(dataset) dataset) dataset {
	return s.Iterate(rounds, body)
}

func (s sequential) PartitionBy(func(record) int, rankFunc) dataset { return s }

// Sample chooses other records than the engine. No step's result depends on the choice.
func (s sequential) Sample() dataset { return s.with(s.records[:len(s.records)/2]) }

func (s sequential) Enumerate() dataset {
	records := slices.Clone(s.records)
	for i := range records {
		records[i].Draw = int64(i)
	}
	return s.with(records)
}

func (s sequential) SortBy(rank rankFunc) dataset { return s.sorted(rank) }

func (s sequential) sorted(rank rankFunc) sequential {
	ranks := map[int64]int64{} // by ID
	for _, r := range s.records {
		ranks[r.ID] = rank(r.clone())
	}
	byRank := func(a, b record) int { return cmp.Compare(ranks[a.ID], ranks[b.ID]) }
	return s.with(slices.SortedFunc(slices.Values(s.records), byRank))
}

func (s sequential) TopN(n int, rank rankFunc) dataset {
	return s.with(s.sorted(rank).records[:min(n, len(s.records))])
}

func (s sequential) DistinctBy(rank rankFunc) dataset {
	seen := map[int64]bool{}
	return s.Filter(func(r record) bool {
		k := rank(r)
		first := !seen[k]
		seen[k] = true
		return first
	})
}

// group is a key with its values.
type group struct {
	key    key
	values []record
}

func (s sequential) groups(by keyFunc) []group {
	groups := map[string]group{}
	for _, r := range s.records {
		r = r.clone()
		k := by(r)
		k.Path = slices.Clip(k.Path)
		text := fmt.Sprint(k.Path, k.Day.Unix())
		groups[text] = group{k, append(groups[text].values, r)}
	}
	return slices.Collect(maps.Values(groups))
}

func (s sequential) GroupByKey(by keyFunc, f groupFunc) dataset {
	return s.collect(func(emit func(record)) {
		for _, g := range s.groups(by) {
			f(g.key, slices.Values(g.values), emit)
		}
	})
}

func (s sequential) GroupSorted(by keyFunc, rank rankFunc, f groupFunc) dataset {
	return s.GroupByKey(by, func(k key, values iter.Seq[record], emit func(record)) {
		f(k, slices.Values(s.with(slices.Collect(values)).sorted(rank).records), emit)
	})
}

func (s sequential) CoGroup(other dataset, by keyFunc, f groupFunc) dataset {
	return s.Union(other).GroupByKey(by, f)
}

func (s sequential) ProcessGroups(by keyFunc, f groupFunc) dataset { return s.GroupByKey(by, f) }

func (s sequential) ProcessGroups2(by keyFunc, rank rankFunc, f splitFunc) (dataset, dataset) {
	var first dataset
	second := s.collect(func(second func(record)) {
		first = s.GroupSorted(by, rank, func(k key, values iter.Seq[record], first func(record)) {
			f(k, values, first, second)
		})
	})
	return first, second
}

func (s sequential) ProcessCoGroups(other dataset, by keyFunc, f groupFunc) dataset {
	return s.CoGroup(other, by, f)
}

func (s sequential) ProcessCoGroups2(other dataset, by keyFunc, f splitFunc) (dataset, dataset) {
	return s.Union(other).ProcessGroups2(by, func(r record) int64 { return r.ID }, f)
}

func (s sequential) Collect(f func(collection, func(record))) dataset {
	byDraw := func(r record) key { return key{Path: []int64{r.Draw}} }
	return s.GroupByKey(byDraw, func(k key, values iter.Seq[record], emit func(record)) {
		c := collection{Draw: k.Path[0], List: slices.Collect(values)}
		for _, r := range c.List {
			c.IDs = append(c.IDs, r.ID)
			c.Folded ^= r.ID
		}
		slices.Sort(c.IDs)
		f(c, emit)
	})
}

func (s sequential) Lookup(small dataset, _ keyFunc, f lookupFunc) (mapped, reduced dataset) {
	table := map[int64]record{}
	for _, r := range small.(sequential).records {
		table[r.Draw] = r
	}
	get := func(draw int64) (record, bool) {
		r, ok := table[draw]
		return r.clone(), ok
	}
	mapped = s.Map(func(r record) record { return f(r, get) })
	return mapped, mapped
}

func fold(values []record, merge pairFunc) record {
	result := values[0].clone()
	for _, r := range values[1:] {
		result = merge(result, r.clone())
	}
	return result
}

func (s sequential) Reduce(by keyFunc, merge pairFunc) dataset {
	return s.collect(func(emit func(record)) {
		for _, g := range s.groups(by) {
			emit(fold(g.values, merge))
		}
	})
}

func (s sequential) Summarize(merge pairFunc, result func(summary) record) dataset {
	return s.collect(func(emit func(record)) {
		for _, g := range s.groups(func(r record) key { return key{Path: []int64{r.Group}} }) {
			last := slices.MaxFunc(g.values, byID)
			emit(result(summary{last.Group, fold(g.values, merge), fold(g.values, merge), last}))
		}
	})
}

func (s sequential) Join(_ joinForm, other dataset, on fieldFunc, test testFunc, result pairFunc) dataset {
	table := map[int64][]record{}
	for _, r := range other.(sequential).records {
		table[*on(&r)] = append(table[*on(&r)], r)
	}
	return s.Process(func(left record, emit func(record)) {
		for _, right := range table[*on(&left)] {
			if test(left.clone(), right.clone()) {
				emit(result(left.clone(), right.clone()))
			}
		}
	})
}

func (s sequential) AntiJoin(other dataset) dataset {
	matched := map[int64]bool{}
	for _, r := range other.(sequential).records {
		matched[r.ID] = true
	}
	return s.Filter(func(r record) bool { return !matched[r.ID] })
}

func (s sequential) Broadcast(small dataset, f func(r record, small []record) record) dataset {
	return s.Map(func(r record) record { return f(r, small.(sequential).records) })
}

func (s sequential) MapWith(f func(r record, total int64) record) dataset {
	total := s.total()
	return s.Map(func(r record) record { return f(r, total) })
}

func (s sequential) FilterWith(keep func(r record, total int64) bool) dataset {
	total := s.total()
	return s.Filter(func(r record) bool { return keep(r, total) })
}

func (s sequential) total() (sum int64) {
	for _, r := range s.records {
		sum += r.Draw
	}
	return sum
}

func (s sequential) Gate(Gate, int) dataset { return s }

func (s sequential) Witness(name string, possible func(sorted []int64) bool) dataset {
	draws := s.written.draws(name, s.records, possible)
	records := slices.Clone(s.records)
	for i, r := range records {
		records[i].Draw = draws[r.ID]
	}
	return s.with(records)
}

func (s sequential) Write(name string, line func(record) string) {
	lines := make([]string, len(s.records))
	for i, r := range s.records {
		lines[i] = line(r.clone())
	}
	s.written.compare(name, lines, s.written.read(name))
}
