package engine_test

import (
	"fmt"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/local"
)

// collectText returns the records of a dataset as sorted text.
func collectText[T any](t *testing.T, in engine.Dataset[T], config local.Config) []string {
	t.Helper()
	got, err := local.CollectWith(t.Context(), in, config)
	if err != nil {
		t.Fatal(err)
	}
	text := make([]string, len(got))
	for i, rec := range got {
		text[i] = fmt.Sprint(rec)
	}
	slices.Sort(text)
	return text
}

// TestJoins runs each join over keys that are in the left input, in the right one, in both, and in both twice.
func TestJoins(t *testing.T) {
	type kv = engine.KV[string, int]
	type named = engine.KV[string, string]
	left := []kv{engine.Pair("both", 1), engine.Pair("left", 2), engine.Pair("both", 3), engine.Pair("once", 4)}
	right := []named{{Key: "right", Value: "a"}, {Key: "both", Value: "b"}, {Key: "both", Value: "c"}, {Key: "once", Value: "d"}}
	both := func(l kv, r named) string { return fmt.Sprintf("%d%s", l.Value, r.Value) }
	either := func(l engine.Optional[kv], r engine.Optional[named]) string {
		switch {
		case !l.Valid:
			return "only " + r.Value.Value
		case !r.Valid:
			return fmt.Sprint("only ", l.Value.Value)
		}
		return both(l.Value, r.Value)
	}
	withLeft := func(l kv, r engine.Optional[named]) string { return either(engine.Some(l), r) }
	pairs := []string{"1b", "1c", "3b", "3c", "4d"}
	for _, partitions := range []int{1, 5} {
		config := local.Config{Partitions: partitions}
		job := engine.NewJob("join")
		l, r := engine.FromSlice(job, left), engine.FromSlice(job, right)
		check := func(name string, got, want []string) {
			t.Helper()
			if !slices.Equal(got, want) {
				t.Errorf("%s with %d partitions:\ngot  %v\nwant %v", name, partitions, got, want)
			}
		}
		check("JoinOn", collectText(t, engine.JoinOn(l, r, sameKey, both), config), pairs)
		check("LeftJoinOn", collectText(t, engine.LeftJoinOn(l, r, sameKey, withLeft), config), append(pairs, "only 2"))
		check("FullJoinOn", collectText(t, engine.FullJoinOn(l, r, sameKey, either), config), append(pairs, "only 2", "only a"))
		check("SemiJoinOn", collectText(t, engine.SemiJoinOn(l, r, sameKey), config), []string{"{both 1}", "{both 3}", "{once 4}"})
		check("AntiJoinOn", collectText(t, engine.AntiJoinOn(l, r, sameKey), config), []string{"{left 2}"})
	}
}

// TestJoinWithItself joins a dataset with one that is made of it, and with itself.
func TestJoinWithItself(t *testing.T) {
	job := engine.NewJob("self")
	byLast := engine.KeyBy(engine.Range(job, 0, 1000), func(n int64) int64 { return n % 10 })
	counts := engine.Count(engine.Map(byLast, func(kv engine.KV[int64, int64]) int64 { return kv.Key }))
	type kv = engine.KV[int64, int64]
	counted := engine.JoinOn(byLast, counts, sameKey, func(n, count kv) kv { return engine.Pair(n.Value, count.Value) })
	got := collectText(t, engine.Filter(counted, func(n kv) bool { return n.Key < 3 }), local.Config{})
	if want := []string{"{0 100}", "{1 100}", "{2 100}"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if pairs := collectText(t, joinedKeys(byLast, byLast), local.Config{Partitions: 2}); len(pairs) != 10*100*100 {
		t.Errorf("%d pairs of a dataset with itself, want %d", len(pairs), 10*100*100)
	}
}
