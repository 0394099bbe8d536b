package advice

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"fletch/internal/driver/control/journal"
	"fletch/report"
)

// The journal has the time of each operator, but does not separate the job's functions from the engine's code around
// them. So a stage is suspect only if it is much slower than that code usually is, both per record and per byte.
const (
	slowRecordMicros = 5
	slowByteMicros   = 0.02 // 50 MB/s
	slowWorkShare    = 0.75
	// namedShare is the share of a stage's time from which an operator is named.
	namedShare = 0.2
)

// operatorTimes divides the time of some attempts among their operators.
type operatorTimes struct {
	byNode map[int]float64
	total  float64
}

func (t *operatorTimes) add(s *stage, line *journal.Attempt, busy float64) {
	if t.byNode == nil {
		t.byNode = map[int]float64{}
	}
	t.total += busy
	for _, node := range s.Operators {
		t.byNode[node] += float64(max(line.OperatorTimes[node], 0))
	}
}

// busyOperator is an operator, or a call of a library, with its share of a stage's time.
type busyOperator struct {
	*journal.Operator // the first one with its name
	share             float64
}

// busyOperators returns the operators that take much of a stage's time, the slowest first.
func (a *analysis) busyOperators(f *figures) (all []busyOperator) {
	sampled := 0.0
	for _, id := range f.Operators {
		sampled += f.times.byNode[id]
	}
	total := max(f.times.total, sampled, 1) // samples may add up to a little more than the time
	for _, id := range f.Operators {
		o := a.operators[id]
		i := slices.IndexFunc(all, func(b busyOperator) bool { return named(b.Operator) == named(&o) })
		if i < 0 {
			i = len(all)
			all = append(all, busyOperator{Operator: &o})
		}
		all[i].share += f.times.byNode[id] / total
	}
	slices.SortStableFunc(all, func(x, y busyOperator) int { return cmp.Compare(y.share, x.share) })
	return slices.DeleteFunc(all, func(b busyOperator) bool { return b.share < namedShare })
}

// slowFunctions finds the stages that are worth a CPU profile.
func (a *analysis) slowFunctions() (list []*report.Advice) {
	remedy := "run the job with --profile cpu.pprof"
	if a.profiled {
		remedy = "open the job's profile with go tool pprof -top"
	}
	for _, f := range a.computing() {
		suspects := a.suspects(f)
		if len(suspects) == 0 {
			continue
		}
		places := []string{fmt.Sprintf("%s of its time in %s", percent(suspects[0].share), named(suspects[0].Operator))}
		for _, o := range suspects[1:] {
			places = append(places, fmt.Sprintf("%s in %s", percent(o.share), named(o.Operator)))
		}
		call := ""
		if slices.ContainsFunc(suspects, busyOperator.callMayReplace) {
			call = " If one waits for a service, use Call."
		}
		list = append(list, say("functions", f.ID, 0, "Stage %d spends %s. To see which functions use the CPU, %s.%s",
			f.ID, strings.Join(places, ", and "), remedy, call))
	}
	return list
}

// suspects returns the busy operators of a stage that is long, and slow for its input.
func (a *analysis) suspects(f *figures) []busyOperator {
	expected := max(slowRecordMicros*float64(max(f.sum.rowsIn, f.sum.rowsOut)), slowByteMicros*float64(f.sum.bytesIn))
	if f.elapsed < max(2*matters*a.total, 4*noise) || f.sum.work < max(expected, slowWorkShare*f.sum.busy(), 4*noise) {
		return nil
	}
	return slices.DeleteFunc(a.busyOperators(f), busyOperator.runsProgram) // a profile does not cover other programs
}

// dividable names the slowest operator of a stage, if a Repartition before it would divide its work among more tasks.
// That is not so for the first operator, which reads a source or gets all records of a key.
func (a *analysis) dividable(f *figures) string {
	busy := a.busyOperators(f)
	if len(busy) == 0 {
		return ""
	}
	isSameCall := f.root.Kind != "source" && busy[0].Site == f.root.Site // as are the steps of a sort
	if busy[0].ID == f.root.ID || isSameCall {
		return ""
	}
	return named(busy[0].Operator)
}

func (o busyOperator) runsProgram() bool {
	return o.Op == "Pipe" || strings.HasPrefix(o.Op, "arrowio.Pipe")
}

// callMayReplace reports whether the operator calls a function of the job for each record or batch.
func (o busyOperator) callMayReplace() bool {
	switch o.Op {
	case "Map", "MapValues", "MapWith", "MapBatches", "FlatMap", "Filter", "FilterWith", "KeyBy", "Process", "Process2", "ProcessBatch":
		return o.Library == ""
	}
	return false
}
