package optest

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
)

// CheckSpills checks a keyed operator whose records do not fit into a share of the given size, while its spill fails in several ways. Run
// runs the operator, and returns the number of keys.
func CheckSpills(t *testing.T, share int64, run func(task *exec.Task, records []batch.KV[string, string], d Drawn) (keys int, err error)) {
	records := PairsOf(rand.New(rand.NewPCG(1, 2)), Texts, 30_000, 20_000)
	op := spilling{share, func(task *exec.Task) (int, error) { return run(task, records, Drawn{BatchRows: 900, Ordered: true}) }}
	t.Run("failures", op.checkFailures)
	t.Run("short runs", op.checkShortRuns)
	t.Run("cancelled", op.checkCancelled)
}

// spilling runs an operator on records that do not fit into its share, and returns the number of keys.
type spilling struct {
	share int64
	run   func(*exec.Task) (keys int, err error)
}

// checkFailures makes calls of the spill fail, one at a time. No failure may be taken for the end of the records.
func (op spilling) checkFailures(t *testing.T) {
	for at, spill := range FailingSpills(t) {
		keys := 0
		err := AttemptOf(t, spill, op.share, new(int), func(task *exec.Task) (err error) {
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
}

// checkShortRuns has runs that end too early without an error.
func (op spilling) checkShortRuns(t *testing.T) {
	err := AttemptOf(t, &MemorySpill{Short: true}, op.share, new(int), func(task *exec.Task) error {
		_, err := op.run(task)
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "rows early") {
		t.Errorf("error %v", err)
	}
}

// checkCancelled cancels attempts at many moments. Each of them must release what it holds.
func (op spilling) checkCancelled(t *testing.T) {
	CollectRarely(t)
	cause := errors.New("cancelled")
	for calls := 1; ; calls += 11 {
		spill, keys := &MemorySpill{}, 0
		err := AttemptOf(t, spill, op.share, new(int), func(task *exec.Task) (err error) {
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
}

// CheckHugeKey gives an operator a key that no task can hold. That must be an error, without a wait.
func CheckHugeKey(t *testing.T, run func(task *exec.Task, records []batch.KV[string, string], d Drawn) error) {
	t.Helper()
	records := PairsOf(rand.New(rand.NewPCG(1, 2)), Texts, 9000, 9000)
	records = append(records, batch.KV[string, string]{Key: strings.Repeat("k", 3<<20)})
	err := AttemptOf(t, &MemorySpill{}, 1<<20, new(int), func(task *exec.Task) error { return run(task, records, Drawn{BatchRows: 1000, Ordered: true}) })
	faulttest.Want(t, err, fault.User, "MiB are needed at once", "--memory")
}

// CheckFewRuns runs an operator in a task that keeps the share's guaranteed minimum until its end. Spilling cannot bring the share below
// that, so the operator must not spill many small runs.
func CheckFewRuns(t *testing.T, run func(task *exec.Task, records []batch.KV[int64, string], d Drawn) error) {
	t.Helper()
	records, spill := PairsOf(rand.New(rand.NewPCG(1, 1)), Numbers, 100_000, 100_000), &MemorySpill{}
	WithAnother(t, spill, func(task *exec.Task, join func()) error {
		join()
		if err := task.TakeForSideInput(16<<20 - 4096); err != nil {
			return err
		}
		defer task.Share.Give(task.SideBytes())
		return run(task, records, Drawn{BatchRows: 1000, Ordered: true})
	})
	if spill.Runs == 0 || spill.Runs > 25 {
		t.Errorf("about 10 MiB make %d runs", spill.Runs)
	}
}
