package local_test

import (
	"fmt"
	"iter"
	"maps"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
	"fletch/test/seed"
)

type withNumber = engine.KV[int64, int64]

// fewValues returns n numbers, many of which are equal.
func fewValues(r *rand.Rand, n int) []int64 {
	values, different := make([]int64, n), 1+r.Int64N(5)
	for i := range values {
		values[i] = r.Int64N(different)
	}
	return values
}

// linesOf returns the records as text, and the quarantine.
func linesOf[T any](t *testing.T, d engine.Dataset[T], config local.Config) ([]string, []quarantined) {
	t.Helper()
	out := filepath.Join(t.TempDir(), "out")
	textio.Write(engine.Map(d, asLine[T]), out)
	if _, err := local.Run(t.Context(), d.Job(), config); err != nil {
		t.Fatal(err)
	}
	return readLines(t, out), quarantine(t, files(t, out)["_quarantine.jsonl"])
}

func asLine[T any](record T) string { return strings.ReplaceAll(fmt.Sprint(record), " ", ",") }

// secondPass reads the records again, in another stage.
func secondPass[T any](in engine.Dataset[T]) engine.Dataset[T] {
	return engine.Broadcast(in, engine.Limit(in, 1), func(r T, _ []T) iter.Seq[T] { return slices.Values([]T{r}) })
}

// TestEqualRecordsAfterEnumerate fails on random numbers. Only their records may be missing, and all others must keep
// the numbers that they have without failures.
func TestEqualRecordsAfterEnumerate(t *testing.T) {
	orders := []func(integers) integers{
		func(d integers) integers { return d },
		func(d integers) integers { return engine.Repartition(d, 3) },
		func(d integers) integers { return engine.Map(engine.Repartition(d, 4), itself) },
		func(d integers) integers { return engine.Shuffle(d, 1) },
		func(d integers) integers { return engine.SortBy(d, engine.Desc(itself)) },
	}
	r := seed.Rand(t)
	for i := range seed.Cases(30) {
		values, bad := fewValues(r, 20+r.IntN(600)), map[int64]bool{}
		for range 1 + r.IntN(12) {
			bad[r.Int64N(int64(len(values)))] = true
		}
		config := local.Config{Parallelism: 1 + r.IntN(8), Partitions: r.IntN(4), MaxFailedRecords: len(bad)}
		if r.IntN(3) == 0 { // the IDs are in files, not in the state
			config.MaxFailedRecords = 1_000_000
		}
		records := engine.Enumerate(orders[i%len(orders)](engine.FromSlice(engine.NewJob("equal"), values)))
		var want []string
		for _, n := range recordsWith(t, records, config) {
			if !bad[n.Key] {
				want = append(want, asLine(n))
			}
		}

		failing := func(in engine.Dataset[withNumber], parity int64) engine.Dataset[withNumber] {
			return engine.Filter(in, func(n withNumber) bool {
				return unless(bad[n.Key] && n.Key%2 == parity, 1) == 1
			})
		}
		records = failing(records, 0)
		if r.IntN(2) == 0 {
			records = secondPass(records)
		}
		got, failed := linesOf(t, failing(records, 1), config)
		if !slices.Equal(got, want) || len(failed) != len(bad) {
			t.Fatalf("case %d: %d records and %d quarantined, want the %d without the numbers %v",
				i, len(got), len(failed), len(want), slices.Sorted(maps.Keys(bad)))
		}
	}
}

// TestEqualRecordsInSeveralPartitions has a task whose second pass sees only some records of each of its partitions.
func TestEqualRecordsInSeveralPartitions(t *testing.T) {
	groups := engine.KeyBy(engine.Range(engine.NewJob("partitions"), 0, 10), itself)
	zeros := engine.GroupByKey(groups, func(int64, iter.Seq[int64]) iter.Seq[float64] {
		return slices.Values([]float64{1: math.Copysign(0, -1), 9: 0})
	})
	good := engine.Map(zeros, func(zero float64) int64 { return unless(math.Signbit(zero), 1) })
	config := local.Config{Partitions: 16, Parallelism: 1, MaxFailedRecords: 100}
	got, failed := linesOf(t, engine.Limit(secondPass(good), 2), config)
	if len(got) != 2 || len(failed) != 10 {
		t.Errorf("%d records and %d quarantined, want 2 and 10", len(got), len(failed))
	}
}

// TestEqualRecordThatIsNotSampled fails on the second record of a sample, which equals the first one of the input.
// Skipping that one instead would shift the sample, and nothing would fail again.
func TestEqualRecordThatIsNotSampled(t *testing.T) {
	places := recordsWith(t, engine.Sample(engine.Range(engine.NewJob("places"), 0, 200), 0.05, 1), local.Config{})
	values := recordsWith(t, engine.Range(engine.NewJob("values"), 0, 200), local.Config{})
	values[places[1]] = 0
	for _, limit := range []int{1, len(values)} {
		sampled := engine.Sample(engine.FromSlice(engine.NewJob("sample"), values), 0.05, 1)
		later := engine.Filter(sampled, func(v int64) bool { return unless(v == 0, v) != places[0] })
		got := recordsWith(t, engine.Limit(later, limit), local.Config{MaxFailedRecords: 1})
		if want := places[1] + 1; got[0] != want {
			t.Errorf("with a limit of %d: got %v, want %d first", limit, got, want)
		}
	}
}

// TestEqualRecordsBeforeASample fails on a value if it is sampled. The sample must be that of an input without exactly
// the records that the quarantine names.
func TestEqualRecordsBeforeASample(t *testing.T) {
	const n = 200
	r := seed.Rand(t)
	for i := range seed.Cases(30) {
		values, limit := fewValues(r, n), []int{2, n}[i%2]
		sample := func(in integers) integers { return engine.Sample(in, 0.2, uint64(i)) }
		var want, wantFailed []string
		for _, place := range recordsWith(t, sample(engine.Range(engine.NewJob("places"), 0, n)), local.Config{}) {
			at := int(place) + len(wantFailed)
			for ; at < n && len(want) < limit && values[at] == 1; at++ {
				wantFailed = append(wantFailed, fmt.Sprint("item ", at))
			}
			if at < n && len(want) < limit {
				want = append(want, asLine(values[at]))
			}
		}

		sampled := sample(engine.FromSlice(engine.NewJob("sample"), values))
		good := engine.Map(sampled, func(v int64) int64 { return unless(v == 1, v) })
		got, failed := linesOf(t, engine.Limit(good, limit), local.Config{MaxFailedRecords: len(wantFailed) + 1})
		isAt := func(q quarantined, position string) bool { return q.Position == position }
		if !slices.Equal(got, want) || !slices.EqualFunc(failed, wantFailed, isAt) {
			t.Fatalf("case %d: got %v without %v, want %v without %v", i, got, failed, want, wantFailed)
		}
	}
}

// TestRecordsThatAreEqualOnlyAsKeys fails on the third of four records that only a function can tell apart.
func TestRecordsThatAreEqualOnlyAsKeys(t *testing.T) {
	type record struct {
		Float  float64
		List   []int64
		Hidden bool `fletch:"-"`
	}
	good := record{List: []int64{}}
	for _, bad := range []record{{math.Copysign(0, -1), good.List, false}, {0, nil, false}, {0, good.List, true}} {
		group := engine.KeyBy(engine.Range(engine.NewJob("keys"), 0, 1), itself)
		records := engine.GroupByKey(group, func(int64, iter.Seq[int64]) iter.Seq[record] {
			return slices.Values([]record{good, good, bad, good})
		})
		got, failed := linesOf(t, engine.Map(records, func(r record) int64 {
			return unless(math.Signbit(r.Float) || r.List == nil || r.Hidden, 1)
		}), local.Config{MaxFailedRecords: 4})
		if len(got) != 3 || len(failed) != 1 {
			t.Errorf("%#v: %d records and %d quarantined, want 3 and 1", bad, len(got), len(failed))
		}
	}
}

// TestEqualRecordsInAnyOrder fails on all records with one value, whose places differ in each run.
func TestEqualRecordsInAnyOrder(t *testing.T) {
	r, runs := seed.Rand(t), 0
	group := engine.KeyBy(engine.Range(engine.NewJob("orders"), 0, 1), itself)
	records := engine.GroupByKey(group, func(int64, iter.Seq[int64]) iter.Seq[int64] {
		runs++
		values := slices.Repeat([]int64{0, 1, 2}, 10)
		r.Shuffle(len(values), func(i, k int) { values[i], values[k] = values[k], values[i] })
		return slices.Values(values)
	})
	good := engine.Map(records, func(v int64) int64 { return unless(v == 1, v) })
	got, failed := linesOf(t, good, local.Config{MaxFailedRecords: 10})
	if len(got) != 20 || len(failed) != 10 || runs != 3 {
		t.Errorf("%d records and %d quarantined after %d runs, want 20 and 10 after 3", len(got), len(failed), runs)
	}
}

// TestFailingRecordThatNeverRepeats can't skip its record, which differs in each run. The searches must end.
func TestFailingRecordThatNeverRepeats(t *testing.T) {
	var runs atomic.Int64
	group := engine.KeyBy(engine.Range(engine.NewJob("changing"), 0, 1), itself)
	records := engine.GroupByKey(group, func(int64, iter.Seq[int64]) iter.Seq[int64] {
		return slices.Values([]int64{runs.Add(1)})
	})
	failing := engine.Map(records, func(run int64) int64 { return unless(run < 100, run) })
	_, err := local.CollectWith(t.Context(), failing, local.Config{MaxFailedRecords: 2})
	if err == nil || !strings.Contains(err.Error(), "too many records fail") {
		t.Errorf("error %v after %d runs", err, runs.Load())
	}
}

// TestLossOfATaskWithEqualRecords loses the output of a task that has quarantined two of many equal records. The next
// attempt has only their IDs, from the masters' state, and must leave out the same two.
func TestLossOfATaskWithEqualRecords(t *testing.T) {
	var l *lossy
	job, out, again := engine.NewJob("rerun"), filepath.Join(t.TempDir(), "out"), false
	lines := engine.Map(engine.Enumerate(engine.FromSlice(job, make([]int64, 10))), func(n withNumber) string {
		again = again || l.losing
		return asLine(unless((n.Key == 4 || n.Key == 7) && !l.losing, n.Key))
	})
	textio.Write(engine.Repartition(lines, 2), out)
	l = newLossy(t, job, 2)
	l.run()
	got := strings.Join(slices.Sorted(slices.Values(readLines(t, out))), "")
	if failed := quarantine(t, files(t, out)["_quarantine.jsonl"]); got != "01235689" || len(failed) != 2 || !again {
		t.Errorf("got %s and %d quarantined; the task ran again: %v", got, len(failed), again)
	}
}
