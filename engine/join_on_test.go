package engine_test

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

type (
	owned struct{ Owner engine.Optional[int64] }
	pet   struct {
		Name string
		owned
		Town float64
	}
	person struct {
		Town   float64
		ID     int64
		Name   string
		Friend engine.Optional[int64]
	}
)

// TestJoinsOn runs each join with several conditions. Absent owners have the ID of a person in their field Value.
func TestJoinsOn(t *testing.T) {
	one, two := owned{engine.Some[int64](1)}, owned{engine.Some[int64](2)}
	pets := []pet{{"a", one, 0}, {"b", one, math.NaN()}, {"c", two, 5}, {"d", owned{}, 0}, {"e", owned{engine.Optional[int64]{Value: 1}}, 0}}
	people := []person{{math.Copysign(0, -1), 1, "X", two.Owner}, {math.NaN(), 1, "Y", engine.Some[int64](9)}, {0, 0, "Z", engine.Optional[int64]{}}}
	names := func(l engine.Optional[pet], r engine.Optional[person]) string { return l.Value.Name + r.Value.Name }
	for i, c := range []struct {
		on                            func(*pet, *person) engine.Match
		inner, left, full, semi, anti string
	}{
		{func(l *pet, r *person) engine.Match { return engine.Equal(&l.Owner.Value, &r.ID) },
			"aX aY bX bY", "aX aY bX bY c d e", "Z aX aY bX bY c d e", "a b", "c d e"},
		{func(l *pet, r *person) engine.Match {
			return engine.Equal(&r.Town, &l.Town).And(engine.Equal(&l.Owner.Value, &r.ID))
		},
			"aX bY", "aX bY c d e", "Z aX bY c d e", "a b", "c d e"},
		{func(l *pet, r *person) engine.Match { return engine.Equal(&l.Owner, &r.Friend) }, "cX dZ eZ", "a b cX dZ eZ", "Y a b cX dZ eZ", "c d e", "a b"},
		{func(l *pet, r *person) engine.Match { return engine.Equal(&l.Owner.Value, &r.Friend.Value) }, "cX", "a b cX d e", "Y Z a b cX d e", "c", "a b d e"},
	} {
		for _, config := range []local.Config{{}, {Partitions: 3, Check: true}} {
			check := func(in engine.Dataset[string], want string) {
				t.Helper()
				if got := strings.Join(collectText(t, in, config), " "); got != want {
					t.Errorf("condition %d, %d partitions: %s, want %s", i, config.Partitions, got, want)
				}
			}
			job := engine.NewJob("join")
			l, r := engine.FromSlice(job, pets), engine.FromSlice(job, people)
			check(engine.JoinOn(l, r, c.on, func(l pet, r person) string { return l.Name + r.Name }), c.inner)
			check(engine.LeftJoinOn(l, r, c.on, func(l pet, r engine.Optional[person]) string { return names(engine.Some(l), r) }), c.left)
			check(engine.FullJoinOn(l, r, c.on, names), c.full)
			check(engine.Map(engine.SemiJoinOn(l, r, c.on), func(p pet) string { return p.Name }), c.semi)
			check(engine.Map(engine.AntiJoinOn(l, r, c.on), func(p pet) string { return p.Name }), c.anti)
		}
	}
}

// TestAbsentKeysAfterLookup counts the results of joins whose small input is looked up, on either side. A third of the keys are absent.
func TestAbsentKeysAfterLookup(t *testing.T) {
	type key = engine.Optional[int64]
	on := func(l, r *key) engine.Match { return engine.Equal(&l.Value, &r.Value) }
	job := engine.NewJob("join")
	keys := func(n int64) engine.Dataset[key] {
		return engine.Map(engine.Range(job, 0, n), func(i int64) key { return key{Value: i / 3 % 10, Valid: i%3 != 0} })
	}
	small, large := keys(15), keys(30_000)
	for i, c := range []struct {
		in   engine.Dataset[key]
		want int64
	}{
		{engine.JoinOn(small, large, on, func(l, _ key) key { return l }), 20_000},
		{engine.LeftJoinOn(large, small, on, func(l key, _ engine.Optional[key]) key { return l }), 40_000},
		{engine.LeftJoinOn(small, large, on, func(l key, _ engine.Optional[key]) key { return l }), 20_005},
		{engine.SemiJoinOn(large, small, on), 10_000}, {engine.SemiJoinOn(small, large, on), 10},
		{engine.AntiJoinOn(large, small, on), 20_000}, {engine.AntiJoinOn(small, large, on), 5},
	} {
		if got := collect(t, engine.Count(engine.Map(c.in, func(key) bool { return true }))); len(got) != 1 || got[0].Value != c.want {
			t.Errorf("join %d has %v records, want %d", i, got, c.want)
		}
	}
}

// airport is a key that refuses to encode its zero value.
type airport struct{ code string }

func (a airport) MarshalText() ([]byte, error) {
	if a.code == "" {
		return nil, errors.New("the code is empty")
	}
	return []byte(a.code), nil
}

func (a *airport) UnmarshalText(text []byte) error {
	a.code = string(text)
	return nil
}

// TestAbsentKeysAreNotEncoded has absent keys in the table and in the stream of a lookup, and on both sides of a shuffle.
func TestAbsentKeysAreNotEncoded(t *testing.T) {
	type key = engine.Optional[airport]
	on := func(l, r *key) engine.Match { return engine.Equal(&l.Value, &r.Value) }
	job := engine.NewJob("join")
	keys := func(n int) engine.Dataset[key] {
		return engine.FromSlice(job, slices.Repeat([]key{{}, {Value: airport{"Charles de Gaulle"}, Valid: true}, {Value: airport{"Orly"}, Valid: true}}, n))
	}
	small, large := keys(2), keys(1000)
	for i, c := range []struct {
		in   engine.Dataset[key]
		want int
	}{
		{engine.JoinOn(small, large, on, func(l, _ key) key { return l }), 4000},
		{engine.SemiJoinOn(large, small, on), 2000}, {engine.SemiJoinOn(small, large, on), 4}, {engine.AntiJoinOn(small, large, on), 2},
		{engine.FullJoinOn(small, large, on, func(l, _ engine.Optional[key]) key { return l.Value }), 5002},
	} {
		if got := collect(t, c.in); len(got) != c.want {
			t.Errorf("join %d has %d records, want %d", i, len(got), c.want)
		}
	}
}

// TestBadKeyIsQuarantined has a small input, so the join is a lookup. It must skip the record as it would if both inputs were shuffled.
func TestBadKeyIsQuarantined(t *testing.T) {
	job := engine.NewJob("join")
	airports := func(from, to int64) engine.Dataset[airport] {
		return engine.Map(engine.Range(job, from, to), func(n int64) airport { return airport{strings.Repeat("a", int(n))} })
	}
	joined := engine.JoinOn(airports(0, 1000), airports(1, 4), engine.Equal, func(l, _ airport) bool { return true })
	got, err := local.CollectWith(t.Context(), engine.Count(joined), local.Config{MaxFailedRecords: 1})
	if err != nil || len(got) != 1 || got[0].Value != 3 {
		t.Errorf("got %v, %v", got, err)
	}
}

// TestRepeatedKeysMoveOnce has more keys than the cache of recent ones, of which some are too long for it, each in five records in a row.
func TestRepeatedKeysMoveOnce(t *testing.T) {
	const keys = 30_000
	name := func(n int64) string { return strings.Repeat("k", int(n%70)) + strconv.FormatInt(n, 10) }
	job := engine.NewJob("join")
	left := engine.Map(engine.Range(job, 0, 2*keys), name)
	right := engine.Map(engine.Range(job, 0, 5*keys), func(n int64) string { return name(n / 5 * 2) })
	got := collect(t, engine.AntiJoinOn(left, right, engine.Equal))
	if len(got) != keys || slices.ContainsFunc(got, func(s string) bool { return s[len(s)-1]%2 == 0 }) {
		t.Errorf("%d records, want the %d odd ones", len(got), keys)
	}

	textio.Write(engine.SemiJoinOn(left, right, engine.Equal), filepath.Join(t.TempDir(), "out"))
	report, err := local.Run(t.Context(), job, local.Config{})
	if err != nil {
		t.Fatal(err)
	}
	for _, stage := range report.Stages {
		if m := stage.Metrics; m.RowsIn == 5*keys && m.RowsOut < 2*keys {
			return
		}
	}
	t.Errorf("no stage has dropped most of the right records: %+v", report.Stages)
}

// joinMistake checks that the only error of a join has a text, and the line that calls joinMistake.
func joinMistake[L any](t *testing.T, want string, on func(*L, *person) engine.Match, result func(L, person) int) {
	t.Helper()
	engine.Helper()
	job := engine.NewJob("test")
	engine.JoinOn(engine.FromSlice[L](job, nil), engine.FromSlice[person](job, nil), on, result)
	_, _, line, _ := runtime.Caller(1)
	text := fmt.Sprint(job.Err())
	if !strings.Contains(text, want) || !strings.Contains(text, fmt.Sprintf("(engine/join_on_test.go:%d): ", line)) || strings.Contains(text, "\n") {
		t.Errorf("%s\nwant one error with %q", text, want)
	}
}

func TestMistakesOfJoinOn(t *testing.T) {
	type cached struct {
		ID    int64
		Cache int64 `fletch:"-"`
	}
	type match = engine.Match
	ok, id := func(cached, person) int { return 0 }, int64(1)
	joinMistake(t, "the function is nil", nil, ok)
	joinMistake(t, "the function is nil", func(l *cached, r *person) match { return engine.Equal(&l.ID, &r.ID) }, nil)
	joinMistake(t, "the condition is empty", func(*cached, *person) match { return match{} }, ok)
	less := func(a, b int64) bool { return a < b }
	joinMistake(t, "has no engine.Equal", func(l *cached, r *person) match { return engine.If(&l.ID, &r.ID, less) }, ok)
	joinMistake(t, "engine.If 1 of the condition: the function is nil", func(l *cached, r *person) match { return engine.If(l, r, nil) }, ok)
	joinMistake(t, "engine.If 1 of the condition needs a field of each", func(l *cached, _ *person) match { return engine.If(&l.ID, &id, less) }, ok)
	joinMistake(t, "field Cache of", func(l *cached, r *person) match { return engine.If(&l.Cache, &r.ID, less) }, ok)
	joinMistake(t, "has none of the right one", func(l *cached, _ *person) match { return engine.Equal(&l.ID, &l.ID) }, ok)
	joinMistake(t, "has none of the right one", func(l *cached, _ *person) match { return engine.Equal(&id, &l.ID) }, ok)
	joinMistake(t, "needs a field of each record", func(_ *cached, r *person) match { return engine.Equal(&r.ID, &r.ID) }, ok)
	joinMistake(t, "compute other values with a Map first", func(l *cached, _ *person) match { return engine.Equal(&l.ID, &id) }, ok)
	joinMistake(t, "writes a placeholder", func(l *cached, r *person) match {
		r.Name = strings.ToLower(r.Name)
		return engine.Equal(&l.ID, &r.ID)
	}, ok)
	type prices = [2]engine.Decimal[engine.Places2]
	joinMistake(t, "writes a placeholder", func(l *prices, r *person) match {
		l[1] = l[1].Add(l[1])
		return engine.Equal(&id, &r.ID)
	}, func(prices, person) int { return 0 })
	joinMistake(t, "of the condition: field Cache of", func(l *cached, r *person) match { return engine.Equal(&l.Cache, &r.ID) }, ok)
	joinMistake(t, "behind a pointer", func(l **cached, r *person) match { return engine.Equal(&(*l).ID, &r.ID) }, func(*cached, person) int { return 0 })
	joinMistake(t, "chan int", func(l *engine.KV[int64, chan int], r *person) match { return engine.Equal(&l.Key, &r.ID) },
		func(engine.KV[int64, chan int], person) int { return 0 })

	job := engine.NewJob("test")
	engine.SemiJoinOn(engine.Range(job, 0, 1), engine.Range(engine.NewJob("other"), 0, 1), engine.Equal)
	if err := job.Err(); err == nil || !strings.Contains(err.Error(), "belong to different jobs") {
		t.Error(err)
	}
}
