package stored

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	sourceopt "fletch/format/source"
	"fletch/internal/base/files/object"
	"fletch/local"
	"fletch/test/stored/internal/fixture"
)

// The fixtures have hashes of these names, of the job's name and of its arguments.
const (
	workDir   = "/proc/self/cwd/" // absolute, and yet each test has its own
	bucketURL = "store://bucket/"
)

type row struct {
	ID int64 `fletch:"id" json:"id"`
}

// idsOf returns the IDs of the rows that arrive on a day.
func idsOf(day int64) []int64 { return []int64{10*day + 1, 10*day + 2} }

// idsUntil returns the IDs of the days from 1 to last.
func idsUntil(last int64) (ids []int64) {
	for day := range last {
		ids = append(ids, idsOf(day+1)...)
	}
	return ids
}

// source is an input that grows each day.
type source struct {
	deliver func(t *testing.T, day int64)
	read    func(*engine.Job) engine.Dataset[row]
}

// sources are read only for their new rows, unless their name begins with "all".
var sources = map[string]source{
	"files":       {deliverFile, newFiles("in")},
	"objects":     {deliverObject, newFiles(bucketURL + "in")},
	"all-objects": {deliverObject, fileOutput(bucketURL+"in", nil).read},
}

func newFiles(dir string) func(*engine.Job) engine.Dataset[row] {
	return func(job *engine.Job) engine.Dataset[row] {
		return jsonio.ReadWith[row](job, dir, sourceopt.OnlyNewFiles())
	}
}

func inputFile(day int64) (name string, content []byte) {
	for _, id := range idsOf(day) {
		content = fmt.Appendf(content, "{\"id\":%d}\n", id)
	}
	return fmt.Sprintf("in/day-%d.jsonl", day), content
}

// modificationTime is part of the version of a day's file.
func modificationTime(day int64) time.Time {
	return time.Date(2026, time.January, int(day), 0, 0, 0, 0, time.UTC)
}

func deliverFile(t *testing.T, day int64) {
	name, content := inputFile(day)
	must(t, os.MkdirAll("in", 0o700))
	must(t, os.WriteFile(name, content, 0o600))
	must(t, os.Chtimes(name, time.Time{}, modificationTime(day)))
}

func deliverObject(t *testing.T, day int64) {
	name, content := inputFile(day)
	putObject(t, name, content)
}

func putObject(t *testing.T, key string, content []byte) {
	_, err := new(bucket).Put(t.Context(), key, content, object.Condition{})
	must(t, err)
}

func objects(t *testing.T) map[string][]byte {
	state, err := new(bucket).load()
	must(t, err)
	return state.Objects
}

func deliverTo(table output) func(*testing.T, int64) {
	return func(t *testing.T, day int64) {
		job, ids := engine.NewJob("deliver"), idsOf(day)
		table.write(engine.Map(engine.Range(job, 0, int64(len(ids))), func(i int64) row { return row{ids[i]} }))
		_, err := local.Run(t.Context(), job, local.Config{})
		must(t, err)
	}
}

// output is a place to which the job appends, so that a row that is written twice shows.
type output struct {
	write func(engine.Dataset[row])
	read  func(*engine.Job) engine.Dataset[row]
	// version returns a text that changes with each commit.
	version func(*testing.T) string
}

var outputs = map[string]output{
	"directory": fileOutput(workDir+"out", fileContent("out/_SUCCESS")),
	"store":     fileOutput(bucketURL+"out", func(t *testing.T) string { return string(objects(t)["out/_SUCCESS"]) }),
}

func fileOutput(dir string, version func(*testing.T) string, options ...sink.Option) output {
	return output{
		write:   func(rows engine.Dataset[row]) { jsonio.WriteWith(rows, dir, append(options, sink.Append())...) },
		read:    func(job *engine.Job) engine.Dataset[row] { return jsonio.Read[row](job, dir) },
		version: version,
	}
}

func fileContent(name string) func(*testing.T) string {
	return func(t *testing.T) string {
		content, err := os.ReadFile(name)
		must(t, err)
		return string(content)
	}
}

// These variables name a directory that a job reads in place of its source: only the new files, or all.
const (
	inputVariable = "STORED_INPUT"
	loadVariable  = "STORED_LOAD"
)

// declareCopy makes a job that copies the rows of a source to outputs. The arguments are their names.
func declareCopy(name string) func(args []string) (*engine.Job, error) {
	return func(args []string) (*engine.Job, error) {
		job := engine.NewJob(name)
		read := sources[args[0]].read
		if dir := os.Getenv(inputVariable); dir != "" {
			read = newFiles(dir)
		}
		if dir := os.Getenv(loadVariable); dir != "" {
			read = fileOutput(dir, nil).read
		}
		rows := read(job)
		for _, name := range args[1:] {
			outputs[name].write(rows)
		}
		return job, nil
	}
}

// pipeline is such a job with its arguments. Its plain fixture has the runs day-1 and day-2.
type pipeline struct {
	job     string // default: daily
	source  string
	outputs []string // in the order of their commits
	killed  bool     // day-2 was killed after its first commit
	since   string   // the first release with its plain fixture; default: 1.9
}

func (p pipeline) name() string {
	name := p.source + "-to-" + strings.Join(p.outputs, "-and-")
	if p.killed {
		name += "-killed"
	}
	return name
}

func (p pipeline) fixture() fixture.Fixture {
	return fixture.Fixture{Name: p.name(), Since: cmp.Or(p.since, "1.9"), Write: p.runTwoDays}
}

func (p pipeline) runTwoDays(t *testing.T) {
	p.deliver(t, 1)
	p.run(t, "day-1")
	p.deliver(t, 2)
	if p.killed {
		p.command("day-2").killAfterFirstCommit(t)
	} else {
		p.run(t, "day-2")
	}
}

func (p pipeline) deliver(t *testing.T, day int64) { sources[p.source].deliver(t, day) }

func (p pipeline) command(runID string) command {
	c := command{job: cmp.Or(p.job, "daily"), args: append([]string{p.source}, p.outputs...)}
	if runID == "" {
		return c
	}
	return c.with("FLETCH_RUN_ID=" + runID)
}

func (p pipeline) run(t *testing.T, runID string) (printed string) {
	t.Helper()
	return p.command(runID).succeed(t)
}

// wantNoCommit checks that an action commits nothing to the outputs, not even the same rows.
func (p pipeline) wantNoCommit(t *testing.T, action func()) {
	t.Helper()
	versions := func() (all []string) {
		for _, name := range p.outputs {
			all = append(all, outputs[name].version(t))
		}
		return all
	}
	before := versions()
	action()
	if after := versions(); !slices.Equal(before, after) {
		t.Fatalf("the outputs have changed from\n%s\nto\n%s", before, after)
	}
}

// wantStop checks that a command stops with each of some texts, and commits nothing.
func (p pipeline) wantStop(t *testing.T, c command, texts ...string) {
	t.Helper()
	p.wantNoCommit(t, func() { c.stop(t, texts...) })
}

// wantDays checks that outputs have the rows of the days from 1 to last, each exactly once.
func wantDays(t *testing.T, last int64, names ...string) {
	t.Helper()
	wantIDs(t, idsUntil(last), names...)
}

func wantIDs(t *testing.T, want []int64, names ...string) {
	t.Helper()
	want = slices.Sorted(slices.Values(want))
	for _, name := range names {
		rows, err := local.Collect(t.Context(), outputs[name].read(engine.NewJob("check")))
		must(t, err)
		var have []int64
		for _, r := range rows {
			have = append(have, r.ID)
		}
		if slices.Sort(have); !slices.Equal(have, want) {
			t.Fatalf("the output %q has the rows %v, want %v", name, have, want)
		}
	}
}
