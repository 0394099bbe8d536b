package local_test

import (
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
	"fletch/local"
)

func totalOf(in numbers) numbers {
	return engine.Summarize(in, func(n, sum *int64) agg.Columns { return agg.Columns{agg.Sum(sum, n)} })
}

// balance returns the sum of the records, less a total that each has been given. It is zero if that is their total.
func balance(in, total numbers) numbers {
	type sums struct{ Records, Total int64 }
	pairs := engine.MapWith(in, total, func(n, total int64) sums { return sums{n, total} })
	both := engine.Summarize(pairs, func(p, s *sums) agg.Columns {
		return agg.Columns{agg.Sum(&s.Records, &p.Records), agg.Max(&s.Total, &p.Total)}
	})
	return engine.Map(both, func(s sums) int64 { return s.Records - s.Total })
}

func drawn(int64) int64 { return rand.Int64N(1 << 30) }

// TestDatasetIsComputedOnce compares datasets of random numbers with their own totals.
func TestDatasetIsComputedOnce(t *testing.T) {
	withOwnTotal := func(in numbers) numbers { return balance(in, totalOf(in)) }
	for name, balances := range map[string]func(in numbers) numbers{
		"Map": func(in numbers) numbers { return withOwnTotal(engine.Map(in, drawn)) },
		"Sample in the order of a map": func(in numbers) numbers {
			keys := engine.FlatMap(in, func(n int64) iter.Seq[int64] { return maps.Keys(map[int64]bool{n: true, n * n: true, -7: true}) })
			return withOwnTotal(engine.Sample(keys, 0.5, 1))
		},
		"reducer": func(in numbers) numbers {
			return withOwnTotal(engine.GroupByKey(engine.Count(in), func(n int64, _ iter.Seq[int64]) iter.Seq[int64] {
				return slices.Values([]int64{drawn(n)})
			}))
		},
		"join": func(in numbers) numbers {
			return withOwnTotal(engine.JoinOn(in, engine.Range(in.Job(), 0, 100), engine.Equal[int64], func(n, _ int64) int64 { return drawn(n) }))
		},
		"after a union": func(in numbers) numbers {
			return withOwnTotal(engine.Union(engine.Map(in, drawn), engine.Map(engine.Repartition(in, 3), drawn)))
		},
		"one total after another": func(in numbers) numbers {
			return withOwnTotal(engine.MapWith(in, totalOf(in), func(n, _ int64) int64 { return drawn(n) }))
		},
		"each other's totals": func(in numbers) numbers {
			a, b := engine.Map(in, drawn), engine.Map(engine.Range(in.Job(), 0, 100), drawn)
			totalA, totalB := totalOf(a), totalOf(b)
			first := func(n, _ int64) int64 { return n }
			return engine.Union(balance(engine.MapWith(a, totalB, first), totalA), balance(engine.MapWith(b, totalA, first), totalB))
		},
		"in a loop": func(in numbers) numbers {
			last, _ := engine.Iterate(in, 3, func(state numbers) (numbers, engine.Dataset[bool]) {
				next := engine.Union(engine.Map(engine.Filter(state, func(n int64) bool { return n < 0 }), drawn), withOwnTotal(engine.Map(state, drawn)))
				return next, engine.Map(next, func(int64) bool { return false })
			})
			return last
		},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := local.Collect(t.Context(), balances(engine.Range(engine.NewJob("once"), 0, 20_000)))
			if err != nil || len(got) == 0 || slices.ContainsFunc(got, func(n int64) bool { return n != 0 }) {
				t.Errorf("the records and their totals differ by %v: %v", got, err)
			}
		})
	}
}

// TestScanIsNotStored checks that a second pass is still used where it repeats no function.
func TestScanIsNotStored(t *testing.T) {
	const records = 100_000
	dir := t.TempDir()
	job := engine.NewJob("write")
	parquetio.Write(engine.Map(engine.Range(job, 0, records), drawn), dir+"/in")
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	var calls atomic.Int64
	counted := func(n int64) int64 {
		calls.Add(1)
		return n
	}
	for output, mapsFirst := range map[string]bool{"/scanned": false, "/stored": true} {
		job := engine.NewJob("read")
		in := parquetio.Read[int64](job, dir+"/in")
		if mapsFirst {
			in = engine.Map(in, counted)
		}
		parquetio.Write(balance(in, totalOf(in)), dir+output)
		report, err := local.Run(t.Context(), job, local.Config{})
		if err != nil {
			t.Fatal(err)
		}
		if stored := report.Stages[0].Metrics.ShuffleBytes > records; stored != mapsFirst {
			t.Errorf("%s: the first stage has shuffled %d bytes", output, report.Stages[0].Metrics.ShuffleBytes)
		}
	}
	if calls.Load() != records {
		t.Errorf("%d calls for %d records", calls.Load(), records)
	}
}

// TestPassesAreCompared has a job that quarantines records, and so computes a dataset in two passes.
func TestPassesAreCompared(t *testing.T) {
	run := func(prepare func(in numbers) numbers) ([]int64, error) {
		in := prepare(engine.Range(engine.NewJob("passes"), 0, 5000))
		return local.CollectWith(t.Context(), balance(in, totalOf(in)), local.Config{MaxFailedRecords: 1})
	}
	_, err := run(func(in numbers) numbers { return engine.Map(in, drawn) })
	if err == nil || !strings.Contains(err.Error(), "once_test.go") || !strings.Contains(err.Error(), "Repartition") {
		t.Errorf("random records: %v", err)
	}
	for name, prepare := range map[string]func(in numbers) numbers{
		"Repartition": func(in numbers) numbers { return engine.Repartition(engine.Map(in, drawn), 2) },
		"Checkpoint":  func(in numbers) numbers { return engine.Checkpoint(engine.Map(in, drawn), "drawn", "") },
		"only the order differs": func(in numbers) numbers {
			return engine.FlatMap(in, func(n int64) iter.Seq[int64] { return maps.Keys(map[int64]bool{n: true, -7: true}) })
		},
	} {
		if got, err := run(prepare); err != nil || !slices.Equal(got, []int64{0}) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

// TestOwnTotalKeepsSkippedFields has records that would lose a field if they were stored.
func TestOwnTotalKeepsSkippedFields(t *testing.T) {
	type parsed struct {
		N    int64
		Same []int64 `fletch:"-"`
	}
	balanced := func(in numbers) numbers {
		records := engine.Map(in, func(n int64) parsed { return parsed{n, []int64{n}} })
		total := totalOf(engine.Map(records, func(p parsed) int64 { return p.N }))
		return balance(engine.MapWith(records, total, func(p parsed, _ int64) int64 { return p.Same[0] }), total)
	}
	inLoop := func(body func(numbers) numbers) func(numbers) numbers {
		return func(in numbers) numbers {
			last, _ := engine.Iterate(in, 2, func(state numbers) (numbers, engine.Dataset[bool]) {
				return body(state), engine.Map(state, func(int64) bool { return false })
			})
			return last
		}
	}
	random := func(in numbers) numbers { return balanced(engine.Map(in, drawn)) }
	advised := func(in numbers) numbers { return balanced(engine.Repartition(engine.Map(in, drawn), 2)) }
	for name, c := range map[string]struct {
		declare func(numbers) numbers
		fails   bool
	}{
		"deterministic":     {balanced, false},
		"random":            {random, true},
		"advised":           {advised, false},
		"random in a loop":  {inLoop(random), true},
		"advised in a loop": {inLoop(advised), false},
	} {
		got, err := local.Collect(t.Context(), c.declare(engine.Range(engine.NewJob("skipped"), 0, 5000)))
		if c.fails && (err == nil || !strings.Contains(err.Error(), "Repartition")) {
			t.Errorf("%s: the error is %v", name, err)
		}
		if !c.fails && (err != nil || !slices.Equal(got, []int64{0})) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

// TestSealAfterOwnTotal resumes a job with another limit on failed records, which changes its passes.
func TestSealAfterOwnTotal(t *testing.T) {
	for _, limits := range [][2]int{{0, 0}, {0, 1}, {1, 0}, {1, 1}} {
		f := &forked{t: t, dir: t.TempDir(), broken: true}
		f.declare = func(f *forked, in numbers) (a, b numbers) {
			in = f.slow(in)
			stored := engine.Checkpoint(engine.MapWith(in, totalOf(in), func(n, _ int64) int64 { return n }), "c", "")
			// A reducer's failure is never quarantined.
			failing := engine.GroupByKey(engine.KeyBy(stored, func(n int64) int64 { return n }),
				func(_ int64, values iter.Seq[int64]) iter.Seq[int64] {
					if f.broken {
						panic(errBug)
					}
					return values
				})
			return failing, stored
		}
		if _, err := f.run(local.Config{MaxFailedRecords: limits[0]}); err == nil {
			t.Fatal("the first run has not failed")
		}
		f.broken = false
		_, err := f.run(local.Config{MaxFailedRecords: limits[1], Resume: true})
		if err != nil || f.calls.Load() != 0 {
			t.Errorf("limits %v: %d records were computed again: %v", limits, f.calls.Load(), err)
		}
	}
}
