package storagetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// listNew lists the new files of an input for an output. It returns what was found, and the location that the job's commit gets.
func listNew(t *testing.T, input, output string) (plan.Found, plan.Location) {
	t.Helper()
	loc := at(output, plan.Append)
	g := &plan.Graph{Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Source: &plan.Input{Patterns: []string{input}, OnlyNew: true}},
		{ID: 1, Kind: plan.Sink, Sink: &loc},
	}}
	_, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
	must(t, err)
	loc.Consumes = g.Consumes()
	return *g.Nodes[0].Source.Found, loc
}

func wantNew(t *testing.T, input, output string, files, consumed int) plan.Location {
	t.Helper()
	found, loc := listNew(t, input, output)
	if found.Files != files || found.Consumed != consumed || (loc.Consumes == "") != (files == 0) {
		t.Fatalf("%d files are new and %d consumed, want %d and %d", found.Files, found.Consumed, files, consumed)
	}
	return loc
}

// testConsumes has the list of consumed files at the place.
func testConsumes(t *testing.T, path string) {
	input := t.TempDir()
	must(t, os.WriteFile(filepath.Join(input, "b"), nil, 0o600))
	publishTexts(t, "words-1-0", wantNew(t, input, path, 1, 0), "one\n")
	publishTexts(t, "words-2-0", at(path, plan.Append), "plain\n")
	wantNew(t, input, path, 0, 1)

	must(t, os.WriteFile(filepath.Join(input, "a"), nil, 0o600))
	loc := wantNew(t, input, path, 1, 1)
	publishTexts(t, "words-3-0", loc, "two\n")
	loser, err := publish.NewOutput("words-4-0", loc)
	must(t, err)
	wantSays(t, loser.Publish(commit(t, loser, "words-4-0", "two\n")), "run it again")
	must(t, loser.Abort())
	loc.Consumes = "-" // as in a job that has ended, which still has to be cleaned up
	must(t, publish.Stage("words-5-0", loc))
	invalid := adopt(t, "words-5-0", loc)
	wantSays(t, invalid.Publish(nil), "is invalid")
	must(t, invalid.Abort())
	wantNew(t, input, path, 0, 2)
	want(t, path, "one\n", "plain\n", "two\n")

	publishTexts(t, "words-6-0", at(path, plan.Replace), "other\n")
	if splits, _, err := listing.Find(t.Context(), []string{strings.TrimSuffix(quarantineOf(path), "_quarantine.jsonl") + ".consumed*"}); err == nil {
		t.Errorf("after the output was replaced, there is %v", splits)
	}
}

// testNewFiles has the input at the place.
func testNewFiles(t *testing.T, path string) {
	output := filepath.Join(t.TempDir(), "out")
	publishTexts(t, "words-1-0", at(path, plan.Append), "one\n", "two\n")
	publishTexts(t, "copy-1-0", wantNew(t, path, output, 2, 0), "")
	wantNew(t, path, output, 0, 2)
	publishTexts(t, "words-2-0", at(path, plan.Append), "three\n")
	wantNew(t, path, output, 1, 2)
}
