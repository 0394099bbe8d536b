//go:build integration

package chaos

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/internal/diag/failpoint"
	"fletch/internal/files/ledger"
	"fletch/internal/files/manifest"
	"fletch/test/harness"
	"fletch/test/servers"
)

// TestVersionsTakeTurns lets programs of version 1.9 and of this version write to the same outputs.
func TestVersionsTakeTurns(t *testing.T) {
	const job = "testdata/jobs/upgraded"
	released, current := buildJob(t, job, harness.ReleasedSources(t, "d64a6445")), buildJob(t, job, ".")
	db := servers.Postgres(t)
	// Logins and fsyncs would take most of the time.
	_, err := db.SQL(t.Context(), "SET password_encryption = md5", "ALTER ROLE postgres PASSWORD '"+db.Password+"'",
		"ALTER SYSTEM SET fsync = off", "SELECT pg_reload_conf()")
	harness.Must(t, err)
	l := newLane(t, db, "lane", current)
	run := func(name string, test func(*turns), outputs ...string) {
		t.Run(name+","+strings.Join(outputs, "-"), func(t *testing.T) {
			r := l.begin(t, pipeline{outputs: outputs, named: true})
			test(&turns{trial: r, released: released, current: current, input: filepath.Join(r.dir, "input")})
		})
	}
	kinds := []string{"directory", "store", "delta", "table"}
	for i, kind := range kinds {
		run("append", (*turns).appendByTurns, kind)
		run("second job", (*turns).addSecondJob, kind)
		run("half a commit", (*turns).completeCommits, kind, kinds[(i+1)%len(kinds)])
	}
	for _, kind := range []string{"directory", "store"} {
		run("compact", (*turns).compact, kind)
		run("replace", (*turns).replace, kind)
	}
	run("moved", func(r *turns) { r.disguise("mkdir input/done; mv input/*.jsonl input/done", "input") }, "directory")
	run("gzipped", func(r *turns) { r.disguise("gzip input/*.jsonl", "input") }, "delta")
	run("remounted", func(r *turns) { r.disguise("mv input mount; ln -s mount input", "mount") }, "table")
	run("daily directories", (*turns).readDailyDirectories, "directory")
}

// turns is a trial with two programs.
type turns struct {
	*trial
	released, current string
	input             string
}

func (r *turns) command(program, run string, flags ...string) *command {
	c := r.process(run)
	c.Path, c.Args = program, append([]string{program, "--input", r.input, "--db", r.url}, flags...)
	for i := range r.outputs {
		argument, _ := r.output(i)
		c.Args = append(c.Args, argument)
	}
	return c
}

func (c *command) with(variable string) *command {
	c.Env = append(c.Env, variable)
	return c
}

// load runs a program, after which the outputs must have each record once.
func (r *turns) load(program, run string, flags ...string) {
	r.t.Helper()
	r.succeed(r.command(program, run, flags...))
	r.expect(r.records)
}

// stop wants a command to fail with a text, and to change nothing.
func (r *turns) stop(c *command, text string) {
	r.t.Helper()
	r.unchanged("a command that must stop", func() {
		if code := c.start().wait(); code != 1 || !strings.Contains(c.output(), text) {
			r.t.Fatalf("a command ends with %d, want 1 and the text %q", code, text)
		}
	})
}

// arriveForPage adds more files than the head of a ledger holds.
func (r *turns) arriveForPage() {
	for range ledger.HeadItems/2 + 1 {
		r.arrive()
	}
}

func (r *turns) shell(script string) {
	r.t.Helper()
	c := exec.CommandContext(r.t.Context(), "sh", "-ec", script)
	c.Dir = r.dir
	r.succeed(&command{Cmd: c, t: r.t})
}

func (r *turns) appendByTurns() {
	r.arrive()
	r.load(r.released, "monday")
	r.arriveForPage()
	r.load(r.current, "tuesday")
	r.arrive()
	r.load(r.released, "wednesday")

	r.arrive()
	r.unchanged("a run that the other version has committed", func() {
		r.succeed(r.command(r.released, "tuesday"))
		r.succeed(r.command(r.current, "wednesday"))
	})
	// Only Tuesday's page shows that this is a move, so the release must have kept it.
	r.shell("mv input/20.jsonl input/moved.jsonl")
	r.load(r.current, "")
	r.arrive()
	r.load(r.released, "")
	r.nothingLeft()
}

// completeCommits kills each version between two outputs, and repeats the run with the other one.
func (r *turns) completeCommits() {
	for _, c := range []struct{ run, killed, retry string }{
		{"monday", r.released, r.current},
		{"tuesday", r.current, r.released},
	} {
		r.arriveForPage()
		original := r.records
		harness.Must(r.t, os.RemoveAll(filepath.Join(r.failpoints, "fired")))
		r.killAt(step{failpoint.SinkCommitted, 1, true}, r.command(c.killed, c.run))
		r.succeed(r.command(c.retry, c.run))
		r.expect(original)
	}
	r.load(r.current, "wednesday")
	r.nothingLeft()
}

// addSecondJob gives the output a second position, after which the release must stop.
func (r *turns) addSecondJob() {
	r.arrive()
	r.load(r.released, "monday")
	r.stop(r.command(r.current, "monday", "--name", "second"), "--reread")
	r.succeed(r.command(r.current, "monday", "--name", "second").with("FLETCH_REREAD=1"))

	r.arrive()
	for _, job := range []string{"upgraded", "second"} {
		r.stop(r.command(r.released, "tuesday", "--name", job), "a later release")
		r.succeed(r.command(r.current, "tuesday", "--name", job))
	}
	var want []string
	for id := range r.records {
		want = append(want, line(id), line(id))
	}
	slices.Sort(want)
	if got := slices.Sorted(slices.Values(r.read(0))); !slices.Equal(got, want) {
		r.t.Errorf("the output has %s, want each of %d records once for each job", got, r.records)
	}
}

// writePage creates a directory whose ledger has a page.
func (r *turns) writePage() {
	r.arriveForPage()
	r.load(r.current, "monday")
	_, dir := r.output(0)
	if pages, err := filepath.Glob(filepath.Join(dir, manifest.PageName("*"))); err != nil || len(pages) == 0 {
		r.t.Fatalf("the ledger has no page: %v", err)
	}
}

func (r *turns) compact() {
	r.writePage()
	r.load(r.released, "", "--compact")
	r.arriveForPage()
	r.load(r.current, "tuesday")
	r.load(r.current, "", "--compact")
	r.arrive()
	r.load(r.released, "wednesday")
	r.nothingLeft()
}

func (r *turns) replace() {
	r.writePage()
	r.arrive()
	r.load(r.released, "tuesday", "--replace")
	r.adopt()
	r.arrive()
	r.load(r.released, "thursday")
	r.nothingLeft()
}

// disguise changes the names of files that the release has consumed, and so has not fingerprinted.
func (r *turns) disguise(script, input string) {
	r.arrive()
	r.load(r.released, "monday")
	r.shell(script)
	r.input = filepath.Join(r.dir, input)
	r.adopt()
}

// adopt wants this version to stop, follows its advice, and continues with new files.
func (r *turns) adopt() {
	r.stop(r.command(r.current, ""), "--adopt")
	r.succeed(r.command(r.current, "").with("FLETCH_ADOPT=1"))
	r.arrive()
	r.load(r.current, "")
}

// readDailyDirectories reads files with the same names from a new directory each day.
func (r *turns) readDailyDirectories() {
	program := r.released
	for _, day := range []string{"2026-05-01", "2026-05-02", "2026-05-03"} {
		r.arrive()
		r.shell("mkdir " + day + "; cat input/* >" + day + "/orders.jsonl; rm input/*")
		r.input = filepath.Join(r.dir, day)
		r.load(program, day)
		program = r.current
	}
}
