package advice

import (
	"slices"
	"strings"

	"fletch/report"
)

// The journal does not separate the time of a job's functions from that of the engine's operators. So a stage is suspect only if it is much
// slower than those operators usually are, both per record and per byte.
const (
	slowRecordMicros = 5
	slowByteMicros   = 0.02 // 50 MB/s
	slowWorkShare    = 0.75
)

// slowFunctions finds the stages that are worth a CPU profile.
func (a *analysis) slowFunctions() (list []*report.Advice) {
	const maxNames = 3
	remedy := "run the job with --profile cpu.pprof"
	if a.profiled {
		remedy = "open the job's profile with go tool pprof -top"
	}
	for _, f := range a.computing() {
		if names := a.suspects(f); len(names) > 0 {
			list = append(list, say("functions", f.ID, 0, "Stage %d spends %s of its time in operators such as %s. "+
				"To see which functions use the CPU, %s. If one waits for a service, use Call.",
				f.ID, percent(f.sum.work/f.sum.busy()), strings.Join(names[:min(len(names), maxNames)], ", "), remedy))
		}
	}
	return list
}

// suspects names the operators that call the job's functions for each record, if the stage is long and they probably take most of its time.
func (a *analysis) suspects(f *figures) (names []string) {
	expected := max(slowRecordMicros*float64(max(f.sum.rowsIn, f.sum.rowsOut)), slowByteMicros*float64(f.sum.bytesIn))
	if f.elapsed < max(2*matters*a.total, 4*noise) || f.sum.work < max(expected, slowWorkShare*f.sum.busy(), 4*noise) {
		return nil
	}
	for _, id := range f.Operators {
		switch o := a.operators[id]; o.Op {
		case "Pipe", "arrowio.Pipe", "arrowio.PipeWith": // a profile does not cover other programs
			return nil
		case "Map", "MapValues", "MapWith", "MapBatches", "FlatMap", "Filter", "FilterWith", "KeyBy", "Process", "Process2", "ProcessBatch":
			names = append(names, named(&o))
		}
	}
	return slices.Compact(names) // the operators of a library have one name
}
