package local_test

import (
	"bytes"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/local"
)

// lists are records whose slices functions may share.
func lists(job *engine.Job) engine.Dataset[engine.KV[string, []int64]] {
	return engine.Map(engine.Range(job, 0, 1000), func(n int64) engine.KV[string, []int64] {
		return engine.Pair(fmt.Sprint(n%7), []int64{n % 10, n % 9, 1, 0})
	})
}

func valuesOf(in engine.Dataset[engine.KV[string, []int64]]) engine.Dataset[[]int64] {
	return engine.Map(in, func(r engine.KV[string, []int64]) []int64 { return r.Value })
}

func length(list []int64) int { return len(list) }

type listSum struct{ Sums []int64 }

// adder keeps the slice of the first value as its own.
type adder struct{}

func (adder) Add(acc *listSum, v []int64) {
	if acc.Sums == nil {
		acc.Sums = v
		return
	}
	addTo(acc.Sums, v)
}
func (adder) Merge(acc *listSum, other listSum) { adder{}.Add(acc, other.Sums) }
func (adder) Finish(acc listSum) []int64        { return acc.Sums }

// TestCheck uses functions that change what others read, each in a different way. The error must name that function,
// and no other.
func TestCheck(t *testing.T) {
	sorted := func(list []int64) int { slices.Sort(list); return len(list) }
	for i, c := range []struct {
		name, want string
		job        func(job *engine.Job) engine.Dataset[int]
	}{
		{"sorts in place", "Map", func(job *engine.Job) engine.Dataset[int] { return engine.Map(valuesOf(lists(job)), sorted) }},
		{"behind others", "Map", func(job *engine.Job) engine.Dataset[int] {
			same := engine.Filter(valuesOf(lists(job)), func([]int64) bool { return true })
			return engine.Union(engine.Map(same, length), engine.Map(same, sorted))
		}},
		{"bytes", "Filter", func(job *engine.Job) engine.Dataset[int] {
			text := engine.Map(engine.Range(job, 0, 100), func(n int64) []byte { return fmt.Append(nil, n) })
			return engine.Map(engine.Filter(text, func(b []byte) bool { b[0] = 'x'; return true }), func(b []byte) int { return len(b) })
		}},
		{"uses its buffer again", "FlatMap", func(job *engine.Job) engine.Dataset[int] {
			parts := engine.FlatMap(engine.Range(job, 0, 100), func(n int64) iter.Seq[[]int64] {
				return func(yield func([]int64) bool) {
					buffer := make([]int64, 2)
					for i := range int64(3) {
						buffer[0], buffer[1] = n, i
						if !yield(buffer) {
							return
						}
					}
				}
			})
			return engine.Map(engine.Distinct(parts), length)
		}},
		{"appends to what others have", "FlatMap", func(job *engine.Job) engine.Dataset[int] {
			return engine.Map(engine.FlatMap(valuesOf(lists(job)), func(list []int64) iter.Seq[[]int64] {
				start := slices.Grow(slices.Clone(list), 1)
				return func(yield func([]int64) bool) { _ = yield(append(start, 1)) && yield(append(start, 2)) }
			}), length)
		}},
		{"second argument", "Reduce", func(job *engine.Job) engine.Dataset[int] {
			return engine.Map(valuesOf(engine.Reduce(lists(job), func(a, b []int64) []int64 { return addTo(b, a) })), length)
		}},
		{"accumulator that is a value", "Aggregate", func(job *engine.Job) engine.Dataset[int] {
			return engine.Map(valuesOf(engine.Aggregate(lists(job), adder{})), length)
		}},
		{"values of a group", "GroupByKey", func(job *engine.Job) engine.Dataset[int] {
			return engine.GroupByKey(lists(job), func(_ string, lists iter.Seq[[]int64]) iter.Seq[int] {
				return func(yield func(int) bool) {
					for list := range lists {
						if !yield(sorted(list)) {
							return
						}
					}
				}
			})
		}},
		{"small side", "Broadcast", func(job *engine.Job) engine.Dataset[int] {
			return engine.Broadcast(engine.Range(job, 0, 1000), engine.Range(job, 0, 100), func(n int64, small []int64) iter.Seq[int] {
				small[n%100] = n
				return slices.Values([]int{len(small)})
			})
		}},
		{"random key", "KeyBy", func(job *engine.Job) engine.Dataset[int] {
			salted := engine.KeyBy(engine.Range(job, 0, 100), func(int64) int64 { return rand.Int64() }) // any numbers will do, as long as they differ
			return engine.Map(engine.Count(salted), func(engine.KV[engine.KV[int64, int64], int64]) int { return 1 })
		}},
		{"counts in a variable", "FlatMap", func(job *engine.Job) engine.Dataset[int] {
			var calls atomic.Int64
			return engine.FlatMap(engine.Range(job, 0, 100), func(int64) iter.Seq[int] { return slices.Values([]int{int(calls.Add(1))}) })
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := local.CollectWith(t.Context(), c.job(engine.NewJob("test")), local.Config{Check: true})
			if want := c.want + " (local/check_test.go:"; err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "slices.Clone") != (i < 9) {
				t.Errorf("%d records, and the error is %v, want %s", len(got), err, want)
			}
		})
	}
}

// TestCheckAllows uses functions that do only what is allowed.
func TestCheckAllows(t *testing.T) {
	job := engine.NewJob("test")
	in := lists(job)
	var kept [][]int64
	grown := engine.FlatMap(valuesOf(in), func(list []int64) iter.Seq[[]int64] {
		kept = append(kept, list)
		return func(yield func([]int64) bool) {
			var prefix []int64 // each is longer than the previous one and shares its memory
			for _, n := range list {
				if prefix = append(prefix, n); !yield(prefix) {
					return
				}
			}
		}
	})
	groups := engine.GroupByKey(in, func(_ string, lists iter.Seq[[]int64]) iter.Seq[[]int64] {
		return slices.Values(slices.Collect(lists))
	})
	small := engine.Broadcast(groups, valuesOf(engine.Reduce(in, addTo)), func(list []int64, small [][]int64) iter.Seq[[]int64] {
		return slices.Values(append([][]int64{list}, small...))
	})
	joined := engine.Map(engine.Join(in, engine.Reduce(in, addTo)), func(r engine.KV[string, engine.Joined[[]int64, []int64]]) []int64 {
		return append(r.Value.Left, r.Value.Right...)
	})
	unordered := engine.FlatMap(in, func(engine.KV[string, []int64]) iter.Seq[[]int64] {
		return maps.Values(map[int][]int64{1: {1}, 2: {2}, 3: {3}})
	})
	text := engine.Map(engine.Union(grown, small, joined, unordered), func(list []int64) []byte {
		return bytes.ToUpper(fmt.Append(nil, list))
	})
	config := local.Config{Parallelism: 1, Partitions: 3}
	want, err := local.CollectWith(t.Context(), engine.Count(text), config)
	if err != nil {
		t.Fatal(err)
	}
	config.Check = true
	if got, err := local.CollectWith(t.Context(), engine.Count(text), config); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%d records instead of %d: %v", len(got), len(want), err)
	}
}
