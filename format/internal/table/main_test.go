package table

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// field returns a field that has the same name in the files.
func field(id int32, name string, kind Kind, inner ...*Field) *Field {
	return &Field{Name: name, ID: id, Stored: []string{name}, Kind: kind, Fields: inner}
}

func withDefault(t *testing.T, f *Field, text string) *Field {
	t.Helper()
	var err error
	if f.Default, err = f.Parse(text); err != nil {
		t.Fatal(err)
	}
	return f
}

// write returns a new Parquet file.
func write[T any](t *testing.T, records ...T) File {
	t.Helper()
	job, dir := engine.NewJob("write"), filepath.Join(t.TempDir(), "id=-1")
	parquetio.Write(engine.Repartition(engine.FromSlice(job, records), 1), dir)
	if _, err := local.Run(t.Context(), job, local.Config{Quiet: true}); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "part-00000.parquet")
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return File{Location: "file:" + path, Size: info.Size(), Rows: int64(len(records))}
}

// fixed is a table that has one snapshot.
type fixed struct {
	root   string
	fields []*Field
	files  []File
}

func (f fixed) open(context.Context, string, string) (*Snapshot, error) {
	return &Snapshot{ID: "version 1", Schema: Schema{Fields: f.fields}, Store: Store{Root: f.root}, Scan: func(_ context.Context, s *Scan) error {
		for _, file := range f.files {
			if err := s.Add(file); err != nil {
				return err
			}
		}
		return nil
	}}, nil
}

func read[T any](job *engine.Job, format Format, o Options, shared ...source.Option) engine.Dataset[T] {
	return Read[T](job, "test.Read", "/table", format, &o, shared)
}

func collect[T any](t *testing.T, f fixed, o Options, config local.Config) ([]T, error) {
	t.Helper()
	return local.CollectWith(t.Context(), read[T](engine.NewJob("read"), f.open, o), config)
}

func condition(column, comparison string, values ...any) (o Options) {
	o.Where(column, comparison, values)
	return o
}

// wantRows reads a table as one split and as many.
func wantRows[T any](t *testing.T, f fixed, o Options, want []T) {
	t.Helper()
	for _, config := range []local.Config{{}, {Parallelism: 64, MemoryBytes: 64 << 20, SplitBytes: 64 << 10}} {
		got, err := collect[T](t, f, o, config)
		if err != nil {
			t.Fatal(err)
		}
		same(t, got, want)
	}
}

func same[T any](t *testing.T, got, want []T) {
	t.Helper()
	for i := range min(len(got), len(want)) {
		if !reflect.DeepEqual(got[i], want[i]) {
			t.Fatalf("row %d is %+v, want %+v", i, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		t.Fatalf("got %d rows, want %d", len(got), len(want))
	}
}

func filtered[T any](all []T, keep func(T) bool) (kept []T) {
	for _, v := range all {
		if keep(v) {
			kept = append(kept, v)
		}
	}
	return kept
}

type idRow struct{ ID int64 }

func idRows(from, to int64) (rows []idRow) {
	for id := from; id < to; id++ {
		rows = append(rows, idRow{id})
	}
	return rows
}
