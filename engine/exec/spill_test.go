package exec

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"fletch/engine/batch"
	"fletch/fault"
	"fletch/fault/faulttest"
)

// operator runs an operator on records that do not fit into its share, and returns the number of keys.
type operator struct {
	share int64
	run   func(*Task) (keys int, err error)
}

func operators() map[string]operator {
	d := drawn{step: 900, ordered: true}
	records := pairsOf(rand.New(rand.NewPCG(1, 2)), texts, 30_000, 20_000)
	one := func(ordered bool) func(*Task) (int, error) {
		return func(t *Task) (int, error) {
			d := d
			d.ordered = ordered
			in := make([]batch.KV[string, sizes], len(records))
			for i, kv := range records {
				in[i].Key = kv.Key
			}
			out, err := aggregateAll(t, longest, in, d, 1<<40)
			return len(out), err
		}
	}
	return map[string]operator{
		"Aggregate": {900 << 10, one(true)}, "Aggregate unordered": {900 << 10, one(false)},
		"Group": {1 << 20, func(t *Task) (int, error) {
			out, err := groupAll(t, records, d)
			return len(out), err
		}},
		"CoGroup": {1200 << 10, func(t *Task) (int, error) {
			out, err := coGroupAll(t, records[:15_000], records[15_000:], d)
			return len(out), err
		}},
	}
}

// TestSpillFailures makes calls of the spill fail, one at a time. No failure may be taken for the end of the records.
func TestSpillFailures(t *testing.T) {
	for name, op := range operators() {
		t.Run(name, func(t *testing.T) {
			for at, spill := range failingSpills(t) {
				keys := 0
				err := attemptOf(t, spill, op.share, new(int), func(task *Task) (err error) {
					keys, err = op.run(task)
					return err
				})
				if spill.Calls < at {
					if err != nil || keys < 15_000 || spill.Calls < 19 {
						t.Fatalf("without a failure: %d calls, %d keys, error %v", spill.Calls, keys, err)
					}
					continue
				}
				if !errors.Is(err, ErrInjected) {
					t.Errorf("call %d failed: error %v after %d keys", at, err, keys)
				}
			}
		})
	}
}

// TestShortRuns has runs that end too early without an error.
func TestShortRuns(t *testing.T) {
	for name, op := range operators() {
		err := attemptOf(t, &MemorySpill{Short: true}, op.share, new(int), func(task *Task) error {
			_, err := op.run(task)
			return err
		})
		if err == nil || !strings.Contains(err.Error(), "rows early") {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

// TestCancelWhileSpilling cancels attempts at many moments. Each of them must release what it holds.
func TestCancelWhileSpilling(t *testing.T) {
	collectRarely(t)
	cause := errors.New("cancelled")
	for name, op := range operators() {
		t.Run(name, func(t *testing.T) {
			for calls := 1; ; calls += 11 {
				spill, keys := &MemorySpill{}, 0
				err := attemptOf(t, spill, op.share, new(int), func(task *Task) (err error) {
					spill.OnCall = func(n int) {
						if n == calls {
							ctx, cancel := context.WithCancel(task.Context)
							cancel()
							task.Context = ctx
							task.Coroutine.Cancel(cause)
						}
					}
					keys, err = op.run(task)
					return err
				})
				if spill.Calls < calls {
					return
				}
				if complete := err == nil && keys > 15_000; !complete && !errors.Is(err, cause) {
					t.Errorf("cancelled at call %d: error %v", calls, err)
				}
			}
		})
	}
}

// TestKeysLargerThanTheShare has a key that no task can hold. That must be an error, without a wait.
func TestKeysLargerThanTheShare(t *testing.T) {
	records := pairsOf(rand.New(rand.NewPCG(1, 2)), texts, 9000, 9000)
	records = append(records, batch.KV[string, string]{Key: strings.Repeat("k", 3<<20)})
	d := drawn{step: 1000, ordered: true}
	for name, run := range map[string]func(*Task) error{
		"Combine":   func(t *Task) error { _, err := combineAll[string, sizes](t, longest, records); return err },
		"Aggregate": func(t *Task) error { _, err := aggregateAll(t, concat, records, d, 1<<40); return err },
		"Group":     func(t *Task) error { _, err := groupAll(t, records, d); return err },
		"CoGroup":   func(t *Task) error { _, err := coGroupAll(t, nil, records, d); return err },
	} {
		t.Run(name, func(t *testing.T) {
			err := attemptOf(t, &MemorySpill{}, 1<<20, new(int), run)
			faulttest.Want(t, err, fault.User, "MiB are needed at once", "--memory")
		})
	}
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
	port, top := &collecting[batch.KV[string, int64]]{codec: normalisedCodec[string, int64]()}, &collecting[string]{codec: codecOf[string](t)}
	spill := &MemorySpill{}
	err := attemptOf(t, spill, 4<<20, new(int), func(task *Task) error {
		counts := Combine(task, port, 7, KeyedFor[string, None, int64](CountFold))
		tops := WriteTop(task, 0, top, typeOf(top.codec), wanted, sortKey(func(dst []byte, s *string) []byte { return append(append(dst, *s...), 0, 1) }))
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
				Send(counts, text(i))
			}
		}
		hold() // what the combiner has released
		for i := range keys {
			Send(tops, text(i))
		}
		task.Share.Give(held)
		return errors.Join(counts.Finish(), tops.Finish())
	})
	if err != nil || spill.Runs == 0 || len(port.rows) < keys || len(top.rows) != wanted {
		t.Errorf("%d counts, want %d; %d at the top, want %d; %d runs; %v", len(port.rows), keys, len(top.rows), wanted, spill.Runs, err)
	}
	for i, s := range top.rows {
		if want := fmt.Sprintf("%0200d", i); s != want {
			t.Fatalf("%q is at the top, want %q", s, want)
		}
	}
}
