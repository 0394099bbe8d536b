package local_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	option "fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

func TestRunWithAName(t *testing.T) {
	for _, outputs := range [][]string{{"lake"}, {"table"}, {"table", "lake"}, {"table", "table2"}} {
		p := newPipeline(t, false, outputs...)
		times := map[time.Time]bool{}
		broken := errBug
		p.each = func(job *engine.Job, line string) (string, error) { times[job.Submitted()] = true; return line, broken }
		p.run(named(monday), errBug.Error(), "--mistake")
		p.run(named(monday), errBug.Error())
		p.add("c")
		broken = nil
		p.run(named(monday), "")
		p.expect("a b c")
		if len(times) != 1 || !strings.Contains(p.log.String(), "this job resumes run "+monday+", whose data is from") {
			t.Errorf("the run had the times %v, and has logged %s", times, &p.log)
		}
		p.expectTidy()

		p.in += "/gone"
		p.run(named(monday), "")
		p.stop(named(monday), "had other arguments", "--other")
		p.in = filepath.Dir(p.in)
		p.stop(named(tuesday), "engine.AllowRereading")
		p.rereads = true
		p.run(named(tuesday), "")
		p.expect("a a b b c c")
		p.expectTidy()
	}
}

func TestNameIsScopedByOutputs(t *testing.T) {
	p := newPipeline(t, false, "lake", "first")
	p.rereads = true
	p.run(named(monday), "", "first")
	p.outputs[1] = "second"
	p.run(named(monday), "", "second")
	p.expect("a a b b", "a b")
}

func TestRetryKeepsTheLaterResult(t *testing.T) {
	for _, first := range []string{"", errBug.Error()} {
		p := newPipeline(t, false, "latest", "lake")
		p.rereads = true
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

// TestRetryWithARecordOfItsOwn has a directory for each day as its first output, so Tuesday does not see that Monday has failed.
func TestRetryWithARecordOfItsOwn(t *testing.T) {
	for _, fail := range []func(*pipeline){
		func(p *pipeline) { p.in += "/missing"; p.run(named(monday), "does not exist", "monday") },
		func(p *pipeline) { p.each = withBug; p.run(named(monday), errBug.Error(), "monday") },
		func(p *pipeline) { p.halfCommit(named(monday), "table", "monday") },
	} {
		p := newPipeline(t, false, "monday", "table", "latest")
		p.rereads = true
		in := p.in
		fail(p)
		p.in, p.outputs[0], p.each = in, "tuesday", func(_ *engine.Job, line string) (string, error) { return line + "2", nil }
		p.run(named(tuesday), "", "tuesday")
		p.outputs[0], p.each = "monday", nil
		for range 3 {
			p.run(named(monday), "", "monday")
			p.expect("a b", "a a2 b b2", "a2 b2")
		}
	}
}

func TestFailedRunsAreRepeatedInOrder(t *testing.T) {
	p := newPipeline(t, false, "latest")
	p.each = withBug
	p.run(named(monday), errBug.Error())
	p.add("c")
	p.run(named(tuesday), errBug.Error())
	p.each = nil
	p.run(named(monday), "")
	p.run(named(tuesday), "")
	p.expect("a b c")
	p.expectTidy()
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
	p.rereads = true
	p.each = withBug
	p.run(named(monday), errBug.Error())
	p.run(named(tuesday), errBug.Error())
	p.each = nil
	p.add("c")
	if err := os.WriteFile(p.in+"/b", []byte("repaired\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.run(named(monday), "")
	p.expect("a c repaired")
	if err := os.Rename(p.in+"/a", p.in+"/compacted"); err != nil {
		t.Fatal(err)
	}
	p.run(named(tuesday), "")
	p.expect("a a c c repaired repaired")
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
