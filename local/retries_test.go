package local_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/connector"
	"fletch/engine"
	"fletch/format/sink"
	option "fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// database is a destination in memory, whose sink stores state.
type database struct {
	address string
	mu      sync.Mutex
	rows    []string
	staged  map[string]map[string][]string // by ID and attempt
	values  map[string][]byte
	// fault is called before and after each call of the sink, without the lock. Its error is that of the call.
	fault func(call string, done bool) error
}

func newDatabase() *database {
	return &database{staged: map[string]map[string][]string{}, values: map[string][]byte{}, fault: func(string, bool) error { return nil }}
}

func (d *database) do(call string, f func() error) error {
	if err := d.fault(call, false); err != nil {
		return err
	}
	d.mu.Lock()
	err := f()
	d.mu.Unlock()
	return errors.Join(err, d.fault(call, true))
}

func (d *database) commit(id string, attempts []string, c connector.Change) error {
	switch {
	case !bytes.Equal(d.values[c.Key], c.Old):
		return connector.ErrConflict
	case id != "" && d.staged[id] == nil:
		return connector.Permanent(connector.ErrNotStaged)
	}
	for _, attempt := range attempts {
		d.rows = append(d.rows, d.staged[id][attempt]...)
		delete(d.staged[id], attempt)
	}
	if d.values[c.Key] = c.New; len(c.New) == 0 {
		delete(d.values, c.Key)
	}
	return nil
}

func (d *database) write(in engine.Dataset[string], name string) {
	connector.Write(in, connector.Sink[string, string]{
		Name: name, Address: d.address,
		Begin: func(_ context.Context, id string) error {
			return d.do("begin", func() error { d.staged[id] = map[string][]string{}; return nil })
		},
		Write: func(_ context.Context, id, attempt string, records iter.Seq[string]) (string, error) {
			rows := slices.Collect(records)
			return attempt, d.do("write", func() error {
				if d.staged[id] == nil {
					return connector.Permanent(connector.ErrNotStaged)
				}
				d.staged[id][attempt] = rows
				return nil
			})
		},
		Commit: func(_ context.Context, id string, attempts []string) error {
			return d.do("commit", func() error { return d.commit(id, attempts, connector.Change{}) })
		},
		CommitWith: func(_ context.Context, id string, attempts []string, c connector.Change) error {
			return d.do("commit", func() error { return d.commit(id, attempts, c) })
		},
		Save: func(_ context.Context, c connector.Change) error {
			return d.do("save", func() error { return d.commit("", nil, c) })
		},
		Load: func(_ context.Context, key string) (value []byte, err error) {
			err = d.do("load", func() error { value = d.values[key]; return nil })
			return value, err
		},
		Cleanup: func(_ context.Context, id string) error {
			return d.do("cleanup", func() error { delete(d.staged, id); return nil })
		},
	})
}

// refuse makes the commits fail for good, until it is called with nil.
func (d *database) refuse(err error) {
	d.fault = func(call string, _ bool) error { return map[string]error{"commit": connector.Permanent(err)}[call] }
}

// pipeline copies the lines of a directory to some outputs. Those whose names begin with "table" are databases, and the others directories.
type pipeline struct {
	t       *testing.T
	dir, in string
	onlyNew bool
	outputs []string
	tables  map[string]*database
	each    func(job *engine.Job, line string) (string, error) // may be nil
	log     bytes.Buffer
}

func newPipeline(t *testing.T, onlyNew bool, outputs ...string) *pipeline {
	p := &pipeline{t: t, dir: t.TempDir(), in: t.TempDir(), onlyNew: onlyNew, outputs: outputs, tables: map[string]*database{"table": newDatabase(), "table2": newDatabase()}}
	p.add("a", "b")
	return p
}

// add adds a file for each name, with the name as its line.
func (p *pipeline) add(names ...string) {
	for _, name := range names {
		if err := os.WriteFile(filepath.Join(p.in, name), []byte(name+"\n"), 0o600); err != nil {
			p.t.Fatal(err)
		}
	}
}

func (p *pipeline) declare([]string) (*engine.Job, error) {
	job := engine.NewJob("pipeline")
	lines := textio.Read(job, p.in)
	if p.onlyNew {
		job = engine.NewJob("pipeline")
		lines = textio.ReadWith(job, p.in, option.OnlyNewFiles())
	}
	if job.Submitted(); p.each != nil {
		each := p.each
		lines = engine.Process(lines, func(_ *engine.Task, line string, emit func(string)) error {
			line, err := each(job, line)
			if err == nil {
				emit(line)
			}
			return err
		})
	}
	for _, name := range p.outputs {
		switch {
		case p.tables[name] != nil:
			p.tables[name].write(lines, name)
		case name == "latest":
			textio.WriteWith(lines, filepath.Join(p.dir, name), sink.Replace())
		default:
			textio.WriteWith(lines, filepath.Join(p.dir, name), sink.Append())
		}
	}
	return job, nil
}

func (p *pipeline) try(config local.Config, args ...string) error {
	job, err := engine.Declare(p.declare, args)
	if err == nil {
		config.Parallelism = 1
		if config.Log == nil {
			config.Log = slog.New(slog.NewTextHandler(&p.log, nil))
		}
		_, err = local.Run(p.t.Context(), job, config)
	}
	return err
}

// run expects an error with a text, or none.
func (p *pipeline) run(config local.Config, want string, args ...string) {
	p.t.Helper()
	if err := p.try(config, args...); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
		p.t.Fatalf("the error is %v, want %q", err, want)
	}
}

// expect compares each output with its lines. If there is one text, it is for all.
func (p *pipeline) expect(want ...string) {
	p.t.Helper()
	for i, name := range p.outputs {
		var lines []string
		if d := p.tables[name]; d != nil {
			lines = slices.Clone(d.rows)
		}
		parts, _ := filepath.Glob(filepath.Join(p.dir, name, "part-*"))
		for _, part := range parts {
			text, _ := os.ReadFile(part)
			lines = append(lines, strings.Fields(string(text))...)
		}
		if slices.Sort(lines); strings.Join(lines, " ") != want[i%len(want)] {
			p.t.Fatalf("%s has %q, want %q", name, lines, want[i%len(want)])
		}
	}
}

// left returns what only unfinished runs may leave.
func (p *pipeline) left() []string {
	left, _ := filepath.Glob(p.dir + "/.*")
	for _, d := range p.tables {
		left = slices.AppendSeq(slices.AppendSeq(left, maps.Keys(d.staged)), maps.Keys(d.values))
	}
	return slices.DeleteFunc(left, func(name string) bool { return name == "state" })
}

func (p *pipeline) expectTidy() {
	p.t.Helper()
	if left := p.left(); len(left) > 0 {
		p.t.Fatalf("%q are left", left)
	}
}

func named(id string) local.Config { return local.Config{RunID: id} }

const monday, tuesday = "scheduled__2026-05-04T00:00:00+00:00", "scheduled__2026-05-05T00:00:00+00:00"

func withBug(*engine.Job, string) (string, error) { return "", errBug }

func TestRunWithAName(t *testing.T) {
	for _, outputs := range [][]string{{"lake"}, {"table"}, {"table", "lake"}, {"table", "table2"}} {
		p := newPipeline(t, false, outputs...)
		times := map[time.Time]bool{}
		broken := errBug
		p.each = func(job *engine.Job, line string) (string, error) { times[job.Submitted()] = true; return line, broken }
		p.run(named(monday), errBug.Error())
		p.run(named(monday), "had other arguments", "--other")
		p.add("c")
		broken = nil
		p.run(named(monday), "")
		p.expect("a b")
		if len(times) != 1 || !strings.Contains(p.log.String(), "this job resumes run "+monday+", whose data is from") {
			t.Errorf("the run had the times %v, and has logged %s", times, &p.log)
		}
		p.expectTidy()

		p.in += "/gone"
		p.run(named(monday), "")
		p.run(named(monday), "had other arguments", "--other")
		p.in = filepath.Dir(p.in)
		p.run(named(tuesday), "")
		p.expect("a a b b c")
		p.expectTidy()
	}
}

func TestNameIsScopedByOutputs(t *testing.T) {
	p := newPipeline(t, false, "lake", "first")
	p.run(named(monday), "", "first")
	p.outputs[1] = "second"
	p.run(named(monday), "", "second")
	p.expect("a a b b", "a b")
}

func TestRetryKeepsTheLaterResult(t *testing.T) {
	for _, first := range []string{"", errBug.Error()} {
		p := newPipeline(t, false, "latest", "lake")
		if first != "" {
			p.each = withBug
		}
		p.run(named(monday), first)
		p.each = func(_ *engine.Job, line string) (string, error) { return line + "2", nil }
		p.run(named(tuesday), "")
		p.each = nil
		if err := os.Chtimes(p.in+"/a", time.Time{}, time.Unix(1, 0)); err != nil { // Monday has published nothing from the earlier version
			t.Fatal(err)
		}
		p.run(named(monday), "")
		p.expect("a2 b2", "a a2 b b2")
		p.expectTidy()
	}
}

func TestRunThatFailsInItsListing(t *testing.T) {
	p := newPipeline(t, false, "latest")
	in := p.in
	p.in += "/missing"
	p.run(named(monday), "does not exist", "--typo")
	p.run(named(monday), "does not exist")
	p.in = in
	p.each = func(_ *engine.Job, line string) (string, error) { return line + "2", nil }
	p.run(named(tuesday), "")
	p.each = nil
	p.run(named(monday), "")
	p.expect("a2 b2")
	p.expectTidy()
}

func TestSharedRecordWithOtherOutputs(t *testing.T) {
	p, dir := newPipeline(t, false, "latest"), t.TempDir()
	p.each = withBug
	p.run(local.Config{RunID: monday, Checkpoints: dir}, errBug.Error(), "one")
	p.dir, p.each = t.TempDir(), nil
	p.run(local.Config{RunID: tuesday, Checkpoints: dir}, "", "other")
	p.add("c")
	p.run(local.Config{RunID: monday, Checkpoints: dir}, "", "other")
	p.expect("a b c")
}

func TestRetryOfOriginalFilesThatHaveChanged(t *testing.T) {
	p := newPipeline(t, false, "lake")
	p.each = withBug
	p.run(named(monday), errBug.Error())
	p.run(named(tuesday), errBug.Error())
	p.each = nil
	p.add("c")
	if err := os.WriteFile(p.in+"/b", []byte("repaired\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.run(named(monday), "")
	p.expect("a repaired")
	if err := os.Rename(p.in+"/a", p.in+"/compacted"); err != nil {
		t.Fatal(err)
	}
	p.run(named(tuesday), "")
	p.expect("a a c repaired repaired")
	if !strings.Contains(p.log.String(), "reads all that is there now") {
		t.Error(&p.log)
	}
}

func TestOutputWithoutStateIsRefused(t *testing.T) {
	for _, config := range []local.Config{named(monday), {}} {
		job := engine.NewJob("old")
		lines := textio.ReadWith(job, t.TempDir(), option.OnlyNewFiles())
		if config.RunID != "" {
			job = engine.NewJob("old")
			lines = engine.FromSlice(job, []string{"a"})
		}
		(&table{}).sink(engine.Map(lines, func(string) int64 { return 1 }), "old")
		if _, err := local.Run(t.Context(), job, config); !strings.Contains(fmt.Sprint(err), "give the connector the functions Load, Save and CommitWith") {
			t.Error(err)
		}
	}
}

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
	p.run(local.Config{}, "files have changed or are gone since an earlier run published some of its outputs")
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
	p.run(named(tuesday), "", "tuesday")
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
	p.run(named(monday), "")
	p.expect("a b", "")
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
	for _, c := range []struct{ outputs, want []string }{
		{[]string{"table"}, []string{"a c repaired"}},
		{[]string{"lake", "table"}, []string{"a b c", "a c repaired"}},
	} {
		for _, names := range [][2]string{{"", ""}, {monday, tuesday}} {
			p := newPipeline(t, true, c.outputs...)
			p.halfCommit(named(names[0]), "table")
			if err := os.WriteFile(p.in+"/b", []byte("repaired\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			p.run(local.Config{RunID: names[0], Recompute: true}, "")
			p.add("c")
			p.run(named(names[1]), "")
			p.expect(c.want...)
			p.expectTidy()
			p.add("b")
			p.run(local.Config{}, "has changed since")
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
	p.tables["table"] = east
	p.halfCommit(named(monday), "table", "east")
	p.add("c")
	p.tables["table"] = west
	p.run(named(monday), "its address has changed", "east")
	p.run(named(monday), "", "west")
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

func TestBacklogInSteps(t *testing.T) {
	p := newPipeline(t, true, "lake", "table")
	p.add("c", "dddddddd", "e")
	for _, step := range []struct {
		config local.Config
		want   string
	}{
		{local.Config{MaxNewFiles: 2}, "a b"},
		{local.Config{MaxNewBytes: 5}, "a b c"},
		{local.Config{MaxNewBytes: 5}, "a b c dddddddd"},
		{local.Config{MaxNewFiles: 2}, "a b c dddddddd e"},
	} {
		p.run(step.config, "")
		p.expect(step.want)
	}
	p.onlyNew = false
	p.run(local.Config{MaxNewFiles: 2}, "are for jobs that read with the option OnlyNewFiles")
}

func TestMovedInput(t *testing.T) {
	for _, output := range []string{"lake", "table"} {
		p := newPipeline(t, true, output)
		p.run(local.Config{}, "")
		was := p.in
		p.in = t.TempDir()
		p.add("a", "b", "c")
		p.run(local.Config{}, "when the input was "+was)
		p.run(local.Config{Adopt: true}, "")
		p.add("d")
		p.run(local.Config{}, "")
		p.expect("a b c d")

		moved := p.in
		p.in = was
		p.add("d")
		p.run(local.Config{}, "when the input was "+moved)

		p.in = t.TempDir() // other names can't double anything
		p.add("e")
		p.run(local.Config{}, "")
		p.expect("a b c d e")
		p.add("a") // the rest of a copy arrives
		p.run(local.Config{}, "when the input was ")
	}
}

// TestInputMovesWithItsParent moves inputs whose files don't keep their names below the root.
func TestInputMovesWithItsParent(t *testing.T) {
	p, dir := newPipeline(t, true, "lake"), t.TempDir()
	if err := errors.Join(os.MkdirAll(dir+"/disk1/in", 0o700), os.Rename(p.in, dir+"/disk1/data"), os.Symlink("../data/a", dir+"/disk1/in/a")); err != nil {
		t.Fatal(err)
	}
	p.in = dir + "/disk1/in"
	p.run(local.Config{}, "")
	if err := os.Rename(dir+"/disk1", dir+"/disk2"); err != nil {
		t.Fatal(err)
	}
	p.in = dir + "/disk2/in"
	p.run(local.Config{}, "has the name of a file that")
	p.in = dir + "/disk2"
	p.run(local.Config{}, "none of them is recognised")
	p.expect("a")

	p.in = t.TempDir()
	p.add("new")
	p.run(local.Config{}, "none of them is recognised")
	p.run(local.Config{Adopt: true}, "")
	p.add("newer")
	p.run(local.Config{}, "")
	p.expect("a new newer")
}

func TestDirectoryForEachDay(t *testing.T) {
	p, dir := newPipeline(t, true, "lake"), t.TempDir()
	for i, day := range []string{"2026/12/31/events", "2027/1/1/events", "2027/1/1/late", ""} {
		p.in = filepath.Join(dir, day)
		if err := os.MkdirAll(p.in, 0o700); err != nil {
			t.Fatal(err)
		}
		p.add("f" + strconv.Itoa(i))
		p.run(local.Config{}, "")
	}
	p.expect("f0 f1 f2 f3")
}

func TestLimitOfARetryWithAnotherPattern(t *testing.T) {
	p, config := newPipeline(t, true, "lake"), local.Config{RunID: monday, MaxNewFiles: 1}
	p.each = withBug
	p.run(config, errBug.Error())
	p.each, p.in = nil, p.in+"/*"
	p.run(config, "")
	p.expect("a")
}

func TestAddedOutput(t *testing.T) {
	p := newPipeline(t, true, "lake")
	p.run(local.Config{}, "")
	p.add("c")
	p.outputs = []string{"lake", "table"}
	p.run(local.Config{}, "has been consumed by "+p.dir+"/lake, but not by table")
	p.run(local.Config{Adopt: true}, "")
	p.run(local.Config{}, "")
	p.expect("a b c", "c")
}

// TestOutageAtEachCall cuts a run off from its databases at each of its calls, before or after the call has taken effect. If the record is there too, the
// run can't even say that it has ended.
func TestOutageAtEachCall(t *testing.T) {
	for _, c := range []struct {
		id      string
		onlyNew bool
		outputs []string
	}{
		{monday, false, []string{"table", "table2"}},
		{"", true, []string{"table", "table2"}},
		{monday, true, []string{"lake", "table", "copy"}},
	} {
		for at, fired := 1, true; fired; at++ {
			synctest.Test(t, func(t *testing.T) {
				p, calls := newPipeline(t, c.onlyNew, c.outputs...), 0
				var mu sync.Mutex
				for _, d := range p.tables {
					d.fault = func(string, bool) error {
						mu.Lock()
						defer mu.Unlock()
						if calls++; calls >= at {
							return errors.New("outage at " + strconv.Itoa(at))
						}
						return nil
					}
				}
				_ = p.try(named(c.id)) // it may have succeeded before the outage
				fired = calls >= at
				for _, d := range p.tables {
					d.refuse(nil)
				}
				p.run(named(c.id), "")
				p.expect("a b")
				p.expectTidy()
			})
		}
	}
}

// TestFrozenRun stops a run in each of its calls, with all its renewals, until another try has finished the run and a later one has added more.
func TestFrozenRun(t *testing.T) {
	for at, fired := 1, true; fired; at++ {
		synctest.Test(t, func(t *testing.T) {
			p, calls := newPipeline(t, true, "table", "table2"), 0
			frozen := *p
			frozen.tables = map[string]*database{}
			thaw, ended := make(chan struct{}), make(chan error)
			var mu sync.Mutex
			for name, d := range p.tables {
				view := &database{staged: d.staged, values: d.values}
				view.fault = func(string, bool) error {
					mu.Lock()
					calls++
					stopped := calls >= at
					mu.Unlock()
					if stopped {
						<-thaw
					}
					return nil
				}
				frozen.tables[name] = view
			}
			go func() { ended <- frozen.try(local.Config{RunID: monday, Log: slog.New(slog.DiscardHandler)}) }()
			synctest.Wait()
			fired = calls >= at
			p.run(named(monday), "")
			p.add("c")
			p.run(named(tuesday), "")
			close(thaw)
			if err := <-ended; err != nil && strings.HasPrefix(err.Error(), "connector.Write") && errors.Is(err, connector.ErrNotStaged) {
				t.Errorf("the error does not mention the takeover: %v", err)
			}
			for name, d := range p.tables {
				d.rows = append(d.rows, frozen.tables[name].rows...)
			}
			p.run(named(monday), "")
			p.expect("a b c")
			p.expectTidy()
		})
	}
}

func TestJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPipeline(t, false, "table")
		release, ended := make(chan struct{}), make(chan error)
		p.tables["table"].fault = func(call string, _ bool) error {
			if call == "commit" {
				<-release
			}
			return nil
		}
		go func() { ended <- p.try(local.Config{RunID: monday, Log: slog.New(slog.DiscardHandler)}) }()
		synctest.Wait()
		time.AfterFunc(10*time.Minute, func() { close(release) })
		p.run(named(monday), "")
		if err := <-ended; err != nil || !strings.Contains(p.log.String(), "the run is going on as job pipeline-") {
			t.Errorf("%v: %s", err, &p.log)
		}
		p.expect("a b")
		p.expectTidy()
	})
}
