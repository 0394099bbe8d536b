package local_test

import (
	"errors"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/internal/driver/render"
	"fletch/local"
)

type numbers = engine.Dataset[int64]

// halve halves numbers until all are zero.
func halve(in numbers) (numbers, engine.Dataset[bool]) {
	next := engine.Map(in, func(n int64) int64 { return n / 2 })
	return next, engine.Map(next, func(n int64) bool { return n == 0 })
}

func TestIterateEnds(t *testing.T) {
	for _, test := range []struct {
		first  []int64
		rounds int
		want   []int64
		end    engine.Convergence
	}{
		{[]int64{1, 100, 7}, 50, []int64{0, 0, 0}, engine.Convergence{Rounds: 7, Converged: true}},
		{[]int64{1, 100, 7}, 7, []int64{0, 0, 0}, engine.Convergence{Rounds: 7, Converged: true}},
		{[]int64{1, 100, 7}, 2, []int64{0, 25, 1}, engine.Convergence{Rounds: 2}},
		{[]int64{1, 100, 7}, 0, []int64{1, 100, 7}, engine.Convergence{}},
		{nil, 5, nil, engine.Convergence{Rounds: 1, Converged: true}},
	} {
		result, outcome := engine.Iterate(engine.FromSlice(engine.NewJob("halve"), test.first), test.rounds, halve)
		got, err := local.Collect(t.Context(), result)
		end, failed := local.Collect(t.Context(), outcome)
		if err != nil || failed != nil || !slices.Equal(got, test.want) || !slices.Equal(end, []engine.Convergence{test.end}) {
			t.Errorf("%+v: %v, %+v: %v", test, got, end, errors.Join(err, failed))
		}
	}
}

func TestLoopsFollowEachOther(t *testing.T) {
	first, _ := engine.Iterate(engine.Range(engine.NewJob("two"), 100, 103), 2, halve)
	second, _ := engine.Iterate(first, 3, func(in numbers) (numbers, engine.Dataset[bool]) {
		next := engine.Broadcast(in, first, func(n int64, all []int64) iter.Seq[int64] { return slices.Values([]int64{n + all[0]}) })
		return next, engine.Map(next, func(int64) bool { return false })
	})
	if got, err := local.Collect(t.Context(), second); err != nil || !slices.Equal(got, []int64{100, 100, 100}) {
		t.Errorf("%v: %v", got, err)
	}
}

// TestConstantInputsRunOnce uses a dataset from outside the loop in each way that an operator can.
func TestConstantInputsRunOnce(t *testing.T) {
	same := func(n int64) int64 { return n }
	first := func(n int64, _ []int64) iter.Seq[int64] { return slices.Values([]int64{n}) }
	for name, use := range map[string]func(state, constant numbers) numbers{
		"joined": func(state, constant numbers) numbers {
			return engine.JoinOn(state, constant, engine.Equal[int64], func(n, _ int64) int64 { return n })
		},
		"joined first": func(state, constant numbers) numbers {
			return engine.Keys(engine.SemiJoinOn(engine.KeyBy(constant, same), engine.KeyBy(state, same), sameKey))
		},
		"broadcast": func(state, constant numbers) numbers { return engine.Broadcast(state, constant, first) },
		"with a side": func(state, constant numbers) numbers {
			return engine.Distinct(engine.Broadcast(constant, state, first))
		},
		"shuffled with": func(state, constant numbers) numbers { return engine.Distinct(engine.Union(state, constant)) },
		"sorted with": func(state, constant numbers) numbers {
			return engine.SortBy(engine.Union(state, constant), engine.Asc(same))
		},
		"added": func(state, constant numbers) numbers { return engine.Union(state, constant) },
	} {
		for _, partitions := range []int{0, 3} {
			var calls atomic.Int64
			job := engine.NewJob("constant")
			constant := engine.Map(engine.Range(job, 0, 100), func(n int64) int64 { calls.Add(1); return n })
			_, outcome := engine.Iterate(engine.Range(job, 0, 10), 5, func(state numbers) (numbers, engine.Dataset[bool]) {
				next := use(state, constant)
				return next, engine.Map(next, func(int64) bool { return false })
			})
			end, err := local.CollectWith(t.Context(), outcome, local.Config{Partitions: partitions})
			if err != nil || end[0].Rounds != 5 || calls.Load() != 100 {
				t.Errorf("%s, %d partitions: %d calls, %+v: %v", name, partitions, calls.Load(), end, err)
			}
		}
	}
}

// TestManyRounds checks that the blocks of old rounds are freed, and that the report has one loop and counts each round once.
func TestManyRounds(t *testing.T) {
	const rounds = 60
	temp, job := t.TempDir(), engine.NewJob("many")
	var most atomic.Int64 // files with blocks
	state := engine.Map(engine.Range(job, 0, 3), func(int64) string { return strings.Repeat("x", 3<<20) })
	state, _ = engine.Iterate(state, rounds, func(in engine.Dataset[string]) (engine.Dataset[string], engine.Dataset[bool]) {
		next := engine.Process(in, func(task *engine.Task, s string, emit func(string)) error {
			task.Add("records", 1)
			files, err := filepath.Glob(temp + "/*/*_*")
			most.Store(max(most.Load(), int64(len(files))))
			emit(s)
			return err
		})
		return next, engine.Map(next, func(string) bool { return false })
	})
	textio.Write(state, filepath.Join(t.TempDir(), "out"))
	done, err := local.Run(t.Context(), job, local.Config{TempDir: temp, MemoryBytes: 64 << 20, Parallelism: 1})
	if err != nil {
		t.Fatal(err)
	}
	if n := most.Load(); n < 1 || n > 3 {
		t.Errorf("up to %d files of blocks", n)
	}
	if len(done.Stages) != 3 || len(done.Loops) != 1 || done.Stages[1].Tasks != rounds || done.Counters["records"] != 3*rounds {
		t.Errorf("%+v", done)
	}
	var summary strings.Builder
	if render.Summary(&summary, done); !strings.Contains(summary.String(), "loop of stage 1, Iterate (local/iterate_test.go:") ||
		!strings.Contains(summary.String(), "ran 60 of 60 rounds") {
		t.Error(summary.String())
	}
}

func TestLoopsQuarantineNothing(t *testing.T) {
	job, out := engine.NewJob("fails"), filepath.Join(t.TempDir(), "out")
	result, _ := engine.Iterate(engine.Range(job, 8, 10), 9, func(in numbers) (numbers, engine.Dataset[bool]) {
		return halve(engine.Map(in, func(n int64) int64 { return n + 0/(n-2) }))
	})
	textio.Write(engine.Map(result, func(int64) string { return "" }), out)
	_, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 10})
	if _, missing := os.Stat(out); err == nil || !strings.Contains(err.Error(), "divide by zero") || missing == nil {
		t.Errorf("%v; the output: %v", err, missing)
	}
}

func TestLoopMistakes(t *testing.T) {
	text := func(in numbers) engine.Dataset[string] { return engine.Map(in, func(int64) string { return "" }) }
	for want, step := range map[string]func(state, initial numbers, later *numbers) (numbers, engine.Dataset[bool]){
		"textio.Write (local/iterate_test.go": func(state, _ numbers, _ *numbers) (numbers, engine.Dataset[bool]) {
			textio.Write(text(state), "inside")
			return halve(state)
		},
		"its input changes in each round of Iterate": func(state, _ numbers, later *numbers) (numbers, engine.Dataset[bool]) {
			*later = state
			return halve(state)
		},
		"Checkpoint (local/iterate_test.go": func(state, _ numbers, _ *numbers) (numbers, engine.Dataset[bool]) {
			return halve(engine.Checkpoint(state, "inside", ""))
		},
		"it makes a loop inside Iterate": func(state, _ numbers, _ *numbers) (numbers, engine.Dataset[bool]) {
			inner, _ := engine.Iterate(state, 2, halve)
			return halve(engine.Union(inner, state))
		},
		"must be computed from the state": func(_, initial numbers, _ *numbers) (numbers, engine.Dataset[bool]) { return halve(initial) },
		"must return datasets of its job": func(state, _ numbers, _ *numbers) (numbers, engine.Dataset[bool]) {
			return state, engine.Dataset[bool]{}
		},
	} {
		job := engine.NewJob("mistake")
		initial := engine.Range(job, 0, 3)
		later := initial
		result, _ := engine.Iterate(initial, 3, func(state numbers) (numbers, engine.Dataset[bool]) { return step(state, initial, &later) })
		textio.Write(text(engine.Union(result, later)), "out")
		if err := job.Err(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	result, _ := engine.Iterate(engine.Range(engine.NewJob("negative"), 0, 3), -1, halve)
	if _, err := local.Collect(t.Context(), result); err == nil || !strings.Contains(err.Error(), "the maximum is -1 rounds") {
		t.Error(err)
	}
}

// TestRepeat runs all rounds, even those whose state is empty.
func TestRepeat(t *testing.T) {
	for rounds, want := range [][]int64{{5}, {}, {1}, {}, {1}} {
		job := engine.NewJob("repeat")
		toggle := func(state numbers) numbers { // a record if there is none
			sum := totalOf(state)
			return engine.Map(engine.Filter(sum, func(n int64) bool { return n == 0 }), func(int64) int64 { return 1 })
		}
		got, err := local.Collect(t.Context(), engine.Repeat(engine.Range(job, 5, 6), rounds, toggle))
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%d rounds give %v, want %v: %v", rounds, got, want, err)
		}
	}
}
