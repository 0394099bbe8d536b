package sketch_test

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/agg/sketch"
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

func Example() {
	type event struct{ User, Millis int64 }
	type report struct {
		Users int64
		P99   float64
	}
	events := engine.Map(engine.Range(engine.NewJob("example"), 0, 100_000), func(n int64) event { return event{n % 20_000, n % 1000} })
	reports, err := local.Collect(context.Background(), engine.Summarize(events, func(e *event, r *report) agg.Columns {
		return agg.Columns{sketch.CountDistinct(&r.Users, &e.User), sketch.Quantile(&r.P99, &e.Millis, 0.99)}
	}))
	fmt.Printf("%.1f thousand users, %.0f ms, %v\n", float64(reports[0].Users)/1000, reports[0].P99, err)
	// Output: 20.0 thousand users, 983 ms, <nil>
}

// TestErrors checks the documented bounds, and that the configuration changes no result.
func TestErrors(t *testing.T) {
	type (
		record struct {
			Size, Number int64
			Name         engine.KV[string, []int8]
			Value        float64
		}
		result struct {
			Size      int64
			Distinct  [2]int64
			Quantiles [3]float64
		}
	)
	r, fractions := seed.Rand(t), []float64{0, 0.3, 0.99}
	var records []record
	values := map[int64][]float64{}
	for _, size := range []int64{1, 2, 10, 300, 1024, 5000, 9000, 60_000} {
		for i := range size + size/2 {
			v := r.NormFloat64() * math.Exp(3*r.NormFloat64())
			records = append(records, record{size, i % size, engine.Pair("user "+strconv.Itoa(int(i%size/2)), []int8{int8(i % size % 2)}), v})
			values[size] = append(values[size], v)
		}
	}
	var first []result
	for _, config := range []local.Config{{Partitions: 1}, {Partitions: 3, MemoryBytes: 64 << 20}} {
		in := engine.Repartition(engine.FromSlice(engine.NewJob("test"), records), 2*config.Partitions-1)
		got := collect(t, engine.Summarize(in, func(rec *record, r *result) agg.Columns {
			columns := agg.Columns{agg.Key(&r.Size, &rec.Size), sketch.CountDistinct(&r.Distinct[0], &rec.Number), sketch.CountDistinct(&r.Distinct[1], &rec.Name)}
			for i, p := range fractions {
				columns = append(columns, sketch.Quantile(&r.Quantiles[i], &rec.Value, p))
			}
			return columns
		}), config)
		slices.SortFunc(got, func(a, b result) int { return int(a.Size - b.Size) })
		if first == nil {
			first = got
		}
		if len(got) != len(values) || !slices.Equal(got, first) {
			t.Fatalf("%v, and before %v", got, first)
		}
	}
	for _, r := range first {
		size, bound := float64(r.Size), 0.025
		if r.Size <= 1024 {
			bound = 0
		}
		if slices.ContainsFunc(r.Distinct[:], func(n int64) bool { return math.Abs(float64(n)-size) > bound*size }) {
			t.Errorf("%d values are counted as %v", r.Size, r.Distinct)
		}
		sorted := slices.Sorted(slices.Values(values[r.Size]))
		for i, p := range fractions {
			rank := p * float64(len(sorted)-1)
			around := sorted[int(rank) : int(math.Ceil(rank))+1]
			if !slices.ContainsFunc(around, func(v float64) bool { return math.Abs(r.Quantiles[i]/v-1) <= 0.01 }) {
				t.Errorf("quantile %v of %d values is %v, want one of %v", p, len(sorted), r.Quantiles[i], around)
			}
		}
	}
}

func TestSpecialValues(t *testing.T) {
	type maybe = engine.Optional[float64]
	type result struct {
		Distinct  int64
		Low, High float64
		Middle    maybe
	}
	nan, inf := engine.Some(math.NaN()), engine.Some(math.Inf(1))
	for want, values := range map[string][]maybe{
		"0 NaN NaN 0 false":    nil,
		"0 NaN NaN 0 false ":   {{Value: 5}},
		"1 0 0 0 true":         {engine.Some(0.0), {Value: 5}, engine.Some(math.Copysign(0, -1))},
		"3 -Inf NaN +Inf true": slices.Repeat([]maybe{nan, inf, engine.Some(math.Inf(-1))}, 300),
		"3 -Inf 1e+300 0 true": {engine.Some(-math.MaxFloat64), engine.Some(math.SmallestNonzeroFloat64), engine.Some(1e300)},
	} {
		r := collect(t, engine.Summarize(engine.FromSlice(engine.NewJob("test"), values), func(v *maybe, r *result) agg.Columns {
			return agg.Columns{
				sketch.CountDistinct(&r.Distinct, &v.Value),
				sketch.Quantile(&r.Low, &v.Value, 0), sketch.Quantile(&r.High, &v.Value, 1), sketch.Quantile(&r.Middle.Value, &v.Value, 0.5),
			}
		}), local.Config{Check: true})[0]
		if got := fmt.Sprintf("%d %.1g %.1g %.1g %t", r.Distinct, r.Low, r.High, r.Middle.Value, r.Middle.Valid); got != strings.TrimSpace(want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestQuantilesShareASketch(t *testing.T) {
	job := engine.NewJob("test")
	engine.Summarize(engine.Range(job, 0, 1), func(v *int64, r *[2]float64) agg.Columns {
		return agg.Columns{sketch.Quantile(&r[0], v, 0.5), sketch.Quantile(&r[1], v, 0.9)}
	})
	if moved := job.Program()[1].Moved.String(); strings.Count(moved, "Encoded") != 1 {
		t.Error(moved)
	}
}

func TestMistakes(t *testing.T) {
	job := engine.NewJob("test")
	engine.Summarize(engine.Range(job, 0, 1), func(v *int64, r *float64) agg.Columns { return agg.Columns{sketch.Quantile(r, v, 99)} })
	if text := fmt.Sprint(job.Err()); !strings.Contains(text, "column 1 (sketch.Quantile): the fraction is 99") {
		t.Error(text)
	}
}

func liveBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// TestManyKeys has a million keys with two values each, and looks at the heap on both sides of the shuffle.
func TestManyKeys(t *testing.T) {
	const keys, memory = 1_000_000, 64 << 20
	type pair = engine.KV[int64, int64]
	type result struct {
		Key, Distinct int64
		Max           float64
	}
	before, most := liveBytes(), int64(0)
	measure := func(n int64) {
		if n%(keys/2) == 0 {
			most = max(most, liveBytes()-before)
		}
	}
	in := engine.Map(engine.Range(engine.NewJob("test"), 0, 2*keys), func(n int64) pair { measure(n + 1); return engine.Pair(n/2, n+1) })
	results := engine.Summarize(in, func(p *pair, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &p.Key), sketch.CountDistinct(&r.Distinct, &p.Value), sketch.Quantile(&r.Max, &p.Value, 1)}
	})
	right := collect(t, engine.Count(engine.Map(results, func(r result) bool {
		measure(r.Key)
		return r.Distinct == 2 && math.Abs(r.Max/float64(2*r.Key+2)-1) <= 0.0101
	})), local.Config{Parallelism: 1, Partitions: 1, MemoryBytes: memory})
	if !slices.Equal(right, []engine.KV[bool, int64]{engine.Pair(true, int64(keys))}) || most > memory {
		t.Errorf("right results: %v, with %d MiB on the heap", right, most>>20)
	}
}
