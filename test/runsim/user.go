package runsim

import (
	"cmp"
	"slices"

	"fletch/fault"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// remedyNames are the ways past a stop. The user reads no message, but knows what has happened, and tries each way that
// is exact. "finish remedy=NAME" says which comes first. New outputs are the last resort.
var remedyNames = []string{"declare", "reread", "adopt", "redo", "undo", "repeat", "rebuild", "abandon", "drop"}

// remedies report whether they have done anything for a command that has stopped.
var remedies = map[string]func(*world, *command) bool{
	"declare": (*world).declare,
	"reread":  (*world).reread,
	"adopt":   (*world).adopt,
	"redo":    (*world).redoWrongRuns,
	"undo":    (*world).undo,
	"repeat":  (*world).repeatOthers,
	"rebuild": (*world).rebuildOutputs,
	"abandon": (*world).abandonAll,
	"drop":    (*world).dropLagging,
	"restart": (*world).startOver,
}

// finish insists on each command that has not succeeded, except for compactions and the loads that are run by hand.
func (w *world) finish(e script.Event) {
	w.remedy = cmp.Or(e.Value("remedy"), w.remedy)
	w.upload()
	for _, c := range w.commands {
		isByHand := c.job == compactJob || c.mode == load || c.mode == refresh
		if !c.done && !isByHand {
			w.insist(c)
		}
	}
}

// insist requires that a command succeeds in the end. Only a repair may be impossible.
func (w *world) insist(c *command) {
	first := max(slices.Index(remedyNames, w.remedy), 0)
	untried := slices.Concat(remedyNames[first:], remedyNames[:first], []string{"restart"}, remedyNames)
	var last []string
	err := w.persist(c, w.pipeline)
	if err != nil && len(w.unusual) == 0 && w.repeatOthers(c) { // half a commit of another job may hold an output
		err = w.persist(c, w.pipeline)
	}
	for err != nil && w.violation == nil {
		if len(w.unusual) == 0 || len(untried) == 0 {
			w.report(&oracle.Violation{Kind: "stuck", Detail: err.Error()})
			return
		}
		if c.repairs() {
			w.giveUp(c)
			return
		}
		name := untried[0]
		if untried = untried[1:]; !remedies[name](w, c) {
			continue
		}
		w.logf("  the user has applied the remedy %s", name)
		if last, err = []string{name}, nil; !c.done {
			err = w.persist(c, w.pipeline)
		}
	}
	w.remedied = append(w.remedied, last...)
}

// persist tries a command without faults. After a failure, the user waits for the other jobs, or tries once more.
func (w *world) persist(c *command, with pipeline, options ...string) (err error) {
	for failures := 0; failures < 2 && w.violation == nil; {
		alone := w.scheduler.Quiet()
		err = w.try(c, with, options)
		if err == nil || alone && fault.IsStop(err) {
			break
		}
		if w.drain(); alone {
			failures++
		}
	}
	return err
}

func (w *world) declare(*command) bool {
	if w.pipeline.declared || !has("equal", "lookup")(w.setup) && !w.happened("argument") {
		return false
	}
	w.pipeline.declared = true
	w.pipeline.code++
	return true
}

// undo takes back the changes to the input, the code and the arguments, and removes copies of files.
func (w *world) undo(*command) bool {
	undos := w.undos
	w.undos = nil
	for _, undo := range slices.Backward(undos) {
		undo()
	}
	return len(w.removeCopies())+len(undos) > 0
}

func (w *world) removeCopies() []*inputFile {
	newest := w.supplier.newest()
	if !slices.ContainsFunc(w.supplier.files, func(f *inputFile) bool { return !f.isCopy }) {
		newest.isCopy = false // its original has expired, and the input must not be empty
	}
	removed := w.removeFiles(func(f *inputFile) bool { return f.isCopy })
	for _, f := range removed {
		for _, r := range f.records {
			w.supplier.copied[copyOf{r.File, f.number / filesPerNight}] = w.processes
		}
	}
	return removed
}

// repeatOthers repeats the other unfinished commands as they were.
func (w *world) repeatOthers(stopped *command) (helped bool) {
	for _, c := range w.commands {
		isLoad := c.mode == load || c.mode == refresh
		if !c.done && c != stopped && c.job != compactJob && (!isLoad || w.mayLoad(c.last, c.id != "")) {
			helped = w.persist(c, c.last) == nil || helped
		}
	}
	return helped
}

// redoWrongRuns redoes the runs whose rows differ between the outputs, or from what their input is now.
func (w *world) redoWrongRuns(stopped *command) (helped bool) {
	j := w.jobFor(stopped, w.pipeline, nil)
	isOutdated := func(row oracle.Row) bool { return w.isOutdated(row, j) }
	for _, r := range w.committedRuns(stopped.job) {
		if j != nil && (differs(r, j) || slices.ContainsFunc(j.outputs[0].rowsOf(r), isOutdated)) {
			helped = w.repair(w.redoOf(r)) || helped
		}
	}
	return helped
}

// differs reports whether the outputs of a job have other rows of a run.
func differs(r *run, j *job) bool {
	var counts, tries []int
	for _, o := range j.outputs {
		rows := o.rowsOf(r)
		for _, row := range rows {
			tries = append(tries, row.Try)
		}
		counts = append(counts, len(rows))
	}
	return len(slices.Compact(counts)) > 1 || len(slices.Compact(tries)) > 1
}

func (w *world) isOutdated(row oracle.Row, j *job) bool {
	if j.upstream != nil {
		isOrigin := func(r oracle.Row) bool { return r.ID == row.ID && r.Try == row.Origin }
		return !slices.ContainsFunc(j.upstream.rows(), isOrigin)
	}
	return slices.ContainsFunc(w.supplier.files, func(f *inputFile) bool { return f.number == row.File && f.changed })
}

// repair reports whether a repair succeeds. Otherwise the user gives it up.
func (w *world) repair(c *command) bool {
	err := w.persist(c, w.pipeline)
	if err != nil {
		w.giveUp(c)
	}
	return err == nil
}

// giveUp stops repeating a command. What it has staged may stay.
func (w *world) giveUp(c *command) {
	c.done = true
	w.facts = append(w.facts, "abandon")
}

func (w *world) rebuildOutputs(stopped *command) bool {
	return w.mayRebuild(stopped.job) && w.repair(w.rebuildOf(stopped.job))
}

func (w *world) abandonAll(stopped *command) bool {
	w.facts = append(w.facts, "abandon")
	ids := w.unfinishedRuns(stopped.job)
	for _, id := range ids {
		w.abandonRun(stopped.job, id, nil)
	}
	stopped.done = stopped.done && w.setup.Has("upsert") && w.setup.Has("daily") // it would overwrite later values
	return len(ids) > 0
}

// dropLagging keeps only the output with the most rows.
func (w *world) dropLagging(stopped *command) bool {
	outputs := w.pipeline.outputs
	if len(outputs) == 1 || stopped.job == downstreamJob || w.setup.Has("stamped") {
		return false
	}
	fullest := slices.MaxFunc(outputs, func(a, b *output) int { return len(a.rows()) - len(b.rows()) })
	w.pipeline.outputs = []*output{fullest}
	w.unusualIf(true, "drop-output")
	return true
}

// startOver gives the job new outputs.
func (w *world) startOver(stopped *command) bool {
	w.model.Unusual()
	if stopped.job == downstreamJob {
		w.pipeline.mart = w.newOutput("mart", "out")
		return true
	}
	old := w.pipeline.outputs
	w.pipeline.outputs, w.paused, w.undos = nil, nil, nil
	for _, o := range old {
		w.pipeline.outputs = append(w.pipeline.outputs, w.newOutput(o.kind, "out"))
	}
	w.removeCopies()
	w.startsOver++
	return true
}

// isUnread reports whether no output has a row that a job makes from a file, in any version.
func isUnread(f *inputFile, j *job) bool {
	return !slices.ContainsFunc(j.outputs, func(o *output) bool {
		return slices.ContainsFunc(o.rows(), func(row oracle.Row) bool {
			hasID := func(r oracle.Record) bool { return r.ID == row.ID && r.ID != 0 }
			return j.selects(row.Region) && (row.File == f.number || slices.ContainsFunc(f.records, hasID))
		})
	})
}

// reread passes that flag if the outputs lack the rows of all files that may be in question.
func (w *world) reread(stopped *command) bool {
	j := w.jobFor(stopped, w.pipeline, nil)
	if j == nil || j.upstream != nil || j.replaces || !j.onlyNew && stopped.id == "" {
		return false
	}
	isRead := func(f *inputFile) bool { return !isUnread(f, j) }
	mayMislead := w.happened("truncate", "copy", "reuse", "select", "rename") // a renamed job makes no other rows
	noneIsRead := !slices.ContainsFunc(w.supplier.files, isRead) && !mayMislead
	if stopped.job == secondJob || !noneIsRead && !w.onlyUnusual(siblingJob, "reuse") {
		return false
	}
	return w.persist(stopped, w.pipeline, "reread") == nil
}

// adopt passes that flag if the outputs have the rows of all files that may be in question. Unless these are plain, the
// user first moves the unread files away.
func (w *world) adopt(stopped *command) bool {
	j := w.jobFor(stopped, w.pipeline, nil)
	mayGiveUpRows := w.happened("select", "rollback", "reuse", "longer", siblingJob)
	if stopped.job != mainJob || j.replaces || !j.onlyNew && stopped.id == "" || mayGiveUpRows {
		return false
	}
	read := slices.DeleteFunc(slices.Clone(w.supplier.files), func(f *inputFile) bool { return isUnread(f, j) })
	isInexact := slices.ContainsFunc(read, func(f *inputFile) bool { return !w.isConsumed(f) }) ||
		slices.ContainsFunc(w.committedRuns(mainJob), func(r *run) bool { return differs(r, j) })
	if len(read) == 0 || isInexact {
		return false
	}
	if !w.onlyUnusual("copy", "gzip", "move", "touch", "rename", "argument", "adopt") {
		defer w.putBack(w.removeFiles(func(f *inputFile) bool { return !slices.Contains(read, f) }))
	}
	return w.persist(stopped, w.pipeline, "adopt") == nil
}
