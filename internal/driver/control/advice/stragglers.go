package advice

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/control/journal"
	"fletch/report"
)

// stragglers explains why stages wait for a few tasks. After a store's outage, a long time alone is no evidence against a task or a worker.
func (a *analysis) stragglers(outage bool) (list []*report.Advice) {
	var worker *report.Advice
	var done []*attempt
	for _, f := range a.computing() {
		done = append(done, f.done...)
		if w := a.slowWorker(f); w != nil && !outage && !f.CutsFiles && (worker == nil || w.Seconds > worker.Seconds) {
			worker = w
		}
	}
	cores := atOnce(done)
	if a.end != nil {
		cores = cmp.Or(a.end.Job.Parallelism, cores)
	}
	for _, f := range a.computing() {
		if f.CutsFiles {
			list = append(list, a.fewFiles(f, cores))
			continue
		}
		if a.usesLocalPool(f) || a.mapsOnAllCores(f) {
			continue
		}
		cause := cmp.Or(a.oneFile(f, cores), a.oneKey(f), unevenInput(f))
		if cause == nil && !outage && (worker == nil || worker.Stage != f.ID) {
			cause = a.slowTask(f)
		}
		if list = append(list, cause); !outage && (cause == nil || cause.Kind != "file") {
			list = append(list, a.fewTasks(f, cores))
		}
	}
	return append(list, worker)
}

// usesLocalPool reports whether a stage runs in one process and has a pool. A single task then keeps all programs busy.
func (a *analysis) usesLocalPool(f *figures) bool {
	return f.slowest != nil && f.slowest.worker == "" &&
		slices.ContainsFunc(f.Operators, func(id int) bool { return strings.HasPrefix(a.operators[id].Op, "arrowio.Pipe") })
}

// mapsOnAllCores reports whether a stage runs in one process, and spends its time in a slow Map of its source's
// records. A single task then keeps all cores busy.
func (a *analysis) mapsOnAllCores(f *figures) bool {
	const nearlyAll = 0.8
	busy := a.busyOperators(f)
	if len(busy) == 0 || busy[0].share < nearlyAll || f.slowest == nil || f.slowest.worker != "" {
		return false
	}
	getsWholeVectors := f.root.Kind == "source" && slices.Index(f.Operators, busy[0].ID) == 1
	isSlow := f.sum.work >= float64(plan.SlowCall.Microseconds()*f.sum.rowsIn)
	isMap := busy[0].Op == "Map" || busy[0].Op == "MapValues"
	return isMap && getsWholeVectors && isSlow && f.sum.rowsIn > 4*int64(f.plan.Tasks)
}

// fewFiles finds such a stage that leaves cores idle.
func (a *analysis) fewFiles(f *figures, cores int) *report.Advice {
	busy := len(slices.DeleteFunc(slices.Clone(f.done), func(t *attempt) bool { return t.bytesIn == 0 }))
	if len(f.done) < f.plan.Tasks || 2*busy > cores || f.most < max(2*matters*a.total, 2*noise) {
		return nil
	}
	return say("tasks", f.ID, 0, "Stage %d encodes files in %s, but %d could run at a time. One task writes each file, and all that one earlier task has made: "+
		"ask for more or smaller files, or put Repartition(records, %d) before the write.", f.ID, units.Plural(busy, "task"), cores, 2*cores)
}

// oneFile finds a file that one task reads from its beginning to its end.
func (a *analysis) oneFile(f *figures, cores int) *report.Advice {
	whole := f.plan.Whole
	if whole == nil || f.most < 2*matters*a.total || f.size() > 1 && !f.lags {
		return nil
	}
	repartition := ""
	if cores > 1 && len(a.suspects(f)) > 0 && a.dividable(f) != "" {
		repartition = fmt.Sprintf(" If you can't, put Repartition(records, %d) directly after the read.", 2*cores)
	}
	return say("file", f.ID, f.lag(), "One task reads %s (%s) alone, and %s. A compressed file can't be divided, nor can an archive or a JSON wrapper: "+
		"store it as several files, or as Parquet.%s", whole.File, units.Bytes(whole.Bytes), f.took(), repartition)
}

// oneKey finds a key with many of the records.
func (a *analysis) oneKey(f *figures) *report.Advice {
	for _, id := range f.inputs() {
		key, exchange := a.keys[id], a.operators[id]
		if key == nil || exchange.Combines {
			continue
		}
		slow := ""
		if f.lags {
			slow = fmt.Sprintf(", and %s; the median of stage %d is %s", f.took(), f.ID, duration(f.medianTime))
		}
		if f.lags && f.plan.Stripes > 0 {
			return say("key", f.ID, f.lag(), "%s of the records have the key “%s”. %d tasks share them by their bytes, but one %s; the median of stage %d is %s. "+
				"If the operators after %s are slow, put Repartition before them.",
				percent(key.Share), key.Key, f.plan.Stripes, f.took(), f.ID, duration(f.medianTime), named(&f.root))
		}
		if f.lags || f.size() == 1 && f.elapsed > 2*matters*a.total && key.Share > 0.4 {
			remedy := fmt.Sprintf("If they can be folded, use Summarize or Count in place of %s: they fold before the shuffle. "+
				"Otherwise add something to the key that divides its records", named(&exchange))
			if f.root.Kind == "join" && f.root.Op != "CoGroup" {
				remedy = fmt.Sprintf("Several tasks share a key of %s, unless --partitions is set, a Checkpoint or a Sample follows, one task has written all "+
					"its records, or the result depends on which records of the other input have a match. Handle that key apart, with Filter and Union", named(&f.root))
			}
			if exchange.Library != "" { // users can't change its operators
				remedy = fmt.Sprintf("The key is one of %s, whose input has many records that belong together", named(&exchange))
			}
			return say("key", f.ID, f.lag(), "%s of the records have the key “%s”. One task gets all of them%s. %s.", percent(key.Share), key.Key, slow, remedy)
		}
	}
	return nil
}

// unevenInput finds a task that has much more to read than the others.
func unevenInput(f *figures) *report.Advice {
	if !f.lags || f.root.Kind == "source" || float64(f.slowest.bytesIn) <= 2*f.medianBytes {
		return nil
	}
	return say("skew", f.ID, f.lag(), "Task %d of stage %d reads %s, %s times as much as the median, and the job waits for it. Some keys have many "+
		"more records than others: use a key with more parts. If you have set --partitions, raise it or leave it out.",
		f.slowest.task, f.ID, units.Bytes(f.slowest.bytesIn), units.Number(float64(f.slowest.bytesIn)/max(f.medianBytes, 1)))
}

// slowTask finds a task that takes much longer than the others for the same input.
func (a *analysis) slowTask(f *figures) *report.Advice {
	if !f.lags || f.lag() < noise || float64(f.slowest.bytesIn) > 2*f.medianBytes {
		return nil
	}
	place, machine := "", ""
	if f.slowest.worker != "" {
		place, machine = " on worker "+f.slowest.worker, ", and at what else ran on that machine"
	}
	culprit := "the stage's operators do"
	if o, ok := a.operators[int(f.slowest.busiest)]; ok {
		culprit = named(&o) + " does"
	}
	return say("task", f.ID, f.lag(), "Task %d of stage %d%s %s, though it has not read much more than the others, whose median is %s. "+
		"Look at what %s with its records%s.", f.slowest.task, f.ID, place, f.took(), duration(f.medianTime), culprit, machine)
}

// fewTasks finds a stage that leaves cores idle.
func (a *analysis) fewTasks(f *figures, cores int) *report.Advice {
	tasks := f.plan.Tasks
	if tasks == 0 || 2*tasks > cores || min(f.elapsed, max(f.sum.busy(), f.most)) < max(2*matters*a.total, 2*noise) {
		return nil
	}
	repartition := ""
	hasOne := slices.ContainsFunc(f.Writes, func(id int) bool { return a.operators[id].Op == "Repartition" })
	if slow := a.dividable(f); slow != "" && !hasOne {
		repartition = fmt.Sprintf(". To divide the work of %s, put Repartition(records, %d) before it", slow, 2*cores)
	}
	remedy := "It reads few bytes, or few keys" + repartition + ". If you have set --partitions, raise it or leave it out"
	switch whole := f.plan.Whole; {
	case whole != nil && 2*int64(tasks)*whole.Bytes >= f.root.Bytes:
		remedy = fmt.Sprintf("Files such as %s (%s) can't be divided, because they are compressed or read as a whole: store the input as at least %d files, "+
			"or as Parquet%s", whole.File, units.Bytes(whole.Bytes), 2*cores, repartition)
	case f.root.Files > 0:
		remedy = fmt.Sprintf("Let each task read less: --split-size %dKiB", max(f.root.Bytes/int64(2*cores)>>10, 1))
	case f.root.Kind == "source":
		remedy = "Its source has no more splits" + repartition
	case f.root.Partitions > 0:
		remedy = named(&f.root) + " fixes that number, so --partitions will not help. Raise it there if you can, or do the slow work before that operator"
	case slices.ContainsFunc(f.Writes, func(id int) bool { return a.operators[id].Kind == "sink" }):
		remedy = fmt.Sprintf("It has at most one task for each part of its output. "+
			"If it has many keys, --partitions %d gives it more of both%s", 2*cores, repartition)
	}
	return say("tasks", f.ID, 0, "Stage %d has %s, but %d could run at a time. %s.", f.ID, units.Plural(tasks, "task"), cores, remedy)
}

// slowWorker finds a worker that takes much longer than the others for the same work.
func (a *analysis) slowWorker(f *figures) *report.Advice {
	times := map[string][]float64{}
	for _, t := range f.attempts {
		if t.worker != "" && (t.outcome == journal.OK || t.outcome == journal.Stopped && a.began(t) < t.began()+noise) {
			times[t.worker] = append(times[t.worker], (t.time-t.wait)/f.relativeInput(t)) // too few cores count
		}
	}
	if len(times) < 2 {
		return nil
	}
	slow, own := "", 0.0
	for _, worker := range slices.Sorted(maps.Keys(times)) {
		if m := lowerMedian(times[worker]); m > own {
			slow, own = worker, m
		}
	}
	if len(times[slow]) < 2 { // it may be the task
		return nil
	}
	most := slices.Max(times[slow])
	delete(times, slow)
	others := lowerMedian(slices.Concat(slices.Collect(maps.Values(times))...))
	if own <= 2*others || most-others <= max(matters*a.total, noise) {
		return nil
	}
	return say("worker", f.ID, most-others, "Worker %s is slow: a task of stage %d takes %s there, and %s on the other workers. "+
		"Look at what else runs on its machine, at its disk, and whether its --slots far exceed its --parallelism.", slow, f.ID, duration(own), duration(others))
}

// relativeInput returns how many times the usual input an attempt had, and at least 1.
func (f *figures) relativeInput(t *attempt) float64 {
	if t.outcome == journal.Stopped { // it has no figures, but the winner has
		t = cmp.Or(f.tasks[t.task], t)
	}
	factor := 1.0
	if f.medianRows > 0 {
		factor = max(factor, float64(t.rowsIn)/f.medianRows)
	}
	if f.medianBytes > 0 {
		factor = max(factor, float64(t.bytesIn)/f.medianBytes)
	}
	return factor
}

// lowerMedian sorts values, and returns the lower of the two in the middle, so that one slow task of two proves nothing.
func lowerMedian(values []float64) float64 {
	slices.Sort(values)
	return values[(len(values)-1)/2]
}
