package client

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"fletch/internal/base/plan"
	"fletch/internal/driver/rerun"
)

// saveEvery is the most rounds of a loop that a lost worker costs.
const saveEvery = 10

// graph returns the job's graph with the settings that belong there.
func (s *Submission) graph() (_ *plan.Graph, warnings []string, err error) {
	g := *s.Graph
	g.Nodes, g.Adopt, g.SplitBytes = slices.Clone(g.Nodes), s.Adopt, s.SplitBytes
	g.FixedPartitions = s.Partitions > 0
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.ReadsStdin() || n.WritesStdout() {
			return nil, nil, fmt.Errorf("%v: - is standard input or output, which a job on a cluster does not have: "+
				"name files that all machines see, or use fletch run (if a file is named -, write ./-)", n)
		}
	}
	if err := s.configureRun(&g); err != nil {
		return nil, nil, err
	}
	if s.Resume && s.Checkpoints == "" && !g.HasCheckpoints() && !g.KeepsRecord() {
		warnings = append(warnings, "--resume has no effect, because the job has no Checkpoint")
	}
	if s.Checkpoints == "" && !g.HasCheckpoints() && !g.HasLoops() {
		return &g, warnings, nil
	}
	const advice = "name a directory that all workers see (--checkpoints)"
	switch {
	case g.Run.Dir != "":
		g.Checkpoints = &plan.Checkpoints{Dir: g.Run.Dir, SaveEvery: saveEvery}
		if g.HasCheckpoints() || s.Checkpoints != "" {
			g.Checkpoints.Resume = rerun.ResumesCheckpoints(&g)
			g.Checkpoints.Keep = s.KeepCheckpoints
		}
	case g.HasCheckpoints():
		err = errors.New("the job has no output directory beside which it could keep its checkpoints: " + advice)
	default:
		warnings = append(warnings, "the job has no place to save the state of its loops, so they start again if a worker is lost: "+advice)
	}
	return &g, warnings, err
}

// configureRun puts the settings of the job's run into its graph.
func (s *Submission) configureRun(g *plan.Graph) error {
	if err := plan.CheckRunID(s.RunID); err != nil { // a message would replace what is not UTF-8
		return fmt.Errorf("--id: %w", err)
	}
	run := plan.RunSpec{
		ID: s.RunID, Dir: s.Checkpoints, Lease: cmp.Or(s.Lease, plan.DefaultLease), Code: s.Plugin,
		MaxFiles: int64(s.MaxNewFiles), MaxBytes: s.MaxNewBytes,
		Resume: s.Resume, Recompute: s.Recompute, Reread: s.Reread, Redo: s.Redo, Rebuild: s.Rebuild,
	}
	return rerun.Configure(g, run, s.Overwrite)
}
