package advice

import (
	"fletch/internal/base/text/units"
	"fletch/report"
)

// dataFlow finds data that need not have gone to the disk, through a shuffle, or into so many files.
func (a *analysis) dataFlow() []*report.Advice {
	list, taskTime := []*report.Advice{a.spilled(), a.smallFiles()}, 0.0
	for _, f := range a.stages {
		taskTime += f.sum.busy()
	}
	for _, f := range a.computing() {
		if a.oneKey(f) == nil { // that advice says the same
			list = append(list, a.grouped(f, taskTime))
		}
	}
	return list
}

// spilled names the stage that has spilled the most.
func (a *analysis) spilled() *report.Advice {
	var worst *figures
	var most int64
	for _, f := range a.computing() {
		own := f.sum.spilled - f.sum.shuffled*21/20 // blocks may go to the disk too, which costs little
		if f.elapsed >= matters*a.total && own > max(most, f.sum.bytesIn/5) {
			worst, most = f, own
		}
	}
	if worst == nil {
		return nil
	}
	remedy := "Give the job more memory (--memory)"
	if worst.done[0].worker != "" {
		remedy = "Give the workers more memory (their --memory), or run fewer jobs at a time"
	}
	return say("memory", worst.ID, 0, "The tasks of stage %d had too little memory, at most %s each: they wrote %s to the disk, and waited for it %s of their time. %s.",
		worst.ID, units.Bytes(worst.sum.peak), units.Bytes(most), percent(worst.sum.spill/max(worst.sum.busy(), 1)), remedy)
}

// grouped finds a GroupByKey from which little comes out. taskTime is that of the whole job.
func (a *analysis) grouped(f *figures, taskTime float64) *report.Advice {
	own := f.sum.busy()
	for _, id := range f.After {
		if a.stage(id) != nil {
			own += a.stages[id].sum.busy()
		}
	}
	if f.sum.rowsIn < max(20*f.sum.rowsOut, 1e5) || own < 2*matters*taskTime {
		return nil
	}
	for _, id := range f.inputs() {
		if group := a.operators[id]; group.Op == "GroupByKey" && group.Library == "" { // users can't change a library
			return say("fold", f.ID, 0, "%s sends %s records through the shuffle, and %s come out. If its function adds them up, counts them or keeps a few, "+
				"use Summarize or Count, which fold most of them before the shuffle.", named(&group), units.Count(f.sum.rowsIn), units.Count(f.sum.rowsOut))
		}
	}
	return nil
}

// smallFiles finds a small output with many parts. Each run of the last stage makes one, however little its operators leave of it.
func (a *analysis) smallFiles() *report.Advice {
	const manyParts, smallBytes = 32, 4 << 20
	if a.job == nil {
		return nil
	}
	for _, o := range a.job.Outputs {
		if o.Parts >= manyParts && o.Bytes <= smallBytes {
			return say("parts", report.WholeJob, 0, "The output %s has %s in %d files. For one file, give the write the option sink.Files(1), "+
				"or put Repartition(records, 1) before the write of a table. With sink.By, use sink.FileSize or fewer directories.", o.Path, units.Bytes(o.Bytes), o.Parts)
		}
	}
	return nil
}
