package engine_test

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"

	"fletch/engine"
	"fletch/local"
)

// An aggregation calls the order functions of a TopN after it, and then reuses its table for the next partition.
func TestOrderMayKeepAggregatedKeys(t *testing.T) {
	const keys = 20_000
	counts := engine.Count(engine.Map(engine.Range(engine.NewJob("kept"), 0, keys), func(i int64) string { return fmt.Sprint("k", i) }))
	var mu sync.Mutex
	var kept, copies []string
	top := engine.TopN(counts, 10, engine.Asc(func(r engine.KV[string, int64]) int {
		mu.Lock()
		defer mu.Unlock()
		kept, copies = append(kept, r.Key), append(copies, strings.Clone(r.Key))
		return len(r.Key)
	}))
	if _, err := local.CollectWith(t.Context(), top, local.Config{Partitions: 8}); err != nil || len(kept) < keys {
		t.Fatalf("%d calls for %d keys, error %v", len(kept), keys, err)
	}
	for i := range kept {
		if kept[i] != copies[i] {
			t.Fatalf("the key %q has become %q", copies[i], kept[i])
		}
	}
}

func TestOrderSeesNilsAfterDistinct(t *testing.T) {
	type record struct {
		ID   int64
		List []int64
	}
	records := engine.Map(engine.Range(engine.NewJob("nils"), 0, 1000), func(i int64) record {
		if i < 900 {
			return record{i, []int64{}}
		}
		return record{ID: i}
	})
	top := engine.TopN(engine.Distinct(records), 3,
		engine.Desc(func(r record) bool { return r.List == nil }), engine.Asc(func(r record) int64 { return r.ID }))
	got := collect(t, top)
	if want := []record{{ID: 900}, {ID: 901}, {ID: 902}}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}
