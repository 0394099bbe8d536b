//go:build integration

package chaos

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"fletch/internal/base/diag/failpoint"
	"fletch/test/gobuild"
	"fletch/test/harness"
	"fletch/test/loopback"
	"fletch/test/mockapi"
	"fletch/test/servers"
)

const retriedJob = "testdata/jobs/retried"

// buildJob builds a job's program.
func buildJob(t *testing.T, job string) (program string) {
	main, err := filepath.Abs(filepath.Join(job, "main.go"))
	harness.Must(t, err)
	program = filepath.Join(t.TempDir(), filepath.Base(job))
	harness.Must(t, gobuild.Program(".", main, program))
	return program
}

// lane has the servers for one trial at a time, so that no other job removes what a trial leaves.
type lane struct {
	program, plugin string
	cluster         *harness.Cluster
	store           servers.S3Server
	db              *pgx.Conn
	url, password   string // of the database
}

func newLane(t *testing.T, server *servers.PostgresServer, database, program string) *lane {
	l := &lane{program: program, store: servers.S3At(t, loopback.Address()), url: server.URL(database), password: server.Password}
	_, err := server.SQL(t.Context(), "CREATE DATABASE "+database)
	harness.Must(t, err)
	l.db, err = pgx.Connect(t.Context(), l.url+"?default_query_exec_mode=simple_protocol&password="+l.password)
	harness.Must(t, err)
	t.Cleanup(func() { harness.Must(t, l.db.Close(context.WithoutCancel(t.Context()))) })
	return l
}

// trial is a pipeline with its input and its outputs, in one test.
type trial struct {
	*lane
	pipeline
	t          *testing.T
	dir        string // has the input and the directories among the outputs
	failpoints string // of processes; a cluster has its own
	service    *mockapi.Service
	lease      time.Duration
	records    int // how many have arrived; their IDs begin with 0
	failures   int // of repeated commands
}

// shortLease may expire on a busy machine. That is harmless as long as no second command runs.
const shortLease = 500 * time.Millisecond

func (l *lane) begin(t *testing.T, p pipeline) *trial {
	r := &trial{lane: l, pipeline: p, t: t, dir: t.TempDir(), failpoints: t.TempDir(), service: mockapi.Start(t), lease: shortLease}
	harness.Must(t, errors.Join(os.Chmod(r.failpoints, 0o700), os.Mkdir(filepath.Join(r.dir, "input"), 0o777)))
	old, err := filepath.Glob(filepath.Join(l.store.Dir, "*"))
	for _, path := range old {
		err = errors.Join(err, os.RemoveAll(path))
	}
	harness.Must(t, err)
	r.sql(`DROP SCHEMA public CASCADE; CREATE SCHEMA public; CREATE TABLE input (id bigint, note text);
		CREATE TABLE notes AS SELECT i::bigint AS id, 'item ' || i AS note FROM generate_series(0, 99) i;
		CREATE TABLE out0 (LIKE input); CREATE TABLE out1 (LIKE input)`)
	return r
}

func (r *trial) sql(statements string) {
	r.t.Helper()
	_, err := r.db.Exec(r.t.Context(), statements)
	harness.Must(r.t, err)
}

func (r *trial) query(query string) []string {
	r.t.Helper()
	rows, err := r.db.Query(r.t.Context(), query)
	harness.Must(r.t, err)
	values, err := pgx.CollectRows(rows, pgx.RowTo[string])
	harness.Must(r.t, err)
	return values
}

// line returns a record as JSON. The middles join and call look its note up.
func line(id int) string { return fmt.Sprintf(`{"id":%d,"note":"item %[1]d"}`, id) }

// arrive adds ten records: as two files, and as rows.
func (r *trial) arrive() {
	r.sql(fmt.Sprintf("INSERT INTO input SELECT * FROM notes WHERE id BETWEEN %d AND %[1]d + 9", r.records))
	for range 2 {
		text, partial := "", filepath.Join(r.dir, "input", ".partial")
		for range 5 {
			text += line(r.records) + "\n"
			r.records++
		}
		harness.Must(r.t, os.WriteFile(partial, []byte(text), 0o666))
		harness.Must(r.t, os.Rename(partial, filepath.Join(r.dir, "input", fmt.Sprint(r.records, ".jsonl"))))
	}
}

func (r *trial) removeInput() {
	r.sql("DELETE FROM input")
	harness.Must(r.t, errors.Join(os.RemoveAll(filepath.Join(r.dir, "input")), os.Mkdir(filepath.Join(r.dir, "input"), 0o777)))
}

// output returns an output as the job names it, and the directory with its files unless it is in the database.
func (r *trial) output(i int) (argument, dir string) {
	name := "out" + strconv.Itoa(i)
	switch r.outputs[i] {
	case "table":
		return "table:" + name, ""
	case "store":
		return "s3://bucket/" + name, filepath.Join(r.store.Dir, name)
	}
	return filepath.Join(r.dir, name), filepath.Join(r.dir, name)
}

func (r *trial) args() []string {
	args := []string{"--source", r.source, "--middle", r.middle, "--input", filepath.Join(r.dir, "input"), "--db", r.url, "--service", r.service.URL}
	for i := range r.outputs {
		argument, _ := r.output(i)
		args = append(args, argument)
	}
	return args
}

// settings returns the variables of a run, which a program and fletch submit both take.
func (r *trial) settings(run string) []string {
	settings := []string{"FLETCH_LEASE=" + r.lease.String(), "TMPDIR=" + r.t.TempDir(), "PGPASSWORD=" + r.password}
	if r.named {
		settings = append(settings, "FLETCH_RUN_ID="+run)
	}
	if r.middle == "checkpoint" && !slices.ContainsFunc(r.outputs, func(kind string) bool { return kind != "table" }) {
		settings = append(settings, "FLETCH_CHECKPOINTS="+filepath.Join(r.dir, "checkpoints"))
	}
	return settings
}

// launch returns the command for a run. Each has an empty disk, apart from the input and the outputs.
type launch func(run string) *command

func (r *trial) process(run string) *command {
	c := exec.CommandContext(r.t.Context(), r.program, r.args()...)
	c.Env = slices.Concat(r.settings(run), r.store.Environment, []string{"HOME=" + r.t.TempDir(), failpoint.Variable + "=" + r.failpoints})
	return &command{Cmd: c, t: r.t}
}

func (r *trial) submit(run string) *command {
	c := r.cluster.Command(r.t.Context(), append([]string{"submit", "--secret-env", "PGPASSWORD", r.plugin}, r.args()...)...)
	c.Env = append(c.Env, r.settings(run)...)
	return &command{Cmd: c, t: r.t}
}

// command is a process that ends with its test, which then shows its output if it has failed.
type command struct {
	*exec.Cmd
	t   *testing.T
	log string // the file with its output
}

func (c *command) start() *command {
	c.log = filepath.Join(c.t.TempDir(), "log")
	log, err := os.Create(c.log)
	harness.Must(c.t, err)
	c.Stdout, c.Stderr = log, log
	harness.Must(c.t, errors.Join(c.Start(), log.Close()))
	began := time.Now()
	c.t.Cleanup(func() {
		if c.kill(); c.t.Failed() {
			c.t.Logf("%s at %s: %v\n%s", filepath.Base(c.Path), began.Format(time.StampMilli), c.ProcessState, c.output())
		}
	})
	return c
}

func (c *command) output() string {
	text, err := os.ReadFile(c.log)
	harness.Must(c.t, err)
	return string(text)
}

func (c *command) kill() {
	c.Process.Kill() // it may have ended
	c.Wait()
}

func (c *command) wait() (code int) {
	c.t.Helper()
	late := time.AfterFunc(harness.Timeout, func() { c.Process.Signal(syscall.SIGQUIT) }) // it may have ended
	if err := c.Wait(); !late.Stop() {
		c.t.Fatalf("a command hangs: %v", err)
	}
	return c.ProcessState.ExitCode()
}

func (r *trial) succeed(c *command) {
	r.t.Helper()
	if code := c.start().wait(); code != 0 {
		r.t.Fatalf("a command ends with %d", code)
	}
}

// repeat is a scheduler.
func (r *trial) repeat(again launch, run string) {
	r.t.Helper()
	for c := again(run); c.start().wait() != 0; c = again(run) {
		if r.t.Logf("a repetition has failed:\n%s", c.output()); r.failures == 2 {
			r.t.Fatal("repeating the command does not help")
		}
		r.failures++
	}
}

// read returns the records of an output, as a program would that lists its directory. The manifest must count the same.
func (r *trial) read(i int) []string {
	r.t.Helper()
	_, dir := r.output(i)
	if dir == "" {
		return r.query(fmt.Sprintf("SELECT row_to_json(o)::text FROM out%d o", i))
	}
	parts, err := filepath.Glob(filepath.Join(dir, "part-*"))
	harness.Must(r.t, err)
	var lines []string
	for _, part := range parts {
		text, err := os.ReadFile(part)
		harness.Must(r.t, err)
		lines = slices.AppendSeq(lines, strings.FieldsFuncSeq(string(text), func(c rune) bool { return c == '\n' }))
	}
	var manifest struct{ Rows int }
	text, err := os.ReadFile(filepath.Join(dir, "_SUCCESS"))
	if err := errors.Join(err, json.Unmarshal(text, &manifest)); err != nil || manifest.Rows != len(lines) {
		r.t.Errorf("%s has %d records in %q, and its manifest %d: %v", dir, len(lines), parts, manifest.Rows, err)
	}
	return lines
}

// expect wants all outputs to have the same records: each of the first so many once, for one of the counts.
func (r *trial) expect(counts ...int) {
	r.t.Helper()
	var want []string
	for id := range counts[max(0, slices.Index(counts, len(r.read(0))))] {
		want = append(want, line(id))
	}
	slices.Sort(want)
	for i := range r.outputs {
		if got := r.read(i); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			r.t.Fatalf("output %d has %d records, want the first %d: %s", i, len(got), len(want), got)
		}
	}
}

// unchanged checks that an action writes no record and no manifest, not even the same ones.
func (r *trial) unchanged(what string, action func()) {
	r.t.Helper()
	state := func() (all []string) {
		for i := range r.outputs {
			switch _, dir := r.output(i); r.outputs[i] {
			case "table":
				all = append(all, r.query(fmt.Sprintf("SELECT concat(xmin, o) FROM out%d o ORDER BY id", i))...)
			default:
				text, err := os.ReadFile(filepath.Join(dir, "_SUCCESS"))
				harness.Must(r.t, err)
				all = append(all, string(text))
			}
		}
		return all
	}
	before := state()
	action()
	if after := state(); !slices.Equal(before, after) {
		r.t.Fatalf("%s has changed the outputs from\n%s\nto\n%s", what, before, after)
	}
}

// nothingLeft waits, because a cluster cleans up after it has reported a job's end.
func (r *trial) nothingLeft() {
	r.t.Helper()
	harness.Await(r.t, func() error {
		left := r.query("SELECT relname::text FROM pg_class WHERE relkind = 'r' AND relname LIKE 'fletch%' AND relname NOT LIKE 'fletch_state%'")
		for _, state := range r.query("SELECT relname::text FROM pg_class WHERE relkind = 'r' AND relname LIKE 'fletch_state%'") {
			left = append(left, r.query("SELECT key FROM "+state+" WHERE key LIKE 'runs.%'")...)
		}
		inDir, errDir := strays(r.dir, true)
		inStore, errStore := strays(r.store.Dir, false)
		uploads, err := filepath.Glob(filepath.Join(r.store.Dir, ".sgwtmp", "multipart", "*", "*"))
		if left = slices.Concat(left, inDir, inStore, uploads); len(left) > 0 {
			return fmt.Errorf("left behind: %q", left)
		}
		return errors.Join(errDir, errStore, err)
	})
}

var belongs = regexp.MustCompile(`^(\.|input(/.*)?|checkpoints|out\d|` +
	`out\d/(part-[^/]*|_SUCCESS|\.consumed[^/]*|\.part-ledger-[^/]*))$`)

// strays returns what is neither input nor output below a directory. The directories of a store's server are no objects.
func strays(root string, directories bool) (left []string, _ error) {
	lists := map[string]int{}
	err := fs.WalkDir(os.DirFS(root), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if strings.HasPrefix(e.Name(), ".consumed") {
			lists[filepath.Dir(path)]++
		}
		if (directories || !e.IsDir()) && (!belongs.MatchString(path) || lists[filepath.Dir(path)] > 1) {
			left = append(left, filepath.Join(root, path))
		}
		return nil
	})
	return left, err
}
