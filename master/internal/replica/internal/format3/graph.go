package format3

import (
	"cmp"
	"strings"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

// restoreGraph adds what a job's graph may lack. Graphs before 1.9 have no run, which the job's clean-up needs.
func (r *Reader) restoreGraph(job string, g *api.Graph) {
	restoreRoles(g)
	if g != nil && g.GetRun() == nil {
		g.Run = &api.RunSpec{LeaseNanos: int64(plan.DefaultLease)}
		r.withoutRun[job] = true
	}
}

// restoreRoles sets the roles of nodes and marks the sinks of tables. Before 1.10, only their names tell.
func restoreRoles(g *api.Graph) {
	for _, n := range g.GetNodes() {
		n.Role = cmp.Or(n.GetRole(), uint32(roleByName(n)))
		if n.GetSink().GetSuffix() == plan.TableSuffix {
			n.Sink.Table = true
		}
	}
}

var narrowRoles = map[string]plan.Role{
	"Enumerate": plan.RoleEnumerate, "Sample": plan.RoleSample, "ProcessBatch": plan.RoleBatches,
}

func roleByName(n *api.Node) plan.Role {
	name, part, _ := strings.Cut(n.GetOp(), ".")
	isCall := name == "Call" || name == "CallBatch"
	keepsOrder := n.GetKind() == uint32(plan.Exchange) && n.GetOrder() == uint32(plan.UsesOrder)
	switch {
	case isCall && part == "failures":
		return plan.RoleCallFailures
	case isCall && (part == "count" || part == "tally" || part == "check"):
		return plan.RoleBookkeeping
	case n.GetKind() == uint32(plan.Narrow):
		return narrowRoles[n.GetOp()]
	case keepsOrder && strings.HasSuffix(n.GetOp(), ".keep"):
		return plan.RoleKeep
	}
	return 0
}

// graphOmitEmpty is the field by which a program of 1.3 or later says that it leaves empty parts out of its outputs.
const graphOmitEmpty = 6

func omitsEmpty(g *api.Graph) bool { return len(oldField(g, graphOmitEmpty)) > 0 }
