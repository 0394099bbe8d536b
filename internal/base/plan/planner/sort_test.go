package planner

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// sortGraph returns a job that sorts a source of files, after a function if mapped is set.
func sortGraph(mapped bool) *plan.Graph {
	g := &plan.Graph{Job: "sort"}
	add := func(n plan.Node) int {
		n.ID = len(g.Nodes)
		g.Nodes = append(g.Nodes, n)
		return n.ID
	}
	in := add(plan.Node{Kind: plan.Source, Op: "Read", Source: &plan.Input{Patterns: []string{"in"}}})
	if mapped {
		in = add(plan.Node{Kind: plan.Narrow, Op: "Map", Inputs: []int{in}})
	}
	keep := add(plan.Node{Kind: plan.Exchange, Op: "keep", Inputs: []int{in}, Exchange: &plan.Shuffle{Partitioning: plan.ByRange, Optional: true}})
	sample := add(plan.Node{Kind: plan.Exchange, Op: "sample", Inputs: []int{in}, Exchange: &plan.Shuffle{Partitioning: plan.ByNothing, Thin: true}})
	bounds := add(plan.Node{Kind: plan.Exchange, Op: "bounds", Inputs: []int{sample}, Exchange: &plan.Shuffle{Partitioning: plan.ByNothing}})
	sorted := add(plan.Node{Kind: plan.Exchange, Op: "Sort", Inputs: []int{in}, Sides: []int{bounds}, Exchange: &plan.Shuffle{Partitioning: plan.ByRange}})
	add(plan.Node{Kind: plan.Sink, Op: "Write", Inputs: []int{sorted}, Sink: &plan.Location{Path: "out"}})
	g.Nodes[keep].Sort = &plan.Sort{Sample: sample, Bounds: bounds, Ranges: sorted}
	return g
}

func TestSettleSorts(t *testing.T) {
	const (
		direct  = "Read Map Sort | Sort Write"
		kept    = "Read Map keep | keep(8) sample | sample bounds | keep(8) Sort | Sort Write"
		sampled = "Read Map sample | sample bounds | Read Map Sort | Sort Write"
	)
	for _, c := range []struct {
		name                      string
		bytes                     int64
		compressed, plain, scaled bool
		want                      string
	}{
		{name: "one partition", bytes: 4 << 20, want: direct},
		{name: "small", bytes: 64 << 20, want: kept},
		{name: "no function", bytes: 64 << 20, plain: true, want: strings.ReplaceAll(sampled, " Map", "")},
		{name: "large", bytes: 65 << 20, want: sampled},
		{name: "compressed", bytes: 1 << 30, compressed: true, want: kept},
		{name: "compressed and too large", bytes: 2 << 30, compressed: true, want: sampled},
		{name: "compressed, by today's rules", bytes: 1 << 40, compressed: true, scaled: true, want: kept},
		{name: "only decompressed", bytes: 1 << 30, compressed: true, plain: true, scaled: true, want: strings.ReplaceAll(kept, " Map", "")},
		{name: "large, by today's rules", bytes: 1 << 30, scaled: true, want: sampled},
	} {
		t.Run(c.name, func(t *testing.T) {
			g, facts := sortGraph(!c.plain), plan.Facts{Splits: map[int][]plan.Split{}}
			for range 8 {
				facts.Splits[0] = append(facts.Splits[0], plan.Split{Bytes: c.bytes / 8, Files: []plan.FileRange{{Length: c.bytes / 8, Whole: c.compressed}}})
			}
			r := rules
			if c.scaled {
				r = scaled
			}
			stages, err := r.Stages(g)
			if err == nil {
				stages, err = r.Settle(g, stages, facts)
			}
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, s := range stages {
				var names []string
				for _, id := range s.Nodes {
					names = append(names, g.Nodes[id].Op)
				}
				if g.Nodes[s.Root].Optional() {
					names[0] += fmt.Sprintf("(%d)", s.Partitions)
				}
				got = append(got, strings.Join(names, " "))
			}
			if strings.Join(got, " | ") != c.want {
				t.Errorf("stages %q, want %q", got, c.want)
			}
			if !reflect.DeepEqual(g, sortGraph(!c.plain)) {
				t.Error("Settle has changed the graph")
			}
			if text := explain(g, stages, facts); strings.Contains(text, "left out") || strings.Contains(text, "with all of") != (c.want != direct) {
				t.Errorf("the plan is\n%s", text)
			}
		})
	}
}

// TestSortNamesItsExchanges has another node between those of a sort. Its plan needs no sample all the same.
func TestSortNamesItsExchanges(t *testing.T) {
	g, err := plantest.Parse("in = items 1 1\nin | shuffle range\nin | Map\nbounds = in | shuffle one sample | shuffle one\nin | shuffle range with bounds | write out")
	if err != nil {
		t.Fatal(err)
	}
	g.Nodes[1].Exchange.Optional, g.Nodes[1].Sort = true, &plan.Sort{Sample: 3, Bounds: 4, Ranges: 5}
	if p, err := rules.Plan(Job{Graph: g}); err != nil || len(p.Stages) != 2 {
		t.Errorf("%+v, %v, want 2 stages", p, err)
	}
	g.Nodes[1].Sort.Ranges = 9
	if err := g.Validate(); err == nil || !strings.Contains(err.Error(), "not those of a sort") {
		t.Errorf("a sort with a missing exchange: %v", err)
	}
}

// TestManySplitsAreKeptEvenly has three splits for each partition that a job may have.
func TestManySplitsAreKeptEvenly(t *testing.T) {
	split := plan.Split{Bytes: 128 << 20, Files: []plan.FileRange{{Length: 128 << 20, Whole: true}}}
	splits := slices.Repeat([]plan.Split{split}, 3*scaled.MaxAutoPartitions)
	p, err := scaled.Plan(Job{Graph: sortGraph(true), Facts: plan.Facts{Splits: map[int][]plan.Split{0: splits}}})
	if err != nil {
		t.Fatal(err)
	}
	stages := plan.Executed(p.Stages)
	for i := range splits {
		if got := plan.KeptPartition(stages, &stages[0], stages[0].Outputs[0], i); got != i/3 {
			t.Fatalf("split %d goes to partition %d", i, got)
		}
	}
}
