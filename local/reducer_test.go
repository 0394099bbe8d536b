package local_test

import (
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
)

type residue = engine.KV[int64, int64]

// residues returns the numbers below n, by their remainders modulo 10.
func residues(job *engine.Job, n int64) engine.Dataset[residue] {
	return engine.KeyBy(engine.Range(job, 0, n), func(i int64) int64 { return i % 10 })
}

// summing returns a reducer that counts its groups, and emits a line before and after it calls check.
func summing(check func(key int64) error) func(*engine.Task, int64, iter.Seq[int64], func(string)) error {
	return func(t *engine.Task, key int64, values iter.Seq[int64], emit func(string)) error {
		t.Add("groups", 1)
		emit(fmt.Sprint("begin ", key))
		sum, n := int64(0), 0
		for v := range values {
			if n++; n == 3 {
				if err := check(key); err != nil {
					return err
				}
			}
			sum += v
		}
		emit(fmt.Sprint("sum ", key, sum))
		return nil
	}
}

// writeLines writes a dataset, and returns its sorted lines and the quarantine.
func writeLines(t *testing.T, in engine.Dataset[string], config local.Config) (lines []string, failed string, _ report.Job, _ error) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "out")
	textio.Write(in, dir)
	done, err := local.Run(t.Context(), in.Job(), config)
	if err != nil {
		return nil, "", done, err
	}
	for name, content := range parts(files(t, dir)) {
		if name == "_quarantine.jsonl" {
			failed = content
		} else {
			lines = slices.AppendSeq(lines, strings.Lines(content))
		}
	}
	slices.Sort(lines)
	return lines, failed, done, nil
}

func failsOnThreeAndSeven(key int64) error {
	if key == 7 {
		panic(errBadRecord)
	}
	if key == 3 {
		return errBadRecord
	}
	return nil
}

func TestFailedGroupIsNamed(t *testing.T) {
	sums := engine.ProcessGroups(residues(engine.NewJob("fails"), 100), summing(failsOnThreeAndSeven))
	_, err := local.CollectWith(t.Context(), sums, local.Config{Partitions: 1})
	if !errors.Is(err, errBadRecord) || !strings.Contains(err.Error(), "ProcessGroups (local/reducer_test.go:") ||
		!strings.Contains(err.Error(), "at the key 3 of") {
		t.Errorf("the error is %v", err)
	}
}

// TestGroupsAreQuarantined compares each form of reducer with a job whose input lacks the failing keys.
func TestGroupsAreQuarantined(t *testing.T) {
	reduce := summing(failsOnThreeAndSeven)
	descending := engine.Desc(func(v int64) int64 { return v })
	forms := map[string]func(engine.Dataset[residue]) engine.Dataset[string]{
		"plain": func(in engine.Dataset[residue]) engine.Dataset[string] { return engine.ProcessGroups(in, reduce) },
		"sorted": func(in engine.Dataset[residue]) engine.Dataset[string] {
			return engine.ProcessGroups(in, reduce, descending)
		},
		"two outputs": func(in engine.Dataset[residue]) engine.Dataset[string] {
			return engine.Union(engine.ProcessGroups2(in, func(t *engine.Task, k int64, v iter.Seq[int64], a, b func(string)) error {
				b("second")
				return reduce(t, k, v, a)
			}))
		},
		"two inputs": func(in engine.Dataset[residue]) engine.Dataset[string] {
			isLow := func(r residue) bool { return r.Value < 500 }
			high := engine.Filter(in, func(r residue) bool { return !isLow(r) })
			return engine.ProcessCoGroups(engine.Filter(in, isLow), high,
				func(t *engine.Task, k int64, low, _ iter.Seq[int64], emit func(string)) error {
					return reduce(t, k, low, emit)
				})
		},
		"before its own total": func(in engine.Dataset[residue]) engine.Dataset[string] {
			lines := engine.ProcessGroups(in, reduce)
			total := totalOf(engine.Map(lines, func(string) int64 { return 1 }))
			return engine.MapWith(lines, total, func(line string, n int64) string { return fmt.Sprint(line, " of ", n) })
		},
	}
	for name, form := range forms {
		t.Run(name, func(t *testing.T) {
			good := engine.Filter(residues(engine.NewJob("good"), 1000), func(r residue) bool { return r.Key%4 != 3 })
			want, _, _, err := writeLines(t, form(good), local.Config{})
			if err != nil {
				t.Fatal(err)
			}
			config := local.Config{MaxFailedRecords: 2, Partitions: 3}
			got, failed, done, err := writeLines(t, form(residues(engine.NewJob("all"), 1000)), config)
			if err != nil || !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q: %v", got, want, err)
			}
			if done.FailedRecords != 2 || done.Lost.Groups != 2 || done.Lost.GroupRecords != 200 || done.Counters["groups"] != 8 {
				t.Errorf("%d have failed, with the loss %+v and the counters %v", done.FailedRecords, done.Lost, done.Counters)
			}
			for _, key := range []int{3, 7} {
				if !strings.Contains(failed, fmt.Sprintf(`bad record","record":%d,"lost":"group","lost_records":100}`, key)) {
					t.Errorf("the quarantine lacks the key %d:\n%s", key, failed)
				}
			}
			config.MaxFailedRecords = 1
			if _, _, _, err := writeLines(t, form(residues(engine.NewJob("too many"), 1000)), config); err == nil {
				t.Error("two groups are quarantined, with a limit of one")
			}
		})
	}
}

func TestSpilledGroupsAreQuarantined(t *testing.T) {
	keyed := engine.KeyBy(longLines(engine.NewJob("spills"), 120_000), func(line string) string { return line[:1] })
	counts := engine.ProcessGroups(keyed, func(_ *engine.Task, key string, lines iter.Seq[string], emit func(string)) error {
		n := 0
		for range lines {
			if n++; key == "a" && n == 100 {
				return errBadRecord
			}
		}
		emit(fmt.Sprint(n))
		return nil
	}, engine.Desc(func(line string) string { return line[:16] }))
	got, _, done, err := writeLines(t, counts, local.Config{MaxFailedRecords: 1, Partitions: 1, MemoryBytes: leastMemory})
	if err != nil {
		t.Fatal(err)
	}
	all := done.Lost.GroupRecords
	for _, line := range got {
		var n int64
		if _, err := fmt.Sscan(line, &n); err != nil {
			t.Fatal(err)
		}
		all += n
	}
	if spilled := done.Stages[1].Metrics.SpilledBytes; len(got) != 15 || all != 120_000 || spilled == 0 {
		t.Errorf("%d groups, and %d values with the lost ones, after spilling %d bytes", len(got), all, spilled)
	}
}

// TestGroupIsTriedAgain has a group that always fails, and one that fails once while the task searches for those.
func TestGroupIsTriedAgain(t *testing.T) {
	var calls atomic.Int64
	reduce := summing(func(key int64) error {
		if key == 3 || key == 5 && calls.Add(1) == 1 {
			return errBadRecord
		}
		return nil
	})
	sums := engine.ProcessGroups(residues(engine.NewJob("transient"), 100), reduce)
	got, failed, _, err := writeLines(t, sums, local.Config{MaxFailedRecords: 5, Partitions: 1})
	if err != nil || len(got) != 18 || strings.Count(failed, "\n") != 1 {
		t.Errorf("got %q, and the quarantine %s: %v", got, failed, err)
	}
}

// TestGroupsAndRecordsAreQuarantined fails in a reducer, and on one of its results.
func TestGroupsAndRecordsAreQuarantined(t *testing.T) {
	reduce := summing(failsOnThreeAndSeven)
	first, _ := engine.ProcessGroups2(residues(engine.NewJob("both"), 100),
		func(t *engine.Task, k int64, v iter.Seq[int64], emit func(string), _ func(int)) error {
			return reduce(t, k, v, emit)
		})
	checked := pass(first, func(line string) error {
		if line == "begin 1" || line == "begin 3" {
			return errBadRecord
		}
		return nil
	})
	got, failed, done, err := writeLines(t, checked, local.Config{MaxFailedRecords: 5, Partitions: 1})
	if err != nil || len(got) != 15 || done.FailedRecords != 3 || !strings.Contains(failed, `"record":"begin 1"`) {
		t.Errorf("got %q, and the quarantine %s: %v", got, failed, err)
	}
}

// TestResultsOfFailedGroupsHaveNoEffect has groups that fail after they have emitted more than the limit of failed
// records, and more than a Limit wants.
func TestResultsOfFailedGroupsHaveNoEffect(t *testing.T) {
	echo := func() engine.Dataset[string] {
		return engine.ProcessGroups(residues(engine.NewJob("echo"), 10_000),
			func(_ *engine.Task, key int64, values iter.Seq[int64], emit func(string)) error {
				for range values {
					emit(fmt.Sprint(key))
				}
				if key < 2 {
					return errBadRecord
				}
				return nil
			})
	}
	checked := pass(echo(), func(line string) error {
		if line < "2" {
			return errBadRecord
		}
		return nil
	})
	for want, in := range map[int]engine.Dataset[string]{8000: checked, 50: engine.Limit(echo(), 50)} {
		got, _, done, err := writeLines(t, in, local.Config{MaxFailedRecords: 2, Partitions: 1})
		if err != nil || len(got) != want || got[0] != "2\n" || done.FailedRecords != 2 {
			t.Errorf("%d records, want %d, and %d have failed: %v", len(got), want, done.FailedRecords, err)
		}
	}
}

// TestShareOfGroups has a reducer that emits nothing, so the share can only refer to its groups.
func TestShareOfGroups(t *testing.T) {
	for share, succeeds := range map[float64]bool{0.25: true, 0.15: false} {
		silent := engine.ProcessGroups(residues(engine.NewJob("share"), 100),
			func(_ *engine.Task, key int64, _ iter.Seq[int64], _ func(string)) error {
				return failsOnThreeAndSeven(key)
			})
		if _, _, _, err := writeLines(t, silent, local.Config{MaxFailedShare: share, Partitions: 3}); (err == nil) != succeeds {
			t.Errorf("with two of ten groups and a share of %v: %v", share, err)
		}
	}
}

// BenchmarkReducers runs the same reducer in both forms, on small and on large groups.
func BenchmarkReducers(b *testing.B) {
	sum := func(values iter.Seq[int64]) (sum int64) {
		for v := range values {
			sum += v
		}
		return sum
	}
	for _, keys := range []int64{1_000, 1_000_000} {
		in := engine.KeyBy(engine.Range(engine.NewJob("sums"), 0, 4_000_000), func(n int64) int64 { return n * 7919 % keys })
		old := engine.GroupByKey(in, func(_ int64, values iter.Seq[int64]) iter.Seq[int64] {
			return func(yield func(int64) bool) { yield(sum(values)) }
		})
		withTask := engine.ProcessGroups(in, func(_ *engine.Task, _ int64, values iter.Seq[int64], emit func(int64)) error {
			emit(sum(values))
			return nil
		})
		for name, sums := range map[string]numbers{"GroupByKey": old, "ProcessGroups": withTask} {
			b.Run(fmt.Sprint(name, "/keys=", keys), func(b *testing.B) {
				for b.Loop() {
					if _, err := local.Collect(b.Context(), totalOf(sums)); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
