package stored

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/local"
	"fletch/storage/object"
)

// The fixtures have hashes of these names, of the job's name and of its arguments.
const (
	workDir      = "/proc/self/cwd/" // absolute, and yet each test has its own
	bucketURL    = "store://bucket/"
	catalogURL   = "http://catalog.invalid"
	icebergTable = "shop.orders"
)

type row struct {
	ID int64 `fletch:"id" json:"id"`
}

// idsOf returns the IDs of the rows that arrive on a day.
func idsOf(day int64) []int64 { return []int64{10*day + 1, 10*day + 2} }

// source is an input that grows each day.
type source struct {
	deliver func(t *testing.T, day int64)
	readNew func(*engine.Job) engine.Dataset[row]
}

var sources = map[string]source{
	"files":   {deliverFile, newFiles("in")},
	"objects": {deliverObject, newFiles(bucketURL + "in")},
	"delta": {deliverTo(deltaOutput(bucketURL + "in")), func(job *engine.Job) engine.Dataset[row] {
		return delta.Read[row](job, bucketURL+"in", delta.OnlyNewRows())
	}},
	"iceberg": {deliverTo(outputs["iceberg"]), func(job *engine.Job) engine.Dataset[row] {
		return iceberg.Read[row](job, icebergTable, iceberg.Catalog(catalogURL), iceberg.OnlyNewRows())
	}},
}

func newFiles(dir string) func(*engine.Job) engine.Dataset[row] {
	return func(job *engine.Job) engine.Dataset[row] {
		return jsonio.ReadWith[row](job, dir, jsonio.OnlyNewFiles())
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
	_, err := new(bucket).Put(t.Context(), name, content, object.Condition{})
	must(t, err)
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
}

var outputs = map[string]output{
	"directory": fileOutput(workDir + "out"),
	"store":     fileOutput(bucketURL + "out"),
	"delta":     deltaOutput(workDir + "delta"),
	"iceberg": {
		write: func(rows engine.Dataset[row]) { iceberg.Write(rows, catalogURL, icebergTable, iceberg.Create()) },
		read: func(job *engine.Job) engine.Dataset[row] {
			return iceberg.Read[row](job, icebergTable, iceberg.Catalog(catalogURL))
		},
	},
}

func fileOutput(dir string) output {
	return output{
		write: func(rows engine.Dataset[row]) { jsonio.WriteWith(rows, dir, sink.Append()) },
		read:  func(job *engine.Job) engine.Dataset[row] { return jsonio.Read[row](job, dir) },
	}
}

func deltaOutput(dir string) output {
	return output{
		write: func(rows engine.Dataset[row]) { delta.Write(rows, dir, delta.Create()) },
		read:  func(job *engine.Job) engine.Dataset[row] { return delta.Read[row](job, dir) },
	}
}

// declare makes a job that copies the new rows of a source to outputs. The arguments are their names.
func declare(args []string) (*engine.Job, error) {
	job := engine.NewJob("daily")
	rows := sources[args[0]].readNew(job)
	for _, name := range args[1:] {
		outputs[name].write(rows)
	}
	return job, nil
}

// pipeline is that job with its arguments. Its fixture has the runs day-1 and day-2.
type pipeline struct {
	source  string
	outputs []string // in the order of their commits
	killed  bool     // day-2 was killed after its first commit
}

// name is that of the fixture.
func (p pipeline) name() string {
	name := p.source + "-to-" + strings.Join(p.outputs, "-and-")
	if p.killed {
		name += "-killed"
	}
	return name
}

func (p pipeline) args() []string { return append([]string{p.source}, p.outputs...) }

func (p pipeline) deliver(t *testing.T, day int64) { sources[p.source].deliver(t, day) }

func (p pipeline) run(t *testing.T, runID string) {
	t.Helper()
	job, err := engine.Declare(declare, p.args())
	must(t, err)
	_, err = local.Run(t.Context(), job, local.Config{RunID: runID})
	must(t, err)
}

// wantDays checks that outputs have the rows of the days from 1 to last, each exactly once.
func wantDays(t *testing.T, last int64, names ...string) {
	t.Helper()
	var want []int64
	for day := range last {
		want = append(want, idsOf(day+1)...)
	}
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
