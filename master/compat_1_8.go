// Masters of version 1.8 and earlier derive each plan themselves, from the part of the graph that they know.

package master

import (
	"slices"

	"fletch/internal/plan"
	"fletch/master/state"
)

// makeLegacy removes from a submission what the oldest master would drop, so that all masters plan the same stages.
// It fails if the job can't do without that.
func makeLegacy(c *state.Submit, version clusterVersion) error {
	g := c.Graph
	switch {
	case slices.ContainsFunc(g.Nodes, func(n plan.Node) bool { return n.Enumerates() }):
		return version.require(3, "jobs with Enumerate")
	case g.SplitBytes != 0:
		return version.require(3, "jobs with --split-size")
	case c.Settings.Priority != 0 && version.number < 2:
		return version.require(2, "priorities")
	}
	c.Legacy, c.Lookups, g.PlanVersion, g.Run = true, g.MayLookUp(), 0, nil
	for i := range g.Nodes {
		n := &g.Nodes[i]
		n.Sort, n.Connector = nil, n.Connector.Bare()
		if version.number < 2 { // a master of 1.7
			*n = n.WithoutOptional()
			n.Filtered, n.Reduces, n.Options = nil, 0, ""
		}
	}
	return nil
}
