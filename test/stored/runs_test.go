package stored

import (
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

var finished = []pipeline{
	{source: "objects", outputs: []string{"directory"}},
	{source: "objects", outputs: []string{"store"}},
	{source: "objects", outputs: []string{"delta"}},
	{source: "objects", outputs: []string{"iceberg"}},
	{source: "delta", outputs: []string{"iceberg", "directory"}},
	{source: "iceberg", outputs: []string{"delta", "store"}},
	{source: "objects", outputs: []string{"manifest"}, since: "1.10"},
}

var filesToDirectory = pipeline{source: "files", outputs: []string{"directory"}}

// In killed, each kind of output is committed at least once, and only staged at least once.
var killed = []pipeline{
	{source: "objects", outputs: []string{"directory", "store"}, killed: true},
	{source: "objects", outputs: []string{"store", "directory"}, killed: true},
	{source: "objects", outputs: []string{"delta", "iceberg"}, killed: true},
	{source: "delta", outputs: []string{"iceberg", "delta"}, killed: true},
	{source: "objects", outputs: []string{"store", "delta"}, killed: true},
	{source: "objects", outputs: []string{"manifest", "directory"}, killed: true, since: "1.10"},
	{source: "objects", outputs: []string{"directory", "manifest"}, killed: true, since: "1.10"},
}

func TestFinishedRuns(t *testing.T) {
	for _, p := range finished {
		p.fixture().Test(t, p.continueFinished)
	}
}

func TestInputOnDisk(t *testing.T) {
	filesToDirectory.fixture().Test(t, func(t *testing.T) {
		relocate(t)
		filesToDirectory.continueFinished(t)
	})
}

func TestRetryFinishesKilledRun(t *testing.T) {
	for _, p := range killed {
		p.fixture().Test(t, p.retryKilled)
	}
}

func TestNextRunFinishesKilledRun(t *testing.T) {
	for _, p := range killed {
		p.fixture().Test(t, p.passKilled)
	}
}

func (p pipeline) continueFinished(t *testing.T) {
	wantDays(t, 2, p.outputs...)
	p.repeatAndContinue(t, 2)
}

func (p pipeline) retryKilled(t *testing.T) {
	p.wantHalfCommitted(t)
	p.deliver(t, 3)
	p.run(t, "day-2")
	wantDays(t, 2, p.outputs...)
	p.continueAfter(t, 2)
}

// passKilled starts the next day's run without a retry.
func (p pipeline) passKilled(t *testing.T) {
	p.wantHalfCommitted(t)
	p.deliver(t, 3)
	p.run(t, "day-3")
	wantDays(t, 3, p.outputs...)

	p.deliver(t, 4)
	p.run(t, "day-2")
	wantDays(t, 3, p.outputs...)
	wantNothingStaged(t)
}

func runOf(day int64) string { return fmt.Sprint("day-", day) }

// repeatAndContinue repeats the release's runs up to a day, and adds new ones. New input arrives before each
// repetition, because the position alone would otherwise hide that a run's name was forgotten.
func (p pipeline) repeatAndContinue(t *testing.T, last int64) {
	p.deliver(t, last+1)
	p.wantNoCommit(t, func() { p.run(t, runOf(last)) })
	p.continueAfter(t, last)
}

// continueAfter adds two runs. The input of the first has arrived.
func (p pipeline) continueAfter(t *testing.T, last int64) {
	p.run(t, runOf(last+1))
	wantDays(t, last+1, p.outputs...)

	p.deliver(t, last+2)
	p.wantNoCommit(t, func() { p.run(t, "day-1") }) // the new commit has kept the release's names

	p.run(t, "")
	wantDays(t, last+2, p.outputs...)
	wantNothingStaged(t)
}

func (p pipeline) wantHalfCommitted(t *testing.T) {
	t.Helper()
	wantDays(t, 2, p.outputs[0])
	wantDays(t, 1, p.outputs[1])
	if len(staged(t)) == 0 {
		t.Fatal("the killed run has staged nothing")
	}
}

func wantNothingStaged(t *testing.T) {
	t.Helper()
	if left := staged(t); len(left) > 0 {
		t.Errorf("staged data is left: %q", left)
	}
}

// stagedName matches staging directories, reservations, the staging files of tables, and records of unfinished runs.
var stagedName = regexp.MustCompile(`\.fletch-|_temporary/|_fletch/(job|fletch)-|/runs[.-]`)

// staged returns the files, objects and uploads of unfinished runs.
func staged(t *testing.T) []string {
	t.Helper()
	state, err := new(bucket).load()
	must(t, err)
	names := slices.Collect(maps.Keys(state.Objects))
	must(t, filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		names = append(names, path)
		return err
	}))
	names = slices.DeleteFunc(names, func(name string) bool { return !stagedName.MatchString(name) })
	for _, u := range state.Uploads {
		names = append(names, "upload of "+u.Key)
	}
	return names
}
