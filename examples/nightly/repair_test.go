//go:build integration

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/local"
	"fletch/report"
)

// edit copies one of the example's files, and replaces each of some texts by the one after it.
func (p *pipeline) edit(name, to string, pairs ...string) {
	p.Helper()
	source, err := os.ReadFile(name)
	p.must(err)
	for pair := range slices.Chunk(pairs, 2) {
		p.contains(string(source), pair[0])
	}
	p.must(os.WriteFile(to, []byte(strings.NewReplacer(pairs...).Replace(string(source))), 0o666))
}

// build returns the example's program, with the changes of edit.
func (p *pipeline) build(pairs ...string) string {
	p.Helper()
	dir := p.TempDir()
	p.edit("main.go", dir+"/main.go", pairs...)
	p.must(os.WriteFile(dir+"/overlay", fmt.Appendf(nil, `{"Replace": {"main.go": %q}}`, dir+"/main.go"), 0o666))
	p.output(exec.CommandContext(p.Context(), "go", "build", "-ldflags=-s", "-overlay", dir+"/overlay", "-o", dir))
	return dir + "/nightly"
}

// command returns a start of the program. The settings are variables, without their prefix.
func (p *pipeline) command(program string, settings ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.Context(), program, p.args()...)
	for _, s := range settings {
		cmd.Env = append(cmd.Environ(), "FLETCH_"+s)
	}
	return cmd
}

// output runs a command that must succeed.
func (p *pipeline) output(cmd *exec.Cmd) string {
	p.Helper()
	var messages strings.Builder
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		p.Fatalf("%s: %v\n%s%s", cmd, err, out, &messages)
	}
	return string(out)
}

// stops runs a command that must fail with a text, and change no output.
func (p *pipeline) stops(cmd *exec.Cmd, text string) {
	p.Helper()
	before := p.rows()
	out, err := cmd.CombinedOutput()
	if err == nil {
		p.Fatalf("the command has succeeded: %s", out)
	}
	p.contains(string(out), text)
	p.hasRows(before)
}

func (p *pipeline) contains(text, part string) {
	p.Helper()
	if !strings.Contains(text, part) {
		p.Fatalf("%q is missing from:\n%s", part, text)
	}
}

// runs returns the names that a command of fletch runs prints.
func (p *pipeline) runs(program, command string) (names []string) {
	p.Helper()
	var found report.Runs
	p.must(json.Unmarshal([]byte(p.output(p.command(program, "RUNS="+command, "JSON=1"))), &found))
	for _, r := range found.Runs {
		names = append(names, r.RunID)
	}
	return names
}

// redo redoes a run, for which the service must label a number of texts.
func (p *pipeline) redo(program, run string, answers int32) {
	p.Helper()
	p.answers.Store(0)
	p.output(p.command(program, "RUN_ID="+run, "REDO=1"))
	if got := p.answers.Load(); got != answers {
		p.Errorf("the redo of %s has needed %d answers, want %d", run, got, answers)
	}
}

// rows returns all records of the three outputs.
func (p *pipeline) rows() string {
	p.Helper()
	job := engine.NewJob("read")
	lake := engine.Map(parquetio.Read[row](job, p.dir+"/lake/tickets"), func(r row) string { return fmt.Sprint(r) })
	failed := engine.Map(jsonio.Read[engine.Failure[request]](job, p.dir+"/lake/failed"),
		func(f engine.Failure[request]) string { return fmt.Sprint("failed ", f.Request.Row) })
	lines, err := local.Collect(p.Context(), engine.Union(lake, failed))
	p.must(err)
	slices.Sort(lines)
	table := p.sql(`SELECT string_agg((to_jsonb(t) - 'run')::text, E'\n' ORDER BY id) FROM tickets t`)
	return strings.Join(append(lines, table), "\n")
}

func (p *pipeline) hasRows(want string) {
	p.Helper()
	if got := p.rows(); got != want {
		p.Fatalf("the outputs have\n%s\nwant\n%s", got, want)
	}
}

// cleanRun starts afresh, and reads all input in one run.
func (p *pipeline) cleanRun() {
	p.must(os.RemoveAll(p.dir + "/lake"))
	p.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
	p.createTables()
	p.run("clean", "")
}

// client runs one of PostgreSQL's programs.
func (p *pipeline) client(program string, args ...string) {
	p.Helper()
	path := filepath.Join(p.sql("SELECT setting FROM pg_config WHERE name = 'BINDIR'"), program)
	p.output(exec.CommandContext(p.Context(), path, append([]string{"-d", p.db.URL("postgres")}, args...)...))
}

func night(n int) string { return fmt.Sprintf("2026-05-%02d", n) }

func (p *pipeline) fileOf(n int) string { return p.dir + "/in/" + night(n) + ".jsonl" }

// deliver writes the file of a night. The service labels five of its tickets.
func (p *pipeline) deliver(n int) {
	line := func(id, day int, text string) string {
		return fmt.Sprintf(`{"id":%d,"updated":"%sT12:00:00Z","customer":%d,"text":%q}`+"\n",
			id, night(day), 10+id%3, text)
	}
	today, yesterday := 100*n, 100*(n-1)
	lines := line(today+1, n+1, "open") + line(today+2, n+1, "urgent") + line(today+3, n+1, "spam") +
		line(today+4, n+1, "") + line(yesterday+1, n+1, "solved") + line(yesterday+2, 1, "outdated")
	p.must(os.WriteFile(p.fileOf(n), []byte(lines), 0o666))
}

// bug loses some tickets, and spoils the labels of the others.
const bug = `
	labelled = engine.Filter(labelled, func(r row) bool { return r.Label != "urgent" })
	labelled = engine.Map(labelled, func(r row) row { r.Label = "BUG"; return r })
`

// TestRepairGuide follows docs/guide/runs.md#redo-a-run with the job's own program.
func TestRepairGuide(t *testing.T) {
	p := newPipeline(t)
	good, bad := p.build(), p.build("jsonio.WriteWith(", bug+"jsonio.WriteWith(")
	badNights, dump := []int{4, 5, 6}, p.dir+"/dump"
	var nights []string
	for n := 1; n <= 10; n++ {
		program := good
		if slices.Contains(badNights, n) {
			program = bad
		}
		p.deliver(n)
		p.output(p.command(program, "RUN_ID="+night(n)))
		if nights = append(nights, night(n)); n == 8 {
			p.client("pg_dump", "-Fc", "-f", dump, "-t", "tickets", "-t", "fletch_state_*")
		}
	}
	if got := p.runs(good, "list"); !slices.Equal(got, nights) {
		t.Errorf("the runs are %q, want %q", got, nights)
	}
	p.contains(p.output(p.command(good, "RUNS=show", "RUN_ID="+night(4))), night(4)+".jsonl")

	// The bug is repaired with the saved answers.
	spoiled := p.rows()
	p.contains(spoiled, "BUG")
	p.contains(p.output(p.command(good, "RUN_ID="+night(4), "REDO=1", "EXPLAIN=1")), "replace")
	p.hasRows(spoiled)
	for _, n := range badNights {
		p.redo(good, night(n), 0)
	}

	// The restored table lacks two nights, and the repairs.
	repaired := p.rows()
	p.client("pg_restore", "--clean", dump)
	for _, n := range append(badNights, 9, 10) {
		p.stops(p.command(good, "RUN_ID="+night(11)), night(n))
		p.redo(good, night(n), 0)
	}
	p.hasRows(repaired)

	// A corrected file has another key for one ticket, and a text for the one that has failed.
	p.edit(p.fileOf(2), p.fileOf(2), `"id":203`, `"id":205`, `""`, `"found"`)
	p.stops(p.command(good, "RUN_ID="+night(11)), "--redo")
	p.redo(good, strings.Join(p.runs(good, "find "+p.fileOf(2)), " "), 2)

	p.redo(p.build(`Version: "1"`, `Version: "2"`), night(7), 5)
	p.deliver(11)
	p.output(p.command(good, "RUN_ID="+night(11)))
	repaired = p.rows()

	// Only a rebuild brings back an erased row.
	p.sql("DELETE FROM tickets WHERE id = 303")
	p.stops(p.command(bad, "RUN_ID="+night(3), "REDO=1"), "--rebuild")
	p.output(p.command(good, "RUN_ID=rebuilt", "REBUILD=1"))
	p.hasRows(repaired)

	p.cleanRun()
	p.hasRows(repaired)
}
