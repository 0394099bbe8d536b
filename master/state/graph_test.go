package state

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// fataler is a *testing.T or a *rapid.T.
type fataler interface {
	Fatal(args ...any)
	Fatalf(format string, args ...any)
}

// parseGraph reads a job of one node a line, numbered from 0:
//
//	read N             a source of N splits
//	map IN...          a narrow operator
//	shuffle N IN...    an exchange with N partitions
//	write IN           a sink
//	join IN IN         a join of two exchanges
//	lookup IN IN       a join of two exchanges, unless one of them is small
//	semi IN IN         a join of two exchanges, whose left input may filter the right one
//	row N IN           an exchange into N partitions in turn
//	sample IN          an exchange into one partition, of a sample
//	checkpoint IN      a checkpoint, of which no earlier run has stored anything
//
// A side follows the inputs of a node behind a plus sign, such as "map 1 +0".
func parseGraph(t fataler, text string) (*plan.Graph, map[int][]plan.Split) {
	g := &plan.Graph{Job: "test"}
	splits := make(map[int][]plan.Split)
	for i, l := range strings.Split(text, "\n") {
		words := strings.Fields(l)
		var args, sides []int
		for _, w := range words[1:] {
			if side, ok := strings.CutPrefix(w, "+"); ok {
				n, err := strconv.Atoi(side)
				if err != nil {
					t.Fatal(err)
				}
				sides = append(sides, n)
				continue
			}
			n, err := strconv.Atoi(w)
			if err != nil {
				t.Fatal(err)
			}
			args = append(args, n)
		}
		n := plan.Node{ID: i, Op: words[0], Site: "job.go:" + strconv.Itoa(i+1), Sides: sides}
		switch words[0] {
		case "read":
			n.Source = &plan.Input{Patterns: []string{"in"}}
			splits[i] = []plan.Split{}
			for s := range args[0] {
				splits[i] = append(splits[i], plan.Split{Files: []plan.FileRange{{Path: fmt.Sprint(s), Length: 8, Size: 8}}, Bytes: 8})
			}
		case "map":
			n.Kind, n.Inputs = plan.Narrow, args
		case "shuffle":
			n.Kind, n.Inputs, n.Exchange = plan.Exchange, args[1:], &plan.Shuffle{Partitions: args[0]}
		case "join":
			n.Kind, n.Order, n.Inputs = plan.Join, plan.LosesOrder, args
		case "lookup":
			n.Kind, n.Order, n.Inputs, n.Lookup = plan.Join, plan.LosesOrder, args, []int{0, 1}
		case "semi":
			n.Kind, n.Order, n.Inputs, n.Lookup, n.Filtered = plan.Join, plan.LosesOrder, args, []int{1}, []int{0, 1}
		case "row":
			n.Kind, n.Order, n.Inputs = plan.Exchange, plan.UsesOrder, args[1:]
			n.Exchange = &plan.Shuffle{Partitioning: plan.ByRow, Partitions: args[0]}
		case "sample":
			n.Kind, n.Order, n.Inputs = plan.Exchange, plan.UsesOrder, args
			n.Exchange = &plan.Shuffle{Partitioning: plan.ByNothing, Thin: true}
		case "checkpoint":
			n.Kind, n.Inputs, n.Exchange = plan.Exchange, args, &plan.Shuffle{Partitioning: plan.ByInput}
			n.Checkpoint = &plan.Checkpoint{Name: fmt.Sprint("c", i)}
			g.Checkpoints, g.Earlier = &plan.Checkpoints{Dir: "checkpoints"}, cmp.Or(g.Earlier, &plan.Earlier{})
			g.Earlier.Stored = append(g.Earlier.Stored, plan.Stored{Node: i, ID: n.Checkpoint.Name})
		case "write":
			n.Kind, n.Inputs, n.Sink = plan.Sink, args, &plan.Location{Path: fmt.Sprintf("out/%d", i)}
		}
		g.Nodes = append(g.Nodes, n)
	}
	return g, splits
}

func parseAttempt(t fataler, s string) AttemptID {
	id, err := ParseAttemptID(s)
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func parseClass(t fataler, s string) fault.Class {
	for c := fault.Retryable; c <= fault.Permanent; c++ {
		if strings.ReplaceAll(c.String(), " ", "-") == s {
			return c
		}
	}
	t.Fatalf("unknown class %s", s)
	return 0
}

// nextPlan returns the command that the job's facts ask for.
func nextPlan(t fataler, j *Job) Plan {
	if j.Status.Ended() {
		return Plan{Job: j.ID} // its inputs are not kept
	}
	c, ok := Planner.Next(j, time.Time{}).(Plan)
	if !ok {
		t.Fatal("the job can't be planned")
	}
	return c
}

// fittingResult returns what an attempt would report: the bytes for the partitions of each exchange (1 each, if nil), a
// part of each sink and checkpoint for each partition, one row, and one tick of a counter. It is empty if the attempt's task is
// unknown.
func fittingResult(j *Job, id AttemptID, bytes []int64) plan.Result {
	var r plan.Result
	if j == nil || j.task(id) == nil {
		return r
	}
	t := j.task(id)
	lo, hi := t.Lo, t.Hi
	if t.Split != nil {
		lo, hi = t.Index, t.Index+1
	}
	for i, out := range j.Stages[id.Stage].Outputs {
		if n := &j.Graph.Nodes[out]; n.Kind == plan.Exchange && n.Checkpoint == nil {
			sizes := bytes
			if sizes == nil {
				sizes = slices.Repeat([]int64{1}, j.Stages[id.Stage].OutputPartitions[i])
			}
			r.Shuffles = append(r.Shuffles, plan.ShuffleOutput{Exchange: out, Bytes: sizes})
			continue
		}
		for p := lo; p < hi; p++ {
			r.Parts = append(r.Parts, plan.Part{Rows: 1, Sink: out, Partition: p, Name: fmt.Sprintf("%s-%d-%d", id, out, p)})
		}
	}
	// Reports come in any order.
	slices.Reverse(r.Shuffles)
	slices.Reverse(r.Parts)
	r.Counters = map[string]int64{"ticks": 1}
	r.Metrics = plan.Metrics{RowsIn: 1, RowsOut: int64(len(r.Parts))}
	return r
}

// quarantineOf returns the quarantine of an attempt that has quarantined records.
func quarantineOf(g *plan.Graph, id AttemptID, records []string) *plan.Quarantine {
	q := &plan.Quarantine{First: records[0] + " fails", Part: plan.Part{Name: id.String() + "-quarantine", Rows: int64(len(records))}}
	q.Part.Sink = slices.IndexFunc(g.Nodes, func(n plan.Node) bool { return n.Kind == plan.Sink })
	for _, r := range records {
		var record plan.RecordID
		copy(record[:], r)
		q.Records = append(q.Records, record)
	}
	return q
}
