package state

import (
	"slices"

	"fletch/internal/plan"
)

// Releasable returns the connectors' sources that the job has read. It needs their plans again only if it loses what it has read, and then
// plans them again. A job that has used half of its MaxReplans keeps its plans, so that it does not fail for lost workers.
func (j *Job) Releasable() (sources []int) {
	if j.Status.Ended() || j.Unlisted || j.Replans >= MaxReplans/2 && !j.Decided {
		return nil
	}
	for i := range j.Graph.Nodes {
		reads := func(s *Stage) bool { return s.Root == i && (!s.Complete() || s.Loop != 0 && !j.Ended(j.loop(s.Loop))) }
		if n := &j.Graph.Nodes[i]; n.Kind == plan.Source && n.Connector != nil && !slices.ContainsFunc(j.Stages, reads) {
			sources = append(sources, i)
		}
	}
	return sources
}
