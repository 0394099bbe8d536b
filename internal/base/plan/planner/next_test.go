package planner

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

func TestNextCoversEverythingOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := rapid.SampledFrom([]func(*rapid.T) *plan.Graph{drawGraph, drawChains}).Draw(t, "shape")(t)
		facts := drawFacts(t, g)
		stages, err := rules.Stages(g)
		if err != nil {
			t.Fatal(err)
		}
		if stages, err = rules.Settle(g, stages, facts); err != nil {
			t.Fatal(err)
		}
		if err := rules.describe(Job{Graph: g, Facts: facts}, stages, nil).Check(g); err != nil {
			t.Fatal(err)
		}
		facts.Tasks, facts.Complete = make([]int, len(stages)), make([]bool, len(stages))
		facts.Bytes = make(map[int][]int64)
		for range stages {
			tasks, skip, err := next(g, stages, facts)
			if err != nil {
				t.Fatal(err)
			}
			if again, skipAgain, err := next(g, stages, facts); err != nil || !reflect.DeepEqual(tasks, again) || !slices.Equal(skip, skipAgain) {
				t.Fatalf("planned differently the second time: %v, %v, %v", again, skipAgain, err)
			}
			for i := range stages {
				checkCover(t, g, &stages[i], &facts, tasks, skip)
			}
			for _, task := range tasks {
				facts.Tasks[task.Stage]++
			}
			for _, stage := range skip {
				facts.Complete[stage] = true
			}
			complete(t, g, stages, &facts)
		}
		for i, n := range facts.Tasks {
			if n == 0 && !facts.Complete[i] {
				t.Fatalf("stage %d was never planned", i)
			}
		}
	})
}

// checkCover checks that the tasks of a stage, if there are any, cover its splits or partitions once and in order, and
// that they are there exactly if the stage could be planned and is not skipped.
func checkCover(t *rapid.T, g *plan.Graph, s *plan.Stage, f *plan.Facts, all []plan.Task, skip []int) {
	var tasks []plan.Task
	for _, task := range all {
		if task.Stage == s.ID {
			tasks = append(tasks, task)
		}
	}
	skipped := slices.Contains(skip, s.ID)
	if skipped && (len(tasks) > 0 || len(s.If) == 0) {
		t.Fatalf("stage %d is skipped, it has %d tasks and the conditions %v", s.ID, len(tasks), s.If)
	}
	before := *f
	before.Complete = slices.Clone(f.Complete)
	for _, stage := range skip {
		before.Complete[stage] = stage != s.ID
	}
	if want := plannable(&before, s); want != (len(tasks) > 0 || skipped) {
		t.Fatalf("stage %d has %d tasks, plannable: %v", s.ID, len(tasks), want)
	}
	if len(tasks) == 0 {
		return
	}
	source := g.Nodes[s.Root].Kind == plan.Source
	splits, next := f.Splits[s.Root], 0
	for i, task := range tasks {
		switch {
		case task.Index != i:
			t.Fatalf("stage %d: task %d stands at %d", s.ID, task.Index, i)
		case source && len(splits) > 0:
			checkSplit(t, s, task.Split, &splits[i])
		case !source && (task.Lo < next || task.Lo > next && !s.Sampled || task.Hi <= task.Lo):
			t.Fatalf("stage %d, task %d: partitions [%d, %d) after %d", s.ID, i, task.Lo, task.Hi, next)
		}
		next = task.Hi
		if len(tasks) != rules.Sampling.Runs || !s.Sampled {
			checkGroup(t, &g.Nodes[s.Root], measured(t, g, s, f), tasks, i)
		}
	}
	if source && len(tasks) != max(1, len(splits)) || next != s.Partitions && !s.Sampled || next > s.Partitions {
		t.Fatalf("stage %d: %d tasks over %d splits, or %d of %d partitions", s.ID, len(tasks), len(splits), next, s.Partitions)
	}
}

// checkSplit checks that a task reads its split, or a sample of it.
func checkSplit(t *rapid.T, s *plan.Stage, have, want *plan.Split) {
	if !s.Sampled {
		if have != want {
			t.Fatalf("stage %d: another split", s.ID)
		}
		return
	}
	if have.Bytes != min(want.Bytes, int64(rules.Sampling.Runs)*rules.Sampling.RunBytes) && (want.Bytes > rules.Sampling.WholeBytes || have.Bytes != want.Bytes) {
		t.Fatalf("stage %d: %d bytes of a split of %d", s.ID, have.Bytes, want.Bytes)
	}
}

// measured returns the sizes of the partitions that a stage reads.
func measured(t *rapid.T, g *plan.Graph, s *plan.Stage, f *plan.Facts) []int64 {
	bytes, err := partitionBytes(f, g, s)
	if err != nil {
		t.Fatal(err)
	}
	return bytes
}

// checkGroup checks that a task of several partitions is small, and that it could not have taken the next one too. What is dealt
// out by the row has no groups.
func checkGroup(t *rapid.T, root *plan.Node, bytes []int64, tasks []plan.Task, i int) {
	if bytes == nil || tasks[i].Split != nil {
		return
	}
	group := rules.GroupBytes
	if root.Kind == plan.Exchange && root.Exchange.Partitioning == plan.ByRow {
		group = 0
	}
	var own, nonEmpty int64
	for _, b := range bytes[tasks[i].Lo:tasks[i].Hi] {
		own += b
		nonEmpty += min(b, 1)
	}
	if own > group && nonEmpty > 1 {
		t.Fatalf("task %d has %d bytes in %d partitions", i, own, nonEmpty)
	}
	if i+1 < len(tasks) && own+bytes[tasks[i+1].Lo] <= group {
		t.Fatalf("task %d has %d bytes and leaves %d", i, own, bytes[tasks[i+1].Lo])
	}
}

// complete completes some planned stage, as the draw decides, and measures what it wrote.
func complete(t *rapid.T, g *plan.Graph, stages []plan.Stage, f *plan.Facts) {
	var running []int
	for i := range stages {
		if f.Tasks[i] > 0 && !f.Complete[i] {
			running = append(running, i)
		}
	}
	if len(running) == 0 {
		return // all were skipped that could be planned
	}
	done := rapid.SampledFrom(running).Draw(t, "completes")
	f.Complete[done] = true
	for k, out := range stages[done].Outputs {
		if n := stages[done].OutputPartitions[k]; n > 0 && f.Bytes[out] == nil {
			f.Bytes[out] = rapid.SliceOfN(rapid.Int64Range(0, rapid.SampledFrom([]int64{5 << 20, 100}).Draw(t, "most")), n, n).Draw(t, "bytes")
		}
	}
}

// TestRoundRobin has a few small records dealt out: each partition that has some is a task.
func TestRoundRobin(t *testing.T) {
	g, err := plantest.Parse("items 4 8 | shuffle row 6 | Map | write out")
	if err != nil {
		t.Fatal(err)
	}
	stages, err := rules.Stages(g)
	if err == nil {
		stages, err = rules.Settle(g, stages, plan.Facts{})
	}
	if err != nil {
		t.Fatal(err)
	}
	tasks, _, err := next(g, stages, plan.Facts{Tasks: []int{1}, Complete: []bool{true}, Bytes: map[int][]int64{1: {8, 8, 0, 8, 8, 0}}})
	want := []plan.Task{{Stage: 1, Lo: 0, Hi: 1}, {Stage: 1, Index: 1, Lo: 1, Hi: 3}, {Stage: 1, Index: 2, Lo: 3, Hi: 4}, {Stage: 1, Index: 3, Lo: 4, Hi: 6}}
	if err != nil || !slices.Equal(tasks, want) {
		t.Errorf("%v, want %v: %v", tasks, want, err)
	}
}

// TestManyBlocksAreNotLookedUp plans a join whose second input has few bytes, but in many blocks.
func TestManyBlocksAreNotLookedUp(t *testing.T) {
	for _, c := range []struct {
		writers, partitions int
		small               bool
	}{{1, 1, true}, {4, 1024, true}, {5, 1024, false}, {4097, 1, false}} {
		text := fmt.Sprintf("a = items 100 1000000 | shuffle hash %[2]d\nb = items %[1]d 0 | shuffle hash %[2]d\nlookup a b | shuffle hash | write out", c.writers, c.partitions)
		g, err := plantest.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		stages, err := rules.Stages(g)
		if err != nil {
			t.Fatal(err)
		}
		if stages, err = rules.Settle(g, stages, plan.Facts{}); err != nil {
			t.Fatal(err)
		}
		facts := plan.Facts{Tasks: []int{c.writers}, Complete: []bool{true}, Bytes: map[int][]int64{3: make([]int64, c.partitions)}}
		_, skip, err := next(g, stages, facts)
		shuffled := slices.IndexFunc(stages, func(s plan.Stage) bool { return slices.Equal(s.Outputs, []int{1}) })
		if err != nil || slices.Contains(skip, shuffled) != c.small {
			t.Errorf("%d tasks wrote %d partitions: stages %v are skipped, %v", c.writers, c.partitions, skip, err)
		}
	}
}

// TestRefusalMakesNoSplits refuses a job whose sources of items have too many splits together. Making them would stall the leader.
func TestRefusalMakesNoSplits(t *testing.T) {
	const itemSplits = 10_000 // the most of one source
	sources := rules.MaxTasks/itemSplits + 1
	var text strings.Builder
	for i := range sources {
		fmt.Fprintf(&text, "items %d 0 | shuffle hash | write out%d\n", itemSplits, i)
	}
	g, err := plantest.Parse(strings.TrimSpace(text.String()))
	if err != nil {
		t.Fatal(err)
	}
	stages, err := rules.Stages(g)
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if stages, err = rules.Settle(g, stages, plan.Facts{}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := next(g, stages, plan.Facts{}); err == nil || !strings.Contains(err.Error(), "more than 1000000 tasks") {
		t.Fatalf("%d sources: %v", sources, err)
	}
	runtime.ReadMemStats(&after)
	if bytes := after.TotalAlloc - before.TotalAlloc; bytes > 8*uint64(rules.MaxTasks) {
		t.Errorf("the refusal allocated %d bytes, which is more than a word for each task", bytes)
	}
}

func TestNextRefusesTooManyTasks(t *testing.T) {
	g, err := plantest.Parse("read in | shuffle hash combine | write out")
	if err != nil {
		t.Fatal(err)
	}
	stages, err := rules.Stages(g)
	if err != nil {
		t.Fatal(err)
	}
	facts := plan.Facts{Splits: map[int][]plan.Split{0: make([]plan.Split, 3)}, Tasks: []int{0, rules.MaxTasks - 3}}
	if tasks, _, err := next(g, stages, facts); err != nil || len(tasks) != 3 {
		t.Fatalf("at the limit: %d tasks, %v", len(tasks), err)
	}
	facts.Tasks[1]++
	if _, _, err := next(g, stages, facts); err == nil || !strings.Contains(err.Error(), "more than 1000000 tasks") {
		t.Fatalf("beyond the limit: %v", err)
	}
	facts = plan.Facts{Splits: map[int][]plan.Split{0: make([]plan.Split, rules.MaxTasks+1)}}
	if _, _, err := next(g, stages, facts); err == nil || !strings.Contains(err.Error(), "more than 1000000 tasks") {
		t.Fatalf("in one stage: %v", err)
	}
}
