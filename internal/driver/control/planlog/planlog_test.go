package planlog

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/planner"
	"fletch/internal/base/plan/plantest"
	"fletch/master/state"
)

// submission returns a job. Each of its sources has these splits.
func submission(t *testing.T, job string, splits []plan.Split) state.Submit {
	t.Helper()
	g, err := plantest.Parse(job)
	if err != nil {
		t.Fatal(err)
	}
	c := state.Submit{ID: "a", Graph: g, Splits: map[int][]plan.Split{}}
	for i := range g.Nodes {
		if g.Nodes[i].Listed() {
			c.Splits[i] = splits
		}
	}
	return c
}

func files(n int, bytes int64) []plan.Split {
	return slices.Repeat([]plan.Split{{Bytes: bytes, Files: []plan.FileRange{{Path: "in", Length: bytes, Size: bytes}}}}, n)
}

// otherBuild returns a planner whose numbers differ from this build's wherever they affect tasks.
func otherBuild() *Planner {
	p := New()
	r := &p.Rules
	r.WantedPartitions, r.GroupBytes, r.MaxParts, r.Lookup.Bytes, r.Sampling = 4, 1, 1, 1, plan.Sampling{Runs: 2, RunBytes: 100, WholeBytes: 200}
	r.Scale.Parts, r.Scale.MinTaskBytes, r.Scale.TasksPerSlot = plan.Grain{Count: 4, MinBytes: 1, MaxBytes: 1 << 30}, 1, 1
	return p
}

func apply(t *testing.T, m *state.Machine, c state.Command) *state.Job {
	t.Helper()
	o, err := m.Apply(c)
	if err != nil || o.Job.Status.Ended() {
		t.Fatalf("%+v: %v", c, err)
	}
	return o.Job
}

// run commits all tasks of a job. The planners take turns at the decisions.
func run(t *testing.T, c state.Command, planners ...*Planner) *state.Job {
	t.Helper()
	m := state.New()
	j := apply(t, m, c)
	for turn := 0; j.NextAction == state.ActionPlan; turn++ {
		j = apply(t, m, planners[turn%len(planners)].Next(j, time.Time{}))
		for _, s := range j.Stages {
			for task := s.NextPending(0); task != nil; task = s.NextPending(task.Index + 1) {
				j = apply(t, m, state.Commit{Attempt: state.AttemptID{Job: j.ID, Stage: s.ID, Task: task.Index}, Result: resultOf(s, &task.Task)})
			}
		}
	}
	if j.NextAction != state.ActionCommit {
		t.Fatalf("the job is stuck:\n%s", Explain(j))
	}
	return j
}

func resultOf(s *state.Stage, task *plan.Task) (r plan.Result) {
	for k, out := range s.Outputs {
		if n := s.OutputPartitions[k]; n > 0 {
			r.Shuffles = append(r.Shuffles, plan.ShuffleOutput{Exchange: out, Bytes: slices.Repeat([]int64{100}, n)})
			continue
		}
		for _, run := range plan.Runs(task) {
			r.Parts = append(r.Parts, plan.Part{Sink: out, Partition: run.Lo})
		}
	}
	return r
}

// TestEveryLeaderMakesTheSameTasks changes the leader's build after each decision.
func TestEveryLeaderMakesTheSameTasks(t *testing.T) {
	const job = `a = read a | shuffle hash
b = read b | Filter | shuffle hash
joined = lookup a b | shuffle hash
bounds = read c | shuffle one sample
joined | shuffle range with bounds | write out`
	for _, builds := range [][2]*Planner{{New(), otherBuild()}, {otherBuild(), New()}} {
		c := builds[0].Submit(submission(t, job, files(4, 10<<20)))
		want := run(t, c, builds[0])
		for _, planners := range [][]*Planner{{builds[1]}, {builds[0], builds[1]}, {builds[1], builds[0]}} {
			if have := run(t, c, planners...); !reflect.DeepEqual(have, want) {
				t.Errorf("with other leaders the job has run as\n%s\nnot as\n%s", Explain(have), Explain(want))
			}
		}
	}
}

// TestCheckpointNamesItsRules resumes a sort in a build that takes another sample. The stages are the same, but the ranges are not.
func TestCheckpointNamesItsRules(t *testing.T) {
	const job = "in = read a\nbounds = in | shuffle one sample\nin | shuffle range with bounds | checkpoint x | write out"
	first, second, otherDisplay := New(), New(), New()
	first.Rules.Sampling.Runs++
	otherDisplay.Rules.Sampling.Runs++
	otherDisplay.Rules.SkewBytes++
	second.Rules.Sampling.Runs += 2
	c := submission(t, job, files(4, 10<<20))
	c.Graph.Checkpoints, c.Graph.Earlier = &plan.Checkpoints{Dir: "c"}, &plan.Earlier{Stored: []plan.Stored{{Node: 3}}}
	j := apply(t, state.New(), first.Submit(c))
	told := j.Order(plan.Task{}).Orders.RulesID
	c.Graph.Earlier.Stored[0].Seal = &plan.Seal{Layout: planner.NewReuse(c.Graph, j.Executed(), told, nil).Layout(3)} // as its executor writes it
	for p, want := range map[*Planner]bool{first: true, otherDisplay: true, second: false, New(): false} {
		if j := apply(t, state.New(), p.Submit(c)); j.Stages[0].Skipped != want {
			t.Errorf("with %d runs in a sample, the checkpoint is used: %t", p.Rules.Sampling.Runs, !want)
		}
	}
}

func TestLimitsOfACluster(t *testing.T) {
	for _, test := range []struct {
		job                string
		splits, partitions int
		want               string
	}{
		{"read a | shuffle hash | write out", 20_000, 8000, ""},
		{"read a | shuffle hash | write out", 20_000, 60_000, "use at most 53687 partitions"},
		{"read a | write out1\nread b | write out2", 500_001, 0, "more than 1000000 tasks"},
	} {
		c := submission(t, test.job, files(test.splits, 5e9))
		c.Settings.Partitions = test.partitions
		draft, err := c.Draft()
		if err != nil {
			t.Fatal(err)
		}
		for _, command := range []state.Command{New().Submit(c), New().Listed(draft, plan.Listing{Splits: c.Splits}, time.Time{})} {
			if abort, refused := command.(state.Abort); refused != (test.want != "") || !strings.Contains(abort.Message, test.want) {
				t.Errorf("%+v: %T %q", test, command, abort.Message)
			}
		}
	}
}

func TestCheck(t *testing.T) {
	small := New()
	small.Rules.MaxStages = 2
	for job, want := range map[string]string{"read a | Map": "writes nothing", "read a | shuffle hash | shuffle hash | write out": "too many operators"} {
		if err := small.Check(submission(t, job, nil).Graph); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", job, err, want)
		}
	}
}

// TestQuarantineKeepsTheTasksOfOnePass has two variants of a join read one shuffle. Only the one that writes large files has large tasks.
func TestQuarantineKeepsTheTasksOfOnePass(t *testing.T) {
	c := submission(t, "a = read a | shuffle hash | Map | shuffle hash\nb = items 1 1 | shuffle hash\nlookup a b | write out 128M", files(8, 128<<20))
	want := New().Submit(c).(state.Submit).Plan
	c.Settings.MaxFailedRecords = 1
	if have := New().Submit(c).(state.Submit).Plan; !reflect.DeepEqual(have, want) {
		t.Errorf("the plan is\n%+v\nand without a quarantine\n%+v", have, want)
	}
}

// TestExplainShowsDroppedRows has each task of a filtered stage drop seven rows.
func TestExplainShowsDroppedRows(t *testing.T) {
	const job = `a = read a | shuffle hash
b = read b | Filter | shuffle hash
inner a b | write out`
	m, p := state.New(), New()
	j := apply(t, m, p.Submit(submission(t, job, files(4, 40<<20))))
	var want int64
	for j.NextAction == state.ActionPlan {
		j = apply(t, m, p.Next(j, time.Time{}))
		for _, s := range j.Stages {
			for task := s.NextPending(0); task != nil; task = s.NextPending(task.Index + 1) {
				var rows tally.Variables
				for _, f := range s.KeyFilters() {
					*rows.Of(tally.Key{Kind: tally.JoinDropped, Node: f.To, By: f.From}) = 7
					want += 7
				}
				result := resultOf(s, &task.Task)
				for _, out := range result.Shuffles {
					out.Bytes[0] = 10 << 20 // too much to look up, but not to filter by
				}
				result.Tallies = rows.Counts()
				j = apply(t, m, state.Commit{Attempt: state.AttemptID{Job: j.ID, Stage: s.ID, Task: task.Index}, Result: result})
			}
		}
	}
	if text := Explain(j); want == 0 || !strings.Contains(text, fmt.Sprintf("(%d rows dropped)", want)) {
		t.Errorf("the plan does not show %d dropped rows:\n%s", want, text)
	}
}
