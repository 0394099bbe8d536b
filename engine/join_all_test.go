package engine_test

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/internal/base/plan"
	"fletch/local"
)

// test/joins compares random joins of one record type with nested loops. These tests have what those lack.

type link struct{ From, To int64 }

// links returns the links from each of n nodes to the next one, in a ring.
func links(job *engine.Job, n int64) engine.Dataset[link] {
	return engine.Map(engine.Range(job, 0, n), func(i int64) link { return link{i, (i + 1) % n} })
}

// TestJoinAllOfMixedTypes has records that are no structs, that end in padding, and that point to lists, maps and times.
func TestJoinAllOfMixedTypes(t *testing.T) {
	type padded struct {
		ID   int64
		Flag int8
	}
	type rich struct {
		Flag  int8
		Tags  []string
		Sizes map[string]int
		At    time.Time
		Code  airport
	}
	type row struct {
		Padded padded
		Flag   int8
		Nested struct {
			Rich rich
			Code airport
		}
		ID    int64
		Cache string `fletch:"-"`
	}
	richOf := func(flag int8) rich {
		return rich{flag, []string{"a", fmt.Sprint(flag)}, map[string]int{"n": int(flag)}, time.Unix(int64(flag), 0).UTC(), airport{fmt.Sprint("code ", flag)}}
	}
	job := engine.NewJob("join")
	flags := engine.FromSlice(job, []int8{1, 2, 3})
	rows := engine.JoinAll(func(r *row) []engine.Input {
		return []engine.Input{
			engine.In(&r.ID, engine.Range(job, 0, 9)),
			engine.In(&r.Padded, engine.Map(engine.Range(job, 0, 1000), func(i int64) padded { return padded{i, int8(i % 8)} }),
				engine.Equal(&r.Padded.ID, &r.ID)),
			engine.In(&r.Flag, flags, engine.Equal(&r.Flag, &r.Padded.Flag)),
			engine.In(&r.Nested.Rich, engine.Map(flags, richOf), engine.Equal(&r.Nested.Rich.Flag, &r.Flag)),
			engine.In(&r.Nested.Code, engine.FromSlice(job, []airport{{"code 1"}, {"code 3"}}), engine.Equal(&r.Nested.Code, &r.Nested.Rich.Code)),
		}
	})
	var want []row
	for _, flag := range []int8{1, 3} {
		r := row{Padded: padded{int64(flag), flag}, Flag: flag, ID: int64(flag)}
		r.Nested.Rich, r.Nested.Code = richOf(flag), richOf(flag).Code
		want = append(want, r)
	}
	for _, config := range []local.Config{{}, {Partitions: 3, Check: true}} {
		got, err := local.CollectWith(t.Context(), rows, config)
		slices.SortFunc(got, func(a, b row) int { return int(a.ID - b.ID) })
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%d partitions: %+v, %v", config.Partitions, got, err)
		}
	}
}

// path joins as many links as the array type T has.
func path[T any](in engine.Dataset[link]) engine.Dataset[T] {
	engine.Helper()
	return engine.JoinAll(func(result *T) []engine.Input {
		array := reflect.ValueOf(result).Elem()
		steps := array.Slice(0, array.Len()).Interface().([]link)
		inputs := []engine.Input{engine.In(&steps[0], in)}
		for i := 1; i < len(steps); i++ {
			inputs = append(inputs, engine.In(&steps[i], in, engine.Equal(&steps[i].From, &steps[i-1].To)))
		}
		return inputs
	})
}

func TestJoinAllOfMostInputs(t *testing.T) {
	got := collect(t, path[[64]link](links(engine.NewJob("join"), 100)))
	if len(got) != 100 || slices.ContainsFunc(got, func(p [64]link) bool { return p[63].To != (p[0].From+64)%100 }) {
		t.Errorf("%d paths: %v", len(got), got[:min(len(got), 2)])
	}
}

// A dataset that is several inputs can't be filtered by itself, because its function would have to run twice.
func TestJoinAllCallsFunctionsOnce(t *testing.T) {
	var calls atomic.Int64
	counted := engine.Filter(links(engine.NewJob("join"), 1000), func(link) bool { return calls.Add(1) > 0 })
	if got := collect(t, path[[3]link](counted)); len(got) != 1000 || calls.Load() != 1000 {
		t.Errorf("%d paths after %d calls, want 1000 of each", len(got), calls.Load())
	}
}

// The constant inputs are declared first, so the declared order would begin with a join that is outside the loop.
func TestJoinAllInLoop(t *testing.T) {
	job := engine.NewJob("join")
	ring := links(job, 50)
	type hop struct {
		First, Second link
		At            int64
	}
	reached, _ := engine.Iterate(engine.Range(job, 0, 3), 5, func(at engine.Dataset[int64]) (engine.Dataset[int64], engine.Dataset[bool]) {
		hops := engine.JoinAll(func(h *hop) []engine.Input {
			return []engine.Input{
				engine.In(&h.First, ring),
				engine.In(&h.Second, ring, engine.Equal(&h.Second.From, &h.First.To)),
				engine.In(&h.At, at, engine.Equal(&h.At, &h.First.From)),
			}
		})
		next := engine.Map(hops, func(h hop) int64 { return h.Second.To })
		return next, engine.Map(next, func(int64) bool { return false })
	})
	if got := slices.Sorted(slices.Values(collect(t, reached))); !slices.Equal(got, []int64{10, 11, 12}) {
		t.Errorf("reached %v", got)
	}
}

type (
	route struct {
		First, Second link
		Stop          int64
	}
	inputs = []engine.Input
)

func TestJoinAllIgnoresTheOrderOfItsList(t *testing.T) {
	graphOf := func(order ...int) *plan.Graph {
		job := engine.NewJob("join")
		ring, stops := links(job, 10), engine.Range(job, 0, 3)
		writeNowhere(engine.JoinAll(func(r *route) inputs {
			all := inputs{
				engine.In(&r.First, ring, engine.Equal(&r.First.To, &r.Stop)),
				engine.In(&r.Second, ring, engine.Equal(&r.Second.From, &r.Stop)),
				engine.In(&r.Stop, stops),
			}
			return inputs{all[order[0]], all[order[1]], all[order[2]]}
		}))
		g, err := job.Graph()
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	if a, b := graphOf(0, 1, 2), graphOf(2, 1, 0); !reflect.DeepEqual(a, b) {
		t.Errorf("the graphs differ:\n%+v\n%+v", a, b)
	}
}

// joinAllMistake checks that the only error of a join has a text, and the line that calls joinAllMistake.
func joinAllMistake[T any](t *testing.T, want string, list func(result *T, ring engine.Dataset[link]) inputs) {
	t.Helper()
	engine.Helper()
	job := engine.NewJob("test")
	ring := links(job, 3)
	engine.Count(engine.JoinAll(func(result *T) inputs { return list(result, ring) }))
	_, _, line, _ := runtime.Caller(1)
	text, site := fmt.Sprint(job.Err()), fmt.Sprintf("JoinAll (engine/join_all_test.go:%d): ", line)
	if !strings.HasPrefix(text, site) || !strings.Contains(text, want) || strings.Contains(text, "\n") {
		t.Errorf("the error is %q, want one with %q", text, site+want)
	}
}

func TestMistakesOfJoinAll(t *testing.T) {
	type two struct{ A, B link }
	type ring = engine.Dataset[link]
	with := func(on func(r *two) engine.Match) func(*two, ring) inputs {
		return func(r *two, in ring) inputs { return inputs{engine.In(&r.A, in), engine.In(&r.B, in, on(r))} }
	}
	constant, less := int64(1), func(a, b int64) bool { return a < b }
	joinAllMistake(t, "no engine.Equal connects B with A", with(func(*two) engine.Match { return engine.Match{} }))
	joinAllMistake(t, "no engine.Equal connects B with A", with(func(r *two) engine.Match { return engine.If(&r.A.To, &r.B.To, less) }))
	joinAllMistake(t, "both fields are in the input B", with(func(r *two) engine.Match { return engine.Equal(&r.B.From, &r.B.To) }))
	joinAllMistake(t, "to compare with a constant", with(func(r *two) engine.Match { return engine.Equal(&r.B.From, &constant) }))
	joinAllMistake(t, "to test more than two inputs", with(func(r *two) engine.Match { return engine.If(r, &r.B, func(two, link) bool { return true }) }))
	joinAllMistake(t, "engine.If, condition 1 of the input B: the function is nil", with(func(r *two) engine.Match { return engine.If(&r.A, &r.B, nil) }))
	joinAllMistake(t, "it takes 2 to 64 inputs, and has 1", func(r *link, in ring) inputs { return inputs{engine.In(r, in)} })
	joinAllMistake(t, "two inputs have the field A", func(r *two, in ring) inputs { return inputs{engine.In(&r.A, in), engine.In(&r.A, in)} })
	joinAllMistake(t, "engine.In 2: its *engine_test.link is not a field", func(r *two, in ring) inputs {
		return inputs{engine.In(&r.A, in), engine.In(new(link), in)}
	})
	joinAllMistake(t, "its dataset belongs to another job", func(r *two, in ring) inputs {
		return inputs{engine.In(&r.A, in), engine.In(&r.B, links(engine.NewJob("other"), 1))}
	})
	joinAllMistake(t, "the field Stop of engine_test.route has no input", func(r *route, in ring) inputs {
		return inputs{engine.In(&r.First, in), engine.In(&r.Second, in, engine.Equal(&r.First.To, &r.Second.From))}
	})
	joinAllMistake(t, "no engine.Equal connects [2], [3] with [0], [1]", func(r *[4]link, in ring) inputs {
		return inputs{
			engine.In(&r[0], in), engine.In(&r[1], in, engine.Equal(&r[0], &r[1])),
			engine.In(&r[2], in), engine.In(&r[3], in, engine.Equal(&r[2], &r[3])),
		}
	})
	joinAllMistake(t, "add that input to the result with LeftJoinOn", func(r *engine.KV[link, engine.Optional[link]], in ring) inputs {
		return inputs{engine.In(&r.Key, in), engine.In(&r.Value.Value, in)}
	})
	joinAllMistake(t, "field b is not exported", func(r *struct{ A, b link }, in ring) inputs {
		return inputs{engine.In(&r.A, in), engine.In(&r.b, in)}
	})
}

// Without an input there is no job that could report the mistake.
func TestJoinAllWithoutJobPanics(t *testing.T) {
	for want, list := range map[string]func(*[2]link) inputs{
		"the function is nil":  nil,
		"it has no inputs":     func(*[2]link) inputs { return nil },
		"writes a placeholder": func(r *[2]link) inputs { r[0].To++; return nil },
		"has panicked: boom":   func(*[2]link) inputs { panic("boom") },
		"zero value": func(r *[2]link) inputs {
			return inputs{engine.In(&r[0], links(engine.NewJob("test"), 1)), engine.In(&r[1], engine.Dataset[link]{})}
		},
	} {
		func() {
			defer func() {
				if v := fmt.Sprint(recover()); !strings.Contains(v, "JoinAll (engine/join_all_test.go") || !strings.Contains(v, want) {
					t.Errorf("panic %q, want one with the line and %q", v, want)
				}
			}()
			engine.JoinAll(list)
		}()
	}
}

func TestJoinAllOfPointers(t *testing.T) {
	defer func() {
		if v := fmt.Sprint(recover()); !strings.Contains(v, "should be records, not pointers") {
			t.Errorf("panic %q", v)
		}
	}()
	ring := links(engine.NewJob("test"), 1)
	engine.JoinAll(func(r *struct{ A, B *link }) inputs {
		return inputs{engine.In(r.A, ring), engine.In(r.B, ring, engine.Equal(&r.A.To, &r.B.From))}
	})
}
