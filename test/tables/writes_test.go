//go:build spark

package tables

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/sink"
	"fletch/local"
	"fletch/test/servers"
)

// TestWrites has other engines read and change what Fletch writes. Its parts share one Spark. With -artifacts, the tables are kept.
func TestWrites(t *testing.T) {
	e := startEngines(t, spark4)
	t.Run("state", e.testState)
	t.Run("restores", e.testRestores)
	t.Run("repairs", e.testRepairs)
	t.Run("race", e.testRace)
	t.Run("types", e.testTypes)
	t.Run("foreign", e.testForeign)
	t.Run("rules", e.testRules)
	e.testValues(t)
}

// TestWritesForSpark3 has the parts in which that version differs.
func TestWritesForSpark3(t *testing.T) { startEngines(t, spark3).testValues(t) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// engines is a running spark/engines.py, which takes one call at a time.
type engines struct {
	dir, catalog string
	calls        *json.Encoder
	answers      *json.Decoder
}

func startEngines(t *testing.T, spark string) *engines {
	e := &engines{dir: t.ArtifactDir()}
	e.catalog = servers.IcebergOnDisk(t, e.dir)
	answers, theirs, err := os.Pipe()
	must(0, err)
	cmd := exec.Command("spark/run.sh", spark, "engines.py", e.dir, e.catalog)
	cmd.Stderr, cmd.ExtraFiles = t.Output(), []*os.File{theirs}
	calls := must(cmd.StdinPipe())
	must(0, errors.Join(cmd.Start(), theirs.Close()))
	t.Cleanup(func() {
		if err := errors.Join(calls.Close(), cmd.Wait(), answers.Close()); err != nil {
			t.Error(err)
		}
	})
	e.calls, e.answers = json.NewEncoder(calls), json.NewDecoder(answers)
	must(e.try("sql", "create namespace iceberg.db"))
	return e
}

func (e *engines) try(call ...any) ([][]any, error) {
	var answer struct {
		Rows  [][]any
		Error string
	}
	must(0, errors.Join(e.calls.Encode(call), e.answers.Decode(&answer)))
	if answer.Error != "" {
		return nil, fmt.Errorf("%v: %s", call, answer.Error)
	}
	return answer.Rows, nil
}

// target is a table that a test writes.
type target struct {
	*engines
	t                   *testing.T
	query               Query
	format, root, inSQL string
	readers             []string // of spark/readers.py
	create, partitions  sink.Option
}

// withTable runs a subtest whose name begins with the format of its table.
func (e *engines) withTable(t *testing.T, name string, test func(*target)) {
	t.Run(name, func(t *testing.T) {
		id := strings.ToLower(strings.ReplaceAll(t.Name(), "/", "_"))
		x := &target{engines: e, t: t, format: strings.Fields(name)[0], root: filepath.Join(e.dir, "db", id)}
		if x.format == "iceberg" {
			x.query = Query{name: "db." + id, isIceberg: true}.with(iceberg.Catalog(e.catalog), nil)
			x.inSQL, x.readers = "iceberg.db."+id, []string{"Spark", "PyIceberg", "DuckDB"}
			x.create, x.partitions = iceberg.Create(), iceberg.ReplacePartitions()
		} else {
			x.query = Query{name: x.root}
			x.inSQL, x.readers = "delta.`"+x.root+"`", []string{"Spark", "delta-rs", "delta-rs dataset", "DuckDB"}
			x.create, x.partitions = delta.Create(), delta.ReplacePartitions()
		}
		test(x)
	})
}

func (x *target) check(err error) {
	x.t.Helper()
	if err != nil {
		x.t.Fatal(err)
	}
}

func (x *target) call(call ...any) [][]any {
	x.t.Helper()
	rows, err := x.try(call...)
	x.check(err)
	return rows
}

// sql has Spark run statements, in which $t is the table. It returns the rows of the last.
func (x *target) sql(statements ...string) (rows [][]any) {
	x.t.Helper()
	for _, s := range statements {
		rows = x.call("sql", strings.NewReplacer("$t", x.inSQL, "$format", x.format).Replace(s))
	}
	return rows
}

// holds checks that a query returns true.
func (x *target) holds(query string) {
	x.t.Helper()
	if got := fmt.Sprint(x.sql(query)); got != "[[true]]" {
		x.t.Errorf("%s: got %s", query, got)
	}
}

func (x *target) withoutReaders(names ...string) {
	x.readers = slices.DeleteFunc(x.readers, func(name string) bool { return slices.Contains(names, name) })
}

func write[T any](in engine.Dataset[T], catalog, name string, options ...sink.Option) *engine.Job {
	if filepath.IsAbs(name) {
		delta.Write(in, name, options...)
	} else {
		iceberg.Write(in, catalog, name, options...)
	}
	return in.Job()
}

func put[T any](x *target, records []T, options ...sink.Option) error {
	_, err := local.Run(x.t.Context(), write(engine.FromSlice(engine.NewJob("put"), records), x.catalog, x.query.name, options...), config)
	return err
}

// allRead checks that Fletch and all other readers find exactly these records.
func allRead[T any](x *target, records []T) {
	x.t.Helper()
	var columns []string
	for f := range reflect.TypeFor[T]().Fields() {
		columns = append(columns, f.Tag.Get("fletch"))
	}
	want := linesOf(rowsOf(elements(records)))
	compare := func(reader string, rows [][]any, err error) {
		x.t.Helper()
		if err == nil {
			err = linesOf(rows).between(want, want)
		}
		if err != nil {
			x.t.Errorf("%s: %v", reader, err)
		}
	}
	own, err := Read[T](x.t.Context(), x.query)
	compare("Fletch", rowsOf(own), err)
	for _, reader := range x.readers {
		rows, err := x.try("read", reader, x.inSQL, columns)
		compare(reader, rows, err)
	}
}

// trimLog deletes all of a Delta Lake table's log that precedes the last checkpoint. Spark's own clean-up spares the current day.
func (x *target) trimLog() {
	x.t.Helper()
	var last struct{ Version int }
	text, err := os.ReadFile(x.root + "/_delta_log/_last_checkpoint")
	x.check(errors.Join(err, json.Unmarshal(text, &last)))
	for _, file := range must(filepath.Glob(x.root + "/_delta_log/0*")) {
		if filepath.Base(file) < fmt.Sprintf("%020d", last.Version) {
			x.check(os.Remove(file))
		}
	}
	x.call("forget_logs")
}

// maintain has Spark compact the table, and remove its history and all files that it does not know.
func (x *target) maintain() {
	x.t.Helper()
	x.removesOrphans(func() {
		if x.query.isIceberg {
			x.sql("call iceberg.system.rewrite_manifests('$t')",
				"call iceberg.system.rewrite_data_files(table => '$t', options => map('rewrite-all', 'true'))",
				"call iceberg.system.expire_snapshots('$t', timestamp '9999-01-01')")
			x.holds("select count(*) = 0 from $t.snapshots anti join $t.refs using (snapshot_id)")
			x.call("remove_orphans", x.inSQL)
			return
		}
		x.sql("optimize $t", "vacuum $t retain 0 hours")
		x.call("checkpoint", x.root)
		x.trimLog()
	})
}

// removesOrphans runs maintenance, and checks that it has not spared files for being young.
func (x *target) removesOrphans(maintenance func()) {
	x.t.Helper()
	orphan := x.root + "/orphan.parquet"
	x.check(os.WriteFile(orphan, nil, 0o644))
	maintenance()
	if _, err := os.Stat(orphan); err == nil {
		x.t.Error("the maintenance has left an orphan")
	}
}
