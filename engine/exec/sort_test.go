package exec

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/batch"
	"fletch/fault"
	"fletch/fault/faulttest"
)

// recordsSource yields records in batches of step rows.
type recordsSource[T any] struct {
	memory memory.Allocator
	codec  *batch.Codec[T]
	rows   []T
	step   int
}

func (s *recordsSource[T]) Next() (arrow.Record, error) {
	if len(s.rows) == 0 {
		return nil, io.EOF
	}
	b := s.codec.NewBuilder(s.memory)
	n := min(s.step, len(s.rows))
	if err := b.Append(s.rows[:n]); err != nil {
		return nil, err
	}
	s.rows = s.rows[n:]
	return b.Record(), nil
}

func (s *recordsSource[T]) Position(row int) string { return fmt.Sprint("row ", row) }
func (s *recordsSource[T]) Close() error            { return nil }

type word struct {
	Text string
	Seq  int64
}

var wordOrder = sortKey(func(dst []byte, w *word) []byte { return append(append(dst, w.Text...), 0, 1) })

// words makes words of two letters, so that many are equal or have the same beginning.
func words(r *rand.Rand, n, longest int) []word {
	out := make([]word, n)
	for i := range out {
		var b strings.Builder
		for range r.IntN(longest + 1) {
			b.WriteByte(byte('a' + r.IntN(2)))
		}
		out[i] = word{b.String(), int64(i)}
	}
	return out
}

// TestSort compares with a stable sort in memory, with shares for a few batches and for all.
func TestSort(t *testing.T) {
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	spilled := 0
	checkFraction(t, 5, func() bool { return spilled > 0 }, func(rt *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		n := rapid.OneOf(rapid.Just(20_000), rapid.IntRange(0, 20_000)).Draw(rt, "n") // IntRange mostly draws numbers that fit into memory
		in := words(r, n, rapid.SampledFrom([]int{0, 3, 8, 30, 90}).Draw(rt, "longest"))
		step := rapid.IntRange(1, 700).Draw(rt, "step")
		share := rapid.SampledFrom([]int64{600 << 10, 1 << 20, 1 << 30}).Draw(rt, "share")
		stop := rapid.SampledFrom([]int{1 << 30, 17}).Draw(rt, "stop")
		var got []word
		mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
		spill := &MemorySpill{}
		err := runOnCoroutine(t, &Task{Spill: spill, Memory: mem}, share, func(task *Task) error {
			return Sort(task, 0, &recordsSource[word]{mem, codec, in, step}, typeOf(codec), wordOrder, Consuming(func(w word) bool {
				got = append(got, word{strings.Clone(w.Text), w.Seq})
				return len(got) < stop
			}))
		})
		if err != nil {
			rt.Fatal(err)
		}
		want := slices.Clone(in)
		slices.SortStableFunc(want, func(a, b word) int { return cmp.Compare(a.Text, b.Text) })
		if want = want[:min(len(want), stop)]; !slices.Equal(got, want) {
			rt.Fatalf("%d records of %d, or their order differs", len(got), len(want))
		}
		spilled += spill.Runs
		spill.Close()
		mem.AssertSize(t, 0)
	})
	if spilled == 0 {
		t.Error("nothing was ever spilled")
	}
}

// TestSortLongKeys has keys whose tails are left out until they tie. The garbage collector runs while only the sorter holds the records.
func TestSortLongKeys(t *testing.T) {
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	in := words(rand.New(rand.NewPCG(1, 2)), 2*pieceRows, 90)
	var got []word
	mem := memory.NewGoAllocator()
	err = runOnCoroutine(t, &Task{Memory: mem}, 1<<30, func(task *Task) error {
		return Sort(task, 0, &recordsSource[word]{mem, codec, in, 500}, typeOf(codec), wordOrder, Consuming(func(w word) bool {
			if got = append(got, word{strings.Clone(w.Text), w.Seq}); len(got) == 1 {
				runtime.GC()
			}
			return true
		}))
	})
	slices.SortStableFunc(in, func(a, b word) int { return cmp.Compare(a.Text, b.Text) })
	if err != nil || !slices.Equal(got, in) {
		t.Errorf("%d records of %d, or their order differs; %v", len(got), len(in), err)
	}
}

// TestSortFails makes calls of the spill fail, one at a time. No failure may be taken for the end of the records.
func TestSortFails(t *testing.T) {
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	in := words(rand.New(rand.NewPCG(1, 1)), 20_000, 30)
	for at, spill := range failingSpills(t) {
		rows := 0
		err := runOnCoroutine(t, &Task{Spill: spill}, 600<<10, func(task *Task) error {
			return Sort(task, 0, &recordsSource[word]{memory.NewGoAllocator(), codec, in, 500}, typeOf(codec), wordOrder, Consuming(func(word) bool { rows++; return true }))
		})
		if spill.Calls < at { // no call has failed
			if spill.Calls < 9 || err != nil || rows != len(in) {
				t.Fatalf("without a failure: %d calls, %d rows, error %v", spill.Calls, rows, err)
			}
			continue
		}
		if !errors.Is(err, ErrInjected) {
			t.Errorf("call %d failed: error %v after %d rows", at, err, rows)
		}
		spill.Close()
	}
}

// TestSortTooLarge has a batch that no share can hold. That must be an error.
func TestSortTooLarge(t *testing.T) {
	codec, err := batch.CodecOf[word]()
	if err != nil {
		t.Fatal(err)
	}
	in := []word{{string(bytes.Repeat([]byte("x"), 1<<20)), 0}}
	err = runOnCoroutine(t, &Task{}, 1<<20, func(task *Task) error {
		return Sort(task, 0, &recordsSource[word]{memory.NewGoAllocator(), codec, in, 1}, typeOf(codec), wordOrder, Consuming(func(word) bool { return true }))
	})
	faulttest.Want(t, err, fault.User, "MiB are needed at once", "--memory")
}

// BenchmarkSort sorts lines of 100 bytes that fit into memory, and writes them to a sink.
func BenchmarkSort(b *testing.B) {
	codec, err := batch.CodecOf[string]()
	if err != nil {
		b.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 2))
	lines := make([]string, 170_000) // 17 MB, as in a partition of a large sort
	for i := range lines {
		lines[i] = fmt.Sprintf("%010d%088d", random.IntN(1e10), i)
	}
	src := &recordsSource[string]{memory: memory.DefaultAllocator, codec: codec, rows: lines, step: 640}
	var recs []arrow.Record
	for {
		rec, err := src.Next()
		if err != nil {
			break
		}
		recs = append(recs, rec)
	}
	key := func(dst []byte, line *string) []byte { return append(append(dst, (*line)[:10]...), 0, 1) }
	OnCoroutine(b, func(t *Task) error {
		for b.Loop() {
			sink := Sink(t, 0, portFunc(func(arrow.Record, []uint32) error { return nil }), typeOf(codec))
			if err := Sort(t, 0, &heldSource{recs: recs}, typeOf(codec), sortKey(key), sink); err != nil {
				return err
			}
			if err := sink.Finish(); err != nil {
				return err
			}
		}
		b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(lines)), "ns/row")
		return nil
	})
}

// heldSource yields batches that stay valid.
type heldSource struct{ recs []arrow.Record }

func (s *heldSource) Next() (arrow.Record, error) {
	if len(s.recs) == 0 {
		return nil, io.EOF
	}
	rec := s.recs[0]
	rec.Retain()
	s.recs = s.recs[1:]
	return rec, nil
}

func (s *heldSource) Position(row int) string { return fmt.Sprint("row ", row) }
func (s *heldSource) Close() error            { return nil }
