// Version 1.10 recorded no contents of loaded files, no anchors, no flags, and nothing of a load without a name. Its
// outputs forgot the names of old runs.

package stored

import (
	"encoding/json"
	"os"
	"slices"
	"testing"
	"time"

	"fletch/test/stored/internal/fixture"
)

// by110 returns a fixture of the pipeline in a state that later releases don't write.
func (p pipeline) by110(state string, write func(*testing.T)) fixture.Fixture {
	return fixture.Fixture{Name: p.name() + "-" + state, Only: "1.10", Write: write}
}

// plainBy110 returns the pipeline's plain fixture as 1.10 wrote it.
func (p pipeline) plainBy110() fixture.Fixture { return fixture.Fixture{Name: p.name(), Only: "1.10"} }

// TestMovedFilesAfter110 needs no relocate: the entries show that the files have moved.
func TestMovedFilesAfter110(t *testing.T) {
	p := filesToDirectory
	p.plainBy110().Test(t, func(t *testing.T) {
		for _, day := range []int64{1, 2} {
			name, _ := inputFile(day)
			must(t, os.Chtimes(name, time.Time{}, modificationTime(day))) // Unpack does not restore it
		}
		p.runThirdDay(t)
		archive(t, 1, 2, 3)
		p.repeatAndContinue(t, 3)
	})
}

// TestDeletedFilesAfter110 deletes all consumed files. One has no fingerprint, because it is empty after decompression.
func TestDeletedFilesAfter110(t *testing.T) {
	const empty = "in/empty.jsonl.gz"
	p := objectsTo("directory")
	write := func(t *testing.T) {
		putObject(t, empty, gzipped(t, nil))
		p.runTwoDays(t)
	}
	p.by110("empty-gzip", write).Test(t, func(t *testing.T) {
		first, _ := inputFile(1)
		second, _ := inputFile(2)
		must(t, new(bucket).Delete(t.Context(), empty, first, second))
		p.continueFinished(t)
	})
}

// TestCumulativeFileAfter110 delivers a file that begins with one that 1.10 has consumed, or has staged.
func TestCumulativeFileAfter110(t *testing.T) {
	p := objectsTo("directory")
	p.plainBy110().Test(t, func(t *testing.T) {
		p.refuseCumulative(t, 3)
		p.refuseCumulative(t, 4) // after a commit in today's format
	})

	p = objectsTo("directory", "store")
	kill := func(t *testing.T) {
		p.deliver(t, 1)
		p.command("day-1").killAfterFirstCommit(t)
	}
	p.by110("killed-on-day-1", kill).Test(t, func(t *testing.T) {
		p.run(t, "day-1")
		objectsTo("store").command("").with("FLETCH_ADOPT=1").succeed(t) // so that only the second output is asked
		objectsTo("store").refuseCumulative(t, 2)
	})
}

// refuseCumulative delivers a day's rows after those of the first day. After the stop, it delivers only the new ones.
func (p pipeline) refuseCumulative(t *testing.T, day int64) {
	first, old := inputFile(1)
	name, added := inputFile(day)
	putObject(t, name, slices.Concat(old, added))
	p.wantStop(t, p.command(runOf(day)), "begins with the content of "+bucketURL+first, "deliver only the new rows")
	p.deliver(t, day)
	p.run(t, runOf(day))
	wantDays(t, day, p.outputs...)
}

// TestLateFileAfter110 returns to the first of some daily directories. Its entry has the same arguments.
func TestLateFileAfter110(t *testing.T) {
	p := objectsTo("directory")
	read := func(t *testing.T, day int64) command { // with other arguments each day
		c := p.deliverDirectory(t, day, inputVariable)
		c.args = append([]string{directoryOf(day)}, p.outputs...)
		return c
	}
	write := func(t *testing.T) {
		read(t, 1).succeed(t)
		read(t, 2).succeed(t)
	}
	p.by110("daily-directories", write).Test(t, func(t *testing.T) {
		read(t, 3).succeed(t)
		_, late := inputFile(4)
		putObject(t, directoryOf(1)+"/late.jsonl", late)
		read(t, 1).with("FLETCH_RUN_ID=late").succeed(t)
		wantDays(t, 4, p.outputs...)
	})
}

// TestNamedLoadsAfter110 continues loads of a new directory each day, of which the second was killed. The job stops
// once, because the next file may be a copy of a loaded one.
func TestNamedLoadsAfter110(t *testing.T) {
	p := pipeline{source: "all-objects", outputs: []string{"directory", "delta"}, killed: true}
	load := func(t *testing.T, day int64) command { return p.deliverDirectory(t, day, loadVariable) }
	write := func(t *testing.T) {
		load(t, 1).succeed(t)
		load(t, 2).killAfterFirstCommit(t)
	}
	p.by110("daily-loads", write).Test(t, func(t *testing.T) {
		p.wantHalfCommitted(t)
		load(t, 2).succeed(t)
		wantDays(t, 2, p.outputs...)
		p.rereadOnce(t, load(t, 3), "has loaded without recording their content")
		load(t, 4).succeed(t)

		p.wantNoCommit(t, func() { load(t, 1).succeed(t) })
		again := load(t, 1).with("FLETCH_RUN_ID=again")
		p.wantStop(t, again, "was part of the full load", "--adopt")
		again.with("FLETCH_ADOPT=1").succeed(t)
		wantDays(t, 4, p.outputs...)
		wantNothingStaged(t)
	})
}

// TestUnnamedLoadAfter110 stops once, because a load has left no trace of the file that it has read.
func TestUnnamedLoadAfter110(t *testing.T) {
	for _, output := range []string{"directory", "store"} {
		p := objectsTo(output)
		write := func(t *testing.T) {
			p.runTwoDays(t)
			p.deliver(t, 3)
			name, _ := inputFile(3)
			p.command("").with(loadVariable + "=" + bucketURL + name).succeed(t)
		}
		p.by110("then-loaded", write).Test(t, func(t *testing.T) { p.adopt(t, 3) })
	}
}

// TestOnlyLoadedBy110 stops once, because such a load has left no state at all in a table.
func TestOnlyLoadedBy110(t *testing.T) {
	for _, output := range []string{"delta", "iceberg"} {
		p := objectsTo(output)
		write := func(t *testing.T) {
			p.deliver(t, 1)
			name, _ := inputFile(1)
			p.command("").with(loadVariable + "=" + bucketURL + name).succeed(t)
		}
		p.by110("only-loaded", write).Test(t, func(t *testing.T) { p.adopt(t, 1) })
	}
}

// TestChainAfter110 continues a job that reads the output of another one. It has to notice a redo of an old run.
func TestChainAfter110(t *testing.T) {
	up := objectsTo("store")
	down := pipeline{job: "second", source: "objects", outputs: []string{"directory"}}
	read := func(day int64) command {
		return down.command(runOf(day)).with(inputVariable + "=" + bucketURL + "out")
	}
	runDay := func(t *testing.T, day int64) {
		up.deliver(t, day)
		up.run(t, runOf(day))
		read(day).succeed(t)
	}
	write := func(t *testing.T) {
		runDay(t, 1)
		runDay(t, 2)
	}
	up.by110("chained", write).Test(t, func(t *testing.T) {
		runDay(t, 3)
		wantDays(t, 3, "store", "directory")

		spoil(t, 1)
		up.redo(t, "day-1")
		down.wantStop(t, read(4), "--id day-1 --redo")
		read(1).with("FLETCH_REDO=1").succeed(t)
		read(4).succeed(t)
		wantIDs(t, slices.Concat(wrongIDs, idsOf(2), idsOf(3)), "store", "directory")
	})
	up.by110("chained", write).Test(t, func(t *testing.T) {
		command{job: "compact", args: []string{bucketURL + "out"}}.succeed(t)
		runDay(t, 3)
		wantDays(t, 3, "store", "directory")
	})
}

// TestRefusedBy110 checks the formats by which 1.10 refuses an output that a later build has continued.
func TestRefusedBy110(t *testing.T) {
	const knownList, knownLedger = 2, 1
	p := objectsTo("directory")
	p.plainBy110().Test(t, func(t *testing.T) {
		p.runThirdDay(t)
		var head struct{ Format int }
		var manifest struct {
			Consumed  struct{ Format int }
			Positions map[string]string
		}
		must(t, json.Unmarshal([]byte(outputs["directory"].version(t)), &manifest))
		must(t, json.Unmarshal([]byte(manifest.Positions["fletch.ledger"]), &head))
		if manifest.Consumed.Format <= knownList || head.Format <= knownLedger {
			t.Errorf("the list has format %d, and the ledger has format %d", manifest.Consumed.Format, head.Format)
		}
	})
}
