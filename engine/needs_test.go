// The operators must be called from another package, or they all count as parts of one.
package engine_test

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/internal/base/plan"
)

func onGPU[T any](d engine.Dataset[T]) engine.Dataset[T] {
	return engine.RunOn(d, engine.Needs{Labels: []string{"gpu"}})
}

// TestRunOn names the stages that have needs by their first operator.
func TestRunOn(t *testing.T) {
	type numbers = engine.Dataset[int64]
	same := func(i int64) int64 { return i }
	values := func(_ int64, all iter.Seq[int64]) iter.Seq[int64] { return all }
	for name, c := range map[string]struct {
		job  func(numbers) numbers
		want string
	}{
		"source": {func(d numbers) numbers { return engine.Repartition(onGPU(d), 2) }, "Range"},
		"one line": {func(d numbers) numbers {
			return engine.Limit(onGPU(engine.Map(engine.Repartition(engine.Map(d, same), 2), same)), 1)
		}, "Repartition"},
		"group":     {func(d numbers) numbers { return onGPU(engine.GroupByKey(engine.KeyBy(d, same), values)) }, "GroupByKey"},
		"combiner":  {func(d numbers) numbers { return engine.Keys(onGPU(engine.Count(d))) }, "Range Count"},
		"composite": {func(d numbers) numbers { return onGPU(engine.DistinctBy(engine.Repartition(d, 2), same)) }, "Repartition DistinctBy"},
		"sort":      {func(d numbers) numbers { return onGPU(engine.SortBy(d, engine.Asc(same))) }, "Range SortBy"},
		"join": {func(d numbers) numbers {
			return onGPU(engine.SemiJoinOn(engine.Repartition(engine.Range(d.Job(), 0, 1<<30), 2), d, engine.Equal[int64]))
		}, "Repartition SemiJoinOn"},
		"call": {func(d numbers) numbers {
			out, _ := engine.Call(d, func(_ context.Context, i int64) (int64, error) { return i, nil }, engine.CallOptions[int64]{})
			return onGPU(out)
		}, "Call"},
		"for": {func(d numbers) numbers {
			for range 3 {
				d = engine.DistinctBy(d, same)
			}
			return onGPU(d)
		}, "DistinctBy DistinctBy"},
		"loop": {func(d numbers) numbers {
			out, _ := engine.Iterate(d, 3, func(d numbers) (numbers, engine.Dataset[bool]) {
				return onGPU(engine.Map(d, same)), engine.Map(d, func(int64) bool { return false })
			})
			return out
		}, "Iterate"},
	} {
		d := c.job(engine.Range(engine.NewJob("needs"), 0, 10))
		var got []string
		for _, s := range stagesOf(t, d, plan.Location{}) {
			if !s.Policy.Needs.IsZero() {
				got = append(got, d.Job().Program()[s.Root].Op)
			}
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

func TestNeedsOfFusedOperators(t *testing.T) {
	first := engine.Range(engine.NewJob("needs"), 0, 10)
	second := engine.Sample(first, 1, 0)
	engine.RunOn(first, engine.Needs{Labels: []string{"ssd", "gpu"}, MemoryBytes: 2 << 30})
	engine.RunOn(onGPU(second), engine.Needs{MemoryBytes: 1 << 30})
	if got := stagesOf(t, second, plan.Location{})[0].Policy.Needs; got.MemoryBytes != 2<<30 || !slices.Equal(got.Labels, []string{"gpu", "ssd"}) {
		t.Errorf("the stage needs %v", got)
	}
}

func TestRunOnInJobOfOnly(t *testing.T) {
	job := engine.Only(engine.Range(engine.NewJob("needs"), 0, 10), engine.Sink[int64]{})
	onGPU(engine.Limit(engine.Range(job, 0, 10), 1))
	if ops := job.Program(); !ops[2].Needs.IsZero() || ops[3].Needs.IsZero() {
		t.Errorf("Range needs %q, and Limit %q", ops[2].Needs, ops[3].Needs)
	}
}

func TestMistakesOfRunOn(t *testing.T) {
	for want, mistake := range map[string]func(engine.Dataset[int64]){
		`"gPu" is not a label`:   func(d engine.Dataset[int64]) { engine.RunOn(d, engine.Needs{Labels: []string{"gPu"}}) },
		`"a,b" is not a label`:   func(d engine.Dataset[int64]) { d.Job().Program()[0].Needs.Labels = []string{"a,b"} }, // as a master may get it
		"MemoryBytes is 8:":      func(d engine.Dataset[int64]) { engine.RunOn(d, engine.Needs{MemoryBytes: 8}) },
		"only passes records on": func(d engine.Dataset[int64]) { onGPU(engine.Checkpoint(d, "a", "1")) },
		"there are 33 labels": func(d engine.Dataset[int64]) {
			for i := range 40 {
				engine.RunOn(engine.Limit(d, 1), engine.Needs{Labels: []string{fmt.Sprint(i)}})
			}
		},
	} {
		job := engine.NewJob("needs")
		mistake(engine.Range(job, 0, 10))
		if err := job.Err(); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "RunOn") {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
