package executor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/commit/steps"
)

// description is the job as the agent has described it.
type description struct {
	*api.Load // without its graph and stages
	graph     *plan.Graph
	stages    []plan.Stage
	needsCode bool // the tasks or steps that follow may call it, so the agent has waited for the plugin
}

// loaded is the result of loading.
type loaded struct {
	code *code
	job  *job // nil if there are no stages
	err  error
}

// load starts loading the job. User code runs then, so loading may never end.
func (x *executor) load(m *api.Load) error {
	x.limits.set(m.GetLimits())
	d, err := descriptionOf(m)
	if err != nil {
		return fmt.Errorf("load: %w", err)
	}
	x.loading = true
	limits, l := x.limits, loaded{code: x.code}
	go func() {
		if l.code == nil {
			l.code = &code{steps: &steps.Job{ID: d.Job, Graph: d.graph}}
		}
		l.code = &code{steps: l.code.steps.Listed(d.graph), job: l.code.job, closeResources: l.code.closeResources}
		if l.code.job == nil && d.Plugin != "" && d.needsCode {
			l.code, l.err = d.open(x.config.Open)
		}
		if l.err == nil && len(d.stages) > 0 {
			l.job, l.err = x.open(d, l.code, limits)
		}
		x.loaded <- l
	}()
	return nil
}

// begin answers Load. If the job was loaded, attempts may follow.
func (x *executor) begin(l loaded) {
	x.loading = false
	x.code = cmp.Or(l.code, x.code)
	if l.job != nil {
		x.job, x.ticks = l.job, time.Tick(reportEvery)
		l.job.limit(x.limits) // they may have changed during loading
		if l.job.Profile {
			x.startProfile()
		}
		if l.job.graph.HasCalls() {
			x.out.addRates(ratelimit.Requests{}) // the agent answers with the pauses, before it starts an attempt
		}
		l.job.serve()
	}
	x.out.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Loaded{Loaded: &api.Loaded{Error: api.ErrorOf(l.err)}}})
}

// finishLoading waits for a Load that the end of the executor has interrupted, so that what it opens is closed too. One
// that does not return in time is left behind.
func (x *executor) finishLoading() {
	if !x.loading {
		return
	}
	select {
	case l := <-x.loaded:
		x.code = cmp.Or(l.code, x.code)
		if x.job = l.job; x.job != nil {
			x.job.serve() // close expects it
		}
	case <-time.After(x.grace()):
	}
}

// descriptionOf checks the agent's description of the job, and takes it over.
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
	if m.Job == "" || m.Dir == "" || m.Slots < 1 || m.Parallelism < 1 || m.MaxLineBytes < 1 {
		return nil, fmt.Errorf("one of these is missing: job %q, directory %q, %d slots, %d cores, %d bytes a line",
			m.Job, m.Dir, m.Slots, m.Parallelism, m.MaxLineBytes)
	}
	needsCode := len(stages) > 0 || m.Preload || m.Graph.StepsNeedCode()
	m.Graph, m.Stages = nil, nil // they may be large
	return &description{m, graph, stages, needsCode}, nil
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
		if s.Loop >= len(g.Nodes) || s.Loop != 0 && g.Nodes[s.Loop].Loop == nil {
			return fmt.Errorf("stage %d is in operator %d, which is not a loop", i, s.Loop)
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

// code is what an executor has for its job's steps, which lasts from the first Load on.
type code struct {
	steps          *steps.Job
	job            *engine.Job // nil unless the plugin is open
	closeResources func(limit time.Duration) error
}

// close ends the plans of connectors, and closes the job's resources in time before the process is killed.
func (c *code) close(killed time.Time) {
	if c.job == nil {
		return
	}
	if err := c.steps.Close(time.Until(killed) - grace/2); err != nil {
		fmt.Fprintln(os.Stderr, "could not release the plan of a source:", err)
	}
	if err := c.closeResources(time.Until(killed) - grace/4); err != nil {
		fmt.Fprintln(os.Stderr, "not all resources were closed:", err) // the agent adds it to the job's log
	}
}

// open opens the plugin, calls its function Job, and checks that the graph is the submitted one.
func (d *description) open(open Opener) (*code, error) {
	if err := adoptZone(d.graph.Zone); err != nil {
		return nil, err
	}
	declare, err := open(d.Plugin, d.Args)
	if err != nil {
		return nil, err
	}
	job, err := engine.DeclareAt(declare, d.Args, time.Unix(0, d.graph.Submitted))
	if err != nil {
		return nil, fault.WithClass(fault.Permanent, fmt.Errorf("the function Job failed on this worker, but not where the job was submitted: %w%s", err, missingFile(err)))
	}
	if err := job.Match(d.graph); err != nil {
		return nil, err
	}
	all := &steps.Job{ID: d.Job, Graph: d.graph, Program: job.Program(), UsesTime: job.UsesTime()}
	return &code{steps: all, job: job, closeResources: job.Program().Begin()}, nil
}

// missingFile returns advice if the job has failed to open a file by a relative path.
func missingFile(err error) string {
	file, ok := errors.AsType[*fs.PathError](err)
	if !ok || !errors.Is(err, fs.ErrNotExist) || filepath.IsAbs(file.Path) {
		return ""
	}
	return ": the working directory differs on a worker, so ship the file with fletch submit --file, or use an absolute path that is the same on all machines"
}
