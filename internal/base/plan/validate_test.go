package plan_test

import (
	"strings"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// TestValidateStructure breaks what the scripts' language can't express, one thing at a time.
func TestValidateStructure(t *testing.T) {
	long := strings.Repeat("x", plan.MaxType+1)
	tests := []struct {
		name    string
		corrupt func(g *plan.Graph)
		want    string
	}{
		{"id", func(g *plan.Graph) { g.Nodes[1].ID = 7 }, "Map (jobs/job.go:1): its ID is 7 at position 1"},
		{"later input", func(g *plan.Graph) { g.Nodes[1].Inputs = []int{1} }, "Map (jobs/job.go:1): its input 1 does not come before it"},
		{"negative input", func(g *plan.Graph) { g.Nodes[1].Inputs = []int{-1} }, "Map (jobs/job.go:1): its input -1 does not come before it"},
		{"reads a sink", func(g *plan.Graph) { g.Nodes[4].Inputs = []int{3} }, "csvio.Write (jobs/job.go:3): its input 3 is a sink, which has no output"},
		{"source with input", func(g *plan.Graph) { g.Nodes[0].Inputs = []int{0} }, "a source has no inputs, this one has 1"},
		{"narrow without", func(g *plan.Graph) { g.Nodes[1].Inputs = nil }, "Map (jobs/job.go:1): it has no input"},
		{"exchange without", func(g *plan.Graph) { g.Nodes[2].Inputs = nil }, "Reduce (jobs/job.go:1): it has no input"},
		{"sink with two", func(g *plan.Graph) { g.Nodes[3].Inputs = []int{0, 1} }, "a sink has one input, this one has 2"},
		{"kind", func(g *plan.Graph) { g.Nodes[1].Kind = 5 }, "Map (jobs/job.go:1): unknown kind 5"},
		{"source undescribed", func(g *plan.Graph) { g.Nodes[0].Source = nil }, "a source, and only a source, says what it reads"},
		{"map described", func(g *plan.Graph) { g.Nodes[1].Exchange = &plan.Shuffle{} }, "an exchange, and only an exchange, says how it partitions"},
		{"sink undescribed", func(g *plan.Graph) { g.Nodes[3].Sink = nil }, "a sink, and only a sink, says where it writes"},
		{"both inputs", func(g *plan.Graph) { g.Nodes[0].Source.Items = 1 }, "it reads files and items at once"},
		{"partitioning", func(g *plan.Graph) { g.Nodes[2].Exchange.Partitioning = 6 }, "Reduce (jobs/job.go:1): unknown partitioning 6"},
		{"side of itself", func(g *plan.Graph) { g.Nodes[3].Sides = []int{3} }, "csvio.Write (jobs/job.go:2): its side input 3 does not come before it"},
		{"filtered", func(g *plan.Graph) { g.Nodes[1].Filtered = []int{0} }, "its input 0 can't be filtered"},
		{"negative side", func(g *plan.Graph) { g.Nodes[3].Sides = []int{-1} }, "its side input -1 does not come before it"},
		{"repeated side", func(g *plan.Graph) { g.Nodes[3].Sides = []int{2, 2} }, "its side input 2 does not come before it, in increasing order"},
		{"side of rows", func(g *plan.Graph) { g.Nodes[3].Sides = []int{1} }, "csvio.Write (jobs/job.go:2): its side input 1 is no exchange"},
		{"source with side", func(g *plan.Graph) { g.Nodes[4] = plan.Node{ID: 4, Op: "x", Source: &plan.Input{}, Sides: []int{2}} }, "x: it takes no records one by one"},
		{"sides", func(g *plan.Graph) { g.Nodes[3].Sides = make([]int, plan.MaxSides+1) }, "the operators read 1001 datasets as a whole, more than 1000"},
		{"joins one", func(g *plan.Graph) { g.Nodes[4] = plan.Node{ID: 4, Op: "x", Kind: plan.Join, Inputs: []int{2}} }, "x: it joins two inputs, and has 1"},
		{"joins itself", func(g *plan.Graph) { g.Nodes[4] = plan.Node{ID: 4, Op: "x", Kind: plan.Join, Inputs: []int{2, 2}} }, "and another operator reads one of them"},
		{"joins rows", func(g *plan.Graph) { g.Nodes[4] = plan.Node{ID: 4, Op: "x", Kind: plan.Join, Inputs: []int{1, 2}} }, ", one of which is no exchange"},
		{"suffix", func(g *plan.Graph) { g.Nodes[3].Sink.Suffix = "/x" }, `"/x" is not a valid file name suffix`},
		{"no path", func(g *plan.Graph) { g.Nodes[3].Sink.Path = "" }, "the path to write is empty"},
		{"no pattern", func(g *plan.Graph) { g.Nodes[0].Source.Patterns[0] = "" }, "the path to read is empty"},
		{"no name", func(g *plan.Graph) { g.Job = "" }, "job: the name is empty"},
		{"no operator", func(g *plan.Graph) { g.Nodes[1].Op = "" }, "operator 1: the operator's name is empty"},
		{"long operator", func(g *plan.Graph) { g.Nodes[1].Op = long }, "operator 1: the operator's name has 65537 bytes, more than 256"},
		{"long site", func(g *plan.Graph) { g.Nodes[1].Site = long }, "operator 1: the call site has 65537 bytes, more than 4096"},
		{"long type", func(g *plan.Graph) { g.Nodes[1].Type = long }, "Map (jobs/job.go:1): the type has 65537 bytes, more than 65536"},
		{"nodes", func(g *plan.Graph) { g.Nodes = make([]plan.Node, plan.MaxNodes+1) }, "job test has 10001 operators, more than 10000"},
		{"inputs", func(g *plan.Graph) { g.Nodes[1].Inputs = make([]int, plan.MaxInputs+1) }, "inputs, more than 100000"},
		{"given", func(g *plan.Graph) { g.Nodes[1].Given = make([]uint64, plan.MaxGiven+1) }, "it was given 17 numbers, more than 16"},
		{"patterns", func(g *plan.Graph) { g.Nodes[0].Source.Patterns = make([]string, plan.MaxPatterns+1) }, "100001 patterns, more than 100000"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			g := twoSinks(t)
			if err := g.Validate(); err != nil {
				t.Fatalf("the graph as it was: %v", err)
			}
			test.corrupt(g)
			if err := g.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("Validate() = %.300v, want %q in it", err, test.want)
			}
		})
	}
}

func twoSinks(t *testing.T) *plan.Graph {
	g, err := plantest.Parse("a = read in | Map | shuffle hash combine\na | write x\na | write y")
	if err != nil {
		t.Fatal(err)
	}
	// The first sink is node 3, the second node 4.
	return g
}
