package runsim

import (
	"fmt"
	"slices"
	"strconv"

	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// otherJobs are the options with which an event repairs another job than the main one.
var otherJobs = []string{secondJob, siblingJob, downstreamJob}

func jobOf(e script.Event) string {
	if i := slices.IndexFunc(otherJobs, e.Has); i >= 0 {
		return otherJobs[i]
	}
	return mainJob
}

// chosen returns the run that an event means: the latest, or one that is back=N before it, counting in a circle.
func chosen(e script.Event, runs []string) string {
	back, _ := strconv.ParseUint(e.Value("back"), 10, 16) //nolint:errcheck // zero by default
	return runs[len(runs)-1-int(back)%len(runs)]
}

// redo plays one try of a redo. A user knows the names of runs, and has to look up the others.
func (w *world) redo(e script.Event) {
	job := jobOf(e)
	var runs []string
	for _, c := range w.commands {
		if c.job == job && w.isNamed(job) && c.repair != oracle.Redo && w.owners[c.name] != nil {
			runs = append(runs, c.name)
		}
	}
	if !w.isNamed(job) {
		runs = w.listRuns(job)
	}
	if len(runs) == 0 {
		w.skip()
		return
	}
	w.tryOnce(w.repairOf(chosen(e, runs), oracle.Redo), e)
}

// repairOf returns the command that redoes a run, or repeats a rebuild.
func (w *world) repairOf(run string, repair oracle.Repair) *command {
	for _, c := range w.commands {
		if c.repair == repair && c.name == run && !c.done {
			return c
		}
	}
	owner := w.ownerOf(run)
	c := &command{job: owner.job, night: owner.night, name: run, repair: repair}
	w.commands = append(w.commands, c)
	return c
}

// ownerOf returns the first command of a run that Fletch has named.
func (w *world) ownerOf(run string) *command {
	if w.owners[run] == nil {
		w.report(&oracle.Violation{Kind: oracle.Untrue, Detail: "there was no run " + run})
		return w.commands[0]
	}
	return w.owners[run]
}

// rebuild plays one try of a rebuild.
func (w *world) rebuild(e script.Event) {
	if c := w.rebuildOf(jobOf(e)); c != nil {
		w.tryOnce(c, e)
	} else {
		w.skip()
	}
}

// rebuildOf returns the unfinished rebuild of a job, or a new one. It is nil if the job has no position yet.
func (w *world) rebuildOf(job string) *command {
	for _, c := range w.commands {
		if c.repair == oracle.Rebuild && c.job == job && !c.done {
			return c
		}
	}
	c := &command{job: job, night: w.supplier.night, name: fmt.Sprint("all", len(w.commands)), repair: oracle.Rebuild}
	if j := w.jobFor(w.invoke(c, nil)); j == nil || !j.onlyNew || !w.hasRun(job) {
		return nil
	}
	w.commands = append(w.commands, c)
	return c
}

func (w *world) hasRun(job string) bool {
	return slices.ContainsFunc(w.commands, func(c *command) bool { return c.job == job })
}
