package engine_test

import (
	"cmp"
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

func TestDistinctCountsOfARollup(t *testing.T) {
	type row struct {
		A, B int64
		V    engine.Optional[int64]
	}
	type result struct{ Level, A, B, Values, Bs, Rows int64 }
	var rows []row
	want, seen := map[result]result{}, map[[5]int64]bool{}
	for i := range int64(500) {
		r := row{i % 3, i % 7, engine.Optional[int64]{Value: i * i % 41, Valid: i%5 > 0}}
		rows = append(rows, r)
		for _, key := range []result{{A: r.A, B: r.B}, {Level: 1, A: r.A}, {Level: 3}} {
			sum := cmp.Or(want[key], key)
			if value := [5]int64{key.Level, key.A, key.B, r.V.Value}; r.V.Valid && !seen[value] {
				seen[value], sum.Values = true, sum.Values+1
			}
			sum.Rows, sum.Bs = sum.Rows+1, 1+6*min(key.Level, 1)
			want[key] = sum
		}
	}
	got, err := local.Collect(t.Context(), engine.Summarize(engine.FromSlice(engine.NewJob("rollup"), rows), func(s *row, r *result) agg.Columns {
		return agg.Columns{
			agg.Rollup(agg.Key(&r.A, &s.A), agg.Key(&r.B, &s.B)), agg.Grouping(&r.Level),
			agg.CountDistinct(&r.Values, &s.V.Value), agg.Count(&r.Rows), agg.CountDistinct(&r.Bs, &s.B),
		}
	}))
	if err != nil || len(got) != len(want) || slices.ContainsFunc(got, func(r result) bool { return want[result{Level: r.Level, A: r.A, B: r.B}] != r }) {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
}
