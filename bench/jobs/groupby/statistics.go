package main

import (
	"iter"
	"math"
	"slices"

	"fletch/engine"
	"fletch/format/csvio"
)

// medianAndDeviation is question 6.
func medianAndDeviation(job *engine.Job, input, output string) {
	type key struct{ ID4, ID5 int32 }
	type row struct {
		ID4 int32   `fletch:"id4"`
		ID5 int32   `fletch:"id5"`
		V3  float64 `fletch:"v3"`
	}
	type result struct {
		ID4       int32   `fletch:"id4"`
		ID5       int32   `fletch:"id5"`
		Median    float64 `fletch:"median_v3"`
		Deviation float64 `fletch:"sd_v3"`
	}
	values := engine.Map(read[row](job, input), func(r row) engine.KV[key, float64] { return engine.Pair(key{r.ID4, r.ID5}, r.V3) })
	csvio.Write(engine.GroupByKey(values, func(k key, values iter.Seq[float64]) iter.Seq[result] {
		sorted := slices.Sorted(values)
		n := len(sorted)
		var sum, squares float64
		for _, v := range sorted {
			sum += v
		}
		for _, v := range sorted {
			d := v - sum/float64(n)
			squares += d * d
		}
		return slices.Values([]result{{k.ID4, k.ID5, (sorted[(n-1)/2] + sorted[n/2]) / 2, math.Sqrt(squares / float64(n-1))}})
	}, engine.Unordered()), output)
}

// rangeByID3 is question 7.
func rangeByID3(job *engine.Job, input, output string) {
	type row struct {
		ID3 string `fletch:"id3"`
		V1  int32  `fletch:"v1"`
		V2  int32  `fletch:"v2"`
	}
	type bounds struct{ Max, Min int32 }
	values := engine.Map(read[row](job, input), func(r row) engine.KV[string, bounds] { return engine.Pair(r.ID3, bounds{r.V1, r.V2}) })
	totals := engine.Reduce(values, func(a, b bounds) bounds { return bounds{max(a.Max, b.Max), min(a.Min, b.Min)} }, engine.Unordered())
	csvio.Write(engine.Map(totals, func(t engine.KV[string, bounds]) engine.KV[string, int32] {
		return engine.Pair(t.Key, t.Value.Max-t.Value.Min)
	}), output)
}

// topTwoByID6 is question 8.
func topTwoByID6(job *engine.Job, input, output string) {
	type row struct {
		ID6 int32   `fletch:"id6"`
		V3  float64 `fletch:"v3"`
	}
	type top struct{ First, Second float64 }
	type result = engine.KV[int32, float64]
	none := math.Inf(-1)
	values := engine.Map(read[row](job, input), func(r row) engine.KV[int32, top] { return engine.Pair(r.ID6, top{r.V3, none}) })
	tops := engine.Reduce(values, func(a, b top) top {
		return top{max(a.First, b.First), max(min(a.First, b.First), a.Second, b.Second)}
	}, engine.Unordered())
	csvio.Write(engine.FlatMap(tops, func(t engine.KV[int32, top]) iter.Seq[result] {
		return func(yield func(result) bool) {
			if yield(engine.Pair(t.Key, t.Value.First)) && t.Value.Second != none {
				yield(engine.Pair(t.Key, t.Value.Second))
			}
		}
	}), output)
}

// correlation is question 9.
func correlation(job *engine.Job, input, output string) {
	type key struct {
		ID2 string
		ID4 int32
	}
	type row struct {
		ID2 string `fletch:"id2"`
		ID4 int32  `fletch:"id4"`
		V1  int64  `fletch:"v1"`
		V2  int64  `fletch:"v2"`
	}
	type sums struct{ N, X, Y, XX, XY, YY int64 }
	type result struct {
		ID2 string  `fletch:"id2"`
		ID4 int32   `fletch:"id4"`
		R2  float64 `fletch:"r2"`
	}
	values := engine.Map(read[row](job, input), func(r row) engine.KV[key, sums] {
		return engine.Pair(key{r.ID2, r.ID4}, sums{1, r.V1, r.V2, r.V1 * r.V1, r.V1 * r.V2, r.V2 * r.V2})
	})
	totals := engine.Reduce(values, func(a, b sums) sums {
		return sums{a.N + b.N, a.X + b.X, a.Y + b.Y, a.XX + b.XX, a.XY + b.XY, a.YY + b.YY}
	}, engine.Unordered())
	csvio.Write(engine.Map(totals, func(t engine.KV[key, sums]) result {
		s := t.Value
		xx, xy, yy := float64(s.N*s.XX-s.X*s.X), float64(s.N*s.XY-s.X*s.Y), float64(s.N*s.YY-s.Y*s.Y)
		return result{t.Key.ID2, t.Key.ID4, xy * xy / (xx * yy)}
	}), output)
}
