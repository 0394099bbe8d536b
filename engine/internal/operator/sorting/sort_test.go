package sorting

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/optest"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
)

type word struct {
	Text string
	Seq  int64
}

var wordOrder = optest.SortKey(func(dst []byte, w *word) []byte { return append(append(dst, w.Text...), 0, 1) })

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
	optest.CheckFraction(t, 5, func() bool { return spilled > 0 }, func(rt *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
		n := rapid.OneOf(rapid.Just(20_000), rapid.IntRange(0, 20_000)).Draw(rt, "n") // IntRange mostly draws numbers that fit into memory
		in := words(r, n, rapid.SampledFrom([]int{0, 3, 8, 30, 90}).Draw(rt, "longest"))
		batchRows := rapid.IntRange(1, 700).Draw(rt, "batchRows")
		share := rapid.SampledFrom([]int64{600 << 10, 1 << 20, 1 << 30}).Draw(rt, "share")
		stop := rapid.SampledFrom([]int{1 << 30, 17}).Draw(rt, "stop")
		var got []word
		mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
		spill := &optest.MemorySpill{}
		err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill, Memory: mem}, share, func(task *exec.Task) error {
			return sortByKey(task, 0, optest.NewSource(mem, codec, in, batchRows), optest.TypeOf(codec), wordOrder, optest.Consuming(func(w word) bool {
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
	in := words(rand.New(rand.NewPCG(1, 2)), 2*chunkRows, 90)
	var got []word
	mem := memory.NewGoAllocator()
	err = optest.RunOnCoroutine(t, &exec.Task{Memory: mem}, 1<<30, func(task *exec.Task) error {
		return sortByKey(task, 0, optest.NewSource(mem, codec, in, 500), optest.TypeOf(codec), wordOrder, optest.Consuming(func(w word) bool {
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
	for at, spill := range optest.FailingSpills(t) {
		rows := 0
		err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill}, 600<<10, func(task *exec.Task) error {
			return sortByKey(task, 0, optest.NewSource(memory.NewGoAllocator(), codec, in, 500), optest.TypeOf(codec), wordOrder, optest.Consuming(func(word) bool { rows++; return true }))
		})
		if spill.Calls < at { // no call has failed
			if spill.Calls < 9 || err != nil || rows != len(in) {
				t.Fatalf("without a failure: %d calls, %d rows, error %v", spill.Calls, rows, err)
			}
			continue
		}
		if !errors.Is(err, optest.ErrInjected) {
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
	err = optest.RunOnCoroutine(t, &exec.Task{}, 1<<20, func(task *exec.Task) error {
		return sortByKey(task, 0, optest.NewSource(memory.NewGoAllocator(), codec, in, 1), optest.TypeOf(codec), wordOrder, optest.Consuming(func(word) bool { return true }))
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
	src := optest.NewSource(memory.DefaultAllocator, codec, lines, 640)
	var recs []arrow.Record
	for {
		rec, err := src.Next()
		if err != nil {
			break
		}
		recs = append(recs, rec)
	}
	key := func(dst []byte, line *string) []byte { return append(append(dst, (*line)[:10]...), 0, 1) }
	optest.OnCoroutine(b, func(t *exec.Task) error {
		for b.Loop() {
			sink := exec.Sink(t, 0, optest.PortFunc(func(arrow.Record, []uint32) error { return nil }), optest.TypeOf(codec))
			if err := sortByKey(t, 0, optest.Replay(recs), optest.TypeOf(codec), optest.SortKey(key), sink); err != nil {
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

func TestSpilledBatchesAreFreed(t *testing.T) {
	typ := optest.TypeFor[optest.TextPair]()
	optest.OnCoroutine(t, func(task *exec.Task) error {
		src := optest.Shrinking()
		key := optest.SortKey(func(dst []byte, rec *optest.TextPair) []byte { return append(dst, rec.Key...) })
		s := newSorter(task, 0, typ, held.Order{Key: key})
		defer s.release()
		err := errors.Join(s.collect(src), s.spillAll())
		if src.Count(); src.Most > 1 {
			t.Errorf("a sorter keeps %d batches after it has spilled them", src.Most)
		}
		return err
	})
}

// TestLargeCopiesEndVector sorts records with slices, which are copied when they are decoded.
func TestLargeCopiesEndVector(t *testing.T) {
	type blob = batch.KV[int64, []byte]
	codec, in := optest.CodecOf[blob](), slices.Repeat([]blob{{Value: make([]byte, exec.BatchBytes/4)}}, 20)
	optest.OnCoroutine(t, func(task *exec.Task) error {
		rows, most := 0, 0
		err := sortByKey(task, 0, optest.NewSource(memory.NewGoAllocator(), codec, in, 2), optest.TypeOf(codec), func(dst []byte, _ unsafe.Pointer) []byte { return dst },
			exec.Stream{Consume: func(v exec.Vector) bool {
				rows, most = rows+len(v.Rows), max(most, len(v.Rows))
				return true
			}})
		if rows != len(in) || most > 4 {
			t.Errorf("%d records, up to %d at a time", rows, most)
		}
		return err
	})
}

func TestFewRunsWhenOthersKeepAll(t *testing.T) {
	optest.CheckFewRuns(t, func(task *exec.Task, records []batch.KV[int64, string], d optest.Drawn) error {
		codec, keyer := optest.CodecOf[batch.KV[int64, string]](), optest.KeyerOf[int64]()
		key := func(dst []byte, kv *batch.KV[int64, string]) []byte { return keyer.Append(dst, &kv.Key) }
		src := optest.NewSource(optest.Arriving(task), codec, records, d.BatchRows)
		return sortByKey(task, 0, src, optest.TypeOf(codec), optest.SortKey(key), optest.Consuming(func(batch.KV[int64, string]) bool { return true }))
	})
}

func TestWork(t *testing.T) {
	optest.CheckWork(t, map[string]optest.WorkOperator{"sort": sortWork(1), "top": sortWork(5)})
}

// sortWork sorts all rows, or finds the first of every so many.
func sortWork(every int) optest.WorkOperator {
	return func(t *exec.Task, rows []optest.WorkRow, w *optest.Work) (in, out int, err error) {
		key := optest.SortKey(func(dst []byte, r *optest.WorkRow) []byte { w.Keys++; return append(dst, r.Key...) })
		count := optest.Consuming(func(optest.WorkRow) bool { out += every; return true })
		if every == 1 {
			err = sortByKey(t, 0, optest.WorkSource(t, rows), optest.TypeOf(optest.NormalisedCodec[string, int64]()), key, count)
		} else {
			err = PullTop(t, 0, optest.WorkSource(t, rows), optest.TypeOf(optest.NormalisedCodec[string, int64]()), topOf(len(rows)/every, key), count)
		}
		return len(rows), out, err
	}
}

func sortByKey(t *exec.Task, node int, src exec.Source, typ *exec.Type, key exec.SortKey, to exec.Stream) error {
	return Sort(t, node, src, typ, held.Order{Key: key}, to)
}
