// Version 1.10 let a job go on although an output lacked the rows of an abandoned run. At first only the record of runs
// had such a gap. Once a later run had skipped its input, the ledger had it too.

package stored

import (
	"os"
	"slices"
	"testing"
)

// TestGap continues pipelines whose second output lacks the rows of day-2.
func TestGap(t *testing.T) {
	for _, p := range []pipeline{objectsTo("directory", "store"), objectsTo("store", "delta")} {
		p.killed = true
		p.by110("abandoned", p.abandonSecondDay).Test(t, func(t *testing.T) { p.closeGap(t, 2) })
		skipped := p.by110("skipped", p.skipSecondDay)
		skipped.Test(t, func(t *testing.T) { p.closeGap(t, 3) })
		t.Run("without the record", func(t *testing.T) {
			skipped.Test(t, func(t *testing.T) {
				removeRecordOfRuns(t)
				p.closeGap(t, 3)
			})
		})
		t.Run("without the first output", func(t *testing.T) {
			skipped.Test(t, objectsTo(p.outputs[1]).rebuildGap)
		})
	}
}

// TestGapInHalfCommit completes the run that has skipped the input of day-2. Only its staged entry has the gap.
func TestGapInHalfCommit(t *testing.T) {
	p := objectsTo("directory", "store")
	p.killed = true
	write := func(t *testing.T) {
		p.abandonSecondDay(t)
		p.deliver(t, 3)
		p.command("day-3").killAfterFirstCommit(t)
	}
	p.by110("skipped-killed", write).Test(t, func(t *testing.T) {
		p.run(t, "day-3")
		p.closeGap(t, 3)
	})
}

func (p pipeline) abandonSecondDay(t *testing.T) {
	p.runTwoDays(t)
	p.command("day-2").with("FLETCH_RUNS=abandon").succeed(t)
}

func (p pipeline) skipSecondDay(t *testing.T) {
	p.abandonSecondDay(t)
	p.runThirdDay(t)
}

// removeRecordOfRuns removes the files or objects of the record, which are all that a finished run leaves staged.
func removeRecordOfRuns(t *testing.T) {
	names := staged(t)
	if len(names) == 0 {
		t.Fatal("the fixture has no record of runs")
	}
	for _, name := range names {
		must(t, os.RemoveAll(name))
	}
	must(t, new(bucket).Delete(t.Context(), names...))
}

// closeGap wants the run after the last day to stop, and redoes day-2 as it advises.
func (p pipeline) closeGap(t *testing.T, last int64) {
	inGap := func(id int64) bool { return slices.Contains(idsOf(2), id) }
	wantIDs(t, slices.DeleteFunc(idsUntil(last), inGap), p.outputs[1])
	p.deliver(t, last+1)
	p.wantStop(t, p.command(runOf(last+1)), "--id day-2 --redo")
	p.redo(t, "day-2")
	wantDays(t, last, p.outputs...)
	p.continueAfter(t, last)
}

// rebuildGap continues an output with a gap alone, so no entry says what day-2 has read.
func (p pipeline) rebuildGap(t *testing.T) {
	p.deliver(t, 4)
	p.wantStop(t, p.command("day-4"), "abandoned (day-2)", "--rebuild")
	p.command("day-4").with("FLETCH_REBUILD=1").succeed(t)
	p.deliver(t, 5)
	p.run(t, "day-5")
	wantDays(t, 5, p.outputs...)
}
