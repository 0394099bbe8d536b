package local_test

import (
	"iter"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/local"
	"fletch/test/seed"
)

// spelled is a record whose value is spread over a slice. Most slices are short enough to be passed on as copies.
type spelled struct {
	Key   []string
	Terms []int64
}

func spell(r kv) spelled {
	s := spelled{Key: []string{r.Key[:len(r.Key)/2], r.Key[len(r.Key)/2:]}, Terms: []int64{r.Value}}
	pairs := r.Value & 3
	if r.Value%41 == 0 {
		pairs = 100
	}
	for i := range pairs {
		s.Terms = append(s.Terms, i, -i)
	}
	return s
}

// spoil returns the record that s spells, and overwrites s.
func (s spelled) spoil() kv {
	r := engine.Pair(strings.Join(s.Key, ""), int64(0))
	for _, term := range s.Terms {
		r.Value += term
	}
	clear(s.Key)
	clear(s.Terms)
	_ = append(s.Terms, 1)
	return r
}

// spelling emits each record, and then overwrites it.
func spelling(in engine.Dataset[kv]) engine.Dataset[spelled] {
	return engine.Process(in, func(_ *engine.Task, r kv, emit func(spelled)) error {
		s := spell(r)
		emit(s)
		s.spoil()
		return nil
	})
}

// nested is a record whose value is behind a pointer, in a map, and in a time.
type nested struct {
	Key    string
	Thirds map[int8]*int64
	Rest   time.Time
}

func nest(r kv) nested {
	zone := time.FixedZone("", 60*int(r.Value&3))
	return nested{r.Key, map[int8]*int64{1: new(r.Value / 3), 2: nil, 3: new(r.Value / 3)}, time.Unix(r.Value-r.Value/3*2, 0).In(zone)}
}

func (n nested) value() int64 {
	value := *n.Thirds[1] + *n.Thirds[3] + n.Rest.Unix()
	if _, offset := n.Rest.Zone(); offset != 60*int(value&3) || len(n.Thirds) != 3 {
		panic("the record has changed")
	}
	return value
}

func nestedByKey(in engine.Dataset[kv]) engine.Dataset[engine.KV[string, nested]] {
	return engine.KeyBy(engine.Map(in, nest), func(n nested) string { return n.Key })
}

func valuesOfNested(all iter.Seq[nested]) (values []int64) {
	for n := range all {
		values = append(values, n.value())
	}
	return values
}

// valueSteps are the steps of random jobs whose records have slices, maps and pointers on their way.
var valueSteps = []step{
	{"Slices for two readers", func(s, _ stream) stream {
		all := engine.Filter(spelling(s.in), func(s spelled) bool { return len(s.Terms) != 3 })
		first := engine.Filter(engine.Map(all, spelled.spoil), func(r kv) bool { return r.Value%2 == 0 })
		second := engine.Filter(engine.Map(all, spelled.spoil), func(r kv) bool { return r.Value%2 != 0 })
		want := slices.DeleteFunc(slices.Clone(s.want), func(r kv) bool { return len(spell(r).Terms) == 3 })
		return stream{engine.Union(first, second), want, s.fixed}
	}},
	{"Slices that a fold keeps", func(s, _ stream) stream {
		keyed := engine.KeyBy(spelling(s.in), func(s spelled) string { return strings.Join(s.Key, "") })
		sums := engine.Reduce(keyed, func(a, b spelled) spelled {
			a.Terms[0] += b.spoil().Value
			return a
		})
		return stream{engine.Map(engine.Values(sums), spelled.spoil), pairs(fold(s.want, add)), true}
	}},
	{"GroupSorted of nested values", func(s, _ stream) stream {
		weigh := func(k string, values []int64) kv {
			sum := int64(0)
			for _, v := range values {
				sum = (31*sum + v) % 100_003
			}
			return engine.Pair(k, sum)
		}
		var want []kv
		for k, values := range sortedGroups(s.want) {
			want = append(want, weigh(k, values))
		}
		grouped := engine.GroupSorted(nestedByKey(s.in), func(k string, all iter.Seq[nested]) iter.Seq[kv] {
			return slices.Values([]kv{weigh(k, valuesOfNested(all))})
		}, engine.Asc(nested.value))
		return stream{grouped, want, true}
	}},
	{"CoGroup of nested and flat values", func(s, other stream) stream {
		both := engine.CoGroup(nestedByKey(s.in), other.in, func(k string, l iter.Seq[nested], r iter.Seq[int64]) iter.Seq[kv] {
			return slices.Values([]kv{engine.Pair(k, total(slices.Values(valuesOfNested(l)))-total(r))})
		})
		left, right := sortedGroups(s.want), sortedGroups(other.want)
		var want []kv
		for k := range fold(slices.Concat(s.want, other.want), add) {
			want = append(want, engine.Pair(k, total(slices.Values(left[k]))-total(slices.Values(right[k]))))
		}
		return stream{both, want, true}
	}},
	{"Enumerate sorted nested records", func(s, _ stream) stream {
		want := slices.SortedFunc(slices.Values(s.want), byRecord)
		for i := range want {
			want[i].Value ^= int64(i)
		}
		sorted := engine.SortBy(engine.Map(s.in, nest), engine.Asc(func(n nested) string { return n.Key }), engine.Asc(nested.value))
		mark := func(r engine.KV[int64, nested]) kv { return engine.Pair(r.Value.Key, r.Value.value()^r.Key) }
		return stream{engine.Map(engine.Enumerate(sorted), mark), want, true}
	}},
}

// TestValueSteps runs these steps and encodingSteps without Check, with which records pass one at a time, and with
// groups that spill.
func TestValueSteps(t *testing.T) {
	for _, step := range slices.Concat(valueSteps, encodingSteps) {
		job, r := engine.NewJob("step"), seed.Rand(t)
		s := step.add(source(job, r, 200_000), source(job, r, 1500))
		got, err := local.CollectWith(t.Context(), s.in, local.Config{Partitions: 1, Parallelism: 2, MemoryBytes: 64 << 20})
		if slices.SortFunc(got, byRecord); err != nil || !slices.Equal(got, slices.SortedFunc(slices.Values(s.want), byRecord)) {
			t.Errorf("%s: %d records, want %d: %v", step.name, len(got), len(s.want), err)
		}
	}
}
