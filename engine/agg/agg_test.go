package agg_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
	"fletch/test/seed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func collect[T any](t *testing.T, in engine.Dataset[T], config local.Config) []T {
	t.Helper()
	records, err := local.CollectWith(t.Context(), in, config)
	if err != nil {
		t.Fatal(err)
	}
	return records
}

// inTasks returns a dataset of the records, in their order, that several tasks read.
func inTasks[T any](records []T) engine.Dataset[T] {
	job, n := engine.NewJob("test"), len(records)
	return engine.Union(engine.FromSlice(job, records[:n/3]), engine.FromSlice(job, records[n/3:n/2]), engine.FromSlice(job, records[n/2:]))
}

// expect compares the results of a Summarize with a text, in a checked run.
func expect[T, R any](t *testing.T, records []T, columns func(*T, *R) agg.Columns, want string) {
	t.Helper()
	if got := fmt.Sprint(collect(t, engine.Summarize(inTasks(records), columns), local.Config{Check: true, Partitions: 1})); got != want {
		t.Errorf("%v come to\n%s, want\n%s", records, got, want)
	}
}

type (
	money = engine.Decimal[engine.Places2]
	place struct {
		Shop string
		Till int8
	}
	sale struct {
		place
		ID     int64
		Item   string
		Amount int32
		Weight float64
		Price  money
		Stars  engine.Optional[uint8]
	}
	// folds has the results that need only an accumulator, and holistic the others.
	folds struct {
		Count, Rated          int64
		Amount                int32
		Price                 money
		Weight                float64
		First, Last           string
		Worst                 engine.Optional[uint8]
		Best                  uint8
		Means                 [4]float64
		Variance, StdDev, Fit float64
		Cheapest              sale
		Liked                 engine.Optional[int64]
		Top, Bottom           []int64
		Sequence              int64
	}
	holistic struct {
		Items, Grades int64
		Median, P90   float64
		Typical       engine.Optional[float64]
	}
	report struct {
		Place    place
		Folds    folds
		Holistic holistic
	}
)

// sequence is a hash of values in their order.
type sequence struct{ Hash, Factor int64 }

func (sequence) Add(acc *sequence, v int64) { acc.Merge(acc, sequence{v, 30}) }
func (sequence) Finish(acc sequence) int64  { return acc.Hash }
func (sequence) Merge(acc *sequence, o sequence) {
	*acc = sequence{acc.Hash*(o.Factor+1) + o.Hash, (acc.Factor+1)*(o.Factor+1) - 1}
}

func foldColumns(s *sale, r *folds) agg.Columns {
	return agg.Columns{
		agg.Count(&r.Count), agg.CountPresent(&r.Rated, &s.Stars.Value),
		agg.Sum(&r.Amount, &s.Amount), agg.Sum(&r.Price, &s.Price), agg.Sum(&r.Weight, &s.Weight),
		agg.Min(&r.First, &s.Item), agg.Max(&r.Last, &s.Item), agg.Min(&r.Worst.Value, &s.Stars.Value), agg.Max(&r.Best, &s.Stars.Value),
		agg.Mean(&r.Means[0], &s.Amount), agg.Mean(&r.Means[1], &s.Weight), agg.Mean(&r.Means[2], &s.Price), agg.Mean(&r.Means[3], &s.Stars.Value),
		agg.Variance(&r.Variance, &s.Amount), agg.StdDev(&r.StdDev, &s.Stars.Value), agg.Correlation(&r.Fit, &s.Amount, &s.Weight),
		agg.MinBy(&r.Cheapest, s, &s.Price), agg.MaxBy(&r.Liked.Value, &s.ID, &s.Stars.Value),
		agg.Top(&r.Top, &s.ID, &s.Amount, 5), agg.Bottom(&r.Bottom, &s.ID, &s.Stars.Value, 2), agg.Fold(&r.Sequence, &s.ID, sequence{}),
	}
}

func holisticColumns(s *sale, r *holistic) agg.Columns {
	return agg.Columns{
		agg.CountDistinct(&r.Items, &s.Item), agg.CountDistinct(&r.Grades, &s.Stars.Value),
		agg.Median(&r.Median, &s.Price), agg.Median(&r.Typical.Value, &s.Stars.Value), agg.Quantile(&r.P90, &s.Price, 0.9),
	}
}

func each[T, U any](in []T, f func(T) U) []U {
	out := make([]U, len(in))
	for i, v := range in {
		out[i] = f(v)
	}
	return out
}

func mean(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}

func covariance(xs, ys []float64) (sum float64) {
	x, y := mean(xs), mean(ys)
	for i := range xs {
		sum += (xs[i] - x) * (ys[i] - y)
	}
	return sum / float64(max(len(xs)-1, 0))
}

func quantile(values []float64, p float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	values = slices.Sorted(slices.Values(values))
	rank, part := math.Modf(p * float64(len(values)-1))
	return values[int(rank)] + part*(values[min(int(rank)+1, len(values)-1)]-values[int(rank)])
}

// naive computes a report, without its key, in plain Go.
func naive(sales []sale) (r report) {
	rated := slices.DeleteFunc(slices.Clone(sales), func(s sale) bool { return !s.Stars.Valid })
	amounts, weights := each(sales, func(s sale) float64 { return float64(s.Amount) }), each(sales, func(s sale) float64 { return s.Weight })
	prices, stars := each(sales, func(s sale) float64 { return s.Price.Float64() }), each(rated, func(s sale) float64 { return float64(s.Stars.Value) })
	items := slices.Compact(slices.Sorted(slices.Values(each(sales, func(s sale) string { return s.Item }))))
	first := func(sales []sale, n int, order func(a, b sale) int) []int64 {
		return each(slices.SortedStableFunc(slices.Values(sales), order)[:min(n, len(sales))], func(s sale) int64 { return s.ID })
	}
	f := folds{
		Count: int64(len(sales)), Rated: int64(len(rated)), Means: [4]float64{mean(amounts), mean(weights), mean(prices), mean(stars)},
		Variance: covariance(amounts, amounts), StdDev: math.Sqrt(covariance(stars, stars)),
		Fit:    covariance(amounts, weights) / math.Sqrt(covariance(amounts, amounts)*covariance(weights, weights)),
		Top:    first(sales, 5, func(a, b sale) int { return cmp.Compare(b.Amount, a.Amount) }),
		Bottom: first(rated, 2, func(a, b sale) int { return cmp.Compare(a.Stars.Value, b.Stars.Value) }),
	}
	for _, s := range sales {
		f.Amount, f.Price, f.Weight, f.Sequence = f.Amount+s.Amount, f.Price.Add(s.Price), f.Weight+s.Weight, f.Sequence*31+s.ID
	}
	h := holistic{
		Items: int64(len(items)), Grades: int64(len(slices.Compact(slices.Sorted(slices.Values(stars))))), Median: quantile(prices, 0.5), P90: quantile(prices, 0.9),
	}
	if len(sales) > 0 {
		f.First, f.Last, f.Cheapest = items[0], items[len(items)-1], sales[slices.Index(prices, slices.Min(prices))]
	}
	if len(rated) > 0 {
		f.Worst, f.Best = engine.Some(uint8(slices.Min(stars))), uint8(slices.Max(stars))
		f.Liked, h.Typical = engine.Some(rated[slices.Index(stars, slices.Max(stars))].ID), engine.Some(quantile(stars, 0.5))
	}
	return report{Folds: f, Holistic: h}
}

// near reports whether two values are equal except for rounding.
func near(a, b reflect.Value) bool {
	switch a.Kind() {
	case reflect.Float64:
		x, y := a.Float(), b.Float()
		return x != x && y != y || math.Abs(x-y) <= 1e-9*max(1, math.Abs(y))
	case reflect.Struct:
		for i := range a.NumField() {
			if !near(a.Field(i), b.Field(i)) {
				return false
			}
		}
		return true
	case reflect.Array, reflect.Slice:
		for i := range min(a.Len(), b.Len()) {
			if !near(a.Index(i), b.Index(i)) {
				return false
			}
		}
		return a.Len() == b.Len()
	}
	return a.Equal(b)
}

func compare[R any](t *testing.T, got, want []R) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%d results, want %d", len(got), len(want))
	}
	for i := range got {
		if !near(reflect.ValueOf(got[i]), reflect.ValueOf(want[i])) {
			t.Fatalf("result %d is\n%+v, want\n%+v", i, got[i], want[i])
		}
	}
}

// randomSales returns sales of which a third are in a few places, and the others in many.
func randomSales(r *rand.Rand, n int) []sale {
	sales := make([]sale, n)
	for i := range sales {
		shop := r.IntN(n/4 + 1)
		if i%3 == 0 {
			shop %= 3
		}
		sales[i] = sale{
			place{"shop " + strconv.Itoa(shop), int8(r.IntN(2))}, int64(i), "item " + strconv.Itoa(r.IntN(500)), r.Int32N(200) - 50, r.NormFloat64(),
			engine.DecimalOf[money](r.Int64N(900)).Div(engine.DecimalOf[money](100)), engine.Optional[uint8]{},
		}
		if r.IntN(2) == 0 {
			sales[i].Stars = engine.Some(uint8(1 + r.IntN(5)))
		}
	}
	return sales
}

func TestAgainstPlainGo(t *testing.T) {
	byPlace := func(a, b report) int {
		return cmp.Or(cmp.Compare(a.Place.Shop, b.Place.Shop), cmp.Compare(a.Place.Till, b.Place.Till))
	}
	for _, c := range []struct {
		rows   int
		config local.Config
	}{
		{0, local.Config{}}, {0, local.Config{Partitions: 3, Check: true}}, {1, local.Config{}},
		{2000, local.Config{Partitions: 1}}, {2000, local.Config{Partitions: 5, Check: true}},
		{90_000, local.Config{Partitions: 2, Parallelism: 2, MemoryBytes: 64 << 20}},
	} {
		t.Run(fmt.Sprintf("%d rows, %d partitions", c.rows, c.config.Partitions), func(t *testing.T) {
			keep := func(s sale) bool { return s.ID%7 != 3 }
			sales, groups := randomSales(seed.Rand(t), c.rows), map[place][]sale{}
			in := engine.Filter(inTasks(sales), keep)
			sales = slices.DeleteFunc(slices.Clone(sales), func(s sale) bool { return !keep(s) })
			for _, s := range sales {
				groups[s.place] = append(groups[s.place], s)
			}
			want := each(slices.Collect(maps.Keys(groups)), func(p place) report { r := naive(groups[p]); r.Place = p; return r })
			slices.SortFunc(want, byPlace)
			got := collect(t, engine.Summarize(in, func(s *sale, r *report) agg.Columns {
				keys := agg.Columns{agg.Key(&r.Place.Shop, &s.Shop), agg.Key(&r.Place.Till, &s.Till)}
				return slices.Concat(holisticColumns(s, &r.Holistic), keys, foldColumns(s, &r.Folds))
			}), c.config)
			if c.config.Partitions > 1 {
				slices.SortFunc(got, byPlace)
			}
			compare(t, got, want)

			total := naive(sales)
			compare(t, collect(t, engine.Summarize(in, foldColumns), c.config), []folds{total.Folds})
			compare(t, collect(t, engine.Summarize(in, holisticColumns), c.config), []holistic{total.Holistic})
		})
	}
}

func TestSpecialFloats(t *testing.T) {
	type result struct{ Sum, Min, Max, Mean, Variance, Low, Median, High, MaxBy float64 }
	columns := func(v *float64, r *result) agg.Columns {
		return agg.Columns{
			agg.Sum(&r.Sum, v), agg.Min(&r.Min, v), agg.Max(&r.Max, v), agg.Mean(&r.Mean, v), agg.Variance(&r.Variance, v),
			agg.Quantile(&r.Low, v, 0), agg.Median(&r.Median, v), agg.Quantile(&r.High, v, 1), agg.MaxBy(&r.MaxBy, v, v),
		}
	}
	nan, inf := math.NaN(), math.Inf(1)
	expect(t, []float64{nan, 1, 2}, columns, "[{NaN 1 NaN NaN NaN 1 2 NaN NaN}]")
	expect(t, []float64{1, 2, nan}, columns, "[{NaN 1 NaN NaN NaN 1 2 NaN NaN}]")
	expect(t, []float64{inf, 1, -inf}, columns, "[{NaN -Inf +Inf NaN NaN -Inf 1 +Inf +Inf}]")
	expect(t, []float64{1, inf}, columns, "[{+Inf 1 +Inf +Inf NaN 1 +Inf +Inf +Inf}]")
	expect(t, []float64{inf, inf}, columns, "[{+Inf +Inf +Inf +Inf NaN +Inf +Inf +Inf +Inf}]")
	expect(t, []float64{1e15 + 1, 1e15 + 2, 1e15 + 3}, func(v, r *float64) agg.Columns { return agg.Columns{agg.Variance(r, v)} }, "[1]")
}

// TestExtremesInAnyOrder uses values that are equal but can be told apart. Min and Max tell the planner that order does not matter.
func TestExtremesInAnyOrder(t *testing.T) {
	floats := func(v *float64, r *[2]float64) agg.Columns { return agg.Columns{agg.Min(&r[0], v), agg.Max(&r[1], v)} }
	negative := math.Copysign(0, -1)
	expect(t, []float64{0, negative}, floats, "[[-0 0]]")
	expect(t, []float64{negative, 0}, floats, "[[-0 0]]")

	times := func(v *time.Time, r *[2]time.Time) agg.Columns {
		return agg.Columns{agg.Min(&r[0], v), agg.Max(&r[1], v)}
	}
	east, west := time.Unix(0, 0).In(time.FixedZone("E", 3600)), time.Unix(0, 0).In(time.FixedZone("W", -3600))
	const first = "[[1970-01-01 01:00:00 +0100 E 1970-01-01 01:00:00 +0100 E]]"
	expect(t, []time.Time{east, west}, times, first)
	expect(t, []time.Time{west, east}, times, first)
}

func TestShapes(t *testing.T) {
	type kv = engine.KV[string, int64]
	type maybe = engine.Optional[float64]
	pairs := []kv{engine.Pair("b", int64(1)), engine.Pair("a", int64(2)), engine.Pair("b", int64(4)), engine.Pair("b", int64(4))}
	expect(t, pairs, func(in, r *kv) agg.Columns {
		return agg.Columns{agg.Sum(&r.Value, &in.Value), agg.Key(&r.Key, &in.Key)}
	}, "[{a 2} {b 9}]")
	expect(t, pairs, func(in, r *kv) agg.Columns { return agg.Columns{agg.Key(&r.Key, &in.Key), agg.Count(&r.Value)} }, "[{a 1} {b 3}]")
	expect(t, pairs, func(in, r *kv) agg.Columns { return agg.Columns{agg.Key(r, in)} }, "[{a 2} {b 1} {b 4}]")
	expect(t, pairs, func(_ *kv, r *int64) agg.Columns { return agg.Columns{agg.Count(r)} }, "[4]")
	expect(t, pairs, func(in *kv, r *int64) agg.Columns { return agg.Columns{agg.CountDistinct(r, in)} }, "[3]")
	expect(t, pairs, func(in *kv, r *[]kv) agg.Columns { return agg.Columns{agg.Top(r, in, &in.Key, 2)} }, "[[{b 1} {b 4}]]")
	expect(t, pairs, func(in *kv, r *engine.KV[string, maybe]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &in.Key), agg.Variance(&r.Value.Value, &in.Value)}
	}, fmt.Sprint([]engine.KV[string, maybe]{{Key: "a"}, {Key: "b", Value: engine.Some(3.0)}}))

	// What an absent Optional has in its field Value must not matter.
	some := []maybe{{Value: 7}, engine.Some(1.0), {Value: 8}, engine.Some(0.0)}
	expect(t, some, func(in *maybe, r *[2]int64) agg.Columns {
		return agg.Columns{agg.CountDistinct(&r[0], in), agg.CountDistinct(&r[1], &in.Value)}
	}, "[[3 2]]")
	expect(t, some, func(in *maybe, r *engine.KV[maybe, float64]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, in), agg.Median(&r.Value, &in.Value)}
	}, fmt.Sprint([]engine.KV[maybe, float64]{{Value: math.NaN()}, {Key: some[3]}, {Key: some[1], Value: 1}}))
}
