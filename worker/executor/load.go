package executor

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"fletch/api"
	"fletch/engine"
	"fletch/engine/plan"
	"fletch/fault"
	"fletch/internal/ratelimit"
)

// description is the job as the agent has described it.
type description struct {
	id    string
	dir   string // for intermediate data
	graph *plan.Graph
	slots int

	plugin       string
	args         []string
	stages       []plan.Stage
	maxLineBytes int
	maxFailed    int      // how many records may be quarantined
	tickets      []string // for other workers; empty if the cluster has no secret
	servers      []string // the authorities of the cluster's certificates
	parallelism  int
	profile      bool // record a CPU profile
}

// loaded is the result of loading.
type loaded struct {
	job *job
	err error
}

// load starts loading the job. User code runs then, so loading may never end.
func (x *executor) load(m *api.Load) error {
	x.limits.set(m.GetLimits().GetMemoryBytes())
	d, err := descriptionOf(m)
	if err != nil {
		return fmt.Errorf("load: %w", err)
	}
	limits := x.limits
	go func() {
		job, err := x.open(d, limits)
		x.loaded <- loaded{job, err}
	}()
	return nil
}

// begin answers Load. If the job was loaded, attempts may follow.
func (x *executor) begin(l loaded) {
	x.loading = false
	if l.err == nil {
		x.job, x.ticks = l.job, time.Tick(reportEvery)
		l.job.limit(x.limits) // they may have changed during loading
		if l.job.profile {
			x.startProfile()
		}
		if l.job.graph.HasCalls() {
			x.out.addRates(ratelimit.Requests{}) // the agent answers with the pauses, before it starts an attempt
		}
		l.job.serve()
	}
	x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Loaded{Loaded: &api.Loaded{Error: api.ErrorOf(l.err)}}})
}

// descriptionOf checks the agent's description of the job.
func descriptionOf(m *api.Load) (*description, error) {
	graph, err := m.GetGraph().Plan()
	if err != nil {
		return nil, err
	}
	if err := graph.Validate(); err != nil {
		return nil, err
	}
	stages, err := api.PlanStages(m.GetStages())
	if err != nil {
		return nil, err
	}
	if err := checkStages(graph, stages); err != nil {
		return nil, err
	}
	d := &description{
		id: m.GetJob(), dir: m.GetDir(), graph: graph, slots: int(m.GetSlots()), plugin: m.GetPlugin(),
		args: m.GetArgs(), stages: stages, maxLineBytes: int(m.GetMaxLineBytes()), parallelism: int(m.GetParallelism()),
		maxFailed: int(m.GetMaxFailedRecords()), tickets: m.GetTickets(), servers: m.GetServers(), profile: m.GetProfile(),
	}
	if d.id == "" || d.dir == "" || d.slots < 1 || d.parallelism < 1 || d.maxLineBytes < 1 {
		return nil, fmt.Errorf("one of these is missing: job %q, directory %q, %d slots, %d cores, %d bytes a line",
			d.id, d.dir, d.slots, d.parallelism, d.maxLineBytes)
	}
	return d, nil
}

// checkStages checks that the stages fit the graph.
func checkStages(g *plan.Graph, stages []plan.Stage) error {
	for i := range stages {
		s := &stages[i]
		for _, node := range append(slices.Concat(s.Nodes, s.Outputs, s.Sides), s.Root) {
			if node >= len(g.Nodes) {
				return fmt.Errorf("stage %d has operator %d, but the graph has only %d", i, node, len(g.Nodes))
			}
		}
		if s.ID != i {
			return fmt.Errorf("stage %d is at position %d", s.ID, i)
		}
		if k := g.Nodes[s.Root].Kind; k != plan.Source && k != plan.Exchange && k != plan.Join {
			return fmt.Errorf("stage %d starts with %v", i, &g.Nodes[s.Root])
		}
	}
	return nil
}

// load opens the plugin, calls its function Job, and checks that the graph is the submitted one.
func (d *description) load(open Opener) (*engine.Job, error) {
	adoptZone(d.graph.Zone)
	declare, err := open(d.plugin, d.args)
	if err != nil {
		return nil, err
	}
	submitted := time.Time{} // unknown
	if d.graph.Submitted != 0 {
		submitted = time.Unix(0, d.graph.Submitted)
	}
	job, err := engine.DeclareAt(declare, d.args, submitted)
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, fmt.Errorf("the function Job failed on this worker, but not where the job was submitted: %w%s", err, missingFile(err)))
	}
	return job, job.Match(d.graph)
}

// missingFile returns advice if the job has failed to open a file by a relative path.
func missingFile(err error) string {
	file, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(err, fs.ErrNotExist) || filepath.IsAbs(file.Path) {
		return ""
	}
	return ": the working directory differs on a worker, so ship the file with fletch submit --file, or use an absolute path that is the same on all machines"
}
