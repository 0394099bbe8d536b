package local_test

import (
	"strconv"

	"fletch/engine"
	"fletch/engine/agg"
)

type histogram = map[int64]int64

func addHistograms(a, b histogram) histogram {
	if a == nil {
		return b
	}
	for value, n := range b {
		a[value] += n
	}
	return a
}

func digestOf(r engine.KV[string, histogram]) kv {
	digest := int64(len(r.Value))
	for value, n := range r.Value {
		digest += value % 1009 * n
	}
	return engine.Pair(r.Key, digest)
}

// digests is the naive form of a histogram for each key.
func digests(in []kv) (out []kv) {
	all := map[string]histogram{}
	for _, r := range in {
		all[r.Key] = addHistograms(all[r.Key], histogram{r.Value: 1})
	}
	for key, h := range all {
		out = append(out, digestOf(engine.Pair(key, h)))
	}
	return out
}

// withMoreKeys spreads the records of a key over several, so that most keys are not frequent.
func withMoreKeys(s stream) stream {
	f := func(r kv) kv { return engine.Pair(r.Key+strconv.FormatInt(r.Value%100, 10), r.Value) }
	return stream{engine.Map(s.in, f), each(s.want, func(r kv) []kv { return []kv{f(r)} }), s.fixed}
}

// aggregateSteps have accumulators that grow, and results that are filtered before they are sorted.
var aggregateSteps = []step{
	{"Fold to maps", func(s, _ stream) stream {
		s = withMoreKeys(s)
		addValue := func(h histogram, value int64) histogram { return addHistograms(h, histogram{value: 1}) }
		histograms := engine.Summarize(s.in, func(in *kv, r *engine.KV[string, histogram]) agg.Columns {
			return agg.Columns{agg.Key(&r.Key, &in.Key), agg.FoldFunc(&r.Value, &in.Value, addValue, addHistograms)}
		})
		return stream{engine.Map(histograms, digestOf), digests(s.want), true}
	}},
	{"Reduce maps", func(s, _ stream) stream {
		s = withMoreKeys(s)
		singles := engine.MapValues(s.in, func(value int64) histogram { return histogram{value: 1} })
		return stream{engine.Map(engine.Reduce(singles, addHistograms), digestOf), digests(s.want), true}
	}},
	{"Filter the counts of records", func(s, _ stream) stream {
		counts := map[kv]int64{}
		for _, r := range s.want {
			counts[r]++
		}
		flatten := func(c engine.KV[kv, int64]) kv { return engine.Pair(c.Key.Key, c.Key.Value+c.Value) }
		keep := func(r kv) bool { return r.Value%7 == 0 }
		var want []kv
		for r, n := range counts {
			if flat := flatten(engine.Pair(r, n)); keep(flat) {
				want = append(want, flat)
			}
		}
		return stream{engine.Filter(engine.Map(engine.Count(s.in), flatten), keep), want, true}
	}},
}
