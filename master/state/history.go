package state

import (
	"cmp"
	"reflect"
	"slices"

	"fletch/internal/plan"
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

// add remembers an ended job. It returns the oldest jobs that no longer fit and are forgotten.
func (h *history) add(j *Job) (forgotten []*Job) {
	h.jobs = append(h.jobs, j)
	h.weight += j.weight()
	n := 0
	for ; len(h.jobs)-n > maxHistory || h.weight > maxHistoryBytes && len(h.jobs)-n > 1; n++ {
		h.weight -= h.jobs[n].weight()
	}
	forgotten, h.jobs = h.jobs[:n:n], h.jobs[n:]
	return forgotten
}

// summary is what is kept of the tasks of a job that has ended.
type summary struct {
	counters map[string]int64
	outputs  []Output
}

// Output describes what a sink has published or will publish.
type Output struct {
	Sink        int // node
	Parts       int
	Rows, Bytes int64
}

// compact returns an ended job without its tasks and without whatever else takes much memory.
func (j *Job) compact() *Job {
	after := *j
	after.summary = &summary{}
	if j.Status == Succeeded {
		after.summary.counters, after.summary.outputs = j.Counters(), j.Outputs()
	}
	after.Quarantined = j.compactQuarantine()
	after.Graph = withoutLists(j.Graph)
	if graphBytes(j.Graph) > maxKept && !j.Graph.HasConnector(plan.Sink) { // an executor compares the whole graph before it cleans up
		after.Graph = outline(after.Graph)
	}
	after.Loops = nil
	for _, l := range j.Loops {
		after.Loops = append(after.Loops, &Loop{Head: l.Head, Current: LoopState{Round: l.Current.Round}, Converged: l.Converged})
	}
	if splitsBytes(j.splits) > maxKept {
		after.splits = nil
	}
	after.Stages = slices.Clone(j.Stages)
	for i, s := range j.Stages {
		stage := *s
		stage.tasks = tree{len: s.tasks.len}
		after.Stages[i] = &stage
	}
	after.exchanges = slices.Clone(j.exchanges)
	for i := range after.exchanges {
		if x := &after.exchanges[i]; len(x.bytes) > 0 {
			x.bytes = []int64{sum(x.bytes)}
		}
	}
	return &after
}

// withoutLists returns a graph without the lists of pieces and of consumed files, or the graph itself if it has none.
func withoutLists(g *plan.Graph) *plan.Graph {
	if g.Earlier == nil && g.Consumes() == "" {
		return g
	}
	l := plan.Listing{Found: map[int]plan.Found{}}
	for i := range g.Nodes {
		if in := g.Nodes[i].Source; in != nil && in.Found != nil && in.Found.Consumes != "" {
			found := *in.Found
			found.Consumes = "-" // the clean-up has to know that there was one
			l.Found[i] = found
		}
	}
	if g.Earlier != nil {
		l.Earlier = new(*g.Earlier)
		l.Earlier.Stored = slices.Clone(g.Earlier.Stored)
		for i, s := range l.Earlier.Stored {
			if s.Seal != nil {
				l.Earlier.Stored[i].Seal = &plan.Seal{Layout: s.Seal.Layout, Origin: s.Seal.Origin, Quarantine: s.Seal.Quarantine[:min(len(s.Seal.Quarantine), 1)]}
			}
		}
	}
	return l.Graph(g)
}

// MadeOf reports whether the job was submitted with this graph. If an ended job kept only an outline, the outlines are
// compared.
func (j *Job) MadeOf(g *plan.Graph) bool {
	own, g := unlisted(j.Graph), unlisted(g)
	return reflect.DeepEqual(own, g) || j.summary != nil && reflect.DeepEqual(own, outline(g))
}

// unlisted returns a graph as it was before its inputs were listed, and without the fields that a leader may remove.
func unlisted(g *plan.Graph) *plan.Graph {
	out := &plan.Graph{Job: g.Job, Nodes: slices.Clone(g.Nodes)}
	for i := range out.Nodes {
		n := &out.Nodes[i]
		*n = n.WithoutOptional()
		n.Filtered, n.Reduces, n.Options = nil, 0, ""
		if n.Source != nil {
			source := *n.Source
			source.Found, n.Source = nil, &source
		}
	}
	return out
}

// outline returns a graph without the texts that only its author reads. The paths of sinks stay, because staged files
// are removed after the job has ended.
func outline(g *plan.Graph) *plan.Graph {
	out := &plan.Graph{Job: g.Job, Nodes: slices.Clone(g.Nodes), Checkpoints: g.Checkpoints, Earlier: g.Earlier}
	for i := range out.Nodes {
		n := &out.Nodes[i]
		n.Type, n.Site = "", ""
		if n.Source != nil {
			n.Source = &plan.Input{Items: n.Source.Items, ItemBytes: n.Source.ItemBytes, OnlyNew: n.Source.OnlyNew, Found: n.Source.Found}
		}
	}
	return out
}

// Estimates of memory in bytes: of a record without its texts, and of a map entry.
const (
	recordBytes = 256
	entryBytes  = 64
)

// weight estimates the bytes that an ended job takes. It decides which jobs are forgotten, so it must be the same in every build, and counts
// nothing that a master of an earlier version would drop.
func (j *Job) weight() int64 {
	n := recordBytes + graphBytes(j.Graph) + splitsBytes(j.splits) + textBytes(j.Args) + int64(len(j.User)+len(j.Code.Plugin)+len(j.Code.Program))
	for _, s := range j.Stages {
		n += recordBytes + 8*int64(len(s.Nodes)+2*len(s.Outputs)+len(s.Parents)+len(s.Sides)+2*len(s.If))
	}
	for _, x := range j.exchanges {
		n += entryBytes + 8*int64(len(x.readers)+len(x.bytes))
	}
	for name := range j.summary.counters {
		n += entryBytes + int64(len(name))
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

func graphBytes(g *plan.Graph) int64 {
	n := int64(len(g.Job))
	if g.Earlier != nil {
		n += int64(len(g.Earlier.Record)) + textBytes(g.Earlier.Notes) + recordBytes*int64(len(g.Earlier.Stored))
	}
	for i := range g.Nodes {
		node := &g.Nodes[i]
		n += recordBytes + int64(len(node.Op)+len(node.Site)+len(node.Type)+8*len(node.Inputs)+8*len(node.Sides))
		if node.Source != nil {
			n += textBytes(node.Source.Patterns)
		}
		if node.Sink != nil {
			n += int64(len(node.Sink.Path) + len(node.Sink.Suffix))
		}
	}
	return n
}

func splitsBytes(splits map[int][]plan.Split) (n int64) {
	for _, list := range splits {
		n += entryBytes * int64(1+len(list))
		for i := range list {
			for k := range list[i].Files {
				n += entryBytes + int64(len(list[i].Files[k].Path))
			}
			n += textBytes(list[i].Opaque)
		}
	}
	return n
}

func textBytes(texts []string) int64 {
	n := 16 * int64(len(texts))
	for _, t := range texts {
		n += int64(len(t))
	}
	return n
}

func sum(list []int64) (total int64) {
	for _, n := range list {
		total += n
	}
	return total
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
