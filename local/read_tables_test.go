package local_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	sourceopt "fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

type numbered struct{ ID int64 }

// writeNumbered makes dir an output with one record.
func writeNumbered(t *testing.T, write func(engine.Dataset[numbered], string), dir string, id int64) {
	t.Helper()
	job := engine.NewJob("write")
	write(engine.FromSlice(job, []numbered{{id}}), dir)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
}

// TestTablesAsFiles follows the advice of the error in each format. The input is a streaming output whose only file was never committed.
func TestTablesAsFiles(t *testing.T) {
	tryTable(t, "parquetio.Read", parquetio.Write, parquetio.Read[numbered], sourceopt.TablesAsFiles())
	tryTable(t, "csvio.Read", csvio.Write, csvio.Read[numbered], sourceopt.TablesAsFiles())
	tryTable(t, "jsonio.ReadWith", jsonio.Write, jsonio.ReadWith[numbered], sourceopt.TablesAsFiles())
	tryTable(t, "arrowio.ReadWith", arrowio.Write, arrowio.ReadWith[numbered], sourceopt.TablesAsFiles())
	tryTable(t, "textio.ReadWith", jsonio.Write, textio.ReadWith, sourceopt.TablesAsFiles())
	tryTable(t, "textio.ReadLinesWith", jsonio.Write, textio.ReadLinesWith, sourceopt.TablesAsFiles())
}

// directoryConditions are the options that can compare a column in the names of directories.
var directoryConditions = []func(string, string, ...any) parquetio.Option{
	parquetio.Where,
	func(column, is string, values ...any) parquetio.Option {
		return sourceopt.InDirectories(column, is, values...)
	},
}

func tryTable[T, O any](t *testing.T, advice string, write func(engine.Dataset[numbered], string), read func(*engine.Job, string, ...O) engine.Dataset[T], option O) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "out")
	writeNumbered(t, write, dir, 1)
	if err := os.Mkdir(dir+"/_spark_metadata", 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/_spark_metadata/0", []byte("v1"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := local.Collect(t.Context(), read(engine.NewJob("read"), dir))
	faulttest.Want(t, err, fault.Permanent, "Spark streaming", advice+" the option source.TablesAsFiles()")
	if got, err := local.Collect(t.Context(), read(engine.NewJob("read"), dir, option)); err != nil || len(got) != 1 {
		t.Errorf("%s: %v, %v", advice, got, err)
	}
}

// TestNullDirectory has conditions agree with what is read from p=NULL: a null for a number, the word for a string.
func TestNullDirectory(t *testing.T) {
	dir := t.TempDir()
	writeNumbered(t, parquetio.Write, dir+"/p=7", 1)
	writeNumbered(t, parquetio.Write, dir+"/p=NULL", 2)
	const seven, null = 1, 2
	for _, option := range directoryConditions {
		wantIDs[int64](t, dir, option("p", "=", nil), null)
		wantIDs[int64](t, dir, option("p", "!=", nil), seven)
		wantIDs[int64](t, dir, option("p", "!=", 8), seven)
		wantIDs[int64](t, dir, option("p", "=", 7, nil), seven, null)
		wantIDs[string](t, dir, option("p", "=", nil))
		wantIDs[string](t, dir, option("p", "!=", nil), seven, null)
		wantIDs[string](t, dir, option("p", "=", "NULL"), null)
	}
}

// TestDefaultDirectory has conditions agree with the null that an Optional gets from Hive's name for it.
func TestDefaultDirectory(t *testing.T) {
	dir := t.TempDir()
	writeNumbered(t, parquetio.Write, dir+"/p=m", 1)
	writeNumbered(t, parquetio.Write, dir+"/p=__HIVE_DEFAULT_PARTITION__", 2)
	for _, option := range directoryConditions {
		wantIDs[string](t, dir, option("p", "!=", "a"), 1)
		wantIDs[string](t, dir, option("p", "<", "z"), 1)
		wantIDs[string](t, dir, option("p", "=", nil), 2)
		wantIDs[string](t, dir, option("p", "=", ""), 2)
	}
}

func wantIDs[P any](t *testing.T, dir string, option parquetio.Option, want ...int64) {
	t.Helper()
	type row struct {
		ID int64
		P  engine.Optional[P]
	}
	rows, err := local.Collect(t.Context(), parquetio.Read[row](engine.NewJob("read"), dir, option))
	var got []int64
	for _, r := range rows {
		got = append(got, r.ID)
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v; want the IDs %v", rows, err, want)
	}
}
