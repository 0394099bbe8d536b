package storagetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// listCopy lists a job that reads a pattern and writes a copy of an original. It returns the location that its commit gets.
func listCopy(t *testing.T, pattern, original, output string, mode plan.Mode) (plan.Location, error) {
	loc := at(output, mode)
	loc.CopyOf = original
	g := &plan.Graph{Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Source: &plan.Input{Patterns: []string{pattern}}},
		{ID: 1, Kind: plan.Sink, Sink: &loc},
	}}
	_, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
	loc.Consumes = g.Consumes()
	return loc, err
}

func wantSays(t *testing.T, err error, says string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), says) {
		t.Errorf("the error is %v, want %q", err, says)
	}
}

func testCopies(t *testing.T, path string) {
	input, other := t.TempDir(), path+"-copy"
	// arrive lists the run that consumes a new file, and moves a position to its name.
	arrive := func(job, name, from string, consumed int) plan.Location {
		must(t, os.WriteFile(filepath.Join(input, name), []byte(name), 0o600))
		loc := wantNew(t, job, input, path, 1, consumed)
		loc.Update.Run = name
		loc.Update.Positions = []plan.Advance{{Source: "log", From: from, To: name}}
		return loc
	}
	wantHistory := func(output, runs, position string) {
		t.Helper()
		h, err := publish.OpenLedger(t.Context(), at(output, plan.Append))
		must(t, err)
		if strings.Join(h.Manifest.Runs, "") != runs || h.Manifest.Positions["log"] != position {
			t.Errorf("%s has %+v, want the runs %q and the position %q", output, h.Manifest.State, runs, position)
		}
		must(t, h.Close())
	}
	publishTexts(t, "words-1-0", arrive("words-1-0", "a", "", 0), "a\n")
	publishTexts(t, "words-2-0", arrive("words-2-0", "b", "a", 1), "b\n")
	_, err := listCopy(t, path+"/*words-1*", path, other, plan.Create)
	wantSays(t, err, "does not read its part")
	_, err = listCopy(t, path, input, other, plan.Create)
	wantSays(t, err, "not the output of a job")

	beside, err := listCopy(t, path, path, other, plan.Create)
	must(t, err)
	late, err := listCopy(t, path, path, path, plan.Replace)
	must(t, err)
	publishTexts(t, "words-3-0", arrive("words-3-0", "c", "b", 2), "c\n")
	o, parts := begin(t, "late-1-0", late, false)
	wantError(t, o.Publish(parts), manifest.ErrConflict)
	must(t, o.Abort())
	publishTexts(t, "copy-1-0", beside, "a\nb\n")
	wantNew(t, "idle", input, other, 1, 2)
	wantHistory(other, "ab", "b")

	next := arrive("words-4-0", "d", "c", 3)
	inPlace, err := listCopy(t, path, path, path, plan.Replace)
	must(t, err)
	inPlace.Update = &plan.Update{Run: "-"}
	publishTexts(t, "copy-2-0", inPlace, "a\nb\nc\n")
	publishTexts(t, "words-4-0", next, "d\n")
	want(t, path, "a\nb\nc\n", "d\n")
	wantNew(t, "idle", input, path, 0, 4)
	wantHistory(path, "abc-d", "d")
}
