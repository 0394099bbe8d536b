package state

import (
	"cmp"
	"reflect"
	"slices"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
)

// history holds the latest jobs that have ended, within bounds, for display.
type history struct {
	jobs   []*Job // in the order in which they ended
	weight int64  // the sum of the jobs' weights
}

const (
	maxHistory      = 1000
	maxHistoryBytes = 64 << 20
	// maxKept limits the bytes of the graph, and those of the splits, that are kept of an ended job. Most jobs stay
	// below it, so that they can still be explained. Of a larger graph only the outline is kept, and larger splits are
	// dropped.
	maxKept = 128 << 10
)

// add remembers an ended job. It returns the jobs that no longer fit and are forgotten: the oldest of all if it is no
// longer protected, and otherwise the oldest of the user who has most.
func (h *history) add(j *Job) (forgotten []*Job) {
	h.jobs = append(h.jobs, j)
	h.weight += j.weight()
	for len(h.jobs) > maxHistory || h.weight > maxHistoryBytes && len(h.jobs) > 1 {
		i := 0
		if j.Finished.Sub(h.jobs[0].Finished) < protectedFor {
			i = evictee(h.jobs[:len(h.jobs)-1], func(old *Job) (string, int64) {
				if len(h.jobs) > maxHistory {
					return old.Owner(), 1
				}
				return old.Owner(), old.weight()
			})
		}
		forgotten, h.weight = append(forgotten, h.jobs[i]), h.weight-h.jobs[i].weight()
		h.jobs = slices.Delete(h.jobs, i, i+1)
	}
	return forgotten
}

// summary is what is kept of the tasks of a job that has ended.
type summary struct {
	counters map[string]int64
	tallies  tally.Counts
	outputs  []Output
}

// Output describes what a sink has published or will publish.
type Output struct {
	Sink        int // node
	Parts       int
	Rows, Bytes int64
}

// Compact returns an ended job without its tasks and without whatever else takes much memory.
func (j *Job) Compact() *Job {
	after := *j
	after.summary = &summary{}
	after.lastCounters = nil
	if counters := j.Counters(); len(counters) > 0 || j.Status == Succeeded {
		after.summary.counters = counters
	}
	if j.Status == Succeeded {
		after.summary.outputs = j.Outputs()
		after.summary.tallies = j.Tallies()
	}
	after.Quarantined = j.compactQuarantine()
	after.Graph = plan.Compact(j.Graph, maxKept)
	after.Loops = nil
	for _, l := range j.Loops {
		after.Loops = append(after.Loops, &Loop{LoopSpec: l.LoopSpec, Current: LoopState{Round: l.Current.Round}, Converged: l.Converged})
	}
	if splitsBytes(j.splits) > maxKept {
		after.splits = nil
	}
	after.Stages = slices.Clone(j.Stages)
	for i, s := range j.Stages {
		stage := *s
		stage.tasks = tree{len: s.tasks.len}
		stage.checksums = nil
		after.Stages[i] = &stage
	}
	after.exchanges = slices.Clone(j.exchanges)
	for i := range after.exchanges {
		if x := &after.exchanges[i]; len(x.bytes) > 0 {
			x.bytes = []int64{plan.Sum(x.bytes)}
		}
	}
	return &after
}

// MadeOf reports whether the job was submitted with this graph. If an ended job kept only an outline, the outlines are
// compared.
func (j *Job) MadeOf(g *plan.Graph) bool {
	if j.Graph.Run != nil && g.Run != nil && j.Graph.Run.ID != g.Run.ID {
		return false
	}
	own, g := plan.Unlisted(j.Graph), plan.Unlisted(g)
	return reflect.DeepEqual(own, g) || j.summary != nil && reflect.DeepEqual(own, plan.Outline(g))
}

// Estimates of memory in bytes: of a record without its texts, and of a map entry.
const (
	recordBytes = 256
	entryBytes  = 64
)

// weight estimates the bytes that an ended job takes. It decides which jobs are forgotten, so it must be the same on
// every master.
func (j *Job) weight() int64 {
	n := recordBytes + plan.GraphBytes(j.Graph) + splitsBytes(j.splits) + plan.TextBytes(j.Args) + int64(len(j.User)+len(j.Code.Plugin)+len(j.Code.Program))
	for _, s := range j.Stages {
		n += recordBytes + 8*int64(len(s.Nodes)+2*len(s.Outputs)+len(s.Parents)+len(s.Sides)+2*len(s.If))
	}
	for _, x := range j.exchanges {
		n += entryBytes + 8*int64(len(x.readers)+len(x.bytes))
	}
	for name := range j.summary.counters {
		n += entryBytes + int64(len(name))
	}
	for key := range j.summary.tallies {
		n += entryBytes + int64(len(key.Topics)+len(key.Text))
	}
	n += entryBytes * int64(len(j.summary.outputs))
	for _, e := range j.Events {
		n += entryBytes + int64(len(e.Text))
	}
	if j.Failure != nil {
		n += recordBytes + int64(len(j.Failure.Message))
	}
	return n
}

func splitsBytes(splits map[int][]plan.Split) (n int64) {
	for _, list := range splits {
		n += entryBytes * int64(1+len(list))
		for i := range list {
			for k := range list[i].Files {
				n += entryBytes + int64(len(list[i].Files[k].Path)+len(list[i].Files[k].Detail))
			}
			n += plan.TextBytes(list[i].Opaque)
		}
	}
	return n
}

// Outputs returns what each sink publishes, by node. Before every task is committed, the numbers are incomplete.
func (j *Job) Outputs() []Output {
	if j.summary != nil {
		return j.summary.outputs
	}
	var outputs []Output
	for sink, parts := range j.Parts() {
		o := Output{Sink: sink}
		for _, p := range parts {
			o.Parts += p.Count()
			o.Rows += p.Rows
			o.Bytes += p.Bytes
		}
		outputs = append(outputs, o)
	}
	slices.SortFunc(outputs, func(a, b Output) int { return cmp.Compare(a.Sink, b.Sink) })
	return outputs
}
