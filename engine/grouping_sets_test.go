package engine_test

import (
	"slices"
	"testing"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/local"
)

func TestKeysOfAGroupingSetAreInOrder(t *testing.T) {
	keys := engine.Summarize(engine.Range(engine.NewJob("rollup"), 1, 100), func(n, key *int64) agg.Columns { return agg.Columns{agg.Rollup(agg.Key(key, n))} })
	got, err := local.CollectWith(t.Context(), keys, local.Config{Partitions: 1})
	if err != nil || len(got) != 100 || !slices.IsSorted(slices.DeleteFunc(got, func(key int64) bool { return key == 0 })) {
		t.Error(got, err)
	}
}
