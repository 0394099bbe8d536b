package planner

import (
	"slices"

	"fletch/internal/base/plan"
)

// work is what some stages with one root do, as far as it matters for their division.
type work struct {
	calls       bool // they run functions of the job on the records of the root
	stores      bool // each run makes a file, or a partition that is kept
	files       bool // each run makes a file
	directories bool // they write a file for each directory, whatever the runs
	checkpoints bool // they write a checkpoint
	rounds      bool // each run makes a partition that the rounds of a loop read
	showsCuts   bool // an output can show where the slices of a source end
	showsTasks  bool // it can also show which runs share a task
}

// onlyFeedsRounds reports whether the work may be divided as suits a loop, because that makes no more files.
func (w work) onlyFeedsRounds() bool { return w.rounds && !w.files && !w.directories }

// addWork returns w with the work of another stage. For shownTasks, see the method of that name.
func (sc *scaler) addWork(w work, s *plan.Stage, shownTasks map[int]bool) work {
	g := sc.Graph
	root := &g.Nodes[s.Root]
	w.calls = w.calls || root.Order == plan.UsesOrder && (root.Exchange == nil || !root.Exchange.Combine) // a grouping
	for _, id := range s.Nodes[1:] {
		switch n := &g.Nodes[id]; {
		case n.Kind == plan.Narrow:
			w.calls, w.showsCuts = true, w.showsCuts || n.Order != plan.KeepsOrder
		case n.WritesFiles() && len(n.Sink.By) > 0, n.WritesTable():
			w.directories = true
		case n.WritesFiles() || n.Keeps():
			w.stores, w.files = true, true
		case sc.feedsRounds(root, n):
			w.stores, w.rounds = true, true
		case sc.passesStateOn(root, n):
			w.stores = true
		case n.Forwards() || n.Optional():
			w.stores, w.files, w.checkpoints = true, w.files || !n.Optional(), w.checkpoints || n.Checkpoint != nil
		case n.Kind == plan.Exchange && slices.Contains(s.Outputs, id):
			// A sort orders equal keys by their splits. The tasks that make items have none.
			sortsItems := !root.Listed() && (n.Exchange.Thin || n.Exchange.Partitioning == plan.ByRange)
			w.showsCuts = w.showsCuts || n.Exchange.Partitioning == plan.ByRow || sortsItems || sc.shown[id] && dropsRepeatedKeys(g, id)
			w.showsTasks = w.showsTasks || shownTasks[id]
		}
	}
	w.showsCuts = w.showsCuts || w.stores || w.showsTasks
	return w
}

// shownTasks returns the exchanges for which an output can show which task has written a record. The stripes of a join are sets of tasks, and
// may make parts, the partitions of a loop, or the sample of a sort.
func (sc *scaler) shownTasks(stages []plan.Stage) map[int]bool {
	g, shown := sc.Graph, map[int]bool{}
	for _, s := range slices.Backward(stages) {
		for _, out := range s.Outputs {
			n := &g.Nodes[out]
			shows := n.WritesFiles() || shown[out] || n.Forwards() || n.Exchange != nil && (n.Exchange.Thin || n.Exchange.Partitioning == plan.ByRange || n.Exchange.Partitioning == plan.ByRow)
			for _, whole := range g.Nodes[s.Root].Lookup {
				if x := g.Nodes[s.Root].Inputs[1-whole]; shows && sc.adapts(s.Root, g.Nodes[x].Exchange) {
					shown[x] = true
				}
			}
		}
	}
	return shown
}
