package planner

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// model says what the exchanges of a job get.
type model struct {
	bytes int64 // each
	keys  int   // of combiners, which fold a record for each 10 bytes
	hot   bool  // the first exchange has half of its bytes in one partition
}

// runAll plans all stages of a job, and returns their tasks.
func runAll(r *Rules, j Job, m model) (*plan.Plan, [][]plan.Task, error) {
	p, err := r.Plan(j)
	if err != nil {
		return nil, nil, err
	}
	f, tasks := j.Facts, make([][]plan.Task, len(p.Stages))
	f.Tasks, f.Complete, f.Bytes, f.Folded = make([]int, len(p.Stages)), make([]bool, len(p.Stages)), map[int][]int64{}, map[int]*plan.Folded{}
	for slices.Contains(f.Complete, false) {
		divisions, skip, err := r.Next(j.Graph, p.Stages, f)
		if err != nil {
			return nil, nil, err
		}
		for _, s := range skip {
			f.Complete[s] = true
		}
		for _, d := range divisions {
			s := &p.Stages[d.Stage]
			if tasks[s.ID], err = d.Tasks(s, f.Splits[s.Root]); err != nil {
				return nil, nil, err
			}
			f.Tasks[s.ID], f.Complete[s.ID] = len(tasks[s.ID]), true
			for k, x := range s.Outputs {
				if n := s.OutputPartitions[k]; n > 0 {
					f.Bytes[x], f.Folded[x] = m.sizes(n, m.hot && len(f.Bytes) == 0), m.folded()
				}
			}
		}
	}
	return p, tasks, nil
}

func (m model) sizes(partitions int, hot bool) []int64 {
	sizes := slices.Repeat([]int64{m.bytes / int64(partitions)}, partitions)
	if hot {
		sizes[partitions/3] += m.bytes
	}
	return sizes
}

func (m model) folded() *plan.Folded {
	f := &plan.Folded{Records: m.bytes / 10}
	for key := range uint64(m.keys) {
		h := (key + 1) * 0x9e3779b97f4a7c15
		f.AddKey((h^h>>32)*0xd6e8feb86659fd93, 20)
	}
	return f
}

// runsOf returns what each run of some tasks reads.
func runsOf(tasks []plan.Task) (runs []string) {
	for i := range tasks {
		for _, r := range plan.Runs(&tasks[i]) {
			runs = append(runs, fmt.Sprint(r, tasks[i].Split, plan.StripeOf(&tasks[i])))
		}
	}
	return runs
}

// oneFile returns the splits of a file, as package listing makes them.
func oneFile(size int64) (splits []plan.Split) {
	each := min(max(size/8, 4<<20), 128<<20)
	for at := int64(0); at < size; at += each {
		n := min(each, size-at)
		splits = append(splits, plan.Split{Files: []plan.FileRange{{Path: "in", Offset: at, Length: n, Size: size, Divisible: size > 4<<20}}, Bytes: n})
	}
	return splits
}

// TestScale shows the tasks of jobs with 2 and with 64 slots. The arguments are the size of each source, and those of a model.
func TestScale(t *testing.T) {
	datadriven.RunTest(t, "testdata/scale", func(t *testing.T, d *datadriven.TestData) string {
		size := func(name string) int64 {
			text := "0"
			d.MaybeScanArgs(t, name, &text)
			n, err := plantest.ParseSize(text)
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
		g, err := plantest.Parse(d.Input)
		if err != nil {
			t.Fatal(err)
		}
		g.SplitBytes = size("split")
		f := plan.Facts{Splits: map[int][]plan.Split{}, Partitions: int(size("partitions"))}
		for i := range g.Nodes {
			f.Splits[i] = oneFile(size("input"))
			if sink := g.Nodes[i].Sink; sink != nil {
				d.MaybeScanArgs(t, "suffix", &sink.Suffix)
			}
		}
		var b strings.Builder
		for _, f.Slots = range []int{2, 64} {
			p, tasks, err := runAll(&scaled, Job{Graph: g, Facts: f}, model{cmp.Or(size("shuffled"), size("input")), int(size("keys")), d.HasArg("hot")})
			if err != nil {
				t.Fatal(err)
			}
			var stages []string
			for i, s := range p.Stages {
				if n := len(tasks[i]); n > 0 && s.Partitions == 0 {
					stages = append(stages, fmt.Sprint(n, " tasks"))
				} else if n > 0 {
					stages = append(stages, fmt.Sprintf("%d tasks, %d runs of %d partitions", n, len(runsOf(tasks[i])), s.Partitions))
				}
			}
			fmt.Fprintf(&b, "%d slots: %s\n", f.Slots, strings.Join(stages, " | "))
		}
		return b.String()
	})
}

// TestPartsDoNotDependOnTheSlots plans random jobs for several machines. Each run of a stage that writes a sink makes a part.
func TestPartsDoNotDependOnTheSlots(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := drawChains(t)
		f := drawFacts(t, g)
		for source := range f.Splits {
			f.Splits[source] = oneFile(plan.BytesOf(f.Splits[source]))
		}
		for i := range g.Nodes {
			if n := &g.Nodes[i]; n.Kind == plan.Join {
				n.Order = plan.LosesOrder
			} else if n.Kind == plan.Exchange && rapid.Bool().Draw(t, "counts") && !slices.ContainsFunc(g.Nodes, func(j plan.Node) bool { return j.Kind == plan.Join && slices.Contains(j.Inputs, i) }) {
				n.Order, n.Exchange.Combine = plan.MakesOrder, true
			}
		}
		m := model{rapid.Int64Range(0, 1<<30).Draw(t, "bytes"), rapid.IntRange(0, 300).Draw(t, "keys"), rapid.Bool().Draw(t, "hot")}
		var want [][]string
		for _, f.Slots = range []int{1, 7, 64} {
			p, tasks, err := runAll(&scaled, Job{Graph: g, Facts: f}, m)
			if err != nil {
				t.Fatal(err)
			}
			var parts [][]string
			for i := range p.Stages {
				if slices.Contains(p.Stages[i].Writes, plan.Parts) {
					parts = append(parts, runsOf(tasks[i]))
				}
			}
			if want == nil {
				want = parts
			} else if !reflect.DeepEqual(parts, want) {
				t.Fatalf("with %d slots the parts are\n%v\nwith one\n%v\n%s", f.Slots, parts, want, Explain(g, p, f))
			}
		}
	})
}

// TestLostSlicesDoNotDependOnTheSlots checks that a damaged block costs the same records on any machine.
func TestLostSlicesDoNotDependOnTheSlots(t *testing.T) {
	g, err := plantest.Parse("read in | FlatMap | shuffle hash combine | write out")
	if err != nil {
		t.Fatal(err)
	}
	for _, g.Nodes[0].Source.Cut = range []plan.Cut{plan.CutText, plan.CutBlocks} {
		for _, quarantines := range []bool{false, true} {
			slicesFor := func(slots int) []string {
				f := plan.Facts{Splits: map[int][]plan.Split{0: oneFile(256 << 20)}, Slots: slots}
				_, tasks, err := runAll(&scaled, Job{Graph: g, Facts: f, Quarantines: quarantines}, model{bytes: 1 << 20})
				if err != nil {
					t.Fatal(err)
				}
				return runsOf(tasks[0])
			}
			cut := g.Nodes[0].Source.Cut
			if same := slices.Equal(slicesFor(2), slicesFor(64)); same != (quarantines && cut == plan.CutBlocks) {
				t.Errorf("cut %v, quarantine %t: the slices are the same: %t", cut, quarantines, same)
			}
		}
	}
}

// TestPiecesOfRuns has a checkpoint whose stages have as many partitions as without a Scale. Only its runs differ, each of which makes a piece.
func TestPiecesOfRuns(t *testing.T) {
	g, err := plantest.Parse("read in | shuffle hash | Map | checkpoint a | write out")
	if err != nil {
		t.Fatal(err)
	}
	const a = 3
	g.Checkpoints, g.Earlier = &plan.Checkpoints{Dir: "dir"}, &plan.Earlier{Stored: []plan.Stored{{Node: a}}}
	layout := func(r Rules, slots int) string {
		p, err := r.Plan(Job{Graph: g, Facts: plan.Facts{Splits: map[int][]plan.Split{0: oneFile(1 << 40)}, Slots: slots}})
		if err != nil {
			t.Fatal(err)
		}
		return NewReuse(g, plan.Executed(p.Stages), p.RulesID, nil).Layout(a)
	}
	if layout(scaled, 64) == layout(rules, 64) {
		t.Error("the pieces of partitions would be taken for those of runs")
	}
	if layout(scaled, 64) != layout(scaled, 2) {
		t.Error("a machine with other slots could not use the pieces")
	}
}

// TestCheckpointOfVersion19 has a stage that writes both files and the input of a checkpoint.
func TestCheckpointOfVersion19(t *testing.T) {
	g, err := plantest.Parse("a = read in | shuffle hash\na | shuffle hash | checkpoint c | write out\na | write other")
	if err != nil {
		t.Fatal(err)
	}
	const c = 3
	g.Checkpoints, g.Earlier = &plan.Checkpoints{Dir: "dir"}, &plan.Earlier{Stored: []plan.Stored{{Node: c}}}
	layout := func(r Rules) string {
		p, err := r.Plan(Job{Graph: g, Facts: plan.Facts{Splits: map[int][]plan.Split{0: oneFile(100 << 20)}}})
		if err != nil {
			t.Fatal(err)
		}
		return NewReuse(g, plan.Executed(p.Stages), p.RulesID, nil).Layout(c)
	}
	earlier := scaled
	earlier.Scale.Few = FewParts{}
	if layout(scaled) != layout(earlier) {
		t.Error("the checkpoint would be computed again")
	}
}

// TestCheckpointOfVersion18 resumes a job whose first checkpoint was sealed without Rules.Scale.
func TestCheckpointOfVersion18(t *testing.T) {
	g, err := plantest.Parse("read in | shuffle hash | checkpoint a | Map | shuffle hash | checkpoint b | write out")
	if err != nil {
		t.Fatal(err)
	}
	const a, b = 2, 5
	g.Checkpoints, g.Earlier = &plan.Checkpoints{Dir: "dir"}, &plan.Earlier{Stored: []plan.Stored{{Node: a}, {Node: b}}}
	reuseOf := func(r *Rules) *Reuse {
		p, err := r.Plan(Job{Graph: g, Facts: plan.Facts{Splits: map[int][]plan.Split{0: oneFile(256 << 20)}, Slots: 64}})
		if err != nil {
			t.Fatal(err)
		}
		return NewReuse(g, plan.Executed(p.Stages), p.RulesID, nil)
	}
	old, fresh := reuseOf(&rules), reuseOf(&scaled)
	if fresh.Layout(a) == old.Layout(a) {
		t.Error("the pieces of an incomplete checkpoint would be mixed with new ones")
	}
	g.Earlier.Stored[0].Seal = &plan.Seal{Layout: old.Layout(a), Pieces: []plan.Part{{Partition: 7}}}
	resumed := reuseOf(&scaled)
	if resumed.Used[a] == nil {
		t.Errorf("the checkpoint is not used: %s", resumed.Refused[a])
	}
	if layout := resumed.Layout(b); layout == old.Layout(b) || layout == fresh.Layout(b) {
		t.Error("the next checkpoint would take pieces that were divided differently")
	}
	g.Earlier.Stored[0].Seal.Layout = fresh.Layout(a)
	if resumed := reuseOf(&scaled); resumed.Used[a] == nil || resumed.Layout(b) != fresh.Layout(b) {
		t.Errorf("a checkpoint of this version is not used: %s", resumed.Refused[a])
	}
}

func TestSlices(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var split plan.Split
		for i, n := range rapid.SliceOfN(rapid.Int64Range(0, 50), 0, 8).Draw(t, "lengths") {
			split.Files = append(split.Files, plan.FileRange{Path: fmt.Sprint(i), Offset: 7, Length: n, Size: 100, Divisible: rapid.Bool().Draw(t, "divisible")})
		}
		n := rapid.Int64Range(0, 20).Draw(t, "slices")
		parts := split.Slices(cutsOf(&split, n))
		var joined []plan.FileRange
		for _, s := range parts {
			for _, f := range s.Files {
				if last := len(joined) - 1; last >= 0 && joined[last].Path == f.Path && f.Divisible && joined[last].Offset+joined[last].Length == f.Offset {
					joined[last].Length += f.Length
				} else {
					joined = append(joined, f)
				}
			}
		}
		if !slices.Equal(joined, split.Files) || len(parts) == 0 || int64(len(parts)) > max(n, 1) {
			t.Fatalf("%d slices of %v are %v", n, split.Files, parts)
		}
	})
}
