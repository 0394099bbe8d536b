package agg_test

import (
	"fmt"
	"math"
	"runtime"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

// mistake checks that the only error of a Summarize has a text, and the line that calls mistake.
func mistake[T, R any](t *testing.T, want string, columns func(*T, *R) agg.Columns) {
	t.Helper()
	engine.Helper()
	job := engine.NewJob("test")
	engine.Summarize(engine.FromSlice[T](job, nil), columns)
	_, _, line, _ := runtime.Caller(1)
	text := fmt.Sprint(job.Err())
	if !strings.Contains(text, want) || !strings.Contains(text, fmt.Sprintf("(agg/mistakes_test.go:%d): ", line)) || strings.Contains(text, "\n") {
		t.Errorf("%s\nwant one error with %q", text, want)
	}
}

// hidden is an aggregator whose accumulator can't cross a shuffle.
type hidden struct{ sum int64 }

func (hidden) Add(*hidden, int64)      {}
func (hidden) Merge(*hidden, hidden)   {}
func (hidden) Finish(acc hidden) int64 { return acc.sum }

func TestMistakes(t *testing.T) {
	type (
		in struct {
			N       int64
			Maybe   engine.Optional[int64]
			Pointer *place
			List    []int64
			Skipped int64 `fletch:"-"`
		}
		out struct {
			N     int64
			Inner struct{ A, B int64 }
		}
		all = agg.Columns
	)
	var elsewhere int64
	mistake[in, out](t, "the function is nil", nil)
	mistake(t, "there are no columns", func(*in, *out) all { return nil })
	mistake(t, "column 1 (empty): it is the zero value", func(*in, *out) all { return all{{}} })
	mistake(t, "no column sets the field Inner of", func(_ *in, r *out) all { return all{agg.Count(&r.N)} })
	mistake(t, "no column sets the field Inner.B of", func(_ *in, r *out) all { return all{agg.Count(&r.N), agg.Count(&r.Inner.A)} })
	mistake(t, "no column sets the field [1] of", func(_ *in, r *[2]int64) all { return all{agg.Count(&r[0])} })
	mistake(t, "column 2 (Sum): an earlier column sets", func(s *in, r *out) all { return all{agg.Count(&r.N), agg.Sum(&r.N, &s.N)} })
	mistake(t, "column 2 (Count): an earlier column sets", func(s, r *out) all { return all{agg.Key(&r.Inner, &s.Inner), agg.Count(&r.Inner.B)} })
	mistake(t, "its first argument is a field of the input", func(s *in, r *int64) all { return all{agg.Sum(&s.N, r)} })
	mistake(t, "*int64 is not a field of the agg_test.in", func(_ *in, r *int64) all { return all{agg.Sum(r, r)} })
	mistake(t, "*int64 is not a field of the agg_test.in", func(_ *in, r *int64) all { return all{agg.Sum(r, &elsewhere)} })
	mistake(t, "*int64 is not a field of the agg_test.in", func(_ *in, r *int64) all { return all{agg.Sum(r, nil)} })
	mistake(t, "it would count every record", func(i *in, r *int64) all { return all{agg.CountPresent(r, i)} })
	mistake(t, "writes a placeholder", func(_ *in, r *int64) all { *r /= 2; return all{agg.Count(r)} })
	mistake(t, "*int64 is not a field of the agg_test.out", func(*in, *out) all { return all{agg.Count(&elsewhere)} })
	mistake(t, "field Skipped of agg_test.in does not cross", func(s *in, r *int64) all { return all{agg.Sum(r, &s.Skipped)} })
	mistake(t, "behind a pointer, in a slice or in a map", func(s *in, r *int8) all { return all{agg.Sum(r, &s.Pointer.Till)} })
	mistake(t, "behind a pointer, in a slice or in a map", func(s *in, r *int64) all { return all{agg.Sum(r, &s.List[0])} })
	mistake(t, "behind a pointer, in a slice or in a map", func(s **in, r *int64) all { return all{agg.Sum(r, &(*s).N)} })
	mistake(t, "behind a pointer, in a slice or in a map", func(_ *in, r **out) all { return all{agg.Count(&(*r).N)} })
	mistake(t, "a key can't be the value inside an Optional", func(s *in, r *int64) all { return all{agg.Key(r, &s.Maybe.Value)} })
	mistake(t, "the fraction is 50", func(s *in, r *float64) all { return all{agg.Quantile(r, &s.N, 50)} })
	mistake(t, "the fraction is NaN", func(s *in, r *float64) all { return all{agg.Quantile(r, &s.N, math.NaN())} })
	mistake(t, "the number of values is 0", func(s *in, r *[]int64) all { return all{agg.Top(r, &s.N, &s.N, 0)} })
	mistake(t, "use engine.GroupSorted", func(s *in, r *[]int64) all { return all{agg.Top(r, &s.N, &s.N, 1e6)} })
	mistake(t, "the aggregator is nil", func(s *in, r *int64) all { return all{agg.Fold[int64, int64](r, &s.N, nil)} })
	mistake(t, "field sum is not exported", func(s *in, r *int64) all { return all{agg.Fold(r, &s.N, hidden{})} })
	mistake(t, "a function is nil", func(s *in, r *int64) all { return all{agg.FoldFunc(r, &s.N, nil, nil)} })
	mistake(t, "chan int", func(s *chan int, r *[]chan int) all { return all{agg.Set(r, s)} })
	mistake(t, "chan int", func(s *chan int, r *int64) all { return all{agg.CountDistinct(r, s)} })
	mistake(t, "chan int", func(s, r *chan int) all { return all{agg.MinBy(r, s, &elsewhere)} })
	mistake(t, "chan int", func(s *in, r *engine.KV[float64, chan int]) all {
		return all{agg.Median(&r.Key, &s.N), agg.Fold(&r.Value, &s.N, channels{})}
	})
}

func TestMistakesOfConditionsAndSets(t *testing.T) {
	type all = agg.Columns
	odd := func(n int64) bool { return n%2 == 1 }
	mistake(t, "it needs a function", func(s, r *int64) all { return all{agg.If(s, nil, agg.Count(r))} })
	mistake(t, "at least one aggregate", func(s, r *int64) all { return all{agg.If(s, odd)} })
	mistake(t, "*int64 is not a field", func(_, r *int64) all { return all{agg.If(r, odd, agg.Count(r))} })
	mistake(t, "only an aggregate can have a condition", func(s, r *int64) all { return all{agg.If(s, odd, agg.Key(r, s))} })
	mistake(t, "it takes an agg.Top", func(_, r *int64) all { return all{agg.WithTies(agg.Count(r))} })
	mistake(t, "the number of values is 0", func(s *int64, r *[]int64) all { return all{agg.WithTies(agg.Top(r, s, s, 0))} })
	mistake(t, "it takes only agg.Key", func(_, r *int64) all { return all{agg.Rollup(agg.Count(r))} })
	mistake(t, "there are no sets", func(_, _ *int64) all { return all{agg.GroupingSets()} })
	mistake(t, "sets 1 and 2 have the same keys", func(s, r *int64) all { return all{agg.Rollup(agg.Key(r, s), agg.Key(r, s))} })
	mistake(t, "an earlier column sets", func(s, r *int64) all { return all{agg.Key(r, s), agg.Rollup(agg.Key(r, s))} })
	mistake(t, "agg.Grouping needs agg.Rollup", func(_, r *int64) all { return all{agg.Grouping(r)} })
	mistake(t, "a key can't be the value inside", func(s *engine.Optional[int64], r *int64) all { return all{agg.Rollup(agg.Key(r, &s.Value))} })
	mistake(t, "there are 128 grouping sets", func(s, r *[7]int64) (cube all) {
		for i := range s {
			cube = append(cube, agg.Rollup(agg.Key(&r[i], &s[i])))
		}
		return cube
	})
	mistake(t, "chan int", func(s, r *chan int) all { return all{agg.Rollup(agg.Key(r, s))} })
	mistake(t, "chan int", func(s *int64, r *engine.KV[int64, chan int]) all {
		return all{agg.Rollup(agg.Key(&r.Key, s)), agg.Fold(&r.Value, s, channels{})}
	})
}

type channels struct{}

func (channels) Add(*int64, int64)     {}
func (channels) Merge(*int64, int64)   {}
func (channels) Finish(int64) chan int { return nil }

// forgetful is an aggregator whose Merge is wrong.
type forgetful struct{}

func (forgetful) Add(acc *int64, v int64)   { *acc += v }
func (forgetful) Merge(acc *int64, o int64) { *acc = max(*acc, o) }
func (forgetful) Finish(acc int64) int64    { return acc }

func TestFailures(t *testing.T) {
	type result struct {
		N      int64
		Median float64
	}
	for want, column := range map[string]func(into, of *int64) agg.Column{
		"Merge must make of two accumulators": func(into, of *int64) agg.Column { return agg.Fold(into, of, forgetful{}) },
		"does not fit in int64":               agg.Sum[int64],
	} {
		in := engine.FromSlice(engine.NewJob("test"), []int64{1, 2, math.MaxInt64})
		_, err := local.CollectWith(t.Context(), engine.Summarize(in, func(v *int64, r *result) agg.Columns {
			return agg.Columns{column(&r.N, v), agg.Median(&r.Median, v)}
		}), local.Config{Check: true})
		if text := fmt.Sprint(err); !strings.Contains(text, want) || !strings.Contains(text, "agg/mistakes_test.go:") {
			t.Errorf("%s\nwant an error with %q", text, want)
		}
	}
}

// TestCheckSparesOurFolds has integers whose sum as floats depends on the grouping by more than the check expects of rounding.
func TestCheckSparesOurFolds(t *testing.T) {
	in := engine.FromSlice(engine.NewJob("test"), []int64{1, 1e18, -1e18})
	collect(t, engine.Summarize(in, func(v *int64, r *engine.KV[int64, float64]) agg.Columns {
		return agg.Columns{agg.Fold(&r.Key, v, sequence{}), agg.Mean(&r.Value, v)}
	}), local.Config{Check: true})
}
