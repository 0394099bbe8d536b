package exec

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/batch"
)

// collecting is a port that keeps rows as the next stage would get them.
type collecting[T any] struct {
	codec *batch.Codec[T]
	rows  []T
	parts []uint32

	largest int64 // bytes of a batch
}

func (c *collecting[T]) Write(rec arrow.Record, parts []uint32) error {
	d := c.codec.NewDecoder()
	if err := d.Reset(rec); err != nil {
		return err
	}
	c.largest = max(c.largest, batch.SizeOf(rec))
	rows := make([]T, d.Len())
	d.Read(rows, 0)
	c.rows, c.parts = append(c.rows, rows...), append(c.parts, parts...)
	return nil
}

// combineAll runs records through a combiner and returns what it writes.
func combineAll[K, A any](t *Task, fold Fold, records []batch.KV[K, string]) (*collecting[batch.KV[string, A]], error) {
	codec := normalisedCodec[K, A]()
	port := &collecting[batch.KV[string, A]]{codec: codec}
	s := Combine(t, port, 7, KeyedFor[K, string, A](fold))
	for _, kv := range records {
		Send(s, kv)
	}
	return port, s.Finish()
}

// TestCombineUnderAnyShare folds what a combiner writes, in the same order. The result must be the same whether the combiner
// holds all keys, empties its table in between, or lets records bypass it.
func TestCombineUnderAnyShare(t *testing.T) {
	bypassed, flushed, reduced := 0, 0, 0
	covered := func() bool { return bypassed > 0 && flushed > 0 && reduced > 0 }
	checkFraction(t, 6, covered, func(rt *rapid.T) {
		d := draw(rt, 0)
		d.distinct *= rapid.SampledFrom([]int{1, 1000}).Draw(rt, "times distinct")
		share := rapid.SampledFrom([]int64{40 << 10, 200 << 10, 1 << 20, 1 << 40}).Draw(rt, "share")
		records := pairsOf(d.rng, texts, d.records, d.distinct)
		if share < 200<<10 { // a share with room for only a table cannot hold long keys
			for i := range records {
				records[i].Key = fmt.Sprint(len(records[i].Key), records[i].Key[max(len(records[i].Key)-7, 0):])
			}
		}
		err := attemptOf(t, &MemorySpill{}, share, new(int), func(task *Task) error {
			port, err := combineAll[string, string](task, concat, records)
			if err != nil {
				return err
			}
			keyer := keyerOf[string]()
			got := map[string]string{}
			for i, kv := range port.rows {
				got[kv.Key] += kv.Value
				if want := batch.Partition(batch.HashBytes(keyer.Append(nil, &kv.Key)), 7); port.parts[i] != want {
					rt.Fatalf("key %q is in partition %d, want %d", kv.Key, port.parts[i], want)
				}
			}
			want := grouped(keyer, records)
			for _, g := range want {
				if got[g.Key] != ","+strings.Join(g.Value, ",") {
					rt.Fatalf("key %q has %q, want %q", g.Key, got[g.Key], g.Value)
				}
			}
			if len(got) != len(want) {
				rt.Fatalf("%d keys, want %d", len(got), len(want))
			}
			switch n := len(port.rows); {
			case n == d.records && n > len(want):
				bypassed++
			case n > len(want):
				flushed++
			case n < d.records:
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
	OnCoroutine(t, func(task *Task) error {
		port, err := combineAll[int64, sizes](task, longest, records)
		if n := len(port.rows); n < 100_000 || n > 100_000+8*2*trialKeys {
			t.Errorf("%d rows were written", n)
		}
		return err
	})
}

// TestCombinersShare has two combiners in one task. The larger one must be emptied when the other one needs memory.
func TestCombinersShare(t *testing.T) {
	codec := normalisedCodec[int64, sizes]()
	port := [2]*collecting[batch.KV[string, sizes]]{{codec: codec}, {codec: codec}}
	err := attemptOf(t, &MemorySpill{}, 860<<10, new(int), func(task *Task) error {
		var streams [2]Stream
		for i := range streams {
			streams[i] = Combine(task, port[i], 7, KeyedFor[int64, string, sizes](longest))
		}
		// The first one has many keys, each twice in a row. It has taken all memory when the second one begins.
		for n := range int64(400_000) {
			Send(streams[0], batch.KV[int64, string]{Key: n / 2})
			if n > 50_000 {
				Send(streams[1], batch.KV[int64, string]{Key: n % 5000})
			}
		}
		return errors.Join(streams[0].Finish(), streams[1].Finish())
	})
	if n := len(port[1].rows); err != nil || n > 20_000 {
		t.Errorf("%d rows of 5000 keys: %v", n, err)
	}
}

// TestEmptiedForOthers empties a combiner because another operator reads a side input. Later failures of that operator must not be
// blamed on the combiner.
func TestEmptiedForOthers(t *testing.T) {
	port := &collecting[batch.KV[string, int64]]{codec: normalisedCodec[int64, int64]()}
	side := codecOf[word](t)
	err := attemptOf(t, &MemorySpill{}, 1400<<10, new(int), func(task *Task) error {
		x := KeyedFor[int64, None, int64](CountFold)
		x.Node = 7
		counts := Combine(task, port, 3, x)
		for i := range int64(100_000) {
			Send(counts, i%20_000)
		}
		task.SideInput = func(_, _, _ int) (Source, error) {
			return &recordsSource[word]{memory.NewGoAllocator(), side, make([]word, 20_000), 1000}, nil
		}
		task.Enter(3)
		task.row = 5
		readSideInput(task, 0, side)
		defer task.Share.Give(task.sideBytes)
		if len(port.rows) == 0 || task.op != 3 || task.row != 5 {
			t.Errorf("%d rows of the combiner were written; the current node is %d at record %d, want 3 at 5", len(port.rows), task.op, task.row)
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
	records := make([]batch.KV[int64, string], trialKeys+2*vectorRows)
	for i := range records {
		if records[i].Key = int64(i); i >= trialKeys {
			records[i].Value = "x"
		}
	}
	sketch := Fold{Add: Each(func(acc *string, v string, _ bool) { *acc = strings.Repeat(v, accBytes) })}
	OnCoroutine(t, func(task *Task) error {
		port, err := combineAll[int64, string](task, sketch, records)
		if len(port.rows) != len(records) || port.largest > 2*batchBytes {
			t.Errorf("%d rows of %d were written, and the largest batch has %d bytes", len(port.rows), len(records), port.largest)
		}
		return err
	})
}
