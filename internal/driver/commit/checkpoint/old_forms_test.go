package checkpoint

import (
	"errors"
	"io/fs"
	"os"
	"testing"

	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// killedOldRun leaves a record that lists the outputs of its run, and marks of the table's commit.
func killedOldRun(t *testing.T, dir string, marks ...string) *plan.Graph {
	g := begun(t, dir, "old")
	r, err := recordOf(g)
	must(t, err)
	for _, n := range g.Sinks() {
		o := output{publish.OutputID("old", n.ID), hash(n.Sink.Path), inputsOf(g, nil, 0).of(n.ID)}
		r.Runs[0].Outputs = append(r.Runs[0].Outputs, o)
	}
	d, err := Open(t.Context(), g)
	must(t, err)
	must(t, d.folder.Put(t.Context(), recordName, appendValue(nil, format, &r)))
	id := publish.OutputID("old", tableSink)
	for _, mark := range marks {
		must(t, d.folder.Put(t.Context(), mark+id, appendValue(nil, format, &id)))
	}
	return g
}

func findError(t *testing.T, g *plan.Graph) error {
	s, err := Load(t.Context(), "new", g, Terms{})
	must(t, err)
	_, err = s.Find(t.Context(), nil, 0)
	return err
}

func TestSinkWithoutMarksIsCommitted(t *testing.T) {
	dir := t.TempDir()
	killedOldRun(t, dir)
	if !listed(t, dir, "new").Commits(tableSink) {
		t.Error("the resumed run skips the table")
	}
}

func TestMarkOfACommitInDoubt(t *testing.T) {
	wantError(t, findError(t, killedOldRun(t, t.TempDir(), startedPrefix)), "may have committed")
}

func TestMarkedCommitIsNotRepeatedWithoutResume(t *testing.T) {
	g := killedOldRun(t, t.TempDir(), startedPrefix, committedPrefix)
	g.Checkpoints.Resume = false
	wantError(t, findError(t, g), "has already added these records")
}

// The marks count for each resumed run, until one succeeds.
func TestMarkedCommitIsSkipped(t *testing.T) {
	for _, keep := range []bool{false, true} {
		dir := t.TempDir()
		killedOldRun(t, dir, startedPrefix, committedPrefix)
		begun(t, dir, "failed")
		last := begun(t, dir, "last")
		if last.Commits(tableSink) {
			t.Error("the resumed run commits the table again")
		}

		last.Checkpoints.Keep = keep
		must(t, Cleanup(t.Context(), last, "last", true))
		if _, err := os.Stat(last.Checkpoints.Dir); !keep && !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the directory is left: %v", err)
		}
		if !listed(t, dir, "next").Commits(tableSink) {
			t.Errorf("keep %t: the next run skips the table", keep)
		}
	}
}

func TestRunningProcessIsNotResumed(t *testing.T) {
	dir := t.TempDir()
	staged, err := publish.NewOutput(publish.OutputID("old", fileSink), *killedOldRun(t, dir).Nodes[fileSink].Sink)
	must(t, err)
	resumed := listed(t, dir, "new")
	wantError(t, Release(resumed), "wait until it ends")
	must(t, staged.Abort())
	must(t, Release(resumed))
}
