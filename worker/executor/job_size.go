package executor

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"fletch/api"
	"fletch/engine/plan"
)

// maxBlocks limits the blocks that one stage writes: its tasks times its partitions. The size of each block goes through the masters' log, and
// each is looked up and sent by itself.
const maxBlocks = 1 << 30

// maxCommandBytes leaves room in a command for the job's graph and arguments.
const maxCommandBytes = api.MaxCommandBytes - 1<<20

// checkSize returns an error if a listed job is beyond the limits of a cluster: see docs/guide/scale.md.
func checkSize(g *plan.Graph, stages []plan.Stage, facts plan.Facts, listing *api.Listing) error {
	const advice = "read fewer, larger files, or run the job on one part of the input at a time"
	if bytes := proto.Size(listing); bytes > maxCommandBytes {
		return fmt.Errorf("the list of the job's input files is too large: it takes %d MiB, and the limit is %d: %s", bytes>>20, maxCommandBytes>>20, advice)
	}
	stages, err := plan.Settle(g, stages, facts)
	if err != nil {
		return err
	}
	for i := range stages {
		s := &stages[i]
		tasks := len(facts.Splits[s.Root])
		if x := g.Nodes[s.Root].Exchange; x != nil && x.Partitioning == plan.ByRow { // of other exchanges, small partitions share tasks
			tasks = s.Partitions
		}
		for k, out := range s.Outputs {
			if n := s.OutputPartitions[k]; tasks*n > maxBlocks && g.Nodes[out].Checkpoint == nil {
				return fmt.Errorf("%s: %d tasks times %d partitions make more than %d blocks, the limit: use at most %d partitions",
					&g.Nodes[out], tasks, n, maxBlocks, maxBlocks/tasks)
			}
		}
	}
	first, _, err := plan.Next(g, stages, facts)
	bytes := 0
	for i := range first {
		bytes += proto.Size(api.TaskOf(&first[i]))
	}
	if bytes > maxCommandBytes {
		return fmt.Errorf("the list of the job's first %d tasks takes %d MiB, and the limit is %d: %s", len(first), bytes>>20, maxCommandBytes>>20, advice)
	}
	return err
}
