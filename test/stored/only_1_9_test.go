// Version 1.9 kept no ledger and no fingerprints of files. It may also have written to an output that had a ledger.

package stored

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/test/stored/internal/fixture"
)

// withoutLedger returns the pipeline's plain fixture as 1.9 wrote it.
func (p pipeline) withoutLedger() fixture.Fixture {
	return fixture.Fixture{Name: p.name(), Only: "1.9"}
}

// continuedBy19 returns a fixture in which 1.9 has continued one of 1.10.
func continuedBy19(name, action string, write func(*testing.T)) fixture.Fixture {
	return fixture.Fixture{Name: name + "-by-1.10-then-" + action, Only: "1.9", From: "1.10/" + name, Write: write}
}

func TestSecondJobAfter19(t *testing.T) {
	for _, output := range []string{"directory", "store", "delta"} {
		p := objectsTo(output)
		p.withoutLedger().Test(t, p.shareWithSecondJob)
	}
}

func (p pipeline) shareWithSecondJob(t *testing.T) {
	p.addSecondJob(t)
	p.continueBothJobs(t)
}

// TestRenamedFilesAfter19 changes the names of consumed files that have no fingerprints.
func TestRenamedFilesAfter19(t *testing.T) {
	t.Run("moved", func(t *testing.T) {
		filesToDirectory.withoutLedger().Test(t, func(t *testing.T) {
			relocate(t)
			archive(t, 1, 2)
			filesToDirectory.adopt(t, 2)
		})
	})
	t.Run("remounted", func(t *testing.T) {
		filesToDirectory.withoutLedger().Test(t, func(t *testing.T) {
			relocate(t)
			must(t, os.Rename("in", "mount"))
			must(t, os.Symlink("mount", "in"))
			t.Setenv(inputVariable, "mount")
			filesToDirectory.adopt(t, 2)
		})
	})
	t.Run("gzipped", func(t *testing.T) {
		p := objectsTo("delta")
		p.withoutLedger().Test(t, p.adoptGzipped)
	})
}

func (p pipeline) adoptGzipped(t *testing.T) {
	for _, day := range []int64{1, 2} {
		name, content := inputFile(day)
		putObject(t, name+".gz", gzipped(t, content))
		must(t, new(bucket).Delete(t.Context(), name))
	}
	p.adopt(t, 2)
}

func gzipped(t *testing.T, content []byte) []byte {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	_, err := w.Write(content)
	must(t, err)
	must(t, w.Close())
	return compressed.Bytes()
}

// adopt wants the job to stop, follows its advice, and continues after the last day.
func (p pipeline) adopt(t *testing.T, last int64) {
	p.wantStop(t, p.command(""), "--adopt")
	p.command("").with("FLETCH_ADOPT=1").succeed(t)
	p.deliver(t, last+1)
	p.run(t, "")
	wantDays(t, last+1, p.outputs...)
	wantNothingStaged(t)
}

// TestMovedAfterUpgradeFrom19 moves consumed files after a run has recorded their contents.
func TestMovedAfterUpgradeFrom19(t *testing.T) {
	p := filesToDirectory
	p.withoutLedger().Test(t, func(t *testing.T) {
		relocate(t)
		p.run(t, "")
		archive(t, 1, 2)
		p.repeatAndContinue(t, 2)
	})
}

// archive moves the files of some days to a directory within the input.
func archive(t *testing.T, days ...int64) {
	must(t, os.Mkdir("in/done", 0o700))
	for _, day := range days {
		name, _ := inputFile(day)
		must(t, os.Rename(name, "in/done/"+filepath.Base(name)))
	}
}

// TestDeletedFilesAfter19 stops once, because a new file may be a consumed one under another name.
func TestDeletedFilesAfter19(t *testing.T) {
	p := objectsTo("directory")
	p.withoutLedger().Test(t, func(t *testing.T) {
		name, _ := inputFile(1)
		must(t, new(bucket).Delete(t.Context(), name))
		p.deliver(t, 3)
		p.rereadOnce(t, p.command("day-3"), "without recording their content")
		wantDays(t, 3, p.outputs...)
		p.repeatAndContinue(t, 3)
	})
}

// rereadOnce wants a command to stop for a reason, and follows the advice for files whose rows are new.
func (p pipeline) rereadOnce(t *testing.T, c command, reason string) {
	t.Helper()
	p.wantStop(t, c, reason, "--reread")
	c.with("FLETCH_REREAD=1").succeed(t)
}

// deliverDirectory puts a day's file into a directory of its own. It returns the command that reads this, with
// inputVariable or loadVariable.
func (p pipeline) deliverDirectory(t *testing.T, day int64, variable string) command {
	dir := directoryOf(day)
	_, content := inputFile(day)
	putObject(t, dir+"/orders.jsonl", content)
	return p.command(dir).with(variable + "=" + bucketURL + dir)
}

func directoryOf(day int64) string { return modificationTime(day).Format(time.DateOnly) }

// TestDailyDirectoriesAfter19 reads a file with the name of a consumed one from a new directory each day. It stops
// once, because the first of these may be a copy of a consumed one.
func TestDailyDirectoriesAfter19(t *testing.T) {
	p := objectsTo("directory")
	write := func(t *testing.T) { p.deliverDirectory(t, 1, inputVariable).succeed(t) }
	fixture.Fixture{Name: "daily-directories", Only: "1.9", Write: write}.Test(t, func(t *testing.T) {
		p.rereadOnce(t, p.deliverDirectory(t, 2, inputVariable), "without recording their content")
		p.deliverDirectory(t, 3, inputVariable).succeed(t)
		wantDays(t, 3, p.outputs...)
	})
}

func TestAppendedBy19(t *testing.T) {
	for _, output := range []string{"directory", "store", "delta"} {
		p := objectsTo(output)
		appended := continuedBy19(p.name()+"-paged", "appended", p.runThirdDay)
		appended.Test(t, func(t *testing.T) { p.continuePaged(t, 3) })
	}
}

func (p pipeline) runThirdDay(t *testing.T) {
	p.deliver(t, 3)
	p.run(t, "day-3")
}

// TestCompletedBy19 continues after 1.9 has completed the commit of a killed run, without an entry in the ledger.
func TestCompletedBy19(t *testing.T) {
	for _, outputs := range [][]string{{"directory", "store"}, {"store", "directory"}, {"store", "delta"}} {
		p := objectsTo(outputs...)
		p.killed = true
		continuedBy19(p.name(), "completed", p.runSecondDayAgain).Test(t, p.continueFinished)
	}
}

func (p pipeline) runSecondDayAgain(t *testing.T) { p.run(t, "day-2") }

var fileOutputs = map[string]string{"directory": workDir + "out", "store": bucketURL + "out"}

// TestCompactedBy19 continues a ledger whose pages a compaction has lost.
func TestCompactedBy19(t *testing.T) {
	for output, dir := range fileOutputs {
		p := objectsTo(output)
		compact := func(t *testing.T) { command{job: "compact", args: []string{dir}}.succeed(t) }
		continuedBy19(p.name()+"-paged", "compacted", compact).Test(t, func(t *testing.T) {
			deliverBlanks(t, 3)
			p.runThirdDay(t)
			wantDays(t, 3, output)
			compact(t)
			p.repeatAndContinue(t, 3)
		})
	}
}

func TestReplacedBy19(t *testing.T) {
	for output, dir := range fileOutputs {
		p := objectsTo(output)
		replace := func(t *testing.T) {
			p.deliver(t, 3)
			command{job: "replace", args: []string{dir}}.with("FLETCH_RUN_ID=day-3").succeed(t)
		}
		continuedBy19(p.name()+"-paged", "replaced", replace).Test(t, func(t *testing.T) { p.adopt(t, 3) })
	}
}

// declareReplace makes a job that replaces the directory args[0] with the rows of all objects.
func declareReplace(args []string) (*engine.Job, error) {
	job := engine.NewJob("daily")
	jsonio.WriteWith(sources["all-objects"].read(job), args[0], sink.Replace())
	return job, nil
}
