package stored

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"fletch/test/stored/internal/fixture"
)

// objectsTo returns the pipeline from new objects to some outputs.
func objectsTo(outputs ...string) pipeline { return pipeline{source: "objects", outputs: outputs} }

// withLedger returns a fixture of the pipeline that only releases with ledgers write.
func (p pipeline) withLedger(state string, write func(*testing.T)) fixture.Fixture {
	return fixture.Fixture{Name: p.name() + "-" + state, Since: "1.10", Write: write}
}

func (p pipeline) redo(t *testing.T, runID string) {
	t.Helper()
	p.command(runID).with("FLETCH_REDO=1").succeed(t)
}

var wrongIDs = []int64{-1}

// spoil replaces the object of a day with one that has wrongIDs.
func spoil(t *testing.T, day int64) {
	name, _ := inputFile(day)
	putObject(t, name, fmt.Appendf(nil, "{\"id\":%d}\n", wrongIDs[0]))
}

// TestRedone redoes a run that the release has redone. That must replace the rows of that redo, and no others.
func TestRedone(t *testing.T) {
	for _, p := range []pipeline{objectsTo("directory", "store", "manifest"), objectsTo("delta", "iceberg")} {
		write := func(t *testing.T) {
			spoil(t, 1)
			p.run(t, "day-1")
			p.deliver(t, 2)
			p.run(t, "day-2")
			p.deliver(t, 1)
			p.redo(t, "day-1")
		}
		p.withLedger("redone", write).Test(t, func(t *testing.T) {
			p.continueFinished(t)

			spoil(t, 1)
			p.redo(t, "day-1")
			wantIDs(t, slices.Concat(wrongIDs, idsOf(2), idsOf(3), idsOf(4)), p.outputs...)
			spoil(t, 2)
			p.redo(t, "day-2")
			wantIDs(t, slices.Concat(wrongIDs, wrongIDs, idsOf(3), idsOf(4)), p.outputs...)
			wantNothingStaged(t)
		})
	}
}

func TestPages(t *testing.T) {
	for _, output := range []string{"directory", "store", "delta"} {
		p := objectsTo(output)
		p.withLedger("paged", p.writePage).Test(t, func(t *testing.T) { p.continuePaged(t, 2) })
	}
}

// writePage runs two days. The first has more files than the head of a ledger holds, so its entry goes to a page.
func (p pipeline) writePage(t *testing.T) {
	deliverBlanks(t, 1)
	p.runTwoDays(t)
}

// deliverBlanks adds enough objects without rows to fill the head of a ledger. No two have the same content.
func deliverBlanks(t *testing.T, day int64) {
	const headItems = 64
	for i := range headItems {
		content := append(bytes.Repeat([]byte(" "), int(day)*headItems+i), '\n')
		putObject(t, fmt.Sprintf("in/blank-%d-%d.jsonl", day, i), content)
	}
}

// continuePaged moves the first day's file. Only the page has its former name, which the error must give.
func (p pipeline) continuePaged(t *testing.T, last int64) {
	name, content := inputFile(1)
	must(t, new(bucket).Delete(t.Context(), name))
	putObject(t, "in/moved.jsonl", content)
	p.command("").fail(t, "the content of "+bucketURL+name)
	p.command("").with("FLETCH_ADOPT=1").succeed(t)
	wantDays(t, last, p.outputs...)
	p.repeatAndContinue(t, last)
}

// TestTwoJobs continues an output in which two jobs have their own positions in the same input.
func TestTwoJobs(t *testing.T) {
	p := objectsTo("directory")
	write := func(t *testing.T) {
		p.runTwoDays(t)
		p.addSecondJob(t)
	}
	p.withLedger("two-jobs", write).Test(t, p.continueBothJobs)
}

// addSecondJob lets another job copy the same two days. It has to be told to.
func (p pipeline) addSecondJob(t *testing.T) {
	p.job = "second"
	p.wantNoCommit(t, func() { p.command("day-2").fail(t, "--reread") })
	p.command("day-2").with("FLETCH_REREAD=1").succeed(t)
}

func (p pipeline) continueBothJobs(t *testing.T) {
	p.deliver(t, 3)
	for _, p.job = range []string{"daily", "second"} {
		p.run(t, "day-3")
	}
	wantIDs(t, slices.Concat(idsUntil(3), idsUntil(3)), p.outputs...)
}
