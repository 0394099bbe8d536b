package client

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"fletch/engine/plan"
	"fletch/storage"
)

// saveEvery is the most rounds of a loop that a lost worker costs.
const saveEvery = 10

// graph returns the job's graph with the settings that belong there.
func (s *Submission) graph() (_ *plan.Graph, warnings []string, err error) {
	g := *s.Graph
	g.Nodes, g.Adopt, g.SplitBytes = slices.Clone(g.Nodes), s.Adopt, s.SplitBytes
	if s.SplitBytes != 0 && g.PlanVersion == 0 {
		return nil, nil, errors.New("--split-size needs a job that is built with version 1.9 or later: build it again, or leave out the flag")
	}
	for i := range g.Nodes {
		if n := &g.Nodes[i]; n.ReadsStdin() || n.WritesStdout() {
			return nil, nil, fmt.Errorf("%v: - is standard input or output, which a job on a cluster does not have: "+
				"name files that all machines see, or use fletch run (if a file is named -, write ./-)", n)
		}
	}
	if s.Overwrite {
		g.ReplaceOutputs()
	}
	if s.Resume && s.Checkpoints == "" && !g.HasCheckpoints() {
		warnings = append(warnings, "--resume has no effect, because the job has no Checkpoint")
	}
	if s.Checkpoints == "" && !g.HasCheckpoints() && !g.HasLoops() {
		return &g, warnings, nil
	}
	const advice = "name a directory that all workers see (--checkpoints)"
	switch dir := cmp.Or(s.Checkpoints, g.DefaultCheckpoints()); {
	case dir != "":
		g.Checkpoints = &plan.Checkpoints{SaveEvery: saveEvery}
		if g.HasCheckpoints() || s.Checkpoints != "" {
			g.Checkpoints.Resume, g.Checkpoints.Keep = s.Resume, s.KeepCheckpoints
		}
		g.Checkpoints.Dir, err = storage.AbsoluteDirectory(dir)
	case g.HasCheckpoints():
		err = errors.New("the job has no output directory beside which it could keep its checkpoints: " + advice)
	default:
		warnings = append(warnings, "the job has no place to save the state of its loops, so they start again if a worker is lost: "+advice)
	}
	return &g, warnings, err
}
