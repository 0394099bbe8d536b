package plan

import (
	"fmt"
	"slices"
)

// maxTasks caps the tasks of a job: each costs the master memory for as long as the job is known.
const maxTasks = 1_000_000

// maxParts is how many partitions one task may write to a sink. The task keeps an open file with a buffer for each of them until it ends.
const maxParts = 128

// groupBytes is the measured size up to which neighbouring partitions share a task. A larger partition has a task to itself. The size does
// not depend on the number of cores, so a job has the same tasks on every machine.
const groupBytes = 4 << 20

// maxGroupBytes limits this size if the job wants large files. It is that of a split, so that such a task takes no longer than others.
const maxGroupBytes = 128 << 20

// Facts is what planning knows of a job besides its graph. Facts are added while stages are planned and completed.
type Facts struct {
	// Splits are the splits of each source that is listed, by node. Sources of items need none: see ItemSplits.
	Splits map[int][]Split
	// Partitions is the user's setting for exchanges that name no number; zero follows the input's size.
	Partitions int
	// OneWayToSinks makes joins always shuffle both inputs if a sink takes their result, as in the plans of masters before version 1.2.
	OneWayToSinks bool
	// Tasks is the number of tasks by stage, zero for a stage that is not planned yet. It may be nil if no stage is.
	Tasks []int
	// Complete records for each stage whether all its tasks are committed. It may be nil if no stage is complete.
	Complete []bool
	// Bytes is what the complete stages wrote, by exchange and partition: see ShuffleOutput.
	Bytes map[int][]int64
	// Damaged are the checkpoints of which a piece could not be read.
	Damaged []int
}

// splits returns the splits of a source. An input without files has none.
func (f *Facts) splits(n *Node) ([]Split, error) {
	if !n.Listed() {
		return ItemSplits(*n.Source), nil
	}
	splits, ok := f.Splits[n.ID]
	if !ok {
		return nil, fmt.Errorf("%s: its input has not been listed", n)
	}
	for _, s := range splits {
		if s.Bytes < 0 {
			return nil, fmt.Errorf("%s: a split has %d bytes", n, s.Bytes)
		}
	}
	return splits, nil
}

// measure returns the number of a source's splits, and their size. It does not make the splits of items: a small graph can have millions.
func (f *Facts) measure(n *Node) (count int, bytes int64, err error) {
	if !n.Listed() {
		return int(countItemSplits(n.Source)), mulCapped(n.Source.Items, n.Source.ItemBytes), nil
	}
	splits, err := f.splits(n)
	return len(splits), bytesOf(splits), err
}

// These limits say how much may be written to an exchange that every task then reads whole. The number of blocks is limited too, because
// each task has to open every block. Each task that writes the exchange makes one block for each partition.
const (
	lookupBytes  = 16 << 20
	lookupBlocks = 4096
)

// Next returns the tasks of the stages that can be planned now: those that are not planned yet and whose parents are all complete. Call it
// at the start and whenever a stage has completed. It also returns the stages to skip, because their outputs are made in another way (see
// Stage.If); they count as complete from then on.
//
// Tasks are in the order of their stages and indices. Every stage that is not skipped has at least one. All stages that read a whole root
// have the same tasks. In a sampling stage of a source, task i reads a sample of what task i of the full stage reads; a sampling stage of
// an exchange may have fewer tasks.
//
// The stages are those that Settle returned. The result depends only on the arguments, so every master decides the same.
func Next(g *Graph, stages []Stage, facts Facts) (tasks []Task, skip []int, err error) {
	due, skip := dueStages(stages, facts)
	// The tasks of sources are counted before any is made. Making a million only to refuse them would stall the leader.
	total, err := facts.countSourceTasks(g, due)
	if err != nil {
		return nil, nil, err
	}
	for _, n := range facts.Tasks {
		total += n
	}
	for _, s := range due {
		if total > maxTasks {
			break
		}
		more, err := facts.tasks(g, s)
		if err != nil {
			return nil, nil, err
		}
		if g.Nodes[s.Root].Kind != Source {
			total += len(more)
		}
		if s.Filter != nil && sum(facts.Bytes[s.Filter.Exchange]) <= s.Filter.MaxBytes {
			for k := range more {
				more[k].FiltersJoin = true
			}
		}
		tasks = append(tasks, more...)
	}
	if total > maxTasks {
		return nil, nil, fmt.Errorf("job %s needs more than %d tasks, the limit: read larger files or set fewer partitions", g.Job, maxTasks)
	}
	return tasks, skip, nil
}

// dueStages returns the stages that get their tasks now, and those to skip.
func dueStages(stages []Stage, f Facts) (due []*Stage, skip []int) {
	f.Complete = append(slices.Clone(f.Complete), make([]bool, max(0, len(stages)-len(f.Complete)))...)
	for i := range stages {
		switch s := &stages[i]; {
		case !f.plannable(s):
		case f.hold(stages, s):
			due = append(due, s)
		default:
			skip, f.Complete[i] = append(skip, i), true
		}
	}
	return due, skip
}

// countSourceTasks returns the number of tasks of those stages that read a source.
func (f *Facts) countSourceTasks(g *Graph, stages []*Stage) (total int, err error) {
	for _, s := range stages {
		n := &g.Nodes[s.Root]
		if n.Kind != Source {
			continue
		}
		count, _, err := f.measure(n)
		if err != nil {
			return 0, err
		}
		if count > maxTasks {
			return 0, fmt.Errorf("%s: %d splits make more than %d tasks, the limit: read larger files", n, count, maxTasks)
		}
		total += max(count, 1)
	}
	return total, nil
}

// plannable reports whether a stage is not planned yet and can be planned now.
func (f *Facts) plannable(s *Stage) bool {
	if s.ID < len(f.Tasks) && f.Tasks[s.ID] > 0 || f.complete(s.ID) {
		return false
	}
	for _, parent := range s.Parents {
		if !f.complete(parent) {
			return false
		}
	}
	return true
}

func (f *Facts) complete(stage int) bool { return stage < len(f.Complete) && f.Complete[stage] }

// hold reports whether the conditions of a stage hold. The stages that decide it are complete.
func (f *Facts) hold(stages []Stage, s *Stage) bool {
	for _, c := range s.If {
		small := sum(f.Bytes[c.Exchange]) <= lookupBytes && f.blocks(stages, s.Parents, c.Exchange) <= lookupBlocks
		if small != c.Small {
			return false
		}
	}
	return true
}

// blocks returns how many blocks the complete stages among parents have written to an exchange.
func (f *Facts) blocks(stages []Stage, parents []int, exchange int) (blocks int) {
	for _, p := range parents {
		if i := slices.Index(stages[p].Outputs, exchange); i >= 0 && p < len(f.Tasks) {
			blocks += f.Tasks[p] * stages[p].OutputPartitions[i]
		}
	}
	return blocks
}

func (f *Facts) tasks(g *Graph, s *Stage) ([]Task, error) {
	n := &g.Nodes[s.Root]
	if n.Kind == Source {
		return f.sourceTasks(s, n)
	}
	if s.Sampled && s.Partitions > samples && evenlySpread(g, s) {
		return spacedTasks(s), nil
	}
	if s.MakesCalls(g) {
		return singleTasks(s), nil
	}
	if s.Seals {
		return []Task{{Stage: s.ID, Hi: s.Partitions}}, nil
	}
	bytes, err := f.bytes(g, s)
	if err != nil {
		return nil, err
	}
	if s.Sampled && n.Checkpoint != nil {
		return pieceSampleTasks(s, bytes), nil
	}
	most := s.Partitions
	if slices.ContainsFunc(s.Outputs, func(out int) bool { return g.Nodes[out].Kind == Sink || g.Nodes[out].Forwards() }) {
		most = maxParts
	}
	group := groupFor(g, s)
	if n.Kind == Exchange && n.Exchange.Partitioning == ByRow {
		group = 0 // the job asks for this number of tasks, as only the job knows what a record costs
	}
	return rangeTasks(s, bytes, most, group), nil
}

// groupFor returns the size up to which neighbouring partitions of a stage share a task. If the stage only writes files and the job wants
// them to have some size, that is the size of the smallest ones.
func groupFor(g *Graph, s *Stage) int64 {
	group := int64(maxGroupBytes)
	for _, out := range s.Outputs {
		to := g.Nodes[out].Sink
		if to == nil || to.FileBytes == 0 || len(to.By) > 0 {
			return groupBytes
		}
		group = min(group, to.FileBytes)
	}
	return max(group, groupBytes)
}

// bytes returns the measured size of each partition that a stage reads. For a join it adds the sizes of the two inputs.
func (f *Facts) bytes(g *Graph, s *Stage) ([]int64, error) {
	var total []int64
	for _, x := range s.Inputs(g) {
		bytes := f.Bytes[x]
		if bytes == nil {
			continue
		}
		if len(bytes) != s.Partitions {
			return nil, fmt.Errorf("%s: sizes of %d partitions are known, the plan has %d", &g.Nodes[x], len(bytes), s.Partitions)
		}
		if total == nil {
			total = bytes
			continue
		}
		total = slices.Clone(total)
		for p, b := range bytes {
			total[p] = addCapped(total[p], b)
		}
	}
	return total, nil
}

// sourceTasks makes one task for each split. An input without data gets one task with an empty split, so that its outputs exist and are
// empty.
func (f *Facts) sourceTasks(s *Stage, n *Node) ([]Task, error) {
	splits, err := f.splits(n)
	if err != nil {
		return nil, err
	}
	if len(splits) == 0 {
		splits = []Split{{}}
	}
	if s.Sampled {
		return sampleTasks(s, splits), nil
	}
	tasks := make([]Task, len(splits))
	for i := range splits {
		tasks[i] = Task{Stage: s.ID, Index: i, Split: &splits[i]}
	}
	return tasks, nil
}

// singleTasks makes one task for each partition, even for an empty one.
func singleTasks(s *Stage) []Task {
	tasks := make([]Task, s.Partitions)
	for p := range tasks {
		tasks[p] = Task{Stage: s.ID, Index: p, Lo: p, Hi: p + 1}
	}
	return tasks
}

// rangeTasks groups neighbouring partitions into tasks. A group ends before the partition that would take it beyond a size or a number of
// partitions. Empty partitions cost nothing and stay with their neighbours.
func rangeTasks(s *Stage, bytes []int64, most int, group int64) []Task {
	var tasks []Task
	lo, sum := 0, int64(0)
	for p, b := range bytes {
		if sum = addCapped(sum, b); sum > group && sum > b && b > 0 || p-lo == most {
			tasks = append(tasks, Task{Stage: s.ID, Index: len(tasks), Lo: lo, Hi: p})
			lo, sum = p, b
		}
	}
	return append(tasks, Task{Stage: s.ID, Index: len(tasks), Lo: lo, Hi: s.Partitions})
}
