package planner

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// multiJoinJob returns a job that joins some inputs, and aggregates the result. Each line is an input: its name, the size of its file,
// and then its keys in lower case. The word WHERE is a condition, and LENIENT one such as !=. Each input must share a key with an earlier one.
func multiJoinJob(t *testing.T, text string) Job {
	t.Helper()
	j := Job{Graph: &plan.Graph{Job: "test"}, Facts: plan.Facts{Splits: map[int][]plan.Split{}, Slots: 2}}
	add := func(n plan.Node, inputs ...int) int {
		n.ID, n.Site, n.Inputs = len(j.Graph.Nodes), "job.go:1", inputs
		j.Graph.Nodes = append(j.Graph.Nodes, n)
		return n.ID
	}
	var names []string
	keys := map[string]plan.InputSet{}
	for input, line := range strings.Split(text, "\n") {
		words, source := strings.Fields(line), plan.Node{Op: "Read", Source: &plan.Input{Patterns: []string{"in"}}}
		for _, word := range words[2:] {
			switch word {
			case "WHERE":
				source.Reduces++
			case "LENIENT":
				source.Reduces, source.Lenient = source.Reduces+1, source.Lenient+1
			default:
				keys[word] = keys[word].With(input)
			}
		}
		size, err := plantest.ParseSize(words[1])
		if err != nil {
			t.Fatal(err)
		}
		j.Facts.Splits[add(source)], names = oneFile(size), append(names, words[0])
	}
	last, name := 0, names[0]
	for input := 1; input < len(names); input, name = input+1, "joined" {
		left := add(plan.Node{Kind: plan.Exchange, Op: "JoinAll." + name, Exchange: &plan.Shuffle{}}, last)
		right := add(plan.Node{Kind: plan.Exchange, Op: "JoinAll." + names[input], Exchange: &plan.Shuffle{}}, input)
		last = add(plan.Node{Kind: plan.Join, Op: "JoinAll", Order: plan.LosesOrder, Lookup: []int{0, 1}, Filtered: []int{0, 1}}, left, right)
	}
	m := &plan.MultiJoin{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		m.Keys = append(m.Keys, keys[key])
	}
	j.Graph.Nodes[last].MultiJoin = m
	count := add(plan.Node{Kind: plan.Exchange, Op: "Count", Order: plan.MakesOrder, Exchange: &plan.Shuffle{Combine: true}}, last)
	add(plan.Node{Kind: plan.Sink, Op: "Write", Sink: &plan.Location{Path: "out"}}, count)
	if err := j.Graph.Validate(); err != nil {
		t.Fatal(err)
	}
	return j
}

// TestJoinOrders shows the order and the filters of each join, as its author sees them.
func TestJoinOrders(t *testing.T) {
	datadriven.RunTest(t, "testdata/join_orders", func(t *testing.T, d *datadriven.TestData) string {
		j := multiJoinJob(t, d.Input)
		p, err := scaled.Plan(j)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Split(Explain(j.Graph, p, j.Facts), "\n\n")[1] + "\n"
	})
}

// Two inputs that come from one stage can't filter each other, so each gets the keys of the third.
func TestInputsOfOneStage(t *testing.T) {
	j := multiJoinJob(t, "First 100M key\nSecond 100M key\nFew 1M key WHERE")
	j.Graph.Nodes[4].Inputs = []int{0}
	p, err := scaled.Plan(j)
	if err != nil {
		t.Fatal(err)
	}
	text := Explain(j.Graph, p, j.Facts)
	if !strings.Contains(text, "the keys of Few filter First\n") || !strings.Contains(text, "the keys of Few filter Second\n") {
		t.Error(text)
	}
}

// TestExplainShowsOneVariant explains a join before it runs, and after one of its inputs has turned out large.
func TestExplainShowsOneVariant(t *testing.T) {
	j := multiJoinJob(t, "Root 90M a b c\nA 3M a\nB 2M b\nC 1M c")
	p, err := scaled.Plan(j)
	if err != nil {
		t.Fatal(err)
	}
	check := func(stages int, texts ...string) {
		t.Helper()
		text := Explain(j.Graph, p, j.Facts)
		if strings.Count(text, "┌ stage") != stages || slices.ContainsFunc(texts, func(want string) bool { return !strings.Contains(text, want) }) {
			t.Errorf("want %d stages and %q:\n%s", stages, texts, text)
		}
	}
	check(5, "only if it can look up A and B and C\n", fmt.Sprintf("not shown: %d stages", len(p.Stages)-5))

	root := slices.IndexFunc(p.Stages, func(s plan.Spec) bool { return s.Root == 0 && len(s.If) == 2 })
	large := p.Stages[root].If[1].Exchange
	j.Facts.Bytes, j.Facts.Tasks, j.Facts.Complete = map[int][]int64{large: {1 << 30}}, make([]int, len(p.Stages)), make([]bool, len(p.Stages))
	j.Facts.Tasks[root], j.Facts.Complete[root] = 1, true
	j.Facts.Dropped = map[plan.Transfer]int64{p.Stages[root].Transfers[1]: 7}
	check(6, "only if it can look up A, only if it can't look up B", "C filter Root (7 rows dropped)", "B filter Root (not applied: too many keys)")
}

// A submitted graph must not keep the leader busy.
func TestOrderingIsLimited(t *testing.T) {
	lines := make([]string, plan.MaxJoinInputs)
	for i := range lines {
		lines[i] = fmt.Sprintf("Input%d %dM k%[1]d k%d", i, i+1, i+1)
	}
	for extraKeys, want := range map[int]int{0: 1, 900: 0} {
		j := multiJoinJob(t, strings.Join(lines, "\n"))
		m := j.Graph.Nodes[len(j.Graph.Nodes)-3].MultiJoin
		m.Keys = append(m.Keys, slices.Repeat([]plan.InputSet{0b11}, extraKeys)...)
		if _, orders := scaled.orderJoins(j.Graph, &j.Facts); len(orders) != want {
			t.Errorf("with %d keys, %d joins are ordered", len(m.Keys), len(orders))
		}
	}
}

const triangle = `A 400M a b
B 300M b c WHERE
C 200M c a WHERE`

// A transfer must not apply if its task isn't told where the blocks of its source are: the filter would be empty, and drop every record.
func TestTransfersFollowTheSizes(t *testing.T) {
	j := multiJoinJob(t, triangle)
	p, err := scaled.Plan(j)
	if err != nil {
		t.Fatal(err)
	}
	both := slices.IndexFunc(p.Stages, func(s plan.Spec) bool {
		return s.Filter != nil && slices.ContainsFunc(s.Transfers, func(t plan.Transfer) bool { return t.From == s.Filter.Exchange })
	})
	if both < 0 {
		t.Fatalf("no stage has a filter and a transfer with the same source:\n%s", Explain(j.Graph, p, j.Facts))
	}
	s := &p.Stages[both].Stage
	for _, c := range []struct {
		bytes       int64
		filtersJoin bool
		applied     int
	}{{s.TransferBytes, true, 1}, {s.TransferBytes + 1, true, 0}, {1, false, 0}} {
		facts := &plan.Facts{Bytes: map[int][]int64{s.Filter.Exchange: {c.bytes}}}
		if got := s.AppliedTransfers(&plan.Task{SkipsTransfers: skippedTransfers(s, c.filtersJoin, facts)}); len(got) != c.applied {
			t.Errorf("%+v: the task applies %v", c, got)
		}
	}
}

func TestLimitOfLookups(t *testing.T) {
	for root, want := range map[string]int64{"20M": 16 << 20, "100M": 50 << 20, "100M WHERE": 16 << 20, "9G": 64 << 20} {
		p, err := scaled.Plan(multiJoinJob(t, "Root "+root+" a\nSmall 1M a"))
		if err != nil {
			t.Fatal(err)
		}
		var limits []int64
		for _, s := range p.Stages {
			for _, c := range s.If {
				limits = append(limits, s.SmallBytes(c))
			}
		}
		if !slices.Equal(slices.Compact(limits), []int64{want}) {
			t.Errorf("a root of %s has the limits %v, want %d", root, limits, want)
		}
	}
}

// withCheckpoints gives a job an empty directory for its checkpoints.
func withCheckpoints(j Job) Job {
	j.Graph.Checkpoints, j.Graph.Earlier = &plan.Checkpoints{Dir: "dir"}, &plan.Earlier{}
	for _, n := range j.Graph.Nodes {
		if n.Checkpoint != nil {
			j.Graph.Earlier.Stored = append(j.Graph.Earlier.Stored, plan.Stored{Node: n.ID})
		}
	}
	return j
}

func TestFiltersPauseOnlyWhereNoOutputShowsIt(t *testing.T) {
	const joined = "a = read large | shuffle keep\nb = items 10 8 | shuffle keep\ninner a b | "
	for _, c := range []struct {
		end  string
		want bool
	}{
		{"shuffle combine | write out", true},
		{"write out", false},
		{"shuffle combine | checkpoint x | write out", false},
	} {
		p, err := scaled.Plan(withCheckpoints(jobOf(t, joined+c.end)))
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(p.Stages, func(s plan.Spec) bool { return s.Filter != nil })
		if i < 0 || p.Stages[i].PausesFilters != c.want {
			t.Errorf("%+v: the filter is in stage %d of %+v", c, i, p.Stages)
		}
	}
}

func TestRepeatedScans(t *testing.T) {
	const twoHops = `edges = read links%s
a = items 10 8 | Filter | shuffle keep
b = edges | shuffle keep
first = inner a b | shuffle keep
c = edges | shuffle keep
inner first c | shuffle combine | %s`
	const selfJoin = "edges = read links%s\na = edges | shuffle keep\nb = edges | shuffle keep\ninner a b | shuffle combine | %s"
	for name, c := range map[string]struct {
		graph, after, end string
		change            func(j *Job)
		repeats           bool
	}{
		"plain":                 {repeats: true},
		"no input is smaller":   {graph: selfJoin},
		"after a function":      {after: " | Map"},
		"before a checkpoint":   {end: "checkpoint x | write out"},
		"before a sample":       {end: "Sample | write out"},
		"runs the job's code":   {change: func(j *Job) { j.Graph.Nodes[0].Role = 0 }},
		"without a version":     {change: func(j *Job) { j.Facts.Splits[0][1].Files[0].Stamp += plan.UnknownVersion }},
		"with a quarantine":     {change: func(j *Job) { j.Quarantines = true }},
		"from standard input":   {change: func(j *Job) { j.Graph.Nodes[0].Source.Patterns = []string{"-"} }},
		"with a function later": {graph: strings.Replace(twoHops, "c = edges", "c = edges | Map", 1), repeats: true},
	} {
		j := withCheckpoints(jobOf(t, fmt.Sprintf(cmp.Or(c.graph, twoHops), c.after, cmp.Or(c.end, "write out"))))
		j.Graph.Nodes[0].Role = plan.RolePlainScan
		for _, split := range j.Facts.Splits[0] {
			split.Files[0].Stamp = "1"
		}
		if c.change != nil {
			c.change(&j)
		}
		p, err := scaled.Plan(j)
		if err != nil {
			t.Fatal(err)
		}
		lookups := 0
		for _, s := range p.Stages {
			if s.Root == 0 && len(s.If) > 0 && s.If[0].Small && len(s.If) == 1 {
				lookups++
			}
		}
		repeats := !slices.ContainsFunc(p.Stages, func(s plan.Spec) bool { return s.Root == 0 && len(s.Outputs) > 1 })
		if repeats != c.repeats || (lookups >= 2) != c.repeats {
			t.Errorf("%s: the scan is repeated: %t, and has %d lookups:\n%s", name, repeats, lookups, Explain(j.Graph, p, j.Facts))
		}
	}
}
