package local_test

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

// aggregator is an aggregator made of functions.
type aggregator[A, R any] struct {
	add    func(*A, float64)
	merge  func(*A, A)
	finish func(A) R
}

func (g aggregator[A, R]) Add(acc *A, v float64) { g.add(acc, v) }
func (g aggregator[A, R]) Merge(acc *A, other A) { g.merge(acc, other) }
func (g aggregator[A, R]) Finish(acc A) R        { return g.finish(acc) }

// floats have some keys. Their values cancel each other out, are close together, or are equal.
func floats(job *engine.Job) engine.Dataset[engine.KV[string, float64]] {
	return engine.Map(engine.Range(job, 0, 1000), func(n int64) engine.KV[string, float64] {
		switch v := math.Sin(float64(n)); n % 5 {
		case 0:
			return engine.Pair("cancel", 1e15*math.Round(v)+0.1*v)
		case 1:
			return engine.Pair("close", 1.7e9+v/1000)
		case 2:
			return engine.Pair("same", 0.1)
		default:
			return engine.Pair(strconv.FormatInt(n%100, 10), v)
		}
	})
}

func folds[A, R any](g aggregator[A, R]) func(*engine.Job) engine.Dataset[int] {
	return func(job *engine.Job) engine.Dataset[int] {
		return ones(engine.Summarize(floats(job), func(kv *engine.KV[string, float64], r *engine.KV[string, R]) agg.Columns {
			return agg.Columns{agg.Key(&r.Key, &kv.Key), agg.Fold(&r.Value, &kv.Value, g)}
		}))
	}
}

func reduces(f func(a, b float64) float64) func(*engine.Job) engine.Dataset[int] {
	return func(job *engine.Job) engine.Dataset[int] { return ones(engine.Reduce(floats(job), f)) }
}

func ones[T any](in engine.Dataset[T]) engine.Dataset[int] {
	return engine.Map(in, func(T) int { return 1 })
}

type moments struct{ N, Sum, Squares float64 }

func (m *moments) add(v float64) { m.N++; m.Sum += v; m.Squares += v * v }
func (m *moments) merge(other moments) {
	m.N += other.N
	m.Sum += other.Sum
	m.Squares += other.Squares
}
func (m moments) deviation() float64 { return math.Sqrt(m.Squares/m.N - m.Sum/m.N*m.Sum/m.N) }

// welford computes the variance with Welford's method, and merges with Chan's.
type welford struct{ N, Mean, Squares float64 }

func (w *welford) add(v float64) { w.merge(welford{1, v, 0}) }
func (w *welford) merge(other welford) {
	n, delta := w.N+other.N, other.Mean-w.Mean
	w.Mean += delta * other.N / n
	w.Squares += other.Squares + delta*delta*w.N*other.N/n
	w.N = n
}

type list struct{ Values []float64 }

func (l *list) add(v float64)    { l.Values = append(l.Values, v) }
func (l *list) merge(other list) { l.Values = append(l.Values, other.Values...) }
func (l list) sorted() []float64 { slices.Sort(l.Values); return l.Values }

type leftOut struct {
	N   int64
	Sum float64 `fletch:"-"`
}

type cached struct {
	Values []float64
	sum    float64 `fletch:"-"`
	known  bool    `fletch:"-"`
}

func (c *cached) add(v float64) { c.Values, c.known = append(c.Values, v), false }
func (c *cached) total() float64 {
	if !c.known {
		c.sum, c.known = 0, true
		for _, v := range c.Values {
			c.sum += v
		}
	}
	return c.sum
}

// TestCheckFolds uses folds that are correct only in a single task.
func TestCheckFolds(t *testing.T) {
	for _, c := range []struct {
		name, want string
		job        func(*engine.Job) engine.Dataset[int]
	}{
		{"a mean of means", "Reduce", reduces(func(a, b float64) float64 { return (a + b) / 2 })},
		{"a difference", "Reduce", reduces(func(a, b float64) float64 { return a - b })},
		{"a count", "Reduce", func(job *engine.Job) engine.Dataset[int] {
			return ones(engine.Reduce(engine.KeyBy(engine.Range(job, 0, 9), func(n int64) bool { return n > 4 }), func(a, _ int64) int64 { return a + 1 }))
		}},
		{"the other's list", "Summarize", folds(aggregator[list, []float64]{(*list).add, func(acc *list, other list) { acc.Values = other.Values }, list.sorted})},
		{"half a merge", "Summarize", folds(aggregator[moments, float64]{
			(*moments).add, func(acc *moments, other moments) { acc.Sum += other.Sum; acc.N = other.N }, func(m moments) float64 { return m.Sum / m.N },
		})},
		{"a field that is left out", "Summarize", folds(aggregator[leftOut, float64]{
			func(acc *leftOut, v float64) { acc.N++; acc.Sum += v },
			func(acc *leftOut, other leftOut) { acc.N += other.N; acc.Sum += other.Sum },
			func(acc leftOut) float64 { return acc.Sum / float64(acc.N) },
		})},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := local.CollectWith(t.Context(), c.job(engine.NewJob("test")), local.Config{Check: true})
			if err == nil || !strings.HasPrefix(err.Error(), c.want+" (local/check_fold_test.go:") || !strings.Contains(err.Error(), "a key comes to") {
				t.Errorf("%d records, and the error is %v", len(got), err)
			}
		})
	}
}

// TestCheckFoldsAllows uses correct folds whose results differ in the last digits, in their order, or by chance.
func TestCheckFoldsAllows(t *testing.T) {
	var calls atomic.Int64
	for name, job := range map[string]func(*engine.Job) engine.Dataset[int]{
		"sum":     reduces(func(a, b float64) float64 { return a + b }),
		"product": reduces(func(a, b float64) float64 { return a * b }),
		"least":   reduces(math.Min),
		"first":   reduces(func(a, _ float64) float64 { return a }),
		"last":    reduces(func(_, b float64) float64 { return b }),
		"any": reduces(func(a, b float64) float64 {
			if calls.Add(1)%3 == 0 {
				return a
			}
			return b
		}),
		"log of a sum": reduces(func(a, b float64) float64 { return max(a, b) + math.Log1p(math.Exp(-math.Abs(a-b))) }),
		"built in": func(job *engine.Job) engine.Dataset[int] {
			in := floats(job)
			return ones(engine.Union(sumByKey(in), aggregate(in, agg.Mean), aggregate(in, agg.Max), aggregate(in, agg.Min)))
		},
		"text of a sum": func(job *engine.Job) engine.Dataset[int] {
			texts := engine.Map(floats(job), func(kv engine.KV[string, float64]) engine.KV[string, string] {
				return engine.Pair(kv.Key, fmt.Sprint(kv.Value))
			})
			return ones(engine.Reduce(texts, func(a, b string) string {
				x, _ := strconv.ParseFloat(a, 64)
				y, _ := strconv.ParseFloat(b, 64)
				return fmt.Sprint(x + y)
			}))
		},
		"deviation":      folds(aggregator[moments, float64]{(*moments).add, (*moments).merge, moments.deviation}),
		"its reciprocal": folds(aggregator[moments, float64]{(*moments).add, (*moments).merge, func(m moments) float64 { return 1 / m.deviation() }}),
		"rounded":        folds(aggregator[moments, int]{(*moments).add, (*moments).merge, func(m moments) int { return int(m.Sum * 100) }}),
		"welford":        folds(aggregator[welford, float64]{(*welford).add, (*welford).merge, func(w welford) float64 { return w.Squares / w.N }}),
		"list":           folds(aggregator[list, []float64]{(*list).add, (*list).merge, list.sorted}),
		"longer list first": folds(aggregator[list, []float64]{(*list).add, func(acc *list, other list) {
			if len(other.Values) > len(acc.Values) {
				*acc, other = other, *acc
			}
			acc.merge(other)
		}, func(l list) []float64 { return l.Values }}),
		"only whole keys": folds(aggregator[list, int]{(*list).add, (*list).merge, func(l list) int {
			if n := len(l.Values); n < 10 {
				panic(fmt.Sprintf("%d values", n))
			}
			return len(l.Values)
		}}),
		"cache": folds(aggregator[cached, float64]{
			(*cached).add, func(acc *cached, other cached) { acc.Values, acc.known = append(acc.Values, other.Values...), false },
			func(c cached) float64 { return c.total() },
		}),
	} {
		t.Run(name, func(t *testing.T) {
			for range 5 {
				if _, err := local.CollectWith(t.Context(), job(engine.NewJob("test")), local.Config{Check: true}); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}
