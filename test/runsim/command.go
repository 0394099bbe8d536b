package runsim

import (
	"fmt"
	"slices"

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

// The ways to read all input.
const (
	load    = "load"
	refresh = "refresh"
	rebuild = "rebuild"
)

// command is what a scheduler repeats until it succeeds.
type command struct {
	job    string
	night  int64
	mode   string // empty, or a way to read all input
	id     string // the value of --id, or empty
	redoes *run   // may be nil
	code   int    // of its first try

	run    string   // what the oracle calls the run of its latest try. Without an id, each try has its own
	last   pipeline // of that try
	args   []string // likewise
	line   string   // its arguments and its outputs
	latest int      // the number of its process
	alive  int      // counts its processes
	done   bool     // that try has succeeded, or its user has given it up
	failed bool     // the process that has ended last did not succeed. It may be an earlier try
}

func (c *command) isUnfinished() bool { return !c.done || c.alive > 0 }

func (c *command) repairs() bool { return c.redoes != nil || c.mode == rebuild }

// run is a run that a job has been declared for.
type run struct {
	name  string // for the oracle
	id    string // its name for Fletch, or else its time
	first *command
}

// commandFor returns the command of a job for a night. Only the main job has named runs.
func (w *world) commandFor(job string, night int64) *command {
	isNamed := job == mainJob && !w.setup.Has("unnamed")
	for _, c := range slices.Backward(w.commands) {
		isSame := c.job == job && c.night == night && c.mode == "" && c.redoes == nil
		if isSame && (isNamed || w.resumes(c)) {
			return c
		}
	}
	c := &command{job: job, night: night}
	if isNamed {
		c.id = fmt.Sprint("night", night)
	}
	if job == secondJob {
		w.supplySecond()
	}
	return w.add(c)
}

func (w *world) add(c *command) *command {
	c.last, c.code = w.pipeline, w.pipeline.code
	w.commands = append(w.commands, c)
	return c
}

// resumes reports whether a command is repeated with --resume: it has got far enough, and nothing has been tried since.
func (w *world) resumes(c *command) bool {
	return w.setup.Has("resume") && c.job == mainJob && c.mode == "" && c.id == "" && w.resumable == c
}

// isUnfinished reports whether a command of some jobs is running, or its latest try has not succeeded.
func (w *world) isUnfinished(jobs ...string) bool {
	return slices.ContainsFunc(w.commands, func(c *command) bool { return c.isUnfinished() && slices.Contains(jobs, c.job) })
}

func (w *world) isRepairing() bool {
	return slices.ContainsFunc(w.commands, func(c *command) bool { return c.isUnfinished() && c.repairs() })
}

// run plays an event that tries a job's command once.
func (w *world) run(e script.Event) {
	night := w.supplier.night
	if e.Has("yesterday") {
		night = max(night-1, 1)
	}
	if mode := e.Verb(); mode != load && mode != refresh {
		w.tryOnce(w.commandFor(e.Verb(), night), e)
		return
	}
	if !w.mayLoad(w.pipeline, e.Has("named")) {
		w.skip()
		return
	}
	c := &command{job: mainJob, night: night, mode: e.Verb()}
	if e.Has("named") {
		c.id = fmt.Sprint(c.mode, len(w.commands))
	}
	w.tryOnce(w.add(c), e)
}

// mayLoad reports whether the user may load all input by hand. That reads copies as they are. Without a name, it leaves
// no trace in a database that has no state.
func (w *world) mayLoad(with pipeline, isNamed bool) bool {
	return !w.supplier.hasCopies() && (isNamed || !slices.ContainsFunc(with.outputs, (*output).isStateless))
}

func (w *world) tryOnce(c *command, e script.Event) {
	if e.Has("overlap") {
		w.scheduler.Thaw()
	}
	if w.jobFor(c, w.pipeline, e) == nil {
		w.skip()
	}
	w.try(c, w.pipeline, e) //nolint:errcheck // the oracle has seen it
}

func (w *world) thaw(script.Event) { w.drain() }

// cutPower kills all processes, and keeps none, half or all of the unsynced changes to directories.
func (w *world) cutPower(e script.Event) {
	kept := 0.0
	if e.Has("half") {
		kept = 0.5
	} else if e.Has("all") {
		kept = 1
	}
	w.disk.Crash(kept)
	for _, o := range w.outputs {
		w.report(w.model.Revert(o.name, o.rows(), true))
	}
	w.scheduler.KillAll()
	w.observe()
}

// jobFor returns the job of a try. It is nil if there is nothing to read.
func (w *world) jobFor(c *command, p pipeline, options script.Event) *job {
	j := &job{
		pipeline: p,
		name:     c.job,
		setup:    w.setup,
		options:  options,
		input:    w.supplier.volume.URL(w.supplier.root),
		onlyNew:  true,
	}
	if c.job != mainJob {
		j.drops, j.tag, j.renamed = nil, 0, 0
	}
	switch c.job {
	case mainJob:
		isFullLoad := c.night == 1 && w.setup.Has("full-load")
		j.onlyNew = c.mode == rebuild || c.mode == "" && readsNewFiles(w.setup) && !isFullLoad
		j.replaces = w.setup.Has("replace") || c.mode == refresh
		j.regions = selections[p.selection]
		if readsByNight(w.setup) && c.mode != rebuild {
			j.night = c.night
			j.input += fmt.Sprintf("/n%02d", c.night)
		}
		if w.setup.Has("lookup") {
			j.lookup = w.supplier.volume.URL(lookupFile)
		}
	case secondJob:
		j.input, j.regions = w.supplier.volume.URL(secondRoot), []string{secondRegion}
	case siblingJob:
		j.regions = []string{siblingRegion}
	case downstreamJob:
		return j.reading(w.outputs[0], p.mart)
	case compactJob:
		j.onlyNew = false
		return j.reading(w.output(options), w.output(options))
	}
	return j
}

// describe tells the oracle what a try is meant to do.
func (w *world) describe(c *command, j *job) oracle.Command {
	process := w.processes
	mayBeOvertaken := c.latest > 0 && w.happened("limit") // a later step has read the file of its first try
	hasEmptyParts := j.upstream != nil && w.setup.Has("shuffle")
	d := oracle.Command{
		Job:         c.job,
		Run:         c.run,
		Source:      input,
		Code:        j.code,
		Outputs:     j.outputNames(),
		Selects:     func(r oracle.Record) bool { return j.selects(r.Region) && w.supplier.delivers(r, j.night, process) },
		Drops:       j.dropsRecord,
		Rebuilds:    c.mode == rebuild && c.redoes == nil,
		GivesUp:     c.repairs() && j.options.Has("adopt"),
		Named:       c.id != "",
		Incremental: j.onlyNew,
		Replaces:    j.replaces,
		ReplacesAll: map[string]bool{},
		Upserts:     j.upserts(),
		Tracked:     j.onlyNew || c.id != "" && !j.replaces,
		Limited:     j.isLimited(),
		MayIdle:     len(w.unusual) > 0 || w.happened("empty", "drops-all") || w.resumes(c) || hasEmptyParts || mayBeOvertaken,
	}
	if c.redoes != nil {
		d.Redoes = c.redoes.name
		d.Named = c.redoes.first.id != ""
		d.Tracked = j.onlyNew || d.Named && !j.replaces
	}
	if w.setup.Has("checkpoint") { // it may have the rows of an earlier try's code
		d.Code = c.code
	}
	hasOwnOutput := w.setup.Has("fresh") || !j.onlyNew && w.happened("empty-move") // nothing shows that it has moved
	if d.Tracked && !hasOwnOutput {
		d.Series = fmt.Sprint(c.job, j.renamed)
	}
	if j.upstream != nil {
		d.Source = j.upstream.name
	}
	if c.job == compactJob { // it changes no row
		d.Selects = func(oracle.Record) bool { return false }
	}
	for _, o := range j.outputs {
		isByRegion := slices.Contains(tableKinds, o.kind) && w.setup.Has("partitioned") ||
			slices.Contains(directoryKinds, o.kind) && replacesDirectoryPartitions(w.setup)
		d.ReplacesAll[o.name] = j.replaces && !isByRegion
	}
	return d
}
