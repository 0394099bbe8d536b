package call

import (
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	_ "fletch/test/seed" // seeds rapid
)

// TestCallRanges checks that the tasks divide keys and permits without gaps, as the writers of requests do.
func TestCallRanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		concurrency := rapid.IntRange(1, 100_000).Draw(t, "concurrency")
		tasks := rapid.IntRange(1, min(concurrency, 1024)).Draw(t, "tasks")
		next, all := uint64(0), 0
		for task := range tasks {
			keys, permits := callRange(task, tasks, concurrency)
			first, last := callPartition(keys.first, tasks, concurrency), callPartition(keys.last, tasks, concurrency)
			if keys.first != next || permits < 1 || int(first) != task || int(last) != task {
				t.Fatalf("task %d has %d permits and the keys %x, which go to the tasks %d to %d", task, permits, keys, first, last)
			}
			next, all = keys.last+1, all+permits
		}
		if next != 0 || all != concurrency {
			t.Fatalf("the keys end before %x, and there are %d permits", next, all)
		}
	})
}

func TestCallKeyFilter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tasks := rapid.IntRange(1, 20).Draw(t, "tasks")
		keys, _ := callRange(rapid.IntRange(0, tasks-1).Draw(t, "task"), tasks, 20)
		f := newKeyFilter(keys)
		near := rapid.Custom(func(t *rapid.T) uint64 { // either end of the range, within a few words of the filter
			offset := rapid.Uint64Range(0, 200).Draw(t, "bits") * f.width
			return rapid.SampledFrom([]uint64{keys.first + offset, keys.last - offset}).Draw(t, "key")
		})
		added := rapid.SliceOfN(near, 0, 3).Draw(t, "added")
		for _, key := range added {
			f.add(key)
		}
		a, b := near.Draw(t, "a"), near.Draw(t, "b")
		first, last := min(a, b), max(a, b)
		within := func(slack uint64) bool {
			return slices.ContainsFunc(added, func(k uint64) bool { return k >= first-min(first, slack) && k <= last+min(math.MaxUint64-last, slack) })
		}
		if got := f.overlaps(first, last); within(0) && !got || got && !within(f.width) {
			t.Fatalf("overlaps is %v", got)
		}
	})
}

// TestPermitsOfAFailedTask checks that they leave the process, also if they are in use, because the task may run again elsewhere.
func TestPermitsOfAFailedTask(t *testing.T) {
	var s sharedCalls
	s.addPermits(0, 3, 10)
	s.addPermits(1, 2, 10)
	s.addPermits(1, 2, 10) // a finished task runs again
	for range 4 {
		s.acquire(t.Context())
	}
	s.removePermits(0, 3)
	for range 4 {
		s.release()
	}
	if len(s.permits) != 2 {
		t.Errorf("%d permits are left, want 2", len(s.permits))
	}
}

// TestPermitsOfARestartedTask starts the next attempt at a task while the stopped one is still saving its results.
func TestPermitsOfARestartedTask(t *testing.T) {
	var s sharedCalls
	s.addPermits(0, 3, 10)
	s.addPermits(0, 3, 10)
	if s.removePermits(0, 3); len(s.permits) != 3 {
		t.Errorf("the second attempt has %d permits, want 3", len(s.permits))
	}
	if s.removePermits(0, 3); len(s.permits) != 0 {
		t.Errorf("%d permits are left after both attempts", len(s.permits))
	}
}
