package local_test

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/local"
	"fletch/report"
)

func (p *pipeline) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p *pipeline) job() *engine.Job {
	job, err := engine.Declare(p.declare, nil)
	p.must(err)
	return job
}

// stored describes all that the outputs and the record have.
func (p *pipeline) stored() string {
	var all strings.Builder
	p.must(filepath.Walk(p.dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			fmt.Fprintln(&all, path, info.Size(), info.ModTime())
		}
		return err
	}))
	fmt.Fprint(&all, p.tables["table"].values, p.tables["table"].staged)
	return all.String()
}

// runs calls local.Runs, which must change nothing.
func (p *pipeline) runs(id string) report.Runs {
	p.t.Helper()
	before := p.stored()
	found, err := local.Runs(p.t.Context(), p.job(), named(id))
	if after := p.stored(); err != nil || after != before {
		p.t.Fatalf("%v: the outputs had\n%s\nand have\n%s", err, before, after)
	}
	return found
}

// expectRuns compares each run's name, state and outputs, and then the names of the unread files.
func (p *pipeline) expectRuns(want ...string) report.Runs {
	p.t.Helper()
	var lines []string
	found := p.runs("")
	for _, r := range found.Runs {
		line := r.RunID + " " + string(r.State) + ":"
		for _, o := range r.Outputs {
			if line += " " + string(o.State); o.Rows != nil {
				line += fmt.Sprint("=", *o.Rows)
			}
		}
		lines = append(lines, line)
	}
	if found.Unread != nil {
		for _, f := range found.Unread.Files {
			lines = append(lines, filepath.Base(f.Name))
		}
	}
	if have := strings.Join(lines, "\n"); have != strings.Join(want, "\n") {
		p.t.Fatalf("the runs are\n%s\nwant %q; errors %q, unread %+v", have, want, found.Errors, found.Unread)
	}
	return found
}

func TestRunsFollowARun(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.expectRuns("a", "b")
	p.each = withBug
	p.run(named("mon/1"), errBug.Error())
	p.expectRuns("mon/1 failed: missing missing", "a", "b")
	p.each = nil
	p.halfCommit(named("mon/1"), "table")
	p.add("c")
	p.expectRuns("mon/1 unfinished: published=2 refused=2", "c")
	p.run(named("mon/1"), "")
	if e := p.last.EarlierOutputs; len(e) != 1 || e[0].Path != p.dir+"/lake" || e[0].Rows != 2 {
		t.Errorf("the retry reports the earlier outputs %+v", e)
	}
	const succeeded = "mon/1 succeeded: published=2 published=2"
	p.expectRuns(succeeded, "c")

	p.halfCommit(named("tue"), "table")
	_, err := local.Abandon(t.Context(), p.job(), named("tue"), nil)
	p.must(err)
	p.expectRuns(succeeded, "tue partial: published=1 missing")
}

func TestRunsAfterRepairs(t *testing.T) {
	p := newPipeline(t, true, "lake")
	p.each = withBug
	p.run(local.Config{MaxFailedRecords: 2}, "")
	unnamed := p.runs("").Runs[0]
	id := unnamed.RunID
	p.each, p.outputs = nil, []string{"lake", "added"}
	p.expectRuns(id + " partial: published=0 missing")
	p.run(local.Config{RunID: id, Redo: true}, "")
	p.expectRuns(id + " redone: published=2 published=2")
	r := p.runs(id).Runs[0]
	if unnamed.Quarantined != 2 || r.Quarantined != 0 || len(r.Inputs) != 2 || !r.Repaired.After(r.Submitted) {
		t.Errorf("the run was %+v, and is %+v", unnamed, r)
	}
	_, err := os.Stat(filepath.Join(r.Outputs[0].Path, r.Outputs[0].Files[0].Name))
	p.must(err)
	p.outputs = p.outputs[:1]
	p.run(local.Config{RunID: id, Redo: true}, "")
	p.outputs = p.outputs[:2]
	p.expectRuns(id + " partial: published=2 outdated=2")
	p.run(local.Config{RunID: "all", Rebuild: true}, "")
	p.expectRuns(id+" replaced: replaced=2 replaced=2", "all succeeded: published=2 published=2")
}

func TestRunsAfterARedoWithoutAnOutput(t *testing.T) {
	p := newPipeline(t, true, "lake", "omitted")
	p.run(named("mon"), "")
	p.outputs = p.outputs[:1]
	p.run(local.Config{RunID: "mon", Redo: true, Adopt: true}, "", "--only-lake")
	p.outputs = p.outputs[:2]
	p.expectRuns("mon partial: published=2 outdated=2")
	if o := p.runs("mon").Runs[0].Outputs[1]; o.State != report.OutputOutdated {
		t.Errorf("the details have %+v", o)
	}
}

func TestRunsThatFailedBeforeARebuild(t *testing.T) {
	p := newPipeline(t, true, "lake")
	p.each = withBug
	p.run(named("mon"), errBug.Error())
	p.each = nil
	p.run(local.Config{RunID: "all", Rebuild: true}, "")
	p.expectRuns("mon failed: missing", "all succeeded: published=2")
}

func TestRunsOfOtherJobs(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.run(named("mon"), "")
	lake, compaction, other := p.dir+"/lake", engine.NewJob("compact"), engine.NewJob("other")
	textio.WriteWith(textio.Read(compaction, lake), lake, sink.Replace(), sink.CopyOf(lake))
	textio.WriteWith(engine.FromSlice(other, []string{"x"}), lake, sink.Append())
	for _, job := range []*engine.Job{compaction, other} {
		_, err := local.Run(t.Context(), job, named(job.Name()))
		p.must(err)
	}
	p.expectRuns("mon succeeded: compacted=2 published=2",
		"compact succeeded: published=2 unused", "other succeeded: published=1 unused")
}

func TestRunsOfFullLoads(t *testing.T) {
	p := newPipeline(t, false, "latest", "lake")
	p.rereads = true
	p.run(named("mon"), "")
	p.run(named("tue"), "")
	p.expectRuns("mon succeeded: replaced published=2", "tue succeeded: published=2 published=2")
	p.outputs = p.outputs[:1]
	p.expectRuns("mon replaced: replaced", "tue succeeded: published=2")

	for _, only := range []string{"created", "table"} { // without a name, neither job would keep a record
		p = newPipeline(t, false, only)
		p.each = withBug
		p.run(named("mon"), errBug.Error())
		p.expectRuns("mon failed: missing")
		p.each = nil
		p.run(named("mon"), "")
		p.expectRuns("mon succeeded: published=2")
	}

	p = newPipeline(t, false, "lake", "table")
	p.halfCommit(local.Config{}, "table")
	id := p.runs("").Runs[0].RunID
	p.expectRuns(id + " unfinished: published=2 refused=2")
	_, err := local.Abandon(t.Context(), p.job(), named(id), nil)
	p.must(err)
	p.expectRuns(id + " partial: published=2 missing")

	p = newPipeline(t, false, "lake", "table")
	p.halfCommit(named("mon"), "table")
	_, err = local.Abandon(t.Context(), p.job(), named("mon"), nil)
	p.must(err)
	p.expectRuns("mon partial: published=2 missing")
}

func TestRunsOfAConnector(t *testing.T) {
	s, out := &script{queue: []string{"a"}}, t.TempDir()+"/out"
	job := engine.NewJob("queue")
	textio.WriteWith(s.readQueue(job), out, sink.Append())
	if _, err := local.Run(t.Context(), job, named("mon")); err != nil {
		t.Fatal(err)
	}
	s.queue = append(s.queue, "b")
	all, err := local.Runs(t.Context(), job, local.Config{})
	if err != nil || !slices.Equal(all.Unread.Ranges, []report.RunRange{{Source: "queue", From: "|", To: "||"}}) {
		t.Errorf("unread are %+v: %v", all.Unread, err)
	}
	one, err := local.Runs(t.Context(), job, named("mon"))
	if err != nil || !slices.Equal(one.Runs[0].Ranges, []report.RunRange{{Source: "queue", To: "|"}}) {
		t.Errorf("the run is %+v: %v", one.Runs, err)
	}
}

func TestRunsDuringACommit(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	job := p.job()
	var seen report.Runs
	p.tables["table"].fault = func(call string, done bool) (err error) {
		if call == "commit" && !done {
			seen, err = local.Runs(t.Context(), job, local.Config{})
		}
		return err
	}
	p.run(named("mon"), "")
	r := seen.Runs[0]
	if r.State != report.RunRunning || r.Outputs[1].State != report.OutputStaged || seen.Unread.Error != "" {
		t.Errorf("%+v, with %+v", r, seen.Unread)
	}
}

func TestRunsShowWhatCanBeRead(t *testing.T) {
	p := newPipeline(t, true, "table", "lake")
	p.run(named("mon"), "")
	p.add("c")
	p.tables["table"].fault = func(string, bool) error { return connector.Permanent(errBug) }
	if found := p.expectRuns("mon succeeded: unknown published=2", "c"); len(found.Errors) != 1 {
		t.Errorf("the errors are %q", found.Errors)
	}
	p.tables["table"].refuse(nil)
	p.must(os.WriteFile(p.in+"/a", []byte("corrected\n"), 0o600))
	for _, want := range []string{"/a has changed", "does not exist"} {
		if u := p.expectRuns("mon succeeded: published=2 published=2").Unread; !strings.Contains(u.Error, want) {
			t.Errorf("the next run would stop with %q, want %q", u.Error, want)
		}
		p.must(os.RemoveAll(p.in))
	}
}

func TestFindRuns(t *testing.T) {
	p, elsewhere := newPipeline(t, true, "lake"), t.TempDir()
	t.Chdir(p.in)
	p.run(named("mon"), "")
	p.add("c", "d")
	p.must(os.Rename("a", "recorded"))
	p.run(named("tue"), "")
	p.add("new")
	p.must(os.Remove("b"))
	p.must(os.Rename("c", "renamed"))
	p.must(os.Rename("d", elsewhere+"/d"))
	p.must(os.Symlink(p.in, elsewhere+"/link"))
	p.must(os.Symlink(p.dir+"/lake", elsewhere+"/lake"))
	part := p.runs("tue").Runs[0].Outputs[0].Files[0].Name
	for want, files := range map[string][]string{
		"mon": {"a", "./recorded", "b", "file://" + p.in + "/b", elsewhere + "/link/b"},
		"tue": {"renamed", elsewhere + "/d", p.dir + "/lake/" + part, elsewhere + "/lake/" + part},
		"":    {"new", "never", "s3://bucket/a", part},
	} {
		for _, file := range files {
			found, err := local.FindRuns(t.Context(), p.job(), local.Config{}, file)
			var have []string
			for _, r := range found.Runs {
				have = append(have, r.RunID)
			}
			if err != nil || strings.Join(have, " ") != want {
				t.Errorf("%s was read by %q, want %q: %v", file, have, want, err)
			}
			if (found.Unread != nil) != (file == "new") || !strings.Contains(found.File, "/") {
				t.Errorf("%s was looked up as %s; unread is %+v", file, found.File, found.Unread)
			}
		}
	}
}

func TestRunsOfAStampedOutput(t *testing.T) {
	s := newStamped(t)
	s.succeed(2001, named("mon"), "2001")
	for id, want := range map[string]struct{ runs, warnings int }{"mon": {1, 0}, "tue": {0, 0}, "": {0, 1}} {
		job, err := engine.Declare(s.declare, nil)
		if err != nil {
			t.Fatal(err)
		}
		found, err := local.Runs(t.Context(), job, named(id))
		if err != nil || len(found.Runs) != want.runs || len(found.Warnings) != want.warnings {
			t.Errorf("run %q: %+v: %v", id, found, err)
		}
	}
	s.succeed(2002, named("tue"), "2001", "2002") // no time was stored for it
}
