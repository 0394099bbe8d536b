package runsim

import (
	"fmt"
	"slices"
	"time"

	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// The jobs, by the verb that starts them.
const (
	mainJob       = "run"
	secondJob     = "second"
	siblingJob    = "sibling"
	downstreamJob = "downstream"
	compactJob    = "compact"
)

// command is what a scheduler repeats until it succeeds.
type command struct {
	job      string
	night    int64
	began    time.Time
	name     string     // of the run, even if it has no --id
	versions []pipeline // with which it was tried
	doubtful bool       // it may have left something unfinished, even if it is done
	done     bool       // its last try has succeeded, or its user has given it up
	warnings string     // of its last try

	repair  oracle.Repair
	refused bool // the repair can't be exact
	// retries is the first command of the run, if this one is a repair without its flag.
	retries *command
}

// run returns what the oracle calls the command's run.
func (c *command) run() string {
	switch {
	case c.retries != nil:
		return c.retries.run()
	case c.repair != "":
		return fmt.Sprint(c.repair, " ", c.name)
	}
	return c.name
}

func (c *command) begin(p pipeline) {
	c.done, c.refused = false, false
	if !slices.ContainsFunc(c.versions, p.sameCommand) {
		c.versions = append(c.versions, p)
	}
}

// commandFor returns the command of a job for a night. Only the main job has named runs.
func (w *world) commandFor(job string, night int64) *command {
	for _, c := range slices.Backward(w.commands) {
		retries := w.isNamed(job) && c.night == night
		resumes := job == mainJob && w.setup.Has("resume") && !c.done && !readsNewFiles(w.setup)
		if c.job == job && c.repair == "" && (retries || resumes) {
			return c
		}
	}
	c := &command{job: job, night: night, began: w.scheduler.Now(), name: fmt.Sprint("night", night)}
	if !w.isNamed(job) {
		c.name = fmt.Sprint(job, len(w.commands))
	}
	if job == secondJob {
		w.supplySecond()
	}
	w.commands = append(w.commands, c)
	return c
}

func (w *world) isNamed(job string) bool { return job == mainJob && !w.setup.Has("unnamed") }

// run plays an event that tries a job's command once.
func (w *world) run(e script.Event) {
	night := w.supplier.night
	if e.Has("yesterday") {
		night = max(night-1, 1)
	}
	w.tryOnce(w.commandFor(e.Verb(), night), e)
}

func (w *world) tryOnce(c *command, e script.Event) {
	if e.Has("overlap") {
		w.scheduler.Thaw()
	}
	in := w.invoke(c, e)
	if w.jobFor(in) == nil {
		w.skip()
	}
	if err := w.try(in); err != nil && c.refused { // after other errors, the command stays unfinished
		w.completeRepair(w.invoke(c, nil), err)
	}
}

// compactAll insists on a compaction of each kind of directory.
func (w *world) compactAll() {
	for _, kind := range directoryKinds {
		w.insist(w.invoke(w.commandFor(compactJob, w.supplier.night), script.Event{compactJob, kind}), "")
	}
}

// finish insists on each command that has not succeeded. Compactions can wait.
func (w *world) finish(e script.Event) {
	for _, c := range w.commands {
		if !c.done && c.job != compactJob {
			w.insist(w.invoke(c, nil), e.Value("advice"))
		}
	}
}

func (w *world) thaw(script.Event) { w.drain() }

func (w *world) cutPower(e script.Event) {
	kept := 0.0
	if e.Has("half") {
		kept = 0.5
	} else if e.Has("all") {
		kept = 1
	}
	w.disk.Crash(kept)
	w.scheduler.KillAll()
	for _, o := range w.outputs {
		w.model.PowerCut(o.URL(), o.rows())
	}
	w.observe()
}

// invocation is one try of a command.
type invocation struct {
	*command
	pipeline
	options     script.Event
	checkpoints string // the flag
}

func (w *world) invoke(c *command, options script.Event) invocation {
	return invocation{command: c, pipeline: w.pipeline, options: options}
}

// jobFor returns the job of an invocation. It is nil if there is nothing to read.
func (w *world) jobFor(in invocation) *job {
	j := &job{
		name:     in.job,
		setup:    w.setup,
		options:  in.options,
		night:    in.night,
		input:    w.supplier.volume.URL(w.supplier.root),
		onlyNew:  true,
		regions:  mainRegions,
		outputs:  in.outputs,
		wide:     in.wide,
		switched: in.switched,
		argument: in.argument,
		code:     in.build,
	}
	switch in.job {
	case mainJob:
		j.onlyNew = readsNewFiles(w.setup) && (in.night > 1 || !w.setup.Has("full-load"))
		if j.oneNight = readsByNight(w.setup); j.oneNight {
			j.input += fmt.Sprint("/n", in.night)
		}
	case secondJob:
		j.input, j.regions = w.supplier.volume.URL(secondRoot), []string{secondRegion}
	case siblingJob:
		j.regions = []string{siblingRegion}
	case downstreamJob:
		return j.reading(w.outputs[0], in.mart)
	case compactJob:
		j.onlyNew, j.compacts = false, true
		return j.reading(w.output(in.options), w.output(in.options))
	}
	return j
}

// describe tells the oracle what a job is meant to do.
func (j *job) describe(run string) oracle.Command {
	c := oracle.Command{
		Run:         run,
		Job:         j.name,
		Code:        j.code,
		Source:      input,
		Wants:       func(r oracle.Row) bool { return j.keeps(r) && (!j.oneNight || r.Night == j.night) },
		Replaces:    j.setup.Has("replace"),
		Incremental: j.onlyNew && !j.oneNight,
		Limited:     j.isLimited(),
		GivesUp:     j.options.Has("adopt") || j.options.Has("recompute"),
	}
	if j.upstream != nil {
		c.Source = j.input
	}
	for _, o := range j.outputs {
		c.Outputs = append(c.Outputs, o.URL())
		if slices.Contains(tableKinds, o.kind) && j.setup.Has("partitioned") {
			c.ByRegion = append(c.ByRegion, o.URL())
		}
	}
	return c
}
