package worker

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// job is a job that has attempts, an executor or outputs on this worker.
type job struct {
	order      *api.JobOrder
	dir        string // for intermediate data
	log        *jobLog
	outputs    *jobOutputs
	child      *child                   // its executor; nil if there is none
	producers  map[int32]*api.Producers // the latest list, by stage
	expired    map[int32]int32          // by the first stage of a loop, the latest Orders.blocks_from
	attempts   map[string]*attempt
	waiting    []*attempt // those that were not sent to an executor yet, in the order of their orders
	extraSince time.Time  // since when all its attempts here have been extra ones; zero otherwise
	lastEnd    time.Time  // of an attempt at a task
	ended      bool       // it is no longer in agent.jobs
	sweeping   bool       // files of its last executor are being deleted, and a new one must wait
	preload    bool       // its executor should open the plugin now, although no attempt waits for that
	usage      jobUsage
}

// order handles the description of a job.
func (a *agent) order(m *api.JobOrder) {
	if j := a.jobs[m.GetJob()]; j != nil {
		j.order = m // the previous process has left only the job's ID, or the earlier order was only for steps
		a.prepare(j)
		return
	}
	j, err := a.newJob(m, a.directory(m.GetJob()))
	if a.unstarted = nil; err != nil {
		a.unstarted = fmt.Errorf("%w: %w", errNoJob, err) // for its attempts, which follow
		a.config.Log.Error("could not start a job", "job", m.GetJob(), "error", err)
		return
	}
	a.jobs[m.GetJob()], j.preload = j, m.GetPreload()
	a.prepare(j)
	a.advance(j)
}

// newJob creates a job whose intermediate data is in dir.
func (a *agent) newJob(m *api.JobOrder, dir string) (*job, error) {
	id := m.GetJob()
	if !validName(id) {
		return nil, fmt.Errorf("%q is not a valid job ID", id)
	}
	j := &job{order: m, dir: dir, producers: map[int32]*api.Producers{}, expired: map[int32]int32{}, attempts: map[string]*attempt{}}
	if err := os.MkdirAll(j.dir, 0o700); err != nil {
		return nil, err
	}
	var err error
	if j.log, err = a.logs.open(id); err != nil {
		return nil, errors.Join(err, os.Remove(j.dir))
	}
	j.outputs = a.outputs.newJob(id, j.dir)
	return j, nil
}

// setProducers stores which attempts the tasks of a stage read.
func (a *agent) setProducers(m *api.ProducersOrder) {
	j := a.jobs[m.GetJob()]
	if j == nil {
		return
	}
	p := &api.Producers{
		Stage: m.GetStage(), Version: m.GetVersion(), Attempts: m.GetAttempts(), Holders: m.GetHolders(), Exchanges: m.GetExchanges(),
		Epochs: m.GetEpochs(), Own: a.address,
	}
	for _, address := range m.GetWorkers() {
		if address == a.address {
			address = ""
		}
		p.Workers = append(p.Workers, address)
	}
	j.producers[p.GetStage()] = p
	if c := j.child; c != nil && c.loaded {
		c.send(producersMessage(p))
	}
}

func producersMessage(p *api.Producers) *api.AgentMessage {
	return &api.AgentMessage{Message: &api.AgentMessage_Producers{Producers: p}}
}

// prepare makes sure that the job's files are here and checked, so that no attempt has to wait for them.
func (a *agent) prepare(j *job) {
	for _, f := range j.files() {
		if a.fetching[f] || a.has(f) {
			continue
		}
		a.fetching[f] = true
		a.group.Go(func() error {
			err := a.fetch(a.ctx, f)
			a.post(func() { a.fetched(f, err) })
			return nil
		})
	}
}

// fetched continues the jobs that have waited for a file.
func (a *agent) fetched(f file, err error) {
	delete(a.fetching, f)
	a.checked[f] = err == nil
	for _, j := range a.jobs {
		switch {
		case !slices.Contains(j.files(), f) || !j.needs(f):
		case err != nil:
			a.failWaiting(j, err)
		default:
			a.advance(j)
		}
	}
}

// failWaiting fails the attempts that can't be started.
func (a *agent) failWaiting(j *job, err error) {
	for _, t := range j.waiting {
		a.fail(t, err)
	}
}

// advance sends waiting attempts to the executor, or starts one, if that is possible now.
func (a *agent) advance(j *job) {
	switch c := j.child; {
	case len(j.waiting) == 0 && !j.preload || j.sweeping:
	case c == nil:
		if a.hasFiles(j) {
			a.giveExecutor(j)
		} else {
			a.prepare(j)
		}
	case !c.loaded || c.killReason != nil:
	case c.plugin != j.order.GetPlugin(), // an earlier leader has left one for steps with files
		c.unused && c.data != "" && c.view != a.sandbox().View(): // it may not see the staging directories that were made since
		c.dismiss()
	case !c.stages && (j.hasWaitingTasks() || j.preload || c.graph != j.order.GetGraph()): // later steps need what the list step has found
		if a.hasFiles(j) {
			a.load(c)
		} else {
			a.prepare(j)
		}
	default:
		for _, t := range j.waiting {
			t.sent, t.progressAt = true, time.Now()
			c.send(&api.AgentMessage{Message: &api.AgentMessage_Start{Start: &api.StartAttempt{
				Attempt: t.name, Task: t.order.GetTask(), Producers: t.order.GetProducers(), Omit: t.order.GetOmit(),
			}}})
		}
		j.waiting, c.unused = nil, false
	}
}

func (j *job) hasWaitingTasks() bool {
	return slices.ContainsFunc(j.waiting, func(t *attempt) bool { return !t.isStep() })
}

// giveExecutor gives a job the spare executor, or a new one.
func (a *agent) giveExecutor(j *job) {
	c := a.executorFor(j)
	c.job, c.assigned, c.unused, j.child = j, time.Now(), j.preload, c
	a.hideStaging(c)
	c.outputs.Store(j.outputs)
	c.printed.attach(j.log)
	a.load(c)
}

// load tells an executor to load its job.
func (a *agent) load(c *child) {
	j, o := c.job, c.job.order
	c.loaded, c.plugin, c.graph, c.stages = false, o.GetPlugin(), o.GetGraph(), j.hasWaitingTasks()
	path, stages := "", o.GetStages()
	if c.plugin != "" {
		path, _ = a.plugins.Path(c.plugin)
	}
	if !c.stages { // tasks need the job's staging directories, which are not there before its first steps and after its last ones
		stages = nil
	}
	c.limit, c.asked = a.divide(a.hasShare).of(c), j.askedBytes()
	c.granted = c.allowed()
	c.loadBy = time.Now().Add(a.config.waits.load)
	if c.env.archive != "" {
		c.loadBy = c.loadBy.Add(a.config.waits.fetch) // for unpacking
	}
	tickets, servers := a.config.Credentials.Tickets(o.GetJob())
	c.access = slices.Concat(tickets, servers)
	c.send(&api.AgentMessage{Message: &api.AgentMessage_Load{Load: &api.Load{
		Job: o.GetJob(), Plugin: path, Sha256: o.GetPlugin(), Args: o.GetArgs(), Graph: o.GetGraph(), Stages: stages, Dir: j.dir,
		MaxLineBytes: o.GetMaxLineBytes(), Parallelism: int32(a.config.Parallelism), Slots: int32(a.config.Slots),
		Limits: a.limitsOf(c), MaxFailedRecords: o.GetMaxFailedRecords(), Tickets: tickets, Servers: servers,
		Profile: o.GetProfile(), Preload: j.preload, LogLevel: o.GetLogLevel(),
	}}})
	j.preload = false // if it fails, the first attempt finds out why
	a.share()
	a.shareCPU()
}

// loaded continues a job after its executor has loaded it, or failed to.
func (a *agent) loaded(c *child, m *api.Loaded) {
	a.keepSpare()
	c.loadBy = time.Time{}
	j := c.job
	if err := m.GetError().Err(); err != nil {
		c.dismiss()
		a.failWaiting(j, fmt.Errorf("load the job: %w", err))
		return
	}
	c.loaded = true
	if j.order.GetProfile() && c.stages {
		a.expectProfile(c)
	}
	if a.epochs != nil {
		c.send(epochsMessage(a.epochs))
	}
	for _, p := range j.producers {
		c.send(producersMessage(p))
	}
	a.advance(j)
}

// endJob releases a job.
func (a *agent) endJob(id string) {
	j := a.jobs[id]
	if j == nil {
		return
	}
	delete(a.jobs, id)
	j.ended, j.preload = true, false
	for _, t := range j.attempts {
		a.fail(t, errJobEnded)
	}
	for name, holder := range a.held {
		if holder == j {
			delete(a.held, name)
		}
	}
	a.remove(j.outputs.end())
	if c := j.child; c != nil {
		c.dismiss()
		a.share()
		return
	}
	a.clear(j)
}

// clear removes what is left of an ended job, after its executor has ended.
func (a *agent) clear(j *job) {
	if a.jobs[j.order.GetJob()] == nil { // the job may have started again
		a.warn("close a job's log", j.log.end())
		if profiles := a.profiles.get(j.order.GetJob()); profiles != nil {
			a.warn("close the log of a job's profiles", profiles.end())
		}
	}
	a.group.Go(func() error {
		a.warn("remove a job's directory", os.RemoveAll(j.dir))
		return nil
	})
	a.collectFiles()
}

var errJobEnded = fault.WithClass(fault.Cancelled, errors.New("the job has ended"))

var errNoJob = fault.WithClass(fault.Retryable, errors.New("this worker does not know the job, or could not start it"))
