package exec

import (
	"iter"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/batch"
	"fletch/engine/budget"
)

// withAnother runs f as one of two attempts that share 32 MiB. The other attempt begins when f calls join, and holds nothing.
func withAnother(t *testing.T, spill *MemorySpill, f func(task *Task, join func()) error) {
	t.Helper()
	defer spill.Close()
	pool := budget.NewPool(32<<20, 2, 2)
	err := runInPool(t, &Task{Spill: spill}, pool, func(task *Task) error {
		var other *budget.Share
		defer func() { other.Close() }()
		return f(task, func() {
			var err error
			if other, err = pool.Join(task.Coroutine); err != nil {
				t.Error(err)
			}
		})
	})
	if err != nil {
		t.Error(err)
	}
}

// TestFewRunsWhenOthersKeepAll has operators in a task that keeps the share's guaranteed minimum until its end. Spilling cannot
// bring the share below that, so operators must not spill many small runs.
func TestFewRunsWhenOthersKeepAll(t *testing.T) {
	records := pairsOf(rand.New(rand.NewPCG(1, 1)), numbers, 100_000, 100_000)
	d := drawn{step: 1000, ordered: true}
	for name, run := range map[string]func(*Task) error{
		"Group": func(t *Task) error {
			_, err := groupAll(t, records, d)
			return err
		},
		"Sort": func(t *Task) error {
			codec := codecOf[batch.KV[int64, string]](nil)
			src := &recordsSource[batch.KV[int64, string]]{arriving(t), codec, records, 1000}
			keyer := keyerOf[int64]()
			key := func(dst []byte, kv *batch.KV[int64, string]) []byte { return keyer.Append(dst, &kv.Key) }
			return Sort(t, 0, src, typeOf(codec), sortKey(key), Consuming(func(batch.KV[int64, string]) bool { return true }))
		},
		"Aggregate": func(t *Task) error {
			in := make([]batch.KV[int64, sizes], len(records))
			for i := range in {
				in[i].Key = records[i].Key
			}
			_, err := aggregateAll(t, longest, in, d, 1<<40)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			spill := &MemorySpill{}
			withAnother(t, spill, func(task *Task, join func()) error {
				join()
				if err := task.takeForSideInput(16<<20 - 4096); err != nil {
					return err
				}
				defer task.Share.Give(task.sideBytes)
				return run(task)
			})
			if spill.Runs == 0 || spill.Runs > 25 {
				t.Errorf("about 10 MiB make %d runs", spill.Runs)
			}
		})
	}
}

// onFirst is a source that calls a function before its first batch.
type onFirst struct {
	Source
	call func()
}

func (s *onFirst) Next() (arrow.Record, error) {
	if s.call != nil {
		s.call()
		s.call = nil
	}
	return s.Source.Next()
}

// TestCoGroupSpillsTheLargerInput has a left input that holds all memory when another attempt begins. The right input then gets no
// memory before the left one is spilled, so CoGroup must spill the left one.
func TestCoGroupSpillsTheLargerInput(t *testing.T) {
	left, right := make([]batch.KV[int64, string], 50_000), make([]batch.KV[int64, string], 50_000)
	for i := range left {
		left[i] = batch.KV[int64, string]{Key: int64(i), Value: strings.Repeat("l", 300)}
		right[i].Key = int64(i)
	}
	codec, spill := codecOf[batch.KV[int64, string]](t), &MemorySpill{}
	withAnother(t, spill, func(task *Task, join func()) error {
		before, pairs := -1, 0
		err := CoGroupOf(task, codec, true, func(_ int64, vs, ws iter.Seq[string]) { pairs += len(take(9, vs)) * len(take(9, ws)) },
			&recordsSource[batch.KV[int64, string]]{arriving(task), codec, left, 1000},
			&onFirst{&recordsSource[batch.KV[int64, string]]{arriving(task), codec, right, 1000}, func() {
				join()
				before = spill.Runs
			}})
		if before != 0 || spill.Runs != 1 || pairs != len(left) {
			t.Errorf("%d runs, %d of them before the other attempt began; %d keys of %d in both inputs", spill.Runs, before, pairs, len(left))
		}
		return err
	})
}
