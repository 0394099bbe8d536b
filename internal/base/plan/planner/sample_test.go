package planner

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"fletch/internal/base/plan"
)

// TestSampleTasksWeigh checks that what a sample leaves out counts, too.
func TestSampleTasksWeigh(t *testing.T) {
	file := func(bytes int64) plan.Split {
		return plan.Split{Files: []plan.FileRange{{Path: "a", Length: bytes, Size: bytes}}, Bytes: bytes}
	}
	for i, task := range sampleTasks(t, []plan.Split{file(rules.Sampling.WholeBytes), file(8 * rules.Sampling.WholeBytes), {Count: 3}, {}}) {
		if want := []float64{0, 16, 0, 0}[i]; task.Index != i || task.Weight != want {
			t.Errorf("task %d weighs %v, want %v", task.Index, task.Weight, want)
		}
	}
	for _, task := range spacedShares(100, 8) {
		if task.Weight != 12.5 || task.Hi != task.Lo+1 {
			t.Errorf("a task of the partitions [%d, %d) of 100 weighs %v", task.Lo, task.Hi, task.Weight)
		}
	}
}

func TestSampledIsAPartOfTheSplit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var s plan.Split
		var plain int64
		for i := range rapid.IntRange(0, 20).Draw(t, "files") {
			f := plan.FileRange{
				Path: fmt.Sprint(i), Offset: rapid.Int64Range(0, 10).Draw(t, "offset"),
				Length: rapid.OneOf(rapid.Int64Range(0, 100<<10), rapid.Int64Range(0, 10<<20)).Draw(t, "length"),
				Whole:  rapid.IntRange(0, 3).Draw(t, "whole") == 0,
			}
			f.Size = f.Offset + f.Length
			s.Files = append(s.Files, f)
			if f.Whole {
				s.Bytes += 4 * f.Length
			} else {
				s.Bytes += f.Length
				plain += f.Length
			}
		}
		got := Sampled(rules.Sampling, []plan.Split{s})[0]
		if s.Bytes <= rules.Sampling.WholeBytes || plain <= int64(rules.Sampling.Runs)*rules.Sampling.RunBytes {
			if !reflect.DeepEqual(got, s) {
				t.Fatalf("%+v became %+v", s, got)
			}
			return
		}
		if want := s.Bytes - plain + int64(rules.Sampling.Runs)*rules.Sampling.RunBytes; got.Bytes != want {
			t.Fatalf("%d bytes, want %d of %d", got.Bytes, want, s.Bytes)
		}
		checkPieces(t, &s, got.Files)
	})
}

// TestSampleOfBlocks leaves it to the reader which part of a split with blocks it returns.
func TestSampleOfBlocks(t *testing.T) {
	split := func(bytes int64) plan.Split {
		return plan.Split{Files: []plan.FileRange{{Path: "a", Length: bytes, Size: bytes, Blocks: true}}, Bytes: bytes}
	}
	splits := []plan.Split{split(rules.Sampling.WholeBytes), split(100 << 20)}
	for i, task := range sampleTasks(t, splits) {
		if !reflect.DeepEqual(task.Split.Files, splits[i].Files) {
			t.Errorf("split %d: the sample reads %v, want the whole range", i, task.Split.Files)
		}
		if want := []int{0, 50}[i]; task.Split.OneIn != want || task.Weight != float64(want) {
			t.Errorf("split %d: one run in %d of weight %v, want %d", i, task.Split.OneIn, task.Weight, want)
		}
	}
}

// TestWriterRunsWithItsSample checks that every sampling stage has a full stage of the same root that writes what it samples, whichever
// variants joins take.
func TestWriterRunsWithItsSample(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g, sorted := drawSort(t)
		stages, err := rules.Stages(g)
		if err != nil {
			t.Fatal(err)
		}
		if stages, err = rules.Settle(g, stages, drawFacts(t, g)); err != nil {
			t.Fatal(err)
		}
		small := make(map[int]bool)
		for _, s := range stages {
			for _, c := range s.If {
				if _, drawn := small[c.Exchange]; !drawn {
					small[c.Exchange] = rapid.Bool().Draw(t, "small")
				}
			}
		}
		runs := func(s *plan.Stage) bool {
			return !slices.ContainsFunc(s.If, func(c plan.Condition) bool { return small[c.Exchange] != c.Small })
		}
		taken := map[int]bool{}
		for i := range stages {
			s := &stages[i]
			if !runs(s) || !slices.Contains(s.Outputs, sorted) && !slices.Contains(s.Outputs, sorted-2) {
				continue
			}
			w := plan.WriterStage(stages, s, sorted)
			switch {
			case w < 0 || !runs(&stages[w]) || stages[w].Root != s.Root || stages[w].Sampled:
				t.Fatalf("stage %d writes for %+v", w, s)
			case s.Sampled && taken[w]:
				t.Fatalf("stage %d writes for two", w)
			case !s.Sampled && w != i:
				t.Fatalf("stage %d writes for the full stage %d", w, i)
			}
			taken[w] = taken[w] || s.Sampled
		}
	})
}

// drawSort draws a graph with a sort: a sampling exchange, one for bounds and the one that is sorted.
func drawSort(t *rapid.T) (g *plan.Graph, sorted int) {
	g = drawChains(t)
	var usable []int
	for i := range g.Nodes {
		if k := g.Nodes[i].Kind; k != plan.Sink && k != plan.Exchange {
			usable = append(usable, i)
		}
	}
	inputs := rapid.SliceOfN(rapid.SampledFrom(usable), 1, 3).Draw(t, "to sort")
	sampling := len(g.Nodes)
	one := func(sampling bool) *plan.Shuffle {
		return &plan.Shuffle{Partitioning: plan.ByNothing, Partitions: 1, Thin: sampling}
	}
	g.Nodes = append(g.Nodes,
		plan.Node{ID: sampling, Op: "Op", Kind: plan.Exchange, Inputs: inputs, Exchange: one(true)},
		plan.Node{ID: sampling + 1, Op: "Op", Kind: plan.Exchange, Inputs: []int{sampling}, Exchange: one(false)},
		plan.Node{ID: sampling + 2, Op: "Op", Kind: plan.Exchange, Inputs: inputs, Exchange: &plan.Shuffle{Partitioning: plan.ByRange}, Sides: []int{sampling + 1}},
		plan.Node{ID: sampling + 3, Op: "Op", Kind: plan.Sink, Inputs: []int{sampling + 2}, Sink: &plan.Location{Path: "sorted"}})
	return g, sampling + 2
}

// checkPieces checks that pieces are within the files of a split, in order and at even distances, and that all files which must stay whole
// are there.
func checkPieces(t *rapid.T, s *plan.Split, pieces []plan.FileRange) {
	var plain, at, wanted int64 // wanted: of the pieces so far
	for _, f := range s.Files {
		if !f.Whole {
			plain += f.Length
		}
	}
	for i := range s.Files {
		f := &s.Files[i]
		if f.Whole {
			if len(pieces) == 0 || pieces[0] != *f {
				t.Fatalf("file %d is not whole", i)
			}
			pieces = pieces[1:]
			continue
		}
		end := f.Offset
		for ; len(pieces) > 0 && pieces[0].Path == f.Path; pieces = pieces[1:] {
			p := pieces[0]
			if p.Offset < end || p.Length <= 0 || p.Offset+p.Length > f.Offset+f.Length || p.Size != f.Size || p.Whole {
				t.Fatalf("file %d: %+v after byte %d", i, p, end)
			}
			if want := wanted/rules.Sampling.RunBytes*(plain/int64(rules.Sampling.Runs)) + wanted%rules.Sampling.RunBytes; at+p.Offset-f.Offset != want {
				t.Fatalf("file %d: %+v begins at byte %d of the split, want %d", i, p, at+p.Offset-f.Offset, want)
			}
			wanted += p.Length
			end = p.Offset + p.Length
		}
		at += f.Length
	}
	if len(pieces) > 0 {
		t.Fatalf("%+v is of no file", pieces[0])
	}
}

func sampleTasks(t *testing.T, splits []plan.Split) []plan.Task {
	t.Helper()
	s := &plan.Spec{Sampled: true, Rule: plan.TaskRule{Kind: plan.SampledSplits, Sampling: rules.Sampling}}
	tasks, err := (&plan.Division{Shares: splitShares(&s.Rule, splits)}).Tasks(s, splits)
	if err != nil {
		t.Fatal(err)
	}
	return tasks
}
