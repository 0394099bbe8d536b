package planner

import "fletch/internal/base/plan"

// exposure says how much a job can observe of the way in which records leave a node. Scale.Round must change nothing
// of that: functions and readers rely on it that a small result of an aggregation is sorted by key, also in a loop.
type exposure uint8

const (
	exposesNothing exposure = iota
	exposesValues           // the order of each key's values, in a shuffle downstream
	exposesOrder            // the order of the records
	exposesCuts             // also where its slices or runs end
)

// exposures returns the exposure of each node. Unlike shownOrder, it follows records through the exchanges of loops.
func (sc *scaler) exposures() []exposure {
	nodes := sc.Graph.Nodes
	exposed := make([]exposure, len(nodes))
	for changed := true; changed; { // the next state of a loop is also exposed as its head is
		changed = false
		raise := func(node int, to exposure) {
			if exposed[node] < to {
				exposed[node] = to
				changed = true
			}
		}
		for i := len(nodes) - 1; i >= 0; i-- {
			n := &nodes[i]
			if n.Loop != nil {
				raise(n.Loop.Next, exposed[i])
			}
			for _, in := range n.Inputs {
				raise(in, sc.exposureOfInputs(n, exposed[i]))
			}
			for _, side := range n.Sides {
				raise(side, exposesOrder)
			}
		}
	}
	return exposed
}

// exposureOfInputs returns how much of its inputs a node exposes, given the exposure of its own records.
func (sc *scaler) exposureOfInputs(n *plan.Node, own exposure) exposure {
	// The inputs of a union alternate by slices or runs. A fixed number of partitions takes these in turn.
	interleaves := n.Kind != plan.Join && len(n.Inputs) > 1 || n.Forwards() && sc.Facts.Partitions > 0
	switch {
	case sc.Quarantines || n.Checkpoint != nil || interleaves && own != exposesNothing:
		return exposesCuts
	case n.Order == plan.MakesOrder || n.Order == plan.LosesOrder && own <= exposesValues:
		return exposesNothing
	case n.Forwards() || sc.Graph.HasSpare(n.ID+1) || n.Kind == plan.Narrow && n.Order == plan.KeepsOrder:
		return own
	case n.Kind == plan.Sink || n.Kind == plan.Join:
		return exposesOrder
	case n.Exchange == nil || n.Exchange.Partitioning != plan.ByHash && n.Exchange.Partitioning != plan.ByNothing:
		return exposesCuts
	case n.Order == plan.KeepsOrder:
		return min(own, exposesOrder)
	case n.Exchange.Partitioning == plan.ByHash:
		return exposesValues
	default:
		return exposesOrder
	}
}

// hidesDivision reports whether the job can't observe into how many slices or runs a root is divided.
func (sc *scaler) hidesDivision(root int) bool {
	n := &sc.Graph.Nodes[root]
	switch {
	case n.Kind == plan.Source || n.Forwards(): // its slices or runs follow each other
		return sc.exposed[root] <= exposesOrder
	case n.Order == plan.LosesOrder: // the values of a join come in any order
		return sc.exposed[root] <= exposesValues
	default: // the runs of a shuffle are sorted one by one
		return sc.exposed[root] == exposesNothing
	}
}
