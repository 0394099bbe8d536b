package aggregate

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/engine/internal/operator/sorting"
	"fletch/internal/base/data/batch"
)

// combineAll runs records through a combiner and returns what it writes.
func combineAll[K, A any](t *exec.Task, fold Fold, records []batch.KV[K, string]) (*optest.Collecting[batch.KV[string, A]], error) {
	codec := optest.NormalisedCodec[K, A]()
	port := &optest.Collecting[batch.KV[string, A]]{Codec: codec}
	s := Combine(t, port, 7, KeyedFor[K, string, A](fold))
	for _, kv := range records {
		optest.Send(s, kv)
	}
	return port, s.Finish()
}

// TestCombineUnderAnyShare folds what a combiner writes, in the same order. The result must be the same whether the combiner
// holds all keys, empties its table in between, or lets records bypass it.
func TestCombineUnderAnyShare(t *testing.T) {
	bypassed, flushed, reduced := 0, 0, 0
	covered := func() bool { return bypassed > 0 && flushed > 0 && reduced > 0 }
	optest.CheckFraction(t, 6, covered, func(rt *rapid.T) {
		d := optest.Draw(rt, 0)
		d.Distinct *= rapid.SampledFrom([]int{1, 1000}).Draw(rt, "times distinct")
		share := rapid.SampledFrom([]int64{40 << 10, 200 << 10, 1 << 20, 1 << 40}).Draw(rt, "share")
		records := optest.PairsOf(d.Rand, optest.Texts, d.Records, d.Distinct)
		if share < 200<<10 { // a share with room for only a table cannot hold long keys
			for i := range records {
				records[i].Key = fmt.Sprint(len(records[i].Key), records[i].Key[max(len(records[i].Key)-7, 0):])
			}
		}
		err := optest.AttemptOf(t, &optest.MemorySpill{}, share, new(int), func(task *exec.Task) error {
			port, err := combineAll[string, string](task, concat, records)
			if err != nil {
				return err
			}
			keyer := optest.KeyerOf[string]()
			got := map[string]string{}
			for i, kv := range port.Rows {
				got[kv.Key] += kv.Value
				if want := batch.Partition(batch.HashBytes(keyer.Append(nil, &kv.Key)), 7); port.Parts[i] != want {
					rt.Fatalf("key %q is in partition %d, want %d", kv.Key, port.Parts[i], want)
				}
			}
			want := optest.Grouped(keyer, records)
			for _, g := range want {
				if got[g.Key] != ","+strings.Join(g.Value, ",") {
					rt.Fatalf("key %q has %q, want %q", g.Key, got[g.Key], g.Value)
				}
			}
			if len(got) != len(want) {
				rt.Fatalf("%d keys, want %d", len(got), len(want))
			}
			switch n := len(port.Rows); {
			case n == d.Records && n > len(want):
				bypassed++
			case n > len(want):
				flushed++
			case n < d.Records:
				reduced++
			}
			return nil
		})
		if err != nil {
			rt.Fatal(err)
		}
	})
	if bypassed == 0 || flushed == 0 || reduced == 0 {
		t.Errorf("%d times all records bypassed the table, %d times some were folded, %d times all", bypassed, flushed, reduced)
	}
}

// TestBypassEnds has keys that do not repeat, and then one that does. The combiner must notice that a table helps again.
func TestBypassEnds(t *testing.T) {
	var records []batch.KV[int64, string]
	for i := range int64(100_000) {
		records = append(records, batch.KV[int64, string]{Key: i})
	}
	for range 20 * trialKeys {
		records = append(records, batch.KV[int64, string]{Key: -1})
	}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		port, err := combineAll[int64, sizes](task, longest, records)
		if n := len(port.Rows); n < 100_000 || n > 100_000+8*2*trialKeys {
			t.Errorf("%d rows were written", n)
		}
		return err
	})
}

// TestCombinersShare has two combiners in one task. The larger one must be emptied when the other one needs memory.
func TestCombinersShare(t *testing.T) {
	codec := optest.NormalisedCodec[int64, sizes]()
	port := [2]*optest.Collecting[batch.KV[string, sizes]]{{Codec: codec}, {Codec: codec}}
	err := optest.AttemptOf(t, &optest.MemorySpill{}, 860<<10, new(int), func(task *exec.Task) error {
		var streams [2]exec.Stream
		for i := range streams {
			streams[i] = Combine(task, port[i], 7, KeyedFor[int64, string, sizes](longest))
		}
		// The first one has many keys, each twice in a row. It has taken all memory when the second one begins.
		for n := range int64(400_000) {
			optest.Send(streams[0], batch.KV[int64, string]{Key: n / 2})
			if n > 50_000 {
				optest.Send(streams[1], batch.KV[int64, string]{Key: n % 5000})
			}
		}
		return errors.Join(streams[0].Finish(), streams[1].Finish())
	})
	if n := len(port[1].Rows); err != nil || n > 20_000 {
		t.Errorf("%d rows of 5000 keys: %v", n, err)
	}
}

// TestEmptiedForOthers empties a combiner because another operator reads a side input. Later failures of that operator must not be
// blamed on the combiner.
func TestEmptiedForOthers(t *testing.T) {
	port := &optest.Collecting[batch.KV[string, int64]]{Codec: optest.NormalisedCodec[int64, int64]()}
	type word struct {
		Text string
		Seq  int64
	}
	side := optest.CodecOf[word]()
	err := optest.AttemptOf(t, &optest.MemorySpill{}, 1400<<10, new(int), func(task *exec.Task) error {
		x := KeyedFor[int64, None, int64](CountFold)
		x.Node = 7
		counts := Combine(task, port, 3, x)
		for i := range int64(100_000) {
			optest.Send(counts, i%20_000)
		}
		task.SideInput = func(_, _, _ int) (exec.Source, error) {
			return optest.NewSource(memory.NewGoAllocator(), side, make([]word, 20_000), 1000), nil
		}
		task.Enter(3)
		task.SetRow(5)
		optest.ReadSideInput(task, 0, side)
		defer task.Share.Give(task.SideBytes())
		if node, row := task.Node(), task.EnterMany(3); len(port.Rows) == 0 || node != 3 || row != 5 {
			t.Errorf("%d rows of the combiner were written; the current node is %d at record %d, want 3 at 5", len(port.Rows), node, row)
		}
		return counts.Finish()
	})
	if err != nil {
		t.Error(err)
	}
}

// TestBypassWithLargeAccumulators has small values that become large accumulators, as those of a sketch do.
func TestBypassWithLargeAccumulators(t *testing.T) {
	const accBytes = 40 << 10
	records := make([]batch.KV[int64, string], trialKeys+2*exec.VectorRows)
	for i := range records {
		if records[i].Key = int64(i); i >= trialKeys {
			records[i].Value = "x"
		}
	}
	sketch := Fold{Add: Each(func(acc *string, v string, _ bool) { *acc = strings.Repeat(v, accBytes) })}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		port, err := combineAll[int64, string](task, sketch, records)
		if len(port.Rows) != len(records) || port.Largest > 2*exec.BatchBytes {
			t.Errorf("%d rows of %d were written, and the largest batch has %d bytes", len(port.Rows), len(records), port.Largest)
		}
		return err
	})
}

// TestAnotherOperatorHoldsAll has operators that need memory while another operator of the task holds the whole share: until the
// end, or until it is asked to release it, as a combiner is. The task must not fail because of records that are too large.
func TestAnotherOperatorHoldsAll(t *testing.T) {
	for _, whole := range []bool{true, false} {
		t.Run(fmt.Sprintf("to the end=%v", whole), func(t *testing.T) { anotherHoldsAll(t, whole) })
	}
}

func anotherHoldsAll(t *testing.T, whole bool) {
	const keys, wanted = 20_000, 5000
	text := func(i int) string { return fmt.Sprintf("%0200d", i*7919%keys) }
	port, top := &optest.Collecting[batch.KV[string, int64]]{Codec: optest.NormalisedCodec[string, int64]()}, &optest.Collecting[string]{Codec: optest.CodecOf[string]()}
	spill := &optest.MemorySpill{}
	err := optest.AttemptOf(t, spill, 4<<20, new(int), func(task *exec.Task) error {
		counts := Combine(task, port, 7, KeyedFor[string, None, int64](CountFold))
		key := optest.SortKey(func(dst []byte, s *string) []byte { return append(append(dst, *s...), 0, 1) })
		tops := sorting.WriteTop(task, 0, top, optest.TypeOf(top.Codec), &exec.Top{N: wanted, Keys: []exec.SortKey{key}})
		held := int64(0)
		hold := func() {
			for n := int64(4 << 20); n > 0; n /= 2 {
				if task.Share.Take(n) {
					held += n
				}
			}
		}
		if whole {
			hold()
		}
		for i := range keys {
			for range 2 { // otherwise they would bypass the combiner's table
				optest.Send(counts, text(i))
			}
		}
		hold() // what the combiner has released
		for i := range keys {
			optest.Send(tops, text(i))
		}
		task.Share.Give(held)
		return errors.Join(counts.Finish(), tops.Finish())
	})
	if err != nil || spill.Runs == 0 || len(port.Rows) < keys || len(top.Rows) != wanted {
		t.Errorf("%d counts, want %d; %d at the top, want %d; %d runs; %v", len(port.Rows), keys, len(top.Rows), wanted, spill.Runs, err)
	}
	for i, s := range top.Rows {
		if want := fmt.Sprintf("%0200d", i); s != want {
			t.Fatalf("%q is at the top, want %q", s, want)
		}
	}
}
