package storagetest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// Test checks that outputs can be written and read at a kind of place, through package publish alone. place returns a name that is free, in a
// directory that is otherwise empty.
func Test(t *testing.T, place func(t *testing.T) string) {
	for name, test := range map[string]func(*testing.T, string){
		"cluster": testCluster, "process": testProcess, "large": testLarge, "modes": testModes, "reserved": testReserved, "aborted": testAborted,
		"quarantine": testQuarantine, "consumes": testConsumes, "new files": testNewFiles, "late begin": testLateBegin,
		"takeover": testTakeOver, "keep": testKeep, "unpinned": testKeepUnpinned, "revoke": testRevoke, "updates": testUpdates, "copies": testCopies,
		"repairs": testRepairs, "inexact repair": testInexactRepair, "partitions": testPartitions,
	} {
		t.Run(name, func(t *testing.T) { test(t, place(t)) })
	}
}

// ByManifest is the name of a directory. Test commits the outputs below it by manifest.
const ByManifest = "by-manifest"

func at(path string, mode plan.Mode) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: mode, ByManifest: strings.Contains(path, "/"+ByManifest+"/")}
}

// attempt returns the name of an attempt of a job, as the masters give it.
func attempt(job string, task, number int) string {
	return fmt.Sprintf("%s_0.0_%d_1.%d", job[:strings.LastIndexByte(job, '-')], task, number)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// commit writes one part for each text.
func commit(t *testing.T, o publish.Output, job string, texts ...string) (parts []plan.Part) {
	t.Helper()
	for i, text := range texts {
		w, err := o.Create(attempt(job, i, 1), i)
		must(t, err)
		parts = append(parts, commitLines(t, w, text))
	}
	return parts
}

func commitLines(t *testing.T, w *partfile.Writer, text string) plan.Part {
	t.Helper()
	_, err := io.WriteString(w, text)
	must(t, err)
	w.AddRows(int64(strings.Count(text, "\n")))
	p, err := w.Commit()
	must(t, err)
	return p
}

// publishTexts runs a job of a cluster.
func publishTexts(t *testing.T, job string, loc plan.Location, texts ...string) {
	t.Helper()
	parts := commit(t, stage(t, job, loc), job, texts...)
	must(t, adopt(t, job, loc).Publish(parts))
}

// read reads the files of a directory as a job does.
func read(t *testing.T, path string) (found []string) {
	t.Helper()
	in := &plan.Input{Patterns: []string{path}, TablesAsFiles: true} // some tests edit parts
	g := &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: in}}}
	splits, err := jobinput.Splits(t.Context(), g, []plan.Stage{{}})
	must(t, err)
	last := "" // the file that the range before is in
	for _, s := range splits[0] {
		for _, r := range s.Files {
			f, err := provider.OpenRange(t.Context(), r)
			must(t, err)
			text, err := io.ReadAll(io.NewSectionReader(f, r.Offset, r.Length))
			must(t, errors.Join(err, f.Close()))
			if r.Path == last {
				found[len(found)-1] += string(text)
			} else {
				found = append(found, string(text))
			}
			last = r.Path
		}
	}
	return found
}

func want(t *testing.T, path string, texts ...string) {
	t.Helper()
	if found := read(t, path); !slices.Equal(found, texts) {
		t.Errorf("%s has %.50q, want %.50q", path, found, texts)
	}
}

func wantNothing(t *testing.T, path string) {
	t.Helper()
	if splits, _, err := listing.Find(t.Context(), []string{path}); err == nil {
		t.Errorf("%s has %d splits, want an error", path, len(splits))
	}
}

func testCluster(t *testing.T, path string) {
	loc := at(path, plan.Create)
	must(t, publish.Vacant(loc))
	must(t, publish.Stage("words-1-0", loc))
	executor := stage(t, "words-1-0", loc)
	parts := commit(t, executor, "words-1-0", "zero\n", "one\n", "two\n")
	loser, err := executor.Create(attempt("words-1-0", 1, 2), 1)
	must(t, err)
	commitLines(t, loser, "one\n")
	wantNothing(t, path)
	for range 2 {
		master := adopt(t, "words-1-0", loc)
		must(t, master.Publish(parts))
		must(t, master.Abort())
	}
	want(t, path, "zero\n", "one\n", "two\n")
	if err := publish.Vacant(loc); !errors.Is(err, fs.ErrExist) {
		t.Errorf("vacant after a job: %v", err)
	}
}

func testProcess(t *testing.T, path string) {
	o, err := publish.NewOutput("words-1-0", at(path, plan.Create))
	must(t, err)
	parts := commit(t, o, "words-1-0", "text\n")
	wantNothing(t, path)
	must(t, o.Publish(parts))
	must(t, o.Abort())
	want(t, path, "text\n")
}

// testLarge writes more than one chunk of an upload.
func testLarge(t *testing.T, path string) {
	large := string(bytes.Repeat([]byte("0123456789abcde\n"), 17<<20/16))
	publishTexts(t, "words-1-0", at(path, plan.Create), large)
	want(t, path, large)
}

func testModes(t *testing.T, path string) {
	publishTexts(t, "words-1-0", at(path, plan.Replace), "one\n", "more\n")
	publishTexts(t, "words-2-0", at(path, plan.Replace), "two\n")
	want(t, path, "two\n")
	publishTexts(t, "words-3-0", at(path, plan.Append), "three\n")
	want(t, path, "two\n", "three\n")
}

// testQuarantine replaces and extends a quarantine that is too large for a single request to a store. Each output is published twice, as by two
// masters.
func testQuarantine(t *testing.T, path string) {
	var texts []string
	var quarantined string
	for i, mode := range []plan.Mode{plan.Create, plan.Append, plan.Append, plan.Replace, plan.Replace} {
		job, loc := fmt.Sprintf("words-%d-0", i), at(path, mode)
		if mode == plan.Replace {
			texts, quarantined = nil, ""
		}
		executor := stage(t, job, loc)
		parts := commit(t, executor, job, job+"\n")
		var quarantine []plan.Part
		for task, n := range []int{2, 30_000, 1} {
			lines := strings.Repeat(fmt.Sprintln(job, task), n)
			w, err := executor.Create(attempt(job, task, 1)+"-quarantine", task)
			must(t, err)
			part := commitLines(t, w, lines)
			var read strings.Builder
			if must(t, executor.ReadQuarantine(t.Context(), &read, part)); read.String() != lines {
				t.Errorf("an attempt reads %d of the %d bytes that another has staged", read.Len(), len(lines))
			}
			quarantine, quarantined = append(quarantine, part), quarantined+lines
		}
		texts = append(texts, job+"\n")
		for range 2 {
			master := adopt(t, job, loc)
			must(t, master.Publish(parts, quarantine...))
			want(t, path, texts...)
			want(t, quarantineOf(path), quarantined)
		}
	}
}

func testReserved(t *testing.T, path string) {
	loc := at(path, plan.Create)
	must(t, publish.Stage("words-1-0", loc))
	for _, begin := range []func() error{
		func() error { return publish.Stage("words-2-0", loc) },
		func() error { _, err := publish.NewOutput("words-2-0", loc); return err },
	} {
		err := begin()
		if r, ok := errors.AsType[*leases.ReservedError](err); !ok || r.Holder != "words-1-0" || !strings.Contains(err.Error(), path) {
			t.Errorf("another job begins: %v", err)
		}
	}
	master := adopt(t, "words-1-0", loc)
	must(t, master.Abort())
	publishTexts(t, "words-2-0", loc, "text\n")
	must(t, master.Abort())
	want(t, path, "text\n")
}

// testLateBegin repeats the begin and the commit of a job with an empty result of sink.By, after a later job has replaced its output.
func testLateBegin(t *testing.T, path string) {
	loc := at(path, plan.Replace)
	executor := stage(t, "empty-1", loc)
	part, err := publish.NewDirectoryParts(executor, attempt("empty-1", 0, 1), 0).Commit()
	must(t, err)
	commit := func() error {
		o := adopt(t, "empty-1", loc)
		return o.Publish([]plan.Part{part})
	}
	must(t, commit())
	must(t, commit())
	publishTexts(t, "later-1", loc, "later\n")
	must(t, publish.Stage("empty-1", loc))
	if commit() == nil {
		t.Error("the job is published again")
	}
	want(t, path, "later\n")
}

func testAborted(t *testing.T, path string) {
	publishTexts(t, "words-1-0", at(path, plan.Create), "old\n")
	for _, mode := range []plan.Mode{plan.Replace, plan.Append} {
		o, err := publish.NewOutput("words-2-0", at(path, mode))
		must(t, err)
		commit(t, o, "words-2-0", "new\n")
		want(t, path, "old\n")
		must(t, o.Abort())
		must(t, o.Abort())
		want(t, path, "old\n")
	}
}

func quarantineOf(output string) string { return (&plan.Location{Path: output}).Quarantine() }
