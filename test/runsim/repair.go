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

// chosen returns the index of the run that an event means: the one with its id=ID, or else the latest, or one that is
// back=N before that, counting in a circle. It is -1 if there is none.
func chosen(e script.Event, ids []string) int {
	if id := e.Value("id"); id != "" || len(ids) == 0 {
		return slices.Index(ids, id)
	}
	back, _ := strconv.ParseUint(e.Value("back"), 10, 16) //nolint:errcheck // zero by default
	return len(ids) - 1 - int(back)%len(ids)
}

// redo plays one try of a redo.
func (w *world) redo(e script.Event) {
	runs := w.committedRuns(jobOf(e))
	var ids []string
	for _, r := range runs {
		ids = append(ids, r.id)
	}
	i := chosen(e, ids)
	if i < 0 || !w.mayRepairWith(e) {
		w.skip()
		return
	}
	w.tryOnce(w.redoOf(runs[i]), e)
}

// mayRepairWith reports whether the options of a repair are true. --adopt says that what it can't find is gone.
func (w *world) mayRepairWith(e script.Event) bool {
	hasMoved := w.happened("gzip", "archive", "remount", "copy") || e.Has(downstreamJob) && w.happened("relocate")
	return !e.Has("adopt") || !hasMoved
}

// committedRuns returns the runs of a job of which an output has rows, and the named ones that have succeeded.
func (w *world) committedRuns(job string) (runs []*run) {
	var rows []oracle.Row
	for _, o := range append(slices.Clip(w.pipeline.outputs), w.pipeline.mart) {
		rows = append(rows, o.rows()...)
	}
	for _, r := range w.runs {
		hasRows := slices.ContainsFunc(rows, func(row oracle.Row) bool { return row.Run == r.name })
		isListed := slices.ContainsFunc(runs, func(other *run) bool { return other.name == r.name })
		if r.first.job == job && !isListed && (hasRows || r.first.id != "" && r.first.done) {
			runs = append(runs, r)
		}
	}
	return runs
}

// hasOnly reports whether a run is the latest of its job, and no output has rows of another one.
func (w *world) hasOnly(r *run) bool {
	isLatest := r.name == w.runs[len(w.runs)-1].name && !w.happened("drops-all") // or no row would show another
	return isLatest && !slices.ContainsFunc(w.pipeline.outputs, func(o *output) bool {
		return len(o.rowsOf(r)) < len(o.rows())
	})
}

// redoOf returns the unfinished redo of a run, or a new one.
func (w *world) redoOf(r *run) *command {
	for _, c := range w.commands {
		if c.redoes != nil && c.redoes.id == r.id && !c.done { // a renamed job may have used the ID again
			return c
		}
	}
	return w.add(&command{job: r.first.job, night: r.first.night, mode: r.first.mode, id: r.id, redoes: r})
}

// rebuild plays one try of a rebuild.
func (w *world) rebuild(e script.Event) {
	if !w.mayRebuild(jobOf(e)) || !w.mayRepairWith(e) {
		w.skip()
		return
	}
	w.tryOnce(w.rebuildOf(jobOf(e)), e)
}

// mayRebuild reports whether a job is incremental. With equal files, it needs the night, and can't read them all. Nor
// can it if a former output lies among the nights.
func (w *world) mayRebuild(job string) bool {
	hasFormerOutput := len(w.outputs) > len(w.pipeline.outputs)+1 // besides the mart
	isPolluted := w.setup.Has("dated") && w.happened("inside") && hasFormerOutput
	return w.hasTried(job) && (job != mainJob || readsNewFiles(w.setup) && !w.setup.Has("equal") && !isPolluted)
}

// rebuildOf returns the unfinished rebuild of a job, or a new one.
func (w *world) rebuildOf(job string) *command {
	for _, c := range w.commands {
		if c.mode == rebuild && c.redoes == nil && c.job == job && !c.done {
			return c
		}
	}
	return w.add(&command{job: job, night: w.supplier.night, mode: rebuild, id: fmt.Sprint("all", len(w.commands))})
}

func (w *world) hasTried(job string) bool {
	return slices.ContainsFunc(w.commands, func(c *command) bool { return c.job == job })
}
