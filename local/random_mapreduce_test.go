package local_test

import (
	"iter"
	"slices"

	"fletch/engine"
	"fletch/engine/agg"
)

// mapReduceSteps are the steps of random jobs whose operators are those of docs/guide/mapreduce.md.
var mapReduceSteps = []step{
	{"ProcessGroups", func(s, _ stream) stream {
		grouped := engine.ProcessGroups(s.in, func(_ *engine.Task, k string, values iter.Seq[int64], emit func(kv)) error {
			emit(engine.Pair(k, total(values)))
			return nil
		})
		var want []kv
		for k, values := range sortedGroups(s.want) {
			want = append(want, engine.Pair(k, total(slices.Values(values))))
		}
		return stream{grouped, want, true}
	}},
	{"ProcessGroups2 with an order and a Lookup", func(s, other stream) stream {
		offsets, table := smallTable(other)
		rank := func(k string, offset int64, values iter.Seq[int64], first, rest func(kv)) {
			n := int64(0)
			for v := range values {
				if n++; n == 1 {
					first(engine.Pair(k, v+offset))
				} else {
					rest(engine.Pair(k, v^n))
				}
			}
		}
		var want []kv
		keep := func(r kv) { want = append(want, r) }
		for k, values := range sortedGroups(s.want) {
			rank(k, table[lastTwo(k)], slices.Values(values), keep, keep)
		}
		first, rest := engine.ProcessGroups2(s.in, func(t *engine.Task, k string, values iter.Seq[int64], first, rest func(kv)) error {
			offset, _ := offsets.Get(t, lastTwo(k))
			rank(k, offset, values, first, rest)
			return nil
		}, engine.Asc(func(v int64) int64 { return v }))
		return stream{engine.Union(first, rest), want, true}
	}},
	{"ProcessCoGroups", func(s, other stream) stream {
		both := engine.ProcessCoGroups(s.in, other.in, func(_ *engine.Task, k string, l, r iter.Seq[int64], emit func(kv)) error {
			emit(engine.Pair(k, total(l)-3*total(r)))
			return nil
		})
		left, right := sortedGroups(s.want), sortedGroups(other.want)
		var want []kv
		for k := range fold(slices.Concat(s.want, other.want), add) {
			want = append(want, engine.Pair(k, total(slices.Values(left[k]))-3*total(slices.Values(right[k]))))
		}
		return stream{both, want, true}
	}},
	{"ProcessCoGroups2", func(s, other stream) stream {
		split := func(_ *engine.Task, k string, l, r iter.Seq[int64], matched, unmatched func(kv)) error {
			offset := total(r)
			for v := range l {
				if offset == 0 {
					unmatched(engine.Pair(k, v))
				} else {
					matched(engine.Pair(k, v+offset))
				}
			}
			return nil
		}
		matched, unmatched := engine.ProcessCoGroups2(s.in, other.in, split)
		right := sortedGroups(other.want)
		want := each(s.want, func(r kv) []kv {
			if offset := total(slices.Values(right[r.Key])); offset != 0 {
				return []kv{engine.Pair(r.Key, r.Value+offset)}
			}
			return []kv{engine.Pair(r.Key, -r.Value)}
		})
		return stream{engine.Union(matched, engine.MapValues(unmatched, func(v int64) int64 { return -v })), want, s.fixed}
	}},
	{"Lookups of both streams", func(s, other stream) stream {
		own, ownTable := smallTable(s)
		others, otherTable := smallTable(other)
		found := engine.Process(s.in, func(t *engine.Task, r kv, emit func(kv)) error {
			a, _ := own.Get(t, lastTwo(r.Key))
			if b, ok := others.Get(t, lastTwo(r.Key)); ok {
				emit(engine.Pair(r.Key, r.Value+a-b))
			}
			return nil
		})
		return stream{found, each(s.want, func(r kv) []kv {
			if b, ok := otherTable[lastTwo(r.Key)]; ok {
				return []kv{engine.Pair(r.Key, r.Value+ownTable[lastTwo(r.Key)]-b)}
			}
			return nil
		}), s.fixed}
	}},
	{"PartitionBy", func(s, _ stream) stream {
		parted := engine.PartitionBy(s.in, 3, func(r kv) int { return len(r.Key) % 3 })
		return stream{engine.Map(parted, func(r kv) kv { return r }), s.want, s.fixed} // a grouping must not follow directly
	}},
	{"Enumerate sorted partitions", func(s, _ stream) stream {
		part := func(r kv) int { return int(r.Value & 3) }
		want := slices.SortedFunc(slices.Values(s.want), byRecord)
		slices.SortStableFunc(want, func(a, b kv) int { return part(a) - part(b) })
		for i := range want {
			want[i].Value ^= int64(i)
		}
		numbered := engine.Enumerate(engine.PartitionBy(s.in, 4, part, engine.Asc(func(r kv) kv { return r })))
		mark := func(r engine.KV[int64, kv]) kv { return engine.Pair(r.Value.Key, r.Value.Value^r.Key) }
		return stream{engine.Map(numbered, mark), want, true}
	}},
	{"List, Set and FoldFunc", func(s, _ stream) stream {
		type summary struct {
			Key       string
			List, Set []int64
			Sum       int64
		}
		value := func(s summary) kv {
			ordered := int64(0)
			for _, v := range s.Set {
				ordered = (ordered*31 + v) % 100_003
			}
			return engine.Pair(s.Key, total(slices.Values(s.List))+ordered+3*s.Sum)
		}
		var want []kv
		sums := fold(s.want, add)
		for k, values := range sortedGroups(s.want) {
			want = append(want, value(summary{k, values, slices.Compact(slices.Clone(values)), sums[k]}))
		}
		return stream{engine.Map(engine.Summarize(s.in, func(in *kv, r *summary) agg.Columns {
			return agg.Columns{
				agg.Key(&r.Key, &in.Key), agg.List(&r.List, &in.Value), agg.Set(&r.Set, &in.Value),
				agg.FoldFunc(&r.Sum, &in.Value, add, add),
			}
		}), value), want, true}
	}},
}

// repeatStep is no body of a loop, because loops don't nest.
var repeatStep = step{"Repeat", func(s, other stream) stream {
	round := func(state stream) stream {
		sums := sumByKey(engine.Union(state.in, other.in))
		return modulo(stream{sums, pairs(fold(slices.Concat(state.want, other.want), add)), true}, 1009)
	}
	last := engine.Repeat(s.in, 3, func(state engine.Dataset[kv]) engine.Dataset[kv] { return round(stream{in: state}).in })
	return stream{last, round(round(round(s))).want, true}
}}

func lastTwo(key string) string { return key[max(len(key)-2, 0):] }

// smallTable returns the sums of a stream's values by lastTwo of their keys.
func smallTable(s stream) (engine.Lookup[string, int64], map[string]int64) {
	shorten := func(r kv) kv { return engine.Pair(lastTwo(r.Key), r.Value%1009) }
	want := each(s.want, func(r kv) []kv { return []kv{shorten(r)} })
	return engine.NewLookup(sumByKey(engine.Map(s.in, shorten))), fold(want, add)
}
