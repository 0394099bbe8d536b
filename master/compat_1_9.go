// During an upgrade, a submitter or another master may have version 1.9 or earlier, and not know all of a job.
// Masters of 1.8 and earlier also derive each plan themselves, from the part of the graph that they know.

package master

import (
	"errors"
	"slices"

	"fletch/api"
	"fletch/fault"
	"fletch/internal/plan"
	"fletch/master/state"
)

// fitToVersions limits a submission to what all masters know. It fails if the job needs more.
func fitToVersions(c *state.Submit, r *api.SubmitRequest, version clusterVersion) (err error) {
	c.Unlisted = version.number >= 2
	if c.Code.Protocol, err = protocolOf(r, c.Graph, version); err != nil {
		return fault.WithClass(fault.Permanent, err)
	}
	if c.Settings.MaxFailedRecords > plan.MaxInlineRecords || c.Settings.MaxFailedShare != 0 {
		const jobs = "jobs whose --max-failed-records is a share or exceeds 10000"
		if c.Graph.PlanVersion == 0 {
			return fault.WithClass(fault.Permanent,
				errors.New(jobs+" must be built with version 1.9 or later: build it again, or give a lower number"))
		}
		if err := version.require(3, jobs); err != nil {
			return err
		}
	}
	if version.number < 4 { // an older master does not know plan.TaskRule.Exact and FewRuns
		c.Graph.PlanVersion = min(c.Graph.PlanVersion, 1)
	}
	if version.number < 3 {
		return makeLegacy(c, version)
	}
	return nil
}

// protocolOf returns the version of the protocol that a job needs, or an error if its submitter or a master does not know it.
func protocolOf(r *api.SubmitRequest, graph *plan.Graph, version clusterVersion) (uint32, error) {
	said, needed := r.GetProtocol(), api.ProtocolFor(graph, r.GetEnvironment())
	switch {
	case said > api.Protocol:
		return 0, errors.New("this fletch is newer than the cluster's masters, which don't support all of the job: upgrade them first")
	case max(said, needed) == api.RunProtocol && graph.Run == nil:
		return 0, errors.New("the job uses RunOn or keeps a position in a way that this fletch does not support: build and submit it with version 1.9 or later")
	case needed == api.RepairProtocol:
		return needed, version.require(4, "jobs with --redo, --rebuild or sink.CommitByManifest")
	case said == api.RepairProtocol: // as below
		return 0, errors.New("the job has sink.CommitByManifest, which this fletch does not support: " +
			"submit it with version 1.10 or later")
	case needed == api.RunProtocol:
		return needed, version.require(3, "jobs with --id, with RunOn, with limits of new files, or with a position and connectors or several outputs")
	case said > needed: // the job's program has asked for it, and the submitter has dropped what it did not know of the graph
		return 0, errors.New("the job has calls, connectors, checkpoints or loops, which this fletch does not support: submit it with version 1.8 or later")
	case needed == api.BaseProtocol:
		return said, version.require(minVersion, "jobs")
	}
	return needed, version.require(2, "jobs with connectors, calls, checkpoints, loops, variables, secrets or files")
}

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
