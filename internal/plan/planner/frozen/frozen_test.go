package frozen_test

import (
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/engine/plan"
)

var record = flag.Bool("record", false, "write testdata/plans.txt anew: only in a tree with the sources of commit 39442aeb")

// TestRecordedPlans compares all that the planner decides for random jobs with what version 1.8 has decided. It uses only names of that
// release, so that it runs in its tree. If it fails, masters would apply old logs wrongly: select the change by a field of planner.Rules.
func TestRecordedPlans(t *testing.T) {
	const file, lines, jobs = "testdata/plans.txt", 40, 100
	var have []string
	for line := range lines {
		h := sha256.New()
		for job := range jobs {
			decide(t, json.NewEncoder(h), newJob(uint64(line*jobs+job)))
		}
		have = append(have, fmt.Sprintf("seeds %d to %d: %.12x", line*jobs, (line+1)*jobs-1, h.Sum(nil)))
	}
	if *record {
		if err := os.WriteFile(file, []byte(strings.Join(have, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Split(string(text), "\n")
	for i := range have {
		if have[i] != want[i] {
			t.Errorf("%s, but version 1.8 has %s", have[i], want[i])
		}
	}
}

// decide plans a job from its submission to its end, and writes each decision.
func decide(t *testing.T, out *json.Encoder, j *job) {
	write := func(decisions ...any) {
		if err := out.Encode(decisions); err != nil {
			t.Fatal(err)
		}
	}
	g, facts := j.graph, j.facts
	if err := g.Validate(); err != nil {
		t.Fatal(err)
	}
	stages, err := plan.Stages(g)
	if err == nil {
		stages, err = plan.Settle(g, stages, facts)
	}
	if write(stages, err != nil); err != nil {
		return
	}
	write(plan.Sampled(facts.Splits[0]))
	j.store(stages)
	reuse := plan.NewReuse(g, stages, j.damaged)
	write(slices.Sorted(maps.Keys(reuse.Used)), reuse.Skipped, reuse.Omitted, g.CheckListed(stages) != nil)
	for _, s := range stages {
		if s.Seals {
			write(reuse.Layout(s.Root), reuse.Before(s.Root), reuse.Volatile(s.Root) != "")
		}
	}
	facts.Tasks, facts.Complete, facts.Bytes = make([]int, len(stages)), slices.Clone(reuse.Skipped), map[int][]int64{}
	for slices.Contains(facts.Complete, false) {
		tasks, skip, err := plan.Next(g, stages, facts)
		if write(tasks, skip, err != nil); err != nil {
			return
		}
		for _, stage := range skip {
			facts.Complete[stage] = true
		}
		for _, task := range tasks {
			s := &stages[task.Stage]
			if facts.Tasks[s.ID]++; task.Index == 0 {
				write(plan.Skewed(g, s, facts), task.SampleRows(1000))
				j.complete(s, &facts)
			}
		}
	}
	write(plan.Regroup(j.connectorSplits(), 1+j.IntN(5)))
}

// job is a random job with what its list step has found.
type job struct {
	*rand.Rand
	graph   *plan.Graph
	facts   plan.Facts
	damaged []int
	usable  []int // the nodes that may be inputs
}

func newJob(seed uint64) *job {
	j := &job{Rand: rand.New(rand.NewPCG(seed, 1)), graph: &plan.Graph{Job: "random"}}
	j.facts = plan.Facts{Splits: map[int][]plan.Split{}, Partitions: max(j.IntN(400)-300, 0), OneWayToSinks: j.IntN(8) == 0}
	j.source()
	operators, n := []func(){j.source, j.narrow, j.shuffle, j.total, j.join, j.join, j.broadcast, j.sort, j.call, j.checkpoint, j.loop}, j.IntN(10)
	switch {
	case seed%1000 == 0: // more joins than get a lookup variant
		operators, n = []func(){j.separateJoin}, 300
	case seed%40 == 0: // more stages than a join may add
		operators, n = []func(){j.chainedJoin}, 16
	}
	for range n {
		operators[j.IntN(len(operators))]()
	}
	for i := range 1 + j.IntN(2) {
		to := &plan.Location{Path: fmt.Sprint("out", i), FileBytes: j.size(30) * int64(j.IntN(2)), By: []string{"day"}[:j.IntN(4)/3]}
		j.add(plan.Node{Kind: plan.Sink, Sink: to}, j.usable[max(len(j.usable)-1-i, 0)])
	}
	return j
}

// size returns up to 2^bits bytes. Each doubling is equally likely.
func (j *job) size(bits int) int64 { return j.Int64N(1<<j.IntN(bits) + 1) }

func (j *job) add(n plan.Node, inputs ...int) int {
	n.ID, n.Op, n.Inputs = len(j.graph.Nodes), "Op", inputs
	j.graph.Nodes = append(j.graph.Nodes, n)
	return n.ID
}

func (j *job) exchange(x plan.Shuffle, in int) int {
	return j.add(plan.Node{Kind: plan.Exchange, Exchange: &x, Order: plan.Order(j.IntN(5)), Reduces: uint8(j.IntN(2))}, in)
}

func (j *job) node(id int) *plan.Node { return &j.graph.Nodes[id] }

func (j *job) use(id int) { j.usable = append(j.usable, id) }

// input returns a dataset, mostly the latest.
func (j *job) input() int { return j.usable[min(j.IntN(4*len(j.usable)), len(j.usable)-1)] }

func (j *job) source() {
	id := j.add(plan.Node{Source: &plan.Input{}})
	switch n, kind := j.node(id), j.IntN(6); kind {
	case 0:
		n.Source.Items, n.Source.ItemBytes = j.size(8), j.size(36)*int64(j.IntN(4))
		if j.IntN(50) == 0 {
			n.Source.Items = j.Int64N(20_000)
		}
	case 1:
		n.Connector, j.facts.Splits[id] = &plan.Connector{Name: "table"}, j.connectorSplits()
	default:
		n.Source.Patterns, j.facts.Splits[id] = []string{"in"}, make([]plan.Split, j.size(8))
		bits := 12 + j.IntN(20)
		for i := range j.facts.Splits[id] {
			s := &j.facts.Splits[id][i]
			for range 1 + j.IntN(2) {
				f := plan.FileRange{Offset: j.size(4), Length: j.Int64N(1 << bits), Blocks: kind == 2, Whole: kind == 3 && j.IntN(2) == 0}
				s.Files, s.Bytes = append(s.Files, f), s.Bytes+f.Length
			}
		}
	}
	j.use(id)
}

func (j *job) connectorSplits() []plan.Split {
	splits := make([]plan.Split, 1+j.IntN(8))
	for i := range splits {
		splits[i] = plan.Split{Opaque: []string{fmt.Sprint(i)}, Bytes: j.size(28)}
	}
	return splits
}

func (j *job) narrow() {
	j.use(j.add(plan.Node{Kind: plan.Narrow, Reduces: uint8(j.IntN(6)), Order: plan.Order(j.IntN(4))}, []int{j.input(), j.input()}[:1+j.IntN(2)]...))
}

func (j *job) shuffle() {
	x := plan.Shuffle{Partitioning: plan.Partitioning(j.IntN(3)), Combine: j.IntN(2) == 0}
	if x.Partitioning == plan.ByRow {
		x.Partitions = 1 + j.IntN(200)
	}
	j.use(j.exchange(x, j.input()))
}

func (j *job) join() {
	left, right := j.input(), j.usable[j.IntN(len(j.usable))]
	if j.IntN(3) > 0 {
		j.source()
		right = j.usable[len(j.usable)-1]
	}
	sides := [][]int{nil, {0}, {1}, {0, 1}, {0, 1}}
	n := plan.Node{Kind: plan.Join, Order: plan.LosesOrder, Lookup: sides[j.IntN(5)], Filtered: sides[j.IntN(5)]}
	j.use(j.add(n, j.exchange(plan.Shuffle{}, left), j.exchange(plan.Shuffle{}, right)))
}

// chainedJoin joins the latest dataset with a small one.
func (j *job) chainedJoin() {
	large, small := j.usable[len(j.usable)-1], j.add(plan.Node{Source: &plan.Input{Items: 1, ItemBytes: j.size(14)}})
	n := plan.Node{Kind: plan.Join, Lookup: []int{0, 1}, Filtered: []int{0, 1}}
	j.use(j.add(n, j.exchange(plan.Shuffle{}, large), j.exchange(plan.Shuffle{}, small)))
	if j.IntN(2) == 0 { // a union multiplies the variants
		j.source()
		j.use(j.add(plan.Node{Kind: plan.Narrow}, slices.Clone(j.usable[len(j.usable)-2:])...))
	}
}

func (j *job) separateJoin() {
	j.chainedJoin()
	j.use(j.exchange(plan.Shuffle{Partitions: 1}, j.usable[len(j.usable)-1]))
}

func (j *job) total() {
	j.use(j.exchange(plan.Shuffle{Partitioning: plan.ByNothing, Combine: true}, j.input()))
}

func (j *job) broadcast() {
	side := j.exchange(plan.Shuffle{Partitioning: plan.ByNothing, Combine: true}, j.input())
	j.use(j.add(plan.Node{Kind: plan.Narrow, Sides: []int{side}}, j.input()))
}

func (j *job) sort() {
	in := j.input()
	j.exchange(plan.Shuffle{Partitioning: plan.ByRange, Optional: j.IntN(4) > 0}, in)
	bounds := j.exchange(plan.Shuffle{Partitioning: plan.ByNothing}, j.exchange(plan.Shuffle{Partitioning: plan.ByNothing, Thin: true}, in))
	ranges := j.exchange(plan.Shuffle{Partitioning: plan.ByRange}, in)
	j.node(ranges).Sides = []int{bounds}
	j.use(ranges)
}

func (j *job) call() {
	requests := j.exchange(plan.Shuffle{Partitions: 1 + j.IntN(16)}, j.input())
	j.node(requests).Calls = &plan.Calls{Concurrency: 16}
	j.use(j.exchange(plan.Shuffle{Partitioning: plan.ByRange}, requests))
}

func (j *job) checkpoint() {
	id := j.exchange(plan.Shuffle{Partitioning: plan.ByInput}, j.input())
	j.node(id).Checkpoint, j.graph.Checkpoints = &plan.Checkpoint{Name: fmt.Sprint("c", id)}, &plan.Checkpoints{Dir: "checkpoints"}
	j.use(id)
}

func (j *job) loop() {
	forward := plan.Shuffle{Partitioning: plan.ByInput}
	other, head := j.input(), j.exchange(forward, j.input())
	body := j.add(plan.Node{Kind: plan.Join, Lookup: []int{0, 1}}, j.exchange(plan.Shuffle{}, head), j.exchange(plan.Shuffle{}, other))
	next, done := j.exchange(forward, body), j.exchange(plan.Shuffle{Partitioning: plan.ByNothing}, body)
	j.node(head).Loop = &plan.Loop{Rounds: 3, Next: next, Done: done}
	j.use(next)
}

// store gives the graph what earlier runs may have left.
func (j *job) store(stages []plan.Stage) {
	if j.graph.Checkpoints == nil {
		return
	}
	e := &plan.Earlier{Unversioned: []int{0}[:j.IntN(2)], Published: []int{len(j.graph.Nodes) - 1}[:j.IntN(4)/3]}
	j.graph.Earlier = e
	first := plan.NewReuse(j.graph, stages, nil)
	for _, s := range stages {
		if !s.Seals {
			continue
		}
		stored := plan.Stored{Node: s.Root}
		if j.IntN(3) > 0 {
			stored.Seal = &plan.Seal{Layout: first.Layout(s.Root), Origin: fmt.Sprint(j.IntN(2)), Quarantine: make([]plan.Part, j.IntN(4)/3)}
		}
		if e.Stored = append(e.Stored, stored); j.IntN(8) == 0 {
			j.damaged = append(j.damaged, s.Root)
		}
	}
}

// complete completes a stage, and measures its exchanges. One partition of each may be much larger than the others.
func (j *job) complete(s *plan.Stage, facts *plan.Facts) {
	facts.Complete[s.ID] = true
	for k, out := range s.Outputs {
		if n := s.OutputPartitions[k]; n > 0 {
			bytes, bits := make([]int64, n), j.IntN(27)
			for p := range bytes {
				bytes[p] = j.Int64N(1 << bits)
			}
			bytes[j.IntN(n)] += j.size(29)
			facts.Bytes[out] = bytes
		}
	}
}
