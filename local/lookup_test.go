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
	"time"

	"fletch/engine"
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
