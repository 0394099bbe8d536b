package local_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
	"fletch/test/seed"
)

var randomJobs = flag.Int("jobs", 3, "how many random jobs to run")

type kv = engine.KV[string, int64]

// stream is a dataset with its expected records, from a naive computation, in some order.
type stream struct {
	in   engine.Dataset[kv]
	want []kv
	// fixed says that its order does not depend on the memory. After a join it does, until the records are sorted.
	fixed bool
}

// step adds an operator to a stream. The other stream belongs to the same job.
type step struct {
	name string
	add  func(s, other stream) stream
}

func byRecord(a, b kv) int { return cmp.Or(cmp.Compare(a.Key, b.Key), cmp.Compare(a.Value, b.Value)) }

// fold is the naive form of a keyed operator.
func fold(in []kv, f func(a, b int64) int64) map[string]int64 {
	out := map[string]int64{}
	for _, r := range in {
		if have, ok := out[r.Key]; ok {
			out[r.Key] = f(have, r.Value)
		} else {
			out[r.Key] = r.Value
		}
	}
	return out
}

func pairs(m map[string]int64) (out []kv) {
	for k, v := range m {
		out = append(out, engine.Pair(k, v))
	}
	return out
}

func add(a, b int64) int64 { return a + b }

type money = engine.Decimal[engine.Places2]

func moneyOf(cents int64) money {
	return engine.DecimalOf[money](cents).Div(engine.DecimalOf[money](100))
}

func centsOf(m money) int64 { return mustParse(strings.Replace(m.String(), ".", "", 1)) }

func byMoney[V any](in engine.Dataset[kv], value func(kv) V) engine.Dataset[engine.KV[money, V]] {
	return engine.Map(in, func(r kv) engine.KV[money, V] { return engine.Pair(moneyOf(r.Value), value(r)) })
}

func each(in []kv, f func(kv) []kv) (out []kv) {
	for _, r := range in {
		out = append(out, f(r)...)
	}
	return out
}

func total(values iter.Seq[int64]) (sum int64) {
	n := int64(0)
	for v := range values {
		sum += v
		n++
	}
	return sum*7 + n
}

// sortedGroups returns the values of each key in increasing order.
func sortedGroups(in []kv) map[string][]int64 {
	groups := map[string][]int64{}
	for _, r := range slices.SortedFunc(slices.Values(in), byRecord) {
		groups[r.Key] = append(groups[r.Key], r.Value)
	}
	return groups
}

var steps = []step{
	{"Map", func(s, _ stream) stream {
		f := func(r kv) kv { return engine.Pair(r.Key, r.Value*3%100_003) }
		return stream{engine.Map(s.in, f), each(s.want, func(r kv) []kv { return []kv{f(r)} }), s.fixed}
	}},
	{"Map to fewer keys", func(s, _ stream) stream {
		f := func(r kv) kv { return engine.Pair(r.Key[:len(r.Key)*2/3], r.Value) }
		return stream{engine.Map(s.in, f), each(s.want, func(r kv) []kv { return []kv{f(r)} }), s.fixed}
	}},
	{"Filter", func(s, _ stream) stream {
		keep := func(r kv) bool { return r.Value%5 != 0 }
		return stream{engine.Filter(s.in, keep), slices.DeleteFunc(slices.Clone(s.want), func(r kv) bool { return !keep(r) }), s.fixed}
	}},
	{"Sum", func(s, _ stream) stream { return stream{sumByKey(s.in), pairs(fold(s.want, add)), true} }},
	{"Sum unordered", func(s, _ stream) stream {
		return stream{aggregate(s.in, agg.Sum, engine.Unordered()), pairs(fold(s.want, add)), true}
	}},
	{"Max", func(s, _ stream) stream {
		return stream{aggregate(s.in, agg.Max), pairs(fold(s.want, func(a, b int64) int64 { return max(a, b) })), true}
	}},
	{"MaxBy of wide records", func(s, _ stream) stream {
		type wide struct {
			Padding [8]int64
			Record  kv
		}
		records := engine.Map(s.in, func(r kv) wide { return wide{Record: r} })
		best := engine.Summarize(records, func(w *wide, r *engine.KV[string, wide]) agg.Columns {
			return agg.Columns{agg.Key(&r.Key, &w.Record.Key), agg.MaxBy(&r.Value, w, &w.Record.Value)}
		})
		want := pairs(fold(s.want, func(a, b int64) int64 { return max(a, b) }))
		return stream{engine.Map(engine.Values(best), func(w wide) kv { return w.Record }), want, true}
	}},
	{"Distinct", func(s, _ stream) stream {
		want := slices.Clone(s.want)
		slices.SortFunc(want, byRecord)
		return stream{engine.Distinct(s.in), slices.Compact(want), true}
	}},
	{"Sum of decimals", func(s, _ stream) stream {
		amounts := engine.Map(s.in, func(r kv) engine.KV[string, money] { return engine.Pair(r.Key, moneyOf(r.Value)) })
		sums := engine.Map(sumByKey(amounts), func(r engine.KV[string, money]) kv { return engine.Pair(r.Key, centsOf(r.Value)) })
		return stream{sums, pairs(fold(s.want, add)), true}
	}},
	{"Sum by decimals", func(s, _ stream) stream {
		sums := sumByKey(byMoney(s.in, func(r kv) int64 { return r.Value }))
		want := each(s.want, func(r kv) []kv { return []kv{engine.Pair(moneyOf(r.Value).String(), r.Value)} })
		return stream{engine.Map(sums, func(r engine.KV[money, int64]) kv { return engine.Pair(r.Key.String(), r.Value) }), pairs(fold(want, add)), true}
	}},
	{"SortBy decimals", func(s, _ stream) stream {
		sorted := engine.SortBy(s.in, engine.Desc(func(r kv) money { return moneyOf(r.Value) }), engine.Asc(func(r kv) string { return r.Key }))
		return stream{sorted, s.want, true}
	}},
	{"SemiJoinOn by decimals", func(s, other stream) stream {
		right := map[int64]bool{}
		for _, r := range other.want {
			right[r.Value] = true
		}
		both := engine.SemiJoinOn(byMoney(s.in, func(r kv) kv { return r }), byMoney(other.in, func(kv) struct{} { return struct{}{} }), sameKey)
		return stream{
			engine.Map(both, func(r engine.KV[money, kv]) kv { return r.Value }),
			slices.DeleteFunc(slices.Clone(s.want), func(r kv) bool { return !right[r.Value] }), false,
		}
	}},
	{"GroupByKey", func(s, _ stream) stream {
		grouped := engine.GroupByKey(s.in, func(k string, values iter.Seq[int64]) iter.Seq[kv] {
			return func(yield func(kv) bool) { yield(engine.Pair(k, total(values))) }
		})
		sums, counts := fold(s.want, add), map[string]int64{}
		for _, r := range s.want {
			counts[r.Key]++
		}
		for k := range sums {
			sums[k] = sums[k]*7 + counts[k]
		}
		return stream{grouped, pairs(sums), true}
	}},
	{"SortBy", func(s, _ stream) stream {
		sorted := engine.SortBy(s.in, engine.Desc(func(r kv) int64 { return r.Value }), engine.Asc(func(r kv) string { return r.Key }))
		return stream{sorted, s.want, true}
	}},
	{"Pipe", func(s, _ stream) stream {
		lines := engine.Pipe(engine.Map(s.in, func(r kv) string { return fmt.Sprintf("%q %d", r.Key, r.Value) }), "cat")
		return stream{engine.Map(lines, func(line string) (r kv) {
			at := strings.LastIndexByte(line, ' ')
			r.Key, _ = strconv.Unquote(line[:at])
			r.Value, _ = strconv.ParseInt(line[at+1:], 10, 64)
			return r
		}), s.want, false} // a union with its input has no fixed order
	}},
	{"Call", func(s, _ stream) stream {
		f := func(r kv) kv { return engine.Pair(r.Key, r.Value/2) }
		answers, _ := engine.Call(s.in, func(_ context.Context, r kv) (kv, error) { return f(r), nil }, engine.CallOptions[kv]{})
		return stream{answers, each(s.want, func(r kv) []kv { return []kv{f(r)} }), s.fixed}
	}},
	{"TopN", func(s, _ stream) stream {
		want := slices.Clone(s.want)
		slices.SortFunc(want, byRecord)
		top := engine.TopN(s.in, 50_000, engine.Asc(func(r kv) string { return r.Key }), engine.Asc(func(r kv) int64 { return r.Value }))
		return stream{top, want[:min(len(want), 50_000)], true}
	}},
	{"Union", func(s, other stream) stream {
		return stream{engine.Union(s.in, other.in), slices.Concat(s.want, other.want), s.fixed && other.fixed}
	}},
	{"Repartition", func(s, _ stream) stream { return stream{engine.Repartition(s.in, 3), s.want, s.fixed} }},
	{"Shuffle", func(s, _ stream) stream { return stream{engine.Shuffle(s.in, 7), s.want, true} }},
	{"Enumerate", func(s, _ stream) stream { return stream{engine.Values(engine.Enumerate(s.in)), s.want, s.fixed} }},
	{"Enumerate a sort", func(s, _ stream) stream {
		want := slices.SortedFunc(slices.Values(s.want), byRecord)
		for i := range want {
			want[i].Value ^= int64(i)
		}
		numbered := engine.Enumerate(engine.SortBy(s.in, engine.Asc(func(r kv) kv { return r })))
		return stream{engine.Map(numbered, func(r engine.KV[int64, kv]) kv { return engine.Pair(r.Value.Key, r.Value.Value^r.Key) }), want, true}
	}},
	{"DistinctBy", func(s, _ stream) stream {
		sorted := engine.SortBy(s.in, engine.Asc(func(r kv) int64 { return r.Value }))
		return stream{engine.DistinctBy(sorted, func(r kv) string { return r.Key }), pairs(fold(s.want, func(a, b int64) int64 { return min(a, b) })), true}
	}},
	{"Process2", func(s, _ stream) stream {
		even, odd := engine.Process2(s.in, func(_ *engine.Task, r kv, even func(kv), odd func([]string)) error {
			if r.Value%2 == 0 {
				even(r)
			} else {
				odd([]string{r.Key})
			}
			return nil
		})
		both := engine.Union(even, engine.Map(odd, func(key []string) kv { return engine.Pair(key[0], int64(0)) }))
		return stream{both, each(s.want, func(r kv) []kv { return []kv{engine.Pair(r.Key, r.Value*(1-r.Value&1))} }), s.fixed}
	}},
	{"ProcessBatch", func(s, _ stream) stream {
		return stream{engine.ProcessBatch(s.in, 300, func(_ *engine.Task, recs []kv, emit func(kv)) error {
			for _, r := range slices.Backward(recs) {
				emit(r)
			}
			return nil
		}), s.want, s.fixed}
	}},
	{"AntiJoinOn", func(s, other stream) stream {
		right := fold(other.want, add)
		return stream{engine.AntiJoinOn(s.in, other.in, sameKey), slices.DeleteFunc(slices.Clone(s.want), func(r kv) bool { _, ok := right[r.Key]; return ok }), false}
	}},
	{"SemiJoinOn", func(s, other stream) stream {
		right := fold(other.want, add)
		return stream{engine.SemiJoinOn(s.in, other.in, sameKey), slices.DeleteFunc(slices.Clone(s.want), func(r kv) bool { _, ok := right[r.Key]; return !ok }), false}
	}},
	{"CoGroup", func(s, other stream) stream {
		left, right := fold(s.want, add), fold(other.want, add)
		for k, w := range right {
			left[k] -= 3 * w
		}
		return stream{engine.CoGroup(s.in, other.in, func(k string, l, r iter.Seq[int64]) iter.Seq[kv] {
			return func(yield func(kv) bool) {
				sum := int64(0)
				for v := range l {
					sum += v
				}
				for w := range r {
					sum -= 3 * w
				}
				yield(engine.Pair(k, sum))
			}
		}), pairs(left), true}
	}},
	{"Summarize", func(s, _ stream) stream {
		type summary struct {
			Key                string
			Sum, Max, Distinct int64
			Median             float64
			Top                []int64
		}
		value := func(s summary) kv {
			return engine.Pair(s.Key, s.Sum+3*s.Max+5*s.Distinct+int64(2*s.Median)+total(slices.Values(s.Top)))
		}
		var want []kv
		for k, v := range sortedGroups(s.want) {
			n := len(v)
			distinct := int64(len(slices.Compact(slices.Clone(v))))
			want = append(want, value(summary{k, (total(slices.Values(v)) - int64(n)) / 7, v[n-1], distinct, float64(v[(n-1)/2]+v[n/2]) / 2, v[max(n-3, 0):]}))
		}
		return stream{engine.Map(engine.Summarize(s.in, func(in *kv, r *summary) agg.Columns {
			return agg.Columns{
				agg.Key(&r.Key, &in.Key), agg.Sum(&r.Sum, &in.Value), agg.Max(&r.Max, &in.Value), agg.CountDistinct(&r.Distinct, &in.Value),
				agg.Median(&r.Median, &in.Value), agg.Top(&r.Top, &in.Value, &in.Value, 3),
			}
		}), value), want, true}
	}},
	{"GroupSorted", func(s, _ stream) stream {
		ranks := func(k string, values iter.Seq[int64]) iter.Seq[kv] {
			return func(yield func(kv) bool) {
				rank := int64(0)
				for v := range values {
					if rank++; !yield(engine.Pair(k, v^rank)) {
						return
					}
				}
			}
		}
		var want []kv
		for k, v := range sortedGroups(s.want) {
			want = slices.AppendSeq(want, ranks(k, slices.Values(v)))
		}
		return stream{engine.GroupSorted(s.in, ranks, engine.Asc(func(v int64) int64 { return v })), want, true}
	}},
	{"MapWith and FilterWith", func(s, other stream) stream {
		count, n := engine.Summarize(other.in, func(_ *kv, n *int64) agg.Columns { return agg.Columns{agg.Count(n)} }), int64(len(other.want))
		f, keep := func(r kv, n int64) kv { return engine.Pair(r.Key, r.Value+n) }, func(r kv, n int64) bool { return (r.Value-n)%4 != 0 }
		want := each(s.want, func(r kv) []kv { return []kv{f(r, n)} })
		return stream{engine.FilterWith(engine.MapWith(s.in, count, f), count, keep), slices.DeleteFunc(want, func(r kv) bool { return !keep(r, n) }), s.fixed}
	}},
	{"Limit", func(s, _ stream) stream {
		sorted := engine.SortBy(s.in, engine.Asc(func(r kv) kv { return r }))
		return stream{engine.Limit(sorted, 70_000), slices.SortedFunc(slices.Values(s.want), byRecord)[:min(len(s.want), 70_000)], true}
	}},
	{"MapValues, Keys and Values", func(s, _ stream) stream {
		records := engine.Values(engine.KeyBy(s.in, func(r kv) int64 { return r.Value }))
		counts := engine.MapValues(engine.Count(engine.Keys(records)), func(n int64) int64 { return -n })
		return stream{counts, pairs(fold(each(s.want, func(r kv) []kv { return []kv{engine.Pair(r.Key, int64(-1))} }), add)), true}
	}},
	{"JoinOn", func(s, other stream) stream {
		right := fold(other.want, add)
		joined := engine.JoinOn(s.in, sumByKey(other.in), sameKey, func(l, r kv) kv { return engine.Pair(r.Key, l.Value*31+r.Value) })
		return stream{joined, each(s.want, func(r kv) []kv {
			if w, ok := right[r.Key]; ok {
				return []kv{engine.Pair(r.Key, r.Value*31+w)}
			}
			return nil
		}), false}
	}},
	{"LeftJoinOn", func(s, other stream) stream {
		right := fold(other.want, add)
		joined := engine.LeftJoinOn(s.in, sumByKey(other.in), sameKey, func(l kv, r engine.Optional[kv]) kv { return engine.Pair(l.Key, l.Value*31+r.Value.Value) })
		return stream{joined, each(s.want, func(r kv) []kv { return []kv{engine.Pair(r.Key, r.Value*31+right[r.Key])} }), false}
	}},
	{"FullJoinOn", func(s, other stream) stream {
		joined := engine.FullJoinOn(sumByKey(s.in), sumByKey(other.in), sameKey, func(l, r engine.Optional[kv]) kv {
			return engine.Pair(cmp.Or(l.Value.Key, r.Value.Key), l.Value.Value+r.Value.Value)
		})
		return stream{joined, pairs(fold(slices.Concat(s.want, other.want), add)), false}
	}},
	{"SemiJoinOn and AntiJoinOn", func(s, other stream) stream {
		right := fold(other.want, add)
		sameRecord := func(l, r *kv) engine.Match { return engine.Equal(&l.Value, &r.Value).And(sameKey(l, r)) }
		return stream{engine.AntiJoinOn(engine.SemiJoinOn(s.in, other.in, sameKey), sumByKey(other.in), sameRecord),
			slices.DeleteFunc(slices.Clone(s.want), func(r kv) bool { sum, ok := right[r.Key]; return !ok || sum == r.Value }), false}
	}},
	{"Checkpoint", func(s, _ stream) stream {
		return stream{engine.Checkpoint(s.in, fmt.Sprint("c", len(s.in.Job().Program())), ""), s.want, s.fixed}
	}},
	{"Broadcast", func(s, other stream) stream {
		small := engine.TopN(other.in, 10, engine.Asc(func(r kv) string { return r.Key }), engine.Asc(func(r kv) int64 { return r.Value }))
		want := slices.Clone(other.want)
		slices.SortFunc(want, byRecord)
		sum := func(small []kv) (sum int64) {
			for _, r := range small {
				sum += r.Value
			}
			return sum
		}
		all := sum(want[:min(len(want), 10)])
		return stream{engine.Broadcast(s.in, small, func(r kv, small []kv) iter.Seq[kv] {
			return func(yield func(kv) bool) { yield(engine.Pair(r.Key, r.Value+sum(small))) }
		}), each(s.want, func(r kv) []kv { return []kv{engine.Pair(r.Key, r.Value+all)} }), s.fixed}
	}},
}

// Each step is also the body of a loop, with the other stream as its state or beside it.
func init() {
	steps = append(steps, mapReduceSteps...)
	steps = append(steps, valueSteps...)
	steps = append(steps, encodingSteps...)
	steps = append(steps, aggregateSteps...)
	for _, body := range slices.Clone(steps) {
		if body.name != "Checkpoint" {
			steps = append(steps, step{"Iterate " + body.name, func(s, other stream) stream { return iterated(body, s, other) }})
		}
	}
	steps = append(steps, repeatStep)
}

// iterated runs two rounds, in each of which the step gets the state as both of its inputs in turn.
func iterated(body step, s, other stream) stream {
	round := func(state, other stream) stream {
		a, b := modulo(body.add(state, other), 1009), modulo(body.add(other, state), 1009)
		return stream{engine.Union(a.in, sumByKey(b.in)), slices.Concat(a.want, pairs(fold(b.want, add))), a.fixed}
	}
	want := s.want
	for range 2 {
		scratch := engine.NewJob("scratch")
		want = round(stream{engine.FromSlice(scratch, want), want, true}, stream{engine.FromSlice(scratch, other.want), other.want, true}).want
		if len(want) == 0 {
			break // no record says to go on
		}
	}
	fixed := s.fixed
	result, _ := engine.Iterate(s.in, 2, func(state engine.Dataset[kv]) (engine.Dataset[kv], engine.Dataset[bool]) {
		next := round(stream{state, nil, fixed}, other)
		fixed = next.fixed
		return next.in, engine.Map(next.in, func(kv) bool { return false })
	})
	return stream{result, want, fixed}
}

// source makes records whose keys repeat like words: a few often, many once.
func source(job *engine.Job, r *rand.Rand, n int) stream {
	records := make([]kv, n)
	for i := range records {
		key := strconv.Itoa(int(float64(n) / (1 + r.Float64()*float64(n)/3)))
		if r.IntN(4) == 0 {
			key = strings.Repeat(key, 5) // longer than a table's slot
		}
		records[i] = engine.Pair(key, r.Int64N(1000))
	}
	return stream{engine.FromSlice(job, records), records, true}
}

// small makes the values of a stream small enough for the next sum.
func small(s stream) stream {
	if !slices.ContainsFunc(s.want, func(r kv) bool { return max(r.Value, -r.Value) > 1<<40 }) {
		return s
	}
	return modulo(s, 100_003)
}

func modulo(s stream, n int64) stream {
	f := func(r kv) kv { return engine.Pair(r.Key, r.Value%n) }
	return stream{engine.Map(s.in, f), each(s.want, func(r kv) []kv { return []kv{f(r)} }), s.fixed}
}

// randomJob draws a chain of operators.
func randomJob(seed uint64, rows int) (last stream, path []string) {
	r := rand.New(rand.NewPCG(seed, 0))
	job := engine.NewJob("random")
	s, other := source(job, r, rows), source(job, r, rows/2)
	for range 2 + r.IntN(4) {
		step := steps[r.IntN(len(steps))]
		path = append(path, step.name)
		s, other = small(step.add(s, other)), s
	}
	return s, path
}

// TestRandomJobs runs random jobs with configurations that change where things run, and what is spilled and merged.
// Each result must contain the records of a naive computation. Where the order is guaranteed, it must equal the first
// result record by record.
func TestRandomJobs(t *testing.T) {
	const rows = 150_000
	first := seed.Get(t)
	for i := range uint64(*randomJobs) {
		seed := first + i
		t.Run(fmt.Sprintf("FLETCH_TEST_SEED=%d", seed), func(t *testing.T) {
			s, path := randomJob(seed, rows)
			slices.SortFunc(s.want, byRecord)
			for _, partitions := range []int{0, 1, 5} {
				var reference []kv
				for _, config := range []local.Config{{}, {Parallelism: 1, MemoryBytes: 64 << 20}, {Parallelism: 3, MemoryBytes: 80 << 20}} {
					config.Partitions = partitions
					got, err := local.CollectWith(t.Context(), s.in, config)
					if err != nil {
						t.Fatalf("%v with %+v: %v", path, config, err)
					}
					if reference == nil {
						reference = slices.Clone(got)
					} else if s.fixed && !slices.Equal(got, reference) {
						t.Errorf("%v with %+v: another order than in memory", path, config)
					}
					slices.SortFunc(got, byRecord)
					if !slices.Equal(got, s.want) {
						t.Fatalf("%v with %+v: %d records, want %d", path, config, len(got), len(s.want))
					}
				}
			}
		})
	}
	t.Logf("%d jobs from seed %d on", *randomJobs, first)
}

// TestEachStep runs each operator once, as a few random jobs draw only some of them.
func TestEachStep(t *testing.T) {
	for _, step := range steps {
		job, r := engine.NewJob("step"), seed.Rand(t)
		s := step.add(source(job, r, 3000), source(job, r, 1500))
		got, err := local.CollectWith(t.Context(), s.in, local.Config{Partitions: 3, Check: true})
		if slices.SortFunc(got, byRecord); err != nil || !slices.Equal(got, slices.SortedFunc(slices.Values(s.want), byRecord)) {
			t.Errorf("%s: %d records, want %d: %v", step.name, len(got), len(s.want), err)
		}
	}
}
