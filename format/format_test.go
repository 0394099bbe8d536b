// Package format_test has the tests of what all formats must do alike.
package format_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var formats = []string{"csv", "json", "parquet", "arrow"}

// tryWrite writes records in a format, and returns their directory.
func tryWrite[T any](t testing.TB, format string, records []T, options ...sink.Option) (string, error) {
	dir, job := filepath.Join(t.TempDir(), format), engine.NewJob("write")
	map[string]func(engine.Dataset[T], string, ...sink.Option){
		"csv": csvio.WriteWith[T], "json": jsonio.WriteWith[T], "parquet": parquetio.WriteWith[T], "arrow": arrowio.WriteWith[T],
	}[format](engine.FromSlice(job, records), dir, options...)
	_, err := local.Run(t.Context(), job, local.Config{Parallelism: 1})
	return dir, err
}

func write[T any](t testing.TB, format string, records []T, options ...sink.Option) string {
	t.Helper()
	dir, err := tryWrite(t, format, records, options...)
	if err != nil {
		t.Fatalf("%s: %v", format, err)
	}
	return dir
}

// read returns the records in a directory that write has returned.
func read[T any](dir string) engine.Dataset[T] {
	job := engine.NewJob("read")
	switch filepath.Base(dir) {
	case "csv":
		return csvio.Read[T](job, dir)
	case "json":
		return jsonio.Read[T](job, dir)
	case "parquet":
		return parquetio.Read[T](job, dir)
	}
	return arrowio.Read[T](job, dir)
}

func expect[T any](t *testing.T, in engine.Dataset[T], want ...T) {
	t.Helper()
	if got, err := local.Collect(t.Context(), in); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v\nwant %v", got, err, want)
	}
}

func expectError[T any](t *testing.T, in engine.Dataset[T], want string) {
	t.Helper()
	if got, err := local.Collect(t.Context(), in); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, %v\nwant the error %q", got, err, want)
	}
}

// firstPart returns the content of the first file in a directory.
func firstPart(t testing.TB, dir string) []byte {
	t.Helper()
	parts, _ := filepath.Glob(filepath.Join(dir, "part-*"))
	if len(parts) == 0 {
		t.Fatalf("%s has no parts", dir)
	}
	content, err := os.ReadFile(parts[0])
	if err != nil {
		t.Fatal(err)
	}
	return content
}
