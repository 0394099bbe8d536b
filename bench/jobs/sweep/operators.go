package main

import (
	"iter"

	"fletch/engine"
	"fletch/engine/agg"
)

// operators declare a job's work. Each ends in a checksum.
var operators = map[string]func(job *engine.Job, s shape, output string){
	"Distinct":  of(func(in engine.Dataset[row]) engine.Dataset[row] { return engine.Distinct(in) }),
	"Unordered": of(func(in engine.Dataset[row]) engine.Dataset[row] { return engine.Distinct(in, engine.Unordered()) }),
	"Sum":       of(sumValues),
	"Reduce":    of(reduceStrings),
	"Fold":      of(foldValues),
	"GroupByKey": of(func(in engine.Dataset[row]) engine.Dataset[row] {
		return engine.GroupByKey(in, func(key string, values iter.Seq[int64]) iter.Seq[row] { return one(key, sum(values)) })
	}),
	"SortBy":     of(func(in engine.Dataset[row]) engine.Dataset[row] { return engine.SortBy(in, byKey) }),
	"TopN":       of(func(in engine.Dataset[row]) engine.Dataset[row] { return engine.TopN(in, 100_000, byKey) }),
	"CoGroup":    with(allKeys, coGroup),
	"JoinOn":     with(allKeys, join),
	"SemiJoinOn": with(allKeys, semiJoin),
	"lookup":     with(fewKeys, join),
	"sink.By":    byDirectories,
}

var byKey = engine.Asc(func(r row) string { return r.Key })

// of returns the work of an operator with one input.
func of(operator func(in engine.Dataset[row]) engine.Dataset[row]) func(*engine.Job, shape, string) {
	return func(job *engine.Job, s shape, output string) { writeChecksums(operator(s.generate(job)), output) }
}

// with returns the work of an operator whose second input has one row for each of some keys.
func with(keys func(shape) int64, operator func(left, right engine.Dataset[row]) engine.Dataset[row]) func(*engine.Job, shape, string) {
	return func(job *engine.Job, s shape, output string) {
		writeChecksums(operator(s.generate(job), s.dimension(keys(s)).generate(job)), output)
	}
}

func allKeys(s shape) int64 { return s.keys }

// fewKeys makes an input of 12 MB, which is small enough for a lookup.
func fewKeys(s shape) int64 { return min(s.keys, 12e6/int64(s.width+12)) }

func sumValues(in engine.Dataset[row]) engine.Dataset[row] {
	return engine.Summarize(in, func(r, result *row) agg.Columns {
		return agg.Columns{agg.Key(&result.Key, &r.Key), agg.Sum(&result.Value, &r.Value)}
	})
}

// reduceStrings has accumulators that point into batches.
func reduceStrings(in engine.Dataset[row]) engine.Dataset[row] {
	pairs := engine.Map(in, func(r row) engine.KV[int64, string] { return engine.Pair(r.Value, r.Key) })
	greatest := engine.Reduce(pairs, func(a, b string) string { return max(a, b) })
	return engine.Map(greatest, func(r engine.KV[int64, string]) row { return engine.Pair(r.Value, r.Key) })
}

func foldValues(in engine.Dataset[row]) engine.Dataset[row] {
	return engine.Summarize(in, func(r, result *row) agg.Columns {
		return agg.Columns{agg.Key(&result.Key, &r.Key), agg.Fold(&result.Value, &r.Value, firstValues{})}
	})
}

// firstValues has accumulators with slices: it keeps the first eight values of a key.
type firstValues struct{}

type valueList struct{ Values []int64 }

func (firstValues) Add(acc *valueList, v int64) {
	if len(acc.Values) < 8 {
		acc.Values = append(acc.Values, v)
	}
}

func (f firstValues) Merge(acc *valueList, other valueList) {
	for _, v := range other.Values {
		f.Add(acc, v)
	}
}

func (firstValues) Finish(acc valueList) int64 { return int64(len(acc.Values)) }

func coGroup(left, right engine.Dataset[row]) engine.Dataset[row] {
	return engine.CoGroup(left, right, func(key string, l, r iter.Seq[int64]) iter.Seq[row] { return one(key, sum(l)+sum(r)) })
}

func sameKey(l, r *row) engine.Match { return engine.Equal(&l.Key, &r.Key) }

func join(left, right engine.Dataset[row]) engine.Dataset[row] {
	return engine.JoinOn(left, right, sameKey, func(l, r row) row { return engine.Pair(l.Key, l.Value+r.Value) })
}

func semiJoin(left, right engine.Dataset[row]) engine.Dataset[row] {
	return engine.SemiJoinOn(left, right, sameKey)
}

// byDirectories writes the rows to at most a hundred directories.
func byDirectories(job *engine.Job, s shape, output string) {
	type placed struct {
		Directory int64 `fletch:"directory"`
		Key       string
		Value     int64
	}
	writeChecksums(engine.Map(s.generate(job), func(r row) placed { return placed{r.Value % 100, r.Key, r.Value} }), output, "directory")
}

func sum(values iter.Seq[int64]) (total int64) {
	for v := range values {
		total += v
	}
	return total
}

func one(key string, value int64) iter.Seq[row] {
	return func(yield func(row) bool) { yield(engine.Pair(key, value)) }
}
