package plan

import (
	"fmt"
	"slices"
)

// Listing is what a list step has found.
type Listing struct {
	Splits   map[int][]Split // by node, of every source that is listed and that a stage reads; must not change any more
	Found    map[int]Found   // by node, of the sources of files
	Earlier  *Earlier        // nil unless the job has a checkpoint directory
	Progress *Progress       // nil unless the graph has a Run
}

// Graph returns a copy of a graph that says what was found.
func (l Listing) Graph(g *Graph) *Graph {
	out := *g
	out.Nodes, out.Earlier = slices.Clone(g.Nodes), l.Earlier
	if g.Run != nil {
		out.Run = new(*g.Run)
		out.Run.Progress = l.Progress
	}
	for i := range out.Nodes {
		if found, ok := l.Found[i]; ok && out.Nodes[i].Source != nil {
			source := *out.Nodes[i].Source
			source.Found, out.Nodes[i].Source = &found, &source
		}
	}
	return &out
}

// CheckListed returns an error if a listed graph and its settled stages lack what its checkpoints and loops need.
func (g *Graph) CheckListed(stages []Stage) error {
	ends := LoopEnds(g)
	for i := range stages {
		s := &stages[i]
		if s.Seals && (g.Checkpoints == nil || g.StoredOf(s.Root) == nil) {
			return fmt.Errorf("%s: the job has no directory for it: name one (--checkpoints)", &g.Nodes[s.Root])
		}
		for _, out := range s.Outputs {
			_, isEnd := ends[out]
			if n := &g.Nodes[out]; isEnd && (s.Loop == 0 || ends[g.Nodes[s.Loop].Loop.Next] != max(out, ends[out])) {
				return fmt.Errorf("%s: stage %d writes it outside its loop", n, i)
			}
		}
	}
	if (g.Checkpoints == nil) != (g.Earlier == nil) {
		return fmt.Errorf("job %s: its checkpoint directory has not been examined", g.Job)
	}
	if slices.ContainsFunc(g.Published(), func(sink int) bool { return sink < 0 || sink >= len(g.Nodes) || g.Nodes[sink].Kind != Sink }) {
		return fmt.Errorf("job %s: what was found of its earlier runs does not fit its operators", g.Job)
	}
	if g.Earlier != nil && !g.Earlier.fits() {
		return fmt.Errorf("job %s: what was found in its checkpoint directory does not fit its operators", g.Job)
	}
	return nil
}

// fits checks what a job's own process has sent, as far as planning relies on it.
func (e *Earlier) fits() bool {
	return !slices.ContainsFunc(e.Stored, func(s Stored) bool {
		return s.Seal != nil && slices.ContainsFunc(s.Seal.Pieces, func(p Part) bool { return p.Partition < 0 || p.Bytes < 0 })
	})
}
