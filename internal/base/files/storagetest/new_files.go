package storagetest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// ListNew lists an incremental job as its driver does, and records in the graph what it has found. It gives the job's
// only sink, a directory, what the commit with an ID needs. A job without Location.Consumes has nothing to commit.
func ListNew(
	ctx context.Context, commit string, g *plan.Graph, stages []plan.Stage,
) (_ map[int][]plan.Split, err error) {
	loc := g.Sinks()[0].Sink
	scope := jobinput.Scope{Adopt: g.Adopt, Run: ledger.Run{Job: g.Job, Flags: plan.Flags{}}}
	if scope.Roots, err = listing.Roots(g); err != nil {
		return nil, err
	}
	l, err := publish.OpenLedger(ctx, *loc)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	view, err := l.View(ctx, scope.Run, ledger.Scope{Tracked: true, Roots: scope.Roots})
	if err != nil {
		return nil, err
	}
	scope.Add(l, newfiles.Output{View: view})
	files, err := jobinput.List(ctx, g, stages, scope)
	if err != nil {
		return nil, err
	}
	chosen, err := newfiles.Choose(files.Tracked(), scope.Request)
	if err != nil {
		return nil, err
	}
	splits, err := files.Split(ctx, chosen, nil)
	if err != nil {
		return nil, err
	}
	p := ledger.Proposal{
		Commit: commit, Run: scope.Run, Kind: ledger.Incremental, Tracked: true, Position: files.Positions()[0].Name,
		Seen: view.Number, Accepts: view.Equivalence.Salts(),
	}
	loc.Update = &plan.Update{Commit: commit, Entry: p.Encode()}
	for _, dir := range files.Tracked().Roots {
		loc.Update.Roots = append(loc.Update.Roots, plan.Root{Job: g.Job, Path: dir})
	}
	inputs, err := ledger.EncodeInputs(chosen.Inputs())
	loc.Consumes, loc.Inputs = g.Consumes(), string(inputs)
	return splits, err
}

// wantNew lists the new files of an input for an output. It returns the location that the job's commit gets.
func wantNew(t *testing.T, job, input, output string, files, consumed int) plan.Location {
	t.Helper()
	loc := at(output, plan.Append)
	g := &plan.Graph{Job: "words", Nodes: []plan.Node{
		{ID: 0, Kind: plan.Source, Source: &plan.Input{Patterns: []string{input}, OnlyNew: true}},
		{ID: 1, Kind: plan.Sink, Sink: &loc},
	}}
	_, err := ListNew(t.Context(), job, g, []plan.Stage{{}})
	must(t, err)
	found := g.Nodes[0].Source.Found
	if found.Files != files || found.Consumed != consumed || (loc.Consumes == "") != (files == 0) {
		t.Fatalf("%d files are new and %d consumed, want %d and %d", found.Files, found.Consumed, files, consumed)
	}
	return loc
}

// testConsumes has the list of consumed files at the place.
func testConsumes(t *testing.T, path string) {
	input := t.TempDir()
	must(t, os.WriteFile(filepath.Join(input, "b"), []byte("b"), 0o600))
	publishTexts(t, "words-1-0", wantNew(t, "words-1-0", input, path, 1, 0), "one\n")
	publishTexts(t, "words-2-0", at(path, plan.Append), "plain\n")
	wantNew(t, "idle", input, path, 0, 1)

	must(t, os.WriteFile(filepath.Join(input, "a"), []byte("a"), 0o600))
	loc := wantNew(t, "words-4-0", input, path, 1, 1)
	publishTexts(t, "words-3-0", wantNew(t, "words-3-0", input, path, 1, 1), "two\n")
	loser, err := publish.NewOutput("words-4-0", loc)
	must(t, err)
	wantSays(t, loser.Publish(commit(t, loser, "words-4-0", "two\n")), "run it again")
	must(t, loser.Abort())
	loc.Consumes = "-" // as in a job that has ended, which still has to be cleaned up
	loc.Update = nil
	must(t, publish.Stage("words-5-0", loc))
	invalid := adopt(t, "words-5-0", loc)
	wantSays(t, invalid.Publish(nil), "is invalid")
	must(t, invalid.Abort())
	wantNew(t, "idle", input, path, 0, 2)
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
	publishTexts(t, "copy-1-0", wantNew(t, "copy-1-0", path, output, 2, 0), "")
	wantNew(t, "idle", path, output, 0, 2)
	publishTexts(t, "words-2-0", at(path, plan.Append), "three\n")
	wantNew(t, "idle", path, output, 1, 2)
}
