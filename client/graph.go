package client

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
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
	if finishes := g.Run != nil && g.Run.Finishes; s.Overwrite || s.Redo && !finishes {
		g.ReplaceOutputs()
	}
	if g.Run, err = s.run(&g); err != nil {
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
			g.Checkpoints.Resume, g.Checkpoints.Keep = s.Resume || s.RunID != "" && g.HasCheckpoints(), s.KeepCheckpoints
		}
	case g.HasCheckpoints():
		err = errors.New("the job has no output directory beside which it could keep its checkpoints: " + advice)
	default:
		warnings = append(warnings, "the job has no place to save the state of its loops, so they start again if a worker is lost: "+advice)
	}
	return &g, warnings, err
}

// run returns the settings of the job's run.
func (s *Submission) run(g *plan.Graph) (r *plan.RunSpec, err error) {
	if err := plan.CheckRunID(s.RunID); err != nil { // a message would replace what is not UTF-8
		return nil, fmt.Errorf("--id: %w", err)
	}
	r = &plan.RunSpec{
		ID: s.RunID, Lease: cmp.Or(s.Lease, plan.DefaultLease), Resume: s.Resume, Finishes: g.Run != nil && g.Run.Finishes, Code: s.Plugin,
		MaxFiles: int64(s.MaxNewFiles), MaxBytes: s.MaxNewBytes, Recompute: s.Recompute, Reread: s.Reread,
		Redo: s.Redo, Rebuild: s.Rebuild,
	}
	if g.Run != nil && g.Run.TimesDir != "" {
		r.Backdated = g.Run.Backdated
		if r.TimesDir, err = pathname.AbsoluteDirectory(g.Run.TimesDir); err != nil {
			return nil, err
		}
	}
	if dir := cmp.Or(s.Checkpoints, g.DefaultCheckpoints()); dir != "" {
		r.Dir, err = pathname.AbsoluteDirectory(dir)
	}
	return r, err
}
