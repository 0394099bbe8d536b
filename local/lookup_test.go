package local_test

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/fault"
	"fletch/format/fileio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
)

// finding returns the values of the keys that a table has.
func finding[K, V any](keys engine.Dataset[K], table engine.Lookup[K, V]) engine.Dataset[V] {
	return engine.Process(keys, func(t *engine.Task, key K, emit func(V)) error {
		if v, ok := table.Get(t, key); ok {
			emit(v)
		}
		return nil
	})
}

func TestLookupComparesAsKeys(t *testing.T) {
	type key struct {
		At   time.Time
		Path []string
	}
	job, noon := engine.NewJob("keys"), time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	table := engine.NewLookup(engine.FromSlice(job, []engine.KV[key, int]{
		{Key: key{noon, []string{"a", "b"}}, Value: 1},
		{Key: key{noon, []string{"ab"}}, Value: 2},
		{Key: key{noon, []string{"ab"}}, Value: 2},
	}))
	elsewhere := noon.In(time.FixedZone("east", 3600))
	keys := engine.FromSlice(job, []key{{elsewhere, []string{"ab"}}, {noon, nil}, {noon, []string{"a", "b"}}})
	if got, err := local.Collect(t.Context(), finding(keys, table)); err != nil || !slices.Equal(got, []int{2, 1}) {
		t.Errorf("got %v: %v", got, err)
	}
}

// TestLookupOfIntegers has keys that are compared by their memory, and keys whose memory has more than they have.
func TestLookupOfIntegers(t *testing.T) {
	type dense struct {
		A [2]int16
		B int32
	}
	type skipping struct {
		A int64
		B int64 `fletch:"-"`
	}
	findsEach(t, func(n int64) dense { return dense{[2]int16{1, int16(n % 7)}, int32(n / 7)} })
	findsEach(t, func(n int64) skipping { return skipping{n, n + 1} })
}

func findsEach[K any](t *testing.T, key func(int64) K) {
	t.Helper()
	job := engine.NewJob("integers")
	table := engine.NewLookup(engine.KeyBy(engine.Range(job, 0, 100), key))
	got, err := local.Collect(t.Context(), finding(engine.Map(engine.Range(job, 98, 102), key), table))
	if err != nil || !slices.Equal(got, []int64{98, 99}) {
		t.Errorf("%T: got %v: %v", key, got, err)
	}
}

func TestLookupRepeatsNaN(t *testing.T) {
	job, pair := engine.NewJob("NaN"), engine.Pair(int64(0), math.NaN())
	table := engine.NewLookup(engine.FromSlice(job, []engine.KV[int64, float64]{pair, pair}))
	if got, err := local.Collect(t.Context(), finding(engine.Range(job, 0, 1), table)); err != nil || len(got) != 1 {
		t.Errorf("got %v: %v", got, err)
	}
}

func TestEmptyLookup(t *testing.T) {
	job := engine.NewJob("empty")
	table := engine.NewLookup(residues(job, 0))
	if got, err := local.Collect(t.Context(), finding(engine.Range(job, 0, 5), table)); err != nil || len(got) != 0 {
		t.Errorf("got %v: %v", got, err)
	}
}

// TestLookupMistakes allows quarantining, which must not hide a fault of the table.
func TestLookupMistakes(t *testing.T) {
	const unseen = "call NewLookup before this operator"
	for _, test := range []struct {
		want  string
		build func(job *engine.Job) numbers
	}{
		{"the key 0 has two values, 0 and 10: choose one", func(job *engine.Job) numbers {
			return finding(engine.Range(job, 0, 5), engine.NewLookup(residues(job, 11)))
		}},
		{unseen, func(job *engine.Job) numbers { return finding(engine.Range(job, 0, 5), engine.Lookup[int64, int64]{}) }},
		{unseen, func(job *engine.Job) numbers {
			engine.NewLookup(residues(job, 5))
			return finding(engine.Range(job, 0, 5), engine.NewLookup(residues(engine.NewJob("other"), 5)))
		}},
		{unseen, func(job *engine.Job) numbers {
			var inner engine.Lookup[int64, int64]
			last := engine.Repeat(engine.Range(job, 0, 5), 2, func(state numbers) numbers {
				inner = engine.NewLookup(engine.KeyBy(state, func(n int64) int64 { return n }))
				return finding(state, inner)
			})
			return finding(last, inner)
		}},
	} {
		_, err := local.CollectWith(t.Context(), test.build(engine.NewJob("wrong")), local.Config{MaxFailedRecords: 100})
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("the error is %v, want %q", err, test.want)
		}
	}
}

// TestLookupWithTwoValues follows each piece of advice in the error.
func TestLookupWithTwoValues(t *testing.T) {
	job := engine.NewJob("two values")
	pairs, zero := residues(job, 11), engine.Range(job, 0, 1)
	_, err := local.Collect(t.Context(), finding(zero, engine.NewLookup(pairs)))
	if err == nil || !strings.Contains(err.Error(), "DistinctBy or Reduce, or collect them with agg.List") {
		t.Errorf("the error is %v", err)
	}
	for want, chosen := range map[int64]engine.Dataset[residue]{
		0:  engine.DistinctBy(pairs, func(r residue) int64 { return r.Key }),
		10: engine.Reduce(pairs, func(a, b int64) int64 { return max(a, b) }),
	} {
		got, err := local.Collect(t.Context(), finding(zero, engine.NewLookup(chosen)))
		if err != nil || !slices.Equal(got, []int64{want}) {
			t.Errorf("got %v, want %d: %v", got, want, err)
		}
	}
	lists := engine.Summarize(pairs, func(r *residue, all *engine.KV[int64, []int64]) agg.Columns {
		return agg.Columns{agg.Key(&all.Key, &r.Key), agg.List(&all.Value, &r.Value)}
	})
	got, err := local.Collect(t.Context(), finding(zero, engine.NewLookup(lists)))
	if err != nil || len(got) != 1 || !slices.Equal(got[0], []int64{0, 10}) {
		t.Errorf("got %v: %v", got, err)
	}
}

// TestLargeLookup follows both pieces of advice in the error.
func TestLargeLookup(t *testing.T) {
	job := engine.NewJob("large")
	lines := engine.KeyBy(longLines(job, 30_000), func(line string) string { return line[:16] })
	keys := engine.Keys(lines)
	joined := engine.JoinOn(keys, lines,
		func(k *string, l *engine.KV[string, string]) engine.Match { return engine.Equal(k, &l.Key) },
		func(_ string, l engine.KV[string, string]) string { return l.Value })
	found := finding(keys, engine.NewLookup(lines))
	_, err := local.CollectWith(t.Context(), found, local.Config{MemoryBytes: leastMemory})
	if err == nil || !strings.Contains(err.Error(), "NewLookup (local/lookup_test.go:") || !strings.Contains(err.Error(), "JoinOn") {
		t.Errorf("the error is %v", err)
	}
	for memory, in := range map[int64]engine.Dataset[string]{leastMemory: joined, 4 * leastMemory: found} {
		if got, err := local.CollectWith(t.Context(), in, local.Config{MemoryBytes: memory}); err != nil || len(got) != 30_000 {
			t.Errorf("%d records in %d bytes: %v", len(got), memory, err)
		}
	}
}

// TestIdleLookupsGiveWay reads ten tables in ten stages. The memory has room for one of them.
func TestIdleLookupsGiveWay(t *testing.T) {
	job := engine.NewJob("many")
	var heap []uint64
	measure := func(int64) error {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		heap = append(heap, stats.HeapAlloc)
		return nil
	}
	keys := engine.Range(job, 0, 1)
	for range 10 {
		table := engine.NewLookup(engine.KeyBy(longLines(job, 11_000), func(line string) string { return line[:16] }))
		found := finding(engine.Map(keys, func(int64) string { return strings.Repeat("0", 16) }), table)
		keys = engine.Repartition(pass(engine.Map(found, func(string) int64 { return 0 }), measure), 1)
	}
	if _, err := local.CollectWith(t.Context(), keys, local.Config{MemoryBytes: leastMemory}); err != nil {
		t.Fatal(err)
	}
	if len(heap) != 10 || heap[9] > heap[0]+20<<20 {
		t.Errorf("the heap grows with the tables: %v", heap)
	}
}

// TestUnreadLookups has operators that only wait for a lookup.
func TestUnreadLookups(t *testing.T) {
	accept := func(string) error { return nil }
	dir := t.TempDir()
	facts, others := filepath.Join(dir, "facts.txt"), filepath.Join(dir, "others.txt")
	write(t, facts, "a\nb\n")
	write(t, others, "x\n")
	t.Run("AllowRereading does not reach its sources", func(t *testing.T) {
		for run, stops := range []bool{false, true} {
			job := engine.NewJob("rereads")
			lines := textio.Read(job, facts)
			engine.NewLookup(engine.Count(lines))
			again := pass(textio.Read(job, others), accept)
			engine.AllowRereading(again)
			textio.WriteWith(engine.Union(lines, again), filepath.Join(dir, "out"), sink.Append())
			_, err := local.Run(t.Context(), job, local.Config{RunID: fmt.Sprint("run", run)})
			if fault.IsStop(err) != stops || !stops && err != nil {
				t.Errorf("run %d: %v", run, err)
			}
		}
	})
	t.Run("their input is stored once", func(t *testing.T) {
		lines := pass(textio.Read(engine.NewJob("stored"), facts), accept)
		engine.NewLookup(engine.Count(lines))
		_, done, err := local.CollectReport(t.Context(), pass(pass(pass(lines, accept), accept), accept), local.Config{})
		if err != nil || len(done.Stages) != 3 {
			t.Errorf("%d stages: %v", len(done.Stages), err)
		}
	})
	t.Run("files are read in a loop", func(t *testing.T) {
		job := engine.NewJob("files")
		last := engine.Repeat(residues(job, 1), 2, func(state engine.Dataset[residue]) engine.Dataset[residue] {
			engine.NewLookup(state)
			return engine.Union(state, fileio.Process(job, facts, func(_ *engine.Task, _ fileio.File, _ io.Reader, emit func(residue)) error {
				emit(residue{})
				return nil
			}))
		})
		if got, err := local.Collect(t.Context(), last); err != nil || len(got) != 3 {
			t.Errorf("got %v: %v", got, err)
		}
	})
}

// decodedName counts how often it is decoded.
type decodedName struct{ text string }

var decodedNames atomic.Int64

func (n decodedName) MarshalBinary() ([]byte, error) { return []byte(n.text), nil }

func (n *decodedName) UnmarshalBinary(text []byte) error {
	decodedNames.Add(1)
	n.text = string(text)
	return nil
}

// TestLookupIsBuiltOnce reads a table in many tasks of two stages, and in each round of a loop.
func TestLookupIsBuiltOnce(t *testing.T) {
	job := engine.NewJob("once")
	names := engine.NewLookup(engine.MapValues(residues(job, 10), func(n int64) decodedName { return decodedName{fmt.Sprint(n)} }))
	misses := func(t *engine.Task, n int64, emit func(int64)) error {
		if _, ok := names.Get(t, 99); !ok { // a value would be copied, which decodes it
			emit(n)
		}
		return nil
	}
	twice := func(in numbers) numbers {
		return engine.Process(engine.Repartition(engine.Process(engine.Repartition(in, 8), misses), 8), misses)
	}
	unused := func(_ *engine.Task, n int64, emit func(int64)) error { emit(n); return nil }
	numbersTo100 := engine.Range(job, 0, 100)
	for _, test := range []struct {
		in   numbers
		want int64
	}{{twice(numbersTo100), 10}, {engine.Repeat(numbersTo100, 3, twice), 10}, {engine.Process(numbersTo100, unused), 0}} {
		decodedNames.Store(0)
		got, err := local.CollectWith(t.Context(), test.in, local.Config{Parallelism: 4})
		if n := decodedNames.Load(); err != nil || len(got) != 100 || n != test.want {
			t.Errorf("%d records, and %d decoded values, want %d: %v", len(got), n, test.want, err)
		}
	}
}

// TestLookupOfEachRound has a reducer whose input is constant, and whose table is the state of a loop.
func TestLookupOfEachRound(t *testing.T) {
	job := engine.NewJob("rounds")
	constant := residues(job, 30)
	last := engine.Repeat(residues(job, 10), 4, func(state engine.Dataset[residue]) engine.Dataset[residue] {
		before := engine.NewLookup(state)
		return engine.ProcessGroups(constant, func(t *engine.Task, key int64, values iter.Seq[int64], emit func(residue)) error {
			sum, _ := before.Get(t, key)
			for v := range values {
				sum += v
			}
			emit(engine.Pair(key, sum))
			return nil
		})
	})
	got, err := local.CollectWith(t.Context(), last, local.Config{Partitions: 3})
	if err != nil || len(got) != 10 || slices.ContainsFunc(got, func(r residue) bool { return r.Value != r.Key+4*(3*r.Key+30) }) {
		t.Errorf("got %v: %v", got, err)
	}
}

// TestCheckpointFollowsLookup resumes a job after a reducer, with and without a change of its table's file.
func TestCheckpointFollowsLookup(t *testing.T) {
	for _, name := range []string{"old", "newer"} {
		dir := t.TempDir()
		var calls atomic.Int64
		run := func(late error) error {
			job := engine.NewJob("resumed")
			names := engine.NewLookup(engine.KeyBy(textio.Read(job, filepath.Join(dir, "names")), func(string) int64 { return 0 }))
			named := engine.ProcessGroups(residues(job, 1), func(t *engine.Task, key int64, _ iter.Seq[int64], emit func(string)) error {
				calls.Add(1)
				found, _ := names.Get(t, key)
				emit(found)
				return nil
			})
			textio.Write(pass(engine.Checkpoint(named, "named", ""), func(string) error { return late }), filepath.Join(dir, "out"))
			_, err := local.Run(t.Context(), job, local.Config{Resume: true})
			return err
		}
		write(t, filepath.Join(dir, "names"), "old\n")
		if err := run(errBug); !errors.Is(err, errBug) {
			t.Fatal(err)
		}
		wantCalls := int64(1)
		if name != "old" {
			write(t, filepath.Join(dir, "names"), name+"\n")
			wantCalls++
		}
		if err := run(nil); err != nil {
			t.Fatal(err)
		}
		if got := files(t, filepath.Join(dir, "out"))["part-00000.txt"]; got != name+"\n" || calls.Load() != wantCalls {
			t.Errorf("got %q after %d calls, want %q after %d", got, calls.Load(), name, wantCalls)
		}
	}
}
