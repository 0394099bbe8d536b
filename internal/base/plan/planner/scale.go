package planner

import (
	"cmp"
	"fmt"
	"slices"

	"fletch/internal/base/plan"
)

// Scale are the rules that give every core work. Without them, an input of up to 1 GiB has about eight splits and eight partitions.
//
// Splits are cut into slices. Exchanges get many partitions, and neighbouring ones are coalesced into runs once their sizes are known. No output may
// depend on the slots, so there are three cases:
//
//   - Nothing can tell where a slice or a run ends. Then the tasks follow the slots, and a small machine pays nothing
//     for large ones. An example is a source whose records are counted by key.
//   - Something can: each makes a part, or the order of the records depends on the partitions. Then their number follows only from sizes, and the
//     slots decide which runs share a task.
//   - The stage is not refined, because users have stored what depends on its division: a Sample, or a complete
//     checkpoint that was computed without a Scale.
type Scale struct {
	// Parts is the division of the second case, by the size of the input.
	Parts plan.Grain
	Few   FewParts
	// Inner replaces Parts for runs that make no files, unless functions of the job follow. InnerCopies replaces Folding.Copies in both cases.
	Inner       plan.Grain
	InnerCopies int64
	// Round replaces Parts and Inner for what each round of a loop reads, unless the job could observe that: see
	// exposure. Even if such an input is small, it is read often.
	Round plan.Grain
	// MinTaskBytes replaces Parts.MinBytes for the other slices and runs that make no files. Each file of a source counts FileBytes more than its size.
	MinTaskBytes, FileBytes int64
	// TasksPerSlot is how many tasks a stage should have for each slot. If the slots are unknown, there are AssumedSlots.
	TasksPerSlot, AssumedSlots int
	// Folding is for the results of combiners. Its KeyBytes apply only if functions of the job follow, which may be slow. Its Copies rise to one
	// for each CopyBytes of the sources.
	Folding   plan.Folding
	CopyBytes int64
	// StripeBytes is the least size of a task's part of a join's hot partition.
	StripeBytes int64
	// MaxBlocks limits the blocks that the small input of a lookup or a key filter may have in the worst case.
	MaxBlocks int
}

// scaler applies Rules.Scale to one job.
type scaler struct {
	Job
	rules    *Rules
	upstream []int64 // see upstreamBytes
	tasks    int     // that keep the slots busy
	refined  []bool  // by node: the Scale applies to it; nil if there is no Scale
	shown    []bool  // by node: the order in which records leave it can show in an output
	// beforePieces says by node whether it leads to a checkpoint or a loop.
	beforePieces []bool
	// beforeCheckpoint says by node whether it leads to a checkpoint.
	beforeCheckpoint []bool
	heads            []int      // see plan.LoopHeads
	exposed          []exposure // by node

	joinOrders []*joinOrder          // which Graph has already
	taskRules  map[int]plan.TaskRule // by stage, unless Rules.taskRule applies; divide sets it
}

// newScaler returns the scaler of a job. Stored are the checkpoints that must not be refined.
func (r *Rules) newScaler(j Job, upstream []int64, stored []int) *scaler {
	sc := &scaler{Job: j, rules: r, upstream: upstream, tasks: r.Scale.TasksPerSlot * cmp.Or(j.Facts.Slots, r.Scale.AssumedSlots)}
	if j.Facts.Slots == 1 { // there is nothing to balance
		sc.tasks = 1
	}
	if r.Scale != (Scale{}) {
		sc.refined, sc.shown = refinedNodes(j.Graph, stored), shownOrder(j.Graph, j.Quarantines)
		sc.beforeCheckpoint = leadsTo(j.Graph, func(n *plan.Node) bool { return n.Checkpoint != nil })
		sc.beforePieces = leadsTo(j.Graph, func(n *plan.Node) bool { return n.Checkpoint != nil || n.Loop != nil })
		sc.heads = plan.LoopHeads(j.Graph)
		sc.exposed = sc.exposures()
	}
	return sc
}

// unscaled returns a scaler that changes nothing.
func (sc *scaler) unscaled() *scaler {
	return &scaler{Job: sc.Job, rules: sc.rules, upstream: sc.upstream}
}

func (sc *scaler) scales() bool { return sc.refined != nil }

func (sc *scaler) refines(node int) bool { return sc.scales() && sc.refined[node] }

func (sc *scaler) slots() int { return max(sc.tasks/sc.rules.Scale.TasksPerSlot, 1) }

// adapts reports whether the partitions of an exchange are coalesced by their sizes. Root is the exchange, or its join.
func (sc *scaler) adapts(root int, x *plan.Shuffle) bool {
	return sc.refines(root) && x.Partitions == 0 && x.Partitioning != plan.ByNothing && sc.Facts.Partitions == 0
}

// partitions returns the number of partitions of an exchange that would otherwise have n. They don't depend on the size of a small input, because
// functions may make a lot of it.
func (sc *scaler) partitions(root int, x *plan.Shuffle, n int) int {
	switch parts, most := sc.rules.Scale.Parts, sc.rules.MaxAutoPartitions; {
	case !sc.adapts(root, x):
		return n
	case sc.shown[root] || x.Partitioning != plan.ByHash:
		return max(n, min(parts.Count, most), parts.Of(sc.upstream[root], most))
	default: // enough for the slots, and for runs that fit into the processor's cache
		bySize := min(sc.upstream[root]/sc.rules.Scale.MinTaskBytes, int64(parts.Count))
		if !x.Combine { // all records move, and may be several times as large as their compressed files
			bySize = max(bySize, min(sc.upstream[root]/sc.rules.MinPartitionBytes, int64(most)))
		}
		return max(n, min(max(sc.tasks, int(bySize)), most))
	}
}

// divide sets the Grain of the stages, and chooses their task rules.
func (sc *scaler) divide(stages []plan.Stage) {
	if !sc.scales() {
		return
	}
	sc.taskRules = map[int]plan.TaskRule{}
	// All passes over a root get the same tasks. They find quarantined records by the index of their task, and number the requests of a call by it.
	// Other stages with the same root are samples, or variants of a join, of which one runs.
	passes, again, shownTasks := map[int][]*plan.Stage{}, map[int]bool{}, sc.shownTasks(stages)
	for i := range stages {
		if s := &stages[i]; !s.Sampled {
			passes[s.Root], again[s.Root] = append(passes[s.Root], s), again[s.Root] || s.Pass > 0
		}
	}
	for i := range stages {
		s := &stages[i]
		if !sc.refines(s.Root) {
			continue
		}
		sharing := passes[s.Root]
		if s.Sampled || !again[s.Root] {
			sharing = []*plan.Stage{s}
		}
		var w work
		for _, pass := range sharing {
			w = sc.addWork(w, pass, shownTasks)
		}
		var rule plan.TaskRule
		switch base := sc.rules.taskRule(sc.Graph, s); base.Kind {
		case plan.EachSplit, plan.EqualItems:
			rule, s.Grain = sc.slice(base, s.Root, w, sc.partGrain(sharing, w))
		case plan.GroupedPartitions:
			rule, s.Grain = sc.coalesce(base, stages, s, w, sc.partGrain(sharing, w))
		}
		if s.Grain = cmp.Or(s.Grain, "whole"); rule.Kind != 0 {
			sc.taskRules[i] = rule
		}
	}
	sc.spreadStates(stages)
}

// slice returns the task rule and the Grain of a stage that reads a source. They are zero if the base rule stays.
func (sc *scaler) slice(base plan.TaskRule, root int, w work, parts plan.Grain) (rule plan.TaskRule, grain string) {
	n, scale := &sc.Graph.Nodes[root], &sc.rules.Scale
	splits, bytes, _ := measure(&sc.Facts, n) //nolint:errcheck // upstreamBytes has reported it
	// A program may make its items in any order if one task makes them all.
	if n.Connector != nil || n.Listed() && sc.Graph.SplitBytes > 0 || !n.Listed() && splits == 1 {
		return rule, ""
	}
	tasks := parts.Of(bytes, sc.rules.MaxAutoPartitions)
	if w.onlyFeedsRounds() {
		tasks = max(tasks, scale.Round.Of(bytes, scale.Round.Count))
	}
	losesSlices := sc.Quarantines && n.Source.Cut == plan.CutBlocks && !n.ReadsTable() // a damaged block costs the slice that has it
	if grain = fmt.Sprint(tasks, " slices"); !w.showsCuts && !losesSlices {
		for _, split := range sc.Facts.Splits[root] {
			bytes = plan.AddCapped(bytes, int64(len(split.Files))*scale.FileBytes)
		}
		tasks, grain = int(min(int64(sc.tasks), bytes/scale.MinTaskBytes)), "any slices"
	}
	switch {
	case tasks <= splits:
	case n.Listed():
		rule = plan.TaskRule{Kind: plan.SlicedSplits, Tasks: tasks}
	default:
		rule, rule.Tasks = base, int(min(int64((tasks+splits/2)/splits*splits), base.Items))
	}
	return rule, grain
}

// anyRuns is the Grain of a stage whose runs can't show in an output.
const anyRuns = "any runs"

// coalesce returns the task rule and the Grain of a stage that reads an exchange. The Grain is zero if each partition stays a run.
func (sc *scaler) coalesce(
	base plan.TaskRule, stages []plan.Stage, s *plan.Stage, w work, parts plan.Grain,
) (plan.TaskRule, string) {
	g, r, scale := sc.Graph, sc.rules, &sc.rules.Scale
	n, upstream := &g.Nodes[s.Inputs(g)[0]], sc.upstream[s.Root]
	// Few records can be a lot of work for functions. With a small input, the fixed costs of more tasks would matter more often.
	small, least := upstream <= scale.Parts.SingleBytes, scale.MinTaskBytes
	repeats := sc.repeats(s)
	switch {
	case w.calls && !small:
		least = 1
	case repeats:
		least = scale.Round.SingleBytes
	}
	if !sc.adapts(s.Root, n.Exchange) || n.Checkpoint != nil && repartitions(g, stages, n.ID) {
		if w.calls && !small && !w.showsTasks {
			base.GroupPartitions = min(base.GroupPartitions, max(s.Partitions/sc.tasks, 1))
		}
		return base, ""
	}
	rule := plan.TaskRule{Kind: plan.CoalescedPartitions, Tasks: sc.tasks, GroupBytes: r.PartitionBytes, GroupPartitions: r.MaxParts, Runs: parts}
	if root := &g.Nodes[s.Root]; root.Kind == plan.Join && !w.checkpoints { // a piece is that of whole partitions
		rule.Striped, rule.StripeBytes = [2]bool{slices.Contains(root.Lookup, 1), slices.Contains(root.Lookup, 0)}, scale.StripeBytes
	}
	if repeats { // each round pays for the tasks, so a slot gets a second one only if they are large
		rule.Tasks, rule.GroupBytes = sc.slots(), r.PartitionBytes/int64(scale.TasksPerSlot)
	}
	if !sc.shown[s.Root] {
		rule.Runs = plan.Grain{Count: sc.tasks, MinBytes: least, MaxBytes: scale.Inner.MaxBytes}
		return rule, anyRuns
	}
	if parts != scale.Parts {
		rule.FewRuns = parts.Count
	}
	copies := scale.Folding.Copies
	dividesRound := w.onlyFeedsRounds() || repeats && (small || n.Forwards()) && sc.hidesDivision(s.Root)
	// What a loop has made of a small input need not be small.
	mayBeDivided := repeats || small && sc.reshapesLoop(s.Root)
	followsSlots := mayBeDivided && n.Forwards() && !w.showsCuts && sc.hidesDivision(s.Root)
	switch {
	case w.directories: // each file takes time, and a run may have only so many
		rule.Runs.SingleBytes, rule.Runs.MinBytes = 0, scale.FileBytes
	case dividesRound && w.showsTasks: // each run is a task
		rule.Runs = scale.Inner
	case followsSlots: // more runs would leave a slot with two tasks
		rule.Runs = scale.Round
		rule.Runs.Count, rule.FewRuns = sc.slots(), sc.slots()
		return rule, anyRuns
	case dividesRound:
		rule.Runs = scale.Round
	case small: // such a job has one part, in the order of its keys, unless its functions make much more
		rule.Runs.SingleBytes = max(rule.Runs.SingleBytes, r.PartitionBytes)
	case w.files || n.Optional(): // small files cost their readers time, and kept records only pass on to their sort
	case w.calls && !w.stores:
		rule.Runs.SingleBytes, rule.Runs.MinBytes, copies = 0, scale.MinTaskBytes, scale.InnerCopies
	default:
		rule.Runs, copies = scale.Inner, scale.InnerCopies
	}
	if w.showsTasks {
		rule.Tasks = plan.MaxPartitions
	}
	if n.Exchange.Combine {
		rule.Folding = scale.Folding
		rule.Folding.Copies, rule.Folding.InputBytes = max(copies, upstream/scale.CopyBytes), upstream
		if !w.calls || small {
			rule.Folding.KeyBytes = 0
		}
		if dividesRound {
			rule.Folding = scale.foldingOfRound(rule.Folding, small)
		}
	}
	return rule, fmt.Sprint("runs ", rule.Runs, rule.Folding)
}

// repartitions reports whether the job has asked for the number of a checkpoint's pieces.
func repartitions(g *plan.Graph, stages []plan.Stage, checkpoint int) bool {
	return slices.ContainsFunc(stages, func(w plan.Stage) bool {
		x := g.Nodes[w.Root].Exchange
		return x != nil && x.Partitioning.IsExplicit() && slices.Contains(w.Outputs, checkpoint)
	})
}

// splits returns the number of splits of a source, and zero for any other node.
func (sc *scaler) splits(node int) (n int) {
	if source := &sc.Graph.Nodes[node]; source.Kind == plan.Source {
		n, _, _ = measure(&sc.Facts, source) //nolint:errcheck // upstreamBytes has reported it
		n = max(n, 1)
	}
	return n
}

// sourceTasks returns the number of tasks of a stage that reads a source.
func (sc *scaler) sourceTasks(s *plan.Stage) int {
	if rule, ok := sc.taskRules[s.ID]; ok {
		return sourceTasks(&rule, sc.Facts.Splits[s.Root])
	}
	return sc.splits(s.Root)
}

// sourceTasks returns the number of tasks that a rule for a source makes.
func sourceTasks(rule *plan.TaskRule, splits []plan.Split) int {
	switch rule.Kind {
	case plan.EqualItems:
		return rule.Tasks
	case plan.SlicedSplits:
		return (&plan.Division{Shares: slicedShares(rule.Tasks, splits)}).Len(rule.Kind)
	default:
		return len(splits)
	}
}
