package local_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/internal/base/files/publish"
	"fletch/local"
)

// TestLaterRunCompletesTheCommit removes the input, so the records can only come from what is staged.
func TestLaterRunCompletesTheCommit(t *testing.T) {
	for _, names := range [][2]string{{"", ""}, {monday, tuesday}, {monday, ""}} {
		p := newPipeline(t, true, "lake", "table", "copy")
		p.tables["table"].refuse(errBug)
		p.run(named(names[0]), "repeat the command to complete the commit")
		if err := errors.Join(os.Remove(p.in+"/a"), os.Remove(p.in+"/b")); err != nil {
			t.Fatal(err)
		}
		p.add("c")
		p.run(named(names[1]), "finish the commit of an earlier run")
		p.expect("a b", "", "")
		p.tables["table"].refuse(nil)
		p.run(named(names[1]), "")
		p.expect("a b c")
		p.run(named(names[0]), "")
		p.expect("a b c")
		p.expectTidy()
	}
}

// Staged parts keep their suffix and their dialect, although the job that commits them has other options.
func TestCompletedCommitKeepsTheDialect(t *testing.T) {
	first, table := newDatabase(), newDatabase()
	dir := filepath.Join(t.TempDir(), "out")
	try := func(options ...sink.Option) error {
		job := engine.NewJob("dialect")
		lines := engine.FromSlice(job, []string{"a"})
		first.write(lines, "first")
		table.write(lines, "table")
		csvio.WriteWith(lines, dir, options...)
		_, err := local.Run(t.Context(), job, named(monday))
		return err
	}
	table.refuse(errBug)
	if err := try(csvio.WriteDelimiter('\t')); err == nil {
		t.Fatal("the table has not refused its records")
	}
	table.refuse(nil)
	if _, err := os.Stat(dir); err == nil {
		t.Fatal("the directory was published first")
	}
	if err := try(); err != nil {
		t.Fatal(err)
	}
	m, err := publish.ManifestAt(t.Context(), dir)
	if err != nil || m.Dialect != `csvio.WriteDelimiter('\t')` || filepath.Ext(m.Parts[0].Name) != ".tsv" {
		t.Errorf("the manifest is %+v, error %v", m, err)
	}
}

func TestCompletedCommitReportsWhatWasStaged(t *testing.T) {
	p := newPipeline(t, true, "table", "table2", "lake")
	p.add("bad")
	p.each = func(_ *engine.Job, line string) (string, error) { return line, map[string]error{"bad": errBug}[line] }
	config := named(monday)
	config.MaxFailedRecords = 1
	p.tables["table2"].refuse(errBug)
	p.run(config, "repeat the command to complete the commit")
	p.tables["table2"].refuse(nil)
	p.run(config, "")
	p.expect("a b")

	got, lake := p.last, filepath.Join(p.dir, "lake")
	if o := got.Outputs; len(o) != 2 || o[0].Path != "table2" || o[0].Rows != 2 || o[1].Path != lake || o[1].Rows != 2 || o[1].Bytes != 4 || o[1].Parts == 0 {
		t.Errorf("the outputs are %+v, want table2 and the lake with 2 rows each", o)
	}
	if got.FailedRecords != 1 || filepath.Dir(got.Quarantine) != lake {
		t.Errorf("%d records are quarantined in %q, want 1 in the lake", got.FailedRecords, got.Quarantine)
	}
	if p.run(config, ""); len(p.last.Outputs) > 0 || p.last.FailedRecords > 0 {
		t.Errorf("a try that publishes nothing reports %+v", p.last)
	}
}

func TestLostStagingIsComputedAgain(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.tables["table"].refuse(errBug)
	p.run(local.Config{}, errBug.Error())
	p.tables["table"].refuse(nil)
	clear(p.tables["table"].staged)
	p.add("c")
	p.each = withBug
	p.run(local.Config{}, errBug.Error())
	p.each = nil
	if err := os.Rename(p.in+"/b", p.in+"/.b"); err != nil {
		t.Fatal(err)
	}
	p.stop(local.Config{}, "/b changed or vanished since an earlier run published some of its outputs")
	if err := os.Rename(p.in+"/.b", p.in+"/b"); err != nil {
		t.Fatal(err)
	}
	p.run(local.Config{MaxNewFiles: 1}, "") // the limit is for the run's own files
	p.expect("a b c")
	p.expectTidy()
}

// halfCommit leaves a run whose table has refused its records, and accepts them from now on.
func (p *pipeline) halfCommit(config local.Config, table string, args ...string) {
	p.t.Helper()
	p.tables[table].refuse(errBug)
	p.run(config, errBug.Error(), args...)
	p.tables[table].refuse(nil)
}

func TestAdoptingRunIsComputedAgain(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.run(local.Config{}, "")
	p.in = t.TempDir()
	p.add("a", "b", "c")
	p.halfCommit(local.Config{Adopt: true}, "table")
	p.run(local.Config{Adopt: true, Recompute: true}, "")
	p.run(local.Config{}, "")
	p.expect("a b c")
}

func TestOnlyItsOwnCommandComputesARunAgain(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.halfCommit(named(monday), "table", "monday")
	clear(p.tables["table"].staged)
	p.run(named(tuesday), "run "+monday+", of ", "tuesday")
	p.run(named(monday), "", "monday")
	p.stop(named(tuesday), "under other arguments", "tuesday")
	p.run(local.Config{RunID: tuesday, Adopt: true}, "", "tuesday")
	p.expect("a b")
	p.expectTidy()
}

func TestStandardInputIsForTheCommandsOwnRun(t *testing.T) {
	p, was := newPipeline(t, false, "lake", "table"), os.Stdin
	defer func() { os.Stdin = was }()
	dir := p.in
	from := func(name string) {
		f, err := os.Open(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = f.Close() })
		p.in, os.Stdin = "-", f
	}
	from("a")
	p.halfCommit(named(monday), "table")
	from("b")
	p.run(named(tuesday), "")
	p.expect("a b")

	from("a")
	p.halfCommit(named("wednesday"), "table")
	clear(p.tables["table"].staged)
	from("b")
	p.run(named("thursday"), "only its own command")
}

func TestOutputsChangeWithTheCode(t *testing.T) {
	p := newPipeline(t, true, "table", "table2")
	p.halfCommit(named(monday), "table2")
	p.outputs = []string{"table2", "table"}
	p.run(named(monday), "has its record in table, which was its first output")
	p.outputs = []string{"table"}
	p.run(named(monday), "")
	if !strings.Contains(p.log.String(), "has staged records that this job does not commit") {
		t.Error(&p.log)
	}

	p = newPipeline(t, true, "lake")
	p.run(named(monday), "")
	p.add("c")
	p.outputs = []string{"lake", "table"}
	p.stop(named(monday), "--redo")
	p.expect("a b", "")
	p.run(local.Config{RunID: monday, Redo: true}, "")
	p.expect("a b")
}

func TestRetryWithoutTheRecord(t *testing.T) {
	p, config := newPipeline(t, true, "lake", "table"), local.Config{RunID: monday, Checkpoints: t.TempDir()}
	p.halfCommit(config, "table")
	p.stop(named(monday), "if an earlier try had another --checkpoints")
	p.run(config, "")
	p.expect("a b")
}

// TestRetryWithAnAbsolutePath stands for a try on a cluster after one in a process.
func TestRetryWithAnAbsolutePath(t *testing.T) {
	p := newPipeline(t, true, "lake")
	in := p.in
	t.Chdir(filepath.Dir(in))
	p.in, p.each = filepath.Base(in), withBug
	p.run(named(monday), errBug.Error())
	p.in, p.each = in, nil
	p.add("c")
	p.run(named(monday), "")
	p.expect("a b")
}

func TestPatternChangesDuringACommit(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.halfCommit(named(monday), "table")
	p.tables["table"].refuse(errBug)
	p.run(named(monday), "fix the input and add --redo")
	p.tables["table"].refuse(nil)
	clear(p.tables["table"].staged)
	p.run(named(monday), "it computes the lost records again")
	p.add("c")
	in := p.in
	p.in = in + "/[ac]"
	p.stop(named(monday), "/b changed or vanished")
	p.in = in + "/*"
	p.run(named(monday), "")
	p.expect("a b")
	p.run(named(tuesday), "")
	p.expect("a b c")
}

func TestRefusedRecordsAreComputedAgain(t *testing.T) {
	p := newPipeline(t, false, "lake", "table")
	p.tables["table"].refuse(errBug)
	p.run(named(monday), errBug.Error())
	p.tables["table"].refuse(nil)
	p.each = func(_ *engine.Job, line string) (string, error) { return strings.ToUpper(line), nil }
	p.run(local.Config{RunID: monday, Recompute: true}, "")
	p.expect("a b", "A B")
	p.expectTidy()
}

// TestRepairedFile follows the advice of a refusal, whether or not another output has the file's records by then.
func TestRepairedFile(t *testing.T) {
	for _, outputs := range [][]string{{"table"}, {"lake", "table"}} {
		for _, names := range [][2]string{{"", ""}, {monday, tuesday}} {
			p := newPipeline(t, true, outputs...)
			p.halfCommit(named(names[0]), "table")
			write(t, p.in+"/b", "repaired\n")
			config := local.Config{RunID: names[0], Recompute: true}
			if len(outputs) > 1 {
				id := p.runs("").Runs[0].RunID
				p.stop(config, "--id "+id+" --redo")
				config = local.Config{RunID: id, Redo: true}
			}
			p.run(config, "")
			p.add("c")
			p.run(named(names[1]), "")
			p.expect("a c repaired")
			p.expectTidy()
			p.add("b")
			p.stop(local.Config{}, "has changed since")
		}
	}
}

func TestOneDestinationUnderTwoNames(t *testing.T) {
	for _, second := range []string{"table", "table2"} {
		p := newPipeline(t, false, "table", second)
		p.tables["table2"] = p.tables["table"]
		p.run(local.Config{}, "")
		p.run(named(monday), "are the same destination")
		p.onlyNew = true
		p.run(local.Config{}, "are the same destination")
		p.expect("a a b b")
	}
}

func TestTwoDestinationsUnderOneName(t *testing.T) {
	p, east, west := newPipeline(t, false, "lake", "table"), newDatabase(), newDatabase()
	east.address, west.address = "east", "west"
	p.rereads = true
	p.tables["table"] = east
	p.halfCommit(named(monday), "table", "east")
	p.add("c")
	p.tables["table"] = west
	p.run(named(tuesday), "the address of table has changed", "east")
	p.run(named(monday), "the address of table has changed", "west")
	p.run(named(tuesday), "", "west")
	p.expect("a a b b c", "a b c")
	p.tables["table"], p.each = east, withBug // so the records can only be the staged ones
	p.run(named(monday), "", "east")
	p.expect("a a b b c", "a b")
	p.expectTidy()
}

// TestQuarantineOfAPublishedOutput has no output left that could list a record, so the job must not skip one.
func TestQuarantineOfAPublishedOutput(t *testing.T) {
	p, config := newPipeline(t, true, "lake", "table"), local.Config{MaxFailedRecords: 1}
	p.each = func(_ *engine.Job, line string) (string, error) {
		return line, map[string]error{"b": errors.New("bad")}[line]
	}
	p.halfCommit(config, "table")
	clear(p.tables["table"].staged)
	p.run(config, "let the job's code drop them")
	p.expect("a", "")
}

// TestRefusalAndAChangeOfCode edits the record, because all jobs of a test have the same code.
func TestRefusalAndAChangeOfCode(t *testing.T) {
	for refusals, want := range []string{"a b", "A B"} {
		p := newPipeline(t, false, "lake", "table")
		p.halfCommit(named(monday), "table")
		records, _ := filepath.Glob(p.dir + "/.lake.checkpoints/runs.*")
		text, err := os.ReadFile(records[0])
		if err = errors.Join(err, os.WriteFile(records[0], bytes.ReplaceAll(text, []byte(`"code":"`), []byte(`"code":"earlier`)), 0o600)); err != nil {
			t.Fatal(err)
		}
		p.tables["table"].fault = func(call string, _ bool) error {
			if call != "commit" || refusals == 0 {
				return nil
			}
			refusals--
			return connector.Permanent(errBug)
		}
		p.each = func(_ *engine.Job, line string) (string, error) { return strings.ToUpper(line), nil }
		p.run(named(monday), "")
		p.expect("a b", want)
		if p.expectTidy(); strings.Contains(p.log.String(), "computes table again") != (want == "A B") {
			t.Error(&p.log)
		}
	}
}

// TestFailuresAreCommittedFirst then computes the results again. A request that fails only then would be in neither output.
func TestFailuresAreCommittedFirst(t *testing.T) {
	type try struct{ requests, failing, version string }
	for name, c := range map[string]struct {
		saved string
		again try
		want  string // the results; none if the job has to fail
	}{
		"nothing saved":          {"", try{"abcdef", "ab", ""}, ""},
		"the same failures":      {t.TempDir(), try{"abcdef", "ab", ""}, "cdef"},
		"fewer failures":         {t.TempDir(), try{"abcdef", "a", ""}, "bcdef"},
		"a new request succeeds": {t.TempDir(), try{"abcdeg", "ab", ""}, "cdeg"},
		"a new request fails":    {t.TempDir(), try{"abcdeg", "abg", ""}, ""},
		"a new version fails":    {t.TempDir(), try{"abcdef", "c", "2"}, ""},
	} {
		results, failures := newDatabase(), newDatabase()
		run := func(this try) string {
			job := engine.NewJob("calls")
			good, bad := engine.Call(engine.FromSlice(job, strings.Split(this.requests, "")), func(_ context.Context, s string) (string, error) {
				return s, engine.Final(map[bool]error{true: errors.New("no")}[strings.Contains(this.failing, s)])
			}, engine.CallOptions[string]{Name: "letters", Version: this.version, Saved: c.saved, Concurrency: 1})
			results.write(good, "results")
			failures.write(engine.Map(bad, func(f engine.Failure[string]) string { return f.Request }), "failures")
			_, err := local.Run(t.Context(), job, local.Config{RunID: monday, Recompute: true})
			return fmt.Sprint(err)
		}
		results.refuse(errBug)
		if got := run(try{"abcdef", "ab", ""}); !strings.Contains(got, errBug.Error()) {
			t.Fatalf("%s: %s", name, got)
		}
		results.refuse(nil)
		got := run(c.again)
		if strings.Contains(got, "already written the output of the failures") != (c.want == "") ||
			strings.Join(failures.rows, "") != "ab" || strings.Join(results.rows, "") != c.want {
			t.Errorf("%s: %q and %q: %s", name, results.rows, failures.rows, got)
		}
	}
}

func TestCommandWithoutAName(t *testing.T) {
	p := newPipeline(t, false, "lake", "table")
	p.tables["table"].refuse(errBug)
	p.run(local.Config{}, "repeat the command with --resume")
	p.tables["table"].refuse(nil)
	p.add("c")
	p.run(local.Config{}, "has already added its records to "+p.dir+"/lake")
	p.run(local.Config{Resume: true}, "")
	p.expect("a b")
	if !strings.Contains(p.log.String(), "whose data is from") {
		t.Error(&p.log)
	}
	p.expectTidy()

	// If the user removes the output, it is written again.
	p.outputs[0] = "removed"
	for _, config := range []local.Config{{}, {Resume: true}} {
		p.tables["table"] = newDatabase()
		p.tables["table"].refuse(errBug)
		p.run(local.Config{}, errBug.Error())
		p.tables["table"].refuse(nil)
		if err := os.RemoveAll(p.dir + "/removed"); err != nil {
			t.Fatal(err)
		}
		p.run(config, "")
		p.expect("a b c")
		p.expectTidy()
		if err := os.RemoveAll(p.dir + "/removed"); err != nil {
			t.Fatal(err)
		}
	}
	p.tables["table"].rows = []string{"a", "b"}

	// A run that has appended nothing is no obstacle.
	p.outputs = []string{"table", "lake"}
	p.tables["table"].refuse(errBug)
	p.run(local.Config{}, errBug.Error())
	p.expectTidy()
	p.tables["table"].refuse(nil)
	p.run(local.Config{}, "")
	p.expect("a a b b c")
}

func TestAddressOfAPublishedTableChanges(t *testing.T) {
	p := newPipeline(t, false, "table", "table2")
	p.halfCommit(local.Config{}, "table2")
	p.tables["table"].address = "standby"
	p.run(local.Config{Resume: true}, "the address of table has changed")
	p.expect("a b", "")
}

func TestRetryOfARunThatAnotherCommandHasCompleted(t *testing.T) {
	p := newPipeline(t, false, "lake", "table")
	p.rereads = true
	p.halfCommit(local.Config{}, "table", "monday")
	p.add("c")
	p.run(named(tuesday), "", "tuesday")
	p.run(local.Config{}, "has already added its records", "monday")
	p.run(local.Config{Resume: true}, "", "monday")
	p.expect("a a b b c")
	p.expectTidy()
}

func TestResumeAfterAFailedCleanup(t *testing.T) {
	p := newPipeline(t, false, "lake", "table")
	p.tables["table"].fault = func(call string, _ bool) error { return map[string]error{"cleanup": connector.Permanent(errBug)}[call] }
	p.run(local.Config{Resume: true}, "")
	p.tables["table"].refuse(nil)
	p.add("c")
	p.run(local.Config{Resume: true}, "")
	p.expect("a a b b c")
	p.expectTidy()
}

func TestForgottenResumeKeepsTheRun(t *testing.T) {
	p, config := newPipeline(t, false, "created", "table"), local.Config{Checkpoints: t.TempDir()}
	p.halfCommit(config, "table")
	p.run(config, "finish it with --resume")
	config.Resume = true
	p.run(config, "")
	p.expect("a b")
	p.expectTidy()
}

// TestRecomputeAfterACommitInDoubt edits the record, as if the process had died between the directory's commit and its mark.
func TestRecomputeAfterACommitInDoubt(t *testing.T) {
	p := newPipeline(t, false, "lake", "table")
	p.halfCommit(local.Config{}, "table")
	records, _ := filepath.Glob(p.dir + "/.lake.checkpoints/runs.*")
	text, err := os.ReadFile(records[0])
	if err = errors.Join(err, os.WriteFile(records[0], bytes.ReplaceAll(text, []byte(`"published"`), []byte(`"committing"`)), 0o600)); err != nil {
		t.Fatal(err)
	}
	p.run(local.Config{Resume: true, Recompute: true}, "")
	p.expect("a b")
	p.expectTidy()
}
