package state

import "slices"

// Releasable returns the connectors' sources that the job has read. It needs their plans again only if it loses what it has read, and then
// plans them again. A job that has used half of its MaxReplans keeps its plans, so that it does not fail for lost workers.
func (j *Job) Releasable() (sources []int) {
	if j.Status.Ended() || j.Unlisted || j.Replans >= MaxReplans/2 && !j.Decided {
		return nil
	}
	for _, first := range j.Stages {
		reads := func(s *Stage) bool {
			return s.Root == first.Root && (!s.Complete() || s.Loop != 0 && !j.Ended(j.loop(s.Loop)))
		}
		if first.Connector != "" && !slices.Contains(sources, first.Root) && !slices.ContainsFunc(j.Stages, reads) {
			sources = append(sources, first.Root)
		}
	}
	return sources
}
