package exec_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/engine/exec"
)

// singly passes on records one at a time. Results with a pointer are not collected, as a function may use its target again.
func singly[T any](in engine.Dataset[T]) engine.Dataset[T] {
	return engine.Map(engine.Map(in, func(rec T) *T { return &rec }), func(one *T) T { return *one })
}

func TestFailureInVectorNamesItsRecord(t *testing.T) {
	job := engine.NewJob("test")
	odd := engine.Filter(engine.Range(job, 0, 1000), func(n int64) bool { return n%2 == 1 })
	words := engine.FlatMap(engine.Map(odd, func(n int64) string { return fmt.Sprintf("one two %d", n) }), strings.FieldsSeq)
	write(engine.Map(words, func(word string) string {
		if word == "777" {
			panic("a bad word")
		}
		return word
	}))
	err := newJobRunner(t, job).source(0, 1000)
	e, ok := errors.AsType[*exec.OperatorError](err)
	if !ok || e.Op != job.Program()[4].String() || e.Position != "item 777" || e.Record != "777" {
		t.Errorf("got %v, want a failure of the last Map at item 777", err)
	}
}

// TestReusedMemoryIsConsumedAtOnce has functions that return the same memory for each record, which the next function reads.
func TestReusedMemoryIsConsumedAtOnce(t *testing.T) {
	type hidden struct {
		N       int64
		Scratch *int64 `fletch:"-"`
	}
	const n = 1000
	list := make([]int64, 1)
	for name, through := range map[string]func(engine.Dataset[int64]) engine.Dataset[int64]{
		"slice": func(in engine.Dataset[int64]) engine.Dataset[int64] {
			return engine.Map(engine.Map(in, func(n int64) []int64 { list[0] = n; return list }), func(l []int64) int64 { return l[0] })
		},
		"pointer": func(in engine.Dataset[int64]) engine.Dataset[int64] {
			return engine.Map(engine.Map(in, func(n int64) hidden { list[0] = n; return hidden{n, &list[0]} }), func(h hidden) int64 { return *h.Scratch })
		},
	} {
		job := engine.NewJob("test")
		out := write(through(engine.Range(job, 0, n)))
		b := newJobRunner(t, job)
		if err := b.source(0, n); err != nil {
			t.Fatal(err)
		}
		if got := rowsOf[int64](t, b.ports[out]); len(slices.Compact(got)) != n {
			t.Errorf("%s: records were overwritten by later ones", name)
		}
	}
}

// TestBatchesFollowFromRecords writes the same records in vectors of uneven lengths, and one at a time.
func TestBatchesFollowFromRecords(t *testing.T) {
	const n = 200_000
	batches := func(before func(engine.Dataset[string]) engine.Dataset[string]) (lengths []int64) {
		job := engine.NewJob("test")
		some := engine.Filter(engine.Range(job, 0, n), func(n int64) bool { return n%7 > 1 })
		out := write(before(engine.Map(some, func(n int64) string {
			if n%5003 < 4 {
				return strings.Repeat("x", 30<<10)
			}
			return "short"
		})))
		b := newJobRunner(t, job)
		if err := b.source(0, n); err != nil {
			t.Fatal(err)
		}
		for _, rec := range b.ports[out].records {
			lengths = append(lengths, rec.NumRows())
		}
		return lengths
	}
	got, want := batches(func(in engine.Dataset[string]) engine.Dataset[string] { return in }), batches(singly[string])
	if len(want) < 5 || !slices.Equal(got, want) {
		t.Errorf("batches have %v rows, and %v if records come one at a time", got, want)
	}
}

// TestLargeResultsEndVector counts how many large results of a function exist before the next function gets the first one.
func TestLargeResultsEndVector(t *testing.T) {
	large := strings.Repeat("x", 40<<10)
	waiting, most := 0, 0
	job := engine.NewJob("test")
	texts := engine.Map(engine.Range(job, 0, 1000), func(int64) string {
		waiting++
		most = max(most, waiting)
		return large
	})
	write(engine.Map(texts, func(s string) int { waiting--; return len(s) }))
	if err := newJobRunner(t, job).source(0, 1000); err != nil || most != 2 {
		t.Errorf("%d results of 40 KiB waited, want 2; %v", most, err)
	}
}

// TestLargeTextsInShortSlicesEndVector is TestLargeResultsEndVector for strings that are the elements of a slice.
func TestLargeTextsInShortSlicesEndVector(t *testing.T) {
	type page struct {
		Number int
		Text   string
	}
	large := strings.Repeat("x", 20<<10)
	waiting, most := 0, 0
	job := engine.NewJob("test")
	books := engine.Map(engine.Range(job, 0, 1000), func(int64) []page {
		waiting++
		most = max(most, waiting)
		return []page{{1, large}, {2, large}}
	})
	write(engine.Map(books, func(pages []page) int { waiting--; return len(pages) }))
	if err := newJobRunner(t, job).source(0, 1000); err != nil || most != 2 {
		t.Errorf("%d results of 40 KiB waited, want 2; %v", most, err)
	}
}

// TestBorrowedRecordFollowsCopies has copied records wait in an exchange, which must encode a borrowed one at once.
func TestBorrowedRecordFollowsCopies(t *testing.T) {
	type row struct {
		Name string
		List []int64
	}
	job := engine.NewJob("test")
	few := engine.Filter(engine.Range(job, 0, 1000), func(n int64) bool { return n%exec.VectorRows < 3 })
	rows := engine.Map(few, func(n int64) row {
		if n%exec.VectorRows == 0 { // it is too long to be copied
			return row{List: slices.Repeat([]int64{n}, 100)}
		}
		return row{List: []int64{n}}
	})
	type keyed = engine.KV[[1]string, row] // with an array of strings, the exchange does not copy borrowed records
	pairs := engine.KeyBy(rows, func(r row) [1]string { return [1]string{r.Name} })
	write(engine.PartitionBy(pairs, 1, func(keyed) int { return 0 }))
	b := newJobRunner(t, job)
	if err := b.source(0, 1000); err != nil {
		t.Fatal(err)
	}
	var got []int64
	for _, r := range rowsOf[keyed](t, b.ports[len(job.Program())-2]) {
		got = append(got, r.Value.List[0])
	}
	if len(got) != 12 || !slices.IsSorted(got) {
		t.Errorf("the exchange has got %v", got)
	}
}

// finishing is an Aggregator that only has results.
type finishing func() string

func (finishing) Add(*int64, int64)     {}
func (finishing) Merge(*int64, int64)   {}
func (f finishing) Finish(int64) string { return f() }

// TestLargeAggregatesEndVector is TestLargeResultsEndVector for the results of an Aggregator.
func TestLargeAggregatesEndVector(t *testing.T) {
	const n = 1000
	large := strings.Repeat("x", 40<<10)
	waiting, most := 0, 0
	job := engine.NewJob("test")
	finish := finishing(func() string {
		waiting++
		most = max(most, waiting)
		return large
	})
	texts := engine.Summarize(engine.Range(job, 0, n), func(n *int64, r *engine.KV[int64, string]) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, n), agg.Fold(&r.Value, n, finish)}
	})
	out := write(engine.Map(texts, func(kv engine.KV[int64, string]) int64 { waiting--; return kv.Key }))
	b := newJobRunner(t, job)
	b.partitions = 1
	if err := errors.Join(b.source(0, n), b.exchange(1, 0)); err != nil || most != 2 {
		t.Errorf("%d results of 40 KiB waited, want 2; %v", most, err)
	}
	if keys := slices.Compact(rowsOf[int64](t, b.ports[out])); len(keys) != n || !slices.IsSorted(keys) {
		t.Errorf("got the keys %v", keys)
	}
}

// TestBatchesOfSourceDoNotShow writes the same records from batches of two sizes.
func TestBatchesOfSourceDoNotShow(t *testing.T) {
	const n = 20_000
	lengths := func(width int) (lengths []int64) {
		job := engine.NewJob("test")
		in := engine.FromSlice(job, slices.Repeat([]string{strings.Repeat("x", width)}, n))
		seen := 0
		some := engine.Filter(in, func(string) bool { seen++; return seen%7 > 1 })
		inner := engine.MapBatches[string, string](engine.Map(some, func(s string) string { return s[:100] }), func(_ *engine.Task, rec arrow.Record) (arrow.Record, error) {
			lengths = append(lengths, -rec.NumRows())
			return nil, nil
		})
		write(inner)
		out := write(engine.Map(some, func(s string) string { return s[:100] }))
		b := newJobRunner(t, job)
		if err := b.source(0, n); err != nil {
			t.Fatal(err)
		}
		for _, rec := range b.ports[out].records {
			lengths = append(lengths, rec.NumRows())
		}
		return lengths
	}
	if got, want := lengths(100), lengths(700); len(want) < 10 || !slices.Equal(got, want) {
		t.Errorf("batches have %v rows, and %v from a source with smaller batches", got, want)
	}
}
