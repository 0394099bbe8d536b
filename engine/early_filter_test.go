package engine_test

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/local"
)

const filteredKeys = 60_000

// textCounts returns the counts of short and long keys. Each is two, and each key begins with its number.
func textCounts() engine.Dataset[engine.KV[string, int64]] {
	return engine.Count(engine.Map(engine.Range(engine.NewJob("test"), 0, 2*filteredKeys), func(n int64) string {
		return fmt.Sprintf("%06d%*s", n/2, n/2%30, "")
	}))
}

// TestFilterAfterCount has functions that give other results when they are called again. The output must be that of one
// call for each key, in the order of the keys.
func TestFilterAfterCount(t *testing.T) {
	type stamped struct {
		Key  string
		Call int64
	}
	for _, c := range []struct {
		oneIn    int64
		isSorted bool // before the filter
	}{{oneIn: 10}, {oneIn: 2, isSorted: true}} {
		var calls atomic.Int64
		all := engine.Map(textCounts(), func(count engine.KV[string, int64]) stamped {
			return stamped{count.Key, calls.Add(1)}
		})
		kept := engine.Filter(all, func(s stamped) bool { return s.Call%c.oneIn == 0 })
		got, err := local.CollectWith(t.Context(), kept, local.Config{Partitions: 1})
		if err != nil {
			t.Fatal(err)
		}
		byKey := func(a, b stamped) int { return cmp.Compare(a.Key, b.Key) }
		byCall := func(a, b stamped) int { return cmp.Compare(a.Call, b.Call) }
		isDropped := func(s stamped) bool { return s.Call%c.oneIn != 0 }
		if len(got) != filteredKeys/int(c.oneIn) || slices.ContainsFunc(got, isDropped) {
			t.Errorf("one in %d: the %d results are not those that were kept", c.oneIn, len(got))
		}
		if !slices.IsSortedFunc(got, byKey) {
			t.Errorf("one in %d: the results are not in the order of their keys", c.oneIn)
		}
		if slices.IsSortedFunc(got, byCall) != c.isSorted || calls.Load() > filteredKeys*11/10 {
			t.Errorf("one in %d: %d calls; want the keys sorted before them: %v", c.oneIn, calls.Load(), c.isSorted)
		}
	}
}

func TestLimitAfterFilterEndsEarly(t *testing.T) {
	var calls atomic.Int64
	kept := engine.Filter(textCounts(), func(engine.KV[string, int64]) bool { return calls.Add(1)%10 == 0 })
	got, err := local.CollectWith(t.Context(), engine.Limit(kept, 5), local.Config{Partitions: 1})
	if err != nil || len(got) != 5 || calls.Load() > filteredKeys/10 {
		t.Errorf("%d results after %d calls: %v", len(got), calls.Load(), err)
	}
}
