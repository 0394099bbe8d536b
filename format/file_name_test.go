package format_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/fileio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

// named has the name first, so that the other fields' columns move.
type named struct {
	File string
	N    int64
}

// readNamed reads files of a format with source.FileName("file").
func readNamed[T any](format, pattern string) engine.Dataset[T] {
	job, name := engine.NewJob("read"), source.FileName("file")
	switch format {
	case "csv":
		return csvio.Read[T](job, pattern, name)
	case "json":
		return jsonio.ReadWith[T](job, pattern, name)
	case "parquet":
		return parquetio.Read[T](job, pattern, name)
	}
	return arrowio.ReadWith[T](job, pattern, name)
}

// stored writes files into a new directory.
func stored(t *testing.T, files map[string]string) string {
	dir, all := t.TempDir(), fstest.MapFS{}
	for name, content := range files {
		all[name] = &fstest.MapFile{Data: []byte(content)}
	}
	if err := os.CopyFS(dir, all); err != nil {
		t.Fatal(err)
	}
	return dir
}

func fileOf[T any](t *testing.T, format string, records ...T) string {
	return string(firstPart(t, write(t, format, records)))
}

// Small files share a task. A column or a directory with the field's name does not count, and the name is absolute.
func TestFileName(t *testing.T) {
	type other struct{ File, N int64 }
	type record struct {
		N    int64
		File engine.Optional[string]
		Day  int
	}
	for _, format := range formats {
		t.Run(format, func(t *testing.T) {
			dir := stored(t, map[string]string{
				"day=1/a":        fileOf(t, format, narrow{1}),
				"day=1/b":        fileOf(t, format, other{7, 2}, other{7, 3}),
				"day=2/file=x/c": fileOf(t, format, narrow{4}),
			})
			t.Chdir(dir)
			a, b, c := engine.Some(dir+"/day=1/a"), engine.Some(dir+"/day=1/b"), engine.Some(dir+"/day=2/file=x/c")
			expect(t, readNamed[record](format, "."), record{1, a, 1}, record{2, b, 1}, record{3, b, 1}, record{4, c, 2})
		})
	}
}

func TestFileNameInSplitsOfAStore(t *testing.T) {
	store := &objecttest.Memory{}
	scheme := "named" + filepath.Base(filepath.Dir(t.TempDir()))[len(t.Name()):] // a scheme can be registered only once
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return store, nil }, "region")
	for _, format := range formats {
		var want []named
		for _, file := range []named{{format + "/a", 300}, {format + "/b", 2000}} {
			if _, err := store.Put(t.Context(), file.File, wideFile(t, format, int(file.N)), object.Condition{}); err != nil {
				t.Fatal(err)
			}
			for n := range file.N {
				want = append(want, named{scheme + "://bucket/" + file.File, n})
			}
		}
		got, err := local.CollectWith(t.Context(), readNamed[named](format, scheme+"://bucket/"+format+"/?region=north"), local.Config{SplitBytes: 16 << 10})
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %d records, beginning with %v: %v", format, len(got), got[:min(len(got), 1)], err)
		}
	}
}

func TestFileNameInText(t *testing.T) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write([]byte("[\n {\n  \"n\": 1\n },\n {\"n\": 2}\n]")); errors.Join(err, w.Close()) != nil {
		t.Fatal(err)
	}
	dir, name := stored(t, map[string]string{"array.gz": packed.String(), "bare": "5,x\n", "header": "n\n6\n"}), source.FileName("file")
	type tagged struct {
		Origin string `json:"file,omitempty"`
		Count  int    `json:"n"`
	}
	expect(t, readNamed[tagged]("json", dir+"/array.gz"), tagged{dir + "/array.gz", 1}, tagged{dir + "/array.gz", 2})
	expect(t, csvio.Read[named](engine.NewJob("read"), dir+"/bare", name, csvio.NoHeader()), named{dir + "/bare", 5})
	expect(t, textio.ReadLinesWith(engine.NewJob("read"), dir+"/bare", name), textio.Line{File: dir + "/bare", Text: "5,x"})

	in, err := os.Open(dir + "/header")
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	defer func(before *os.File) { os.Stdin = before }(os.Stdin)
	os.Stdin = in
	expect(t, readNamed[named]("csv", "-"), named{"standard input", 6})
}

// The keys of a join reach the right column of a Parquet reader, and its bytes are counted.
func TestFileNameWithJoinFilter(t *testing.T) {
	type pair struct{ N, M int64 }
	type record struct {
		File string
		N, M int64
	}
	var pairs []pair
	for n := range int64(5000) {
		pairs = append(pairs, pair{n, -n})
	}
	file, out := stored(t, map[string]string{"a": fileOf(t, "parquet", pairs...)})+"/a", filepath.Join(t.TempDir(), "csv")
	job := engine.NewJob("join")
	records := parquetio.Read[record](job, file, source.FileName("file"), parquetio.Where("M", "<", -3))
	csvio.Write(engine.SemiJoinOn(records, engine.FromSlice(job, []narrow{{2}, {7}}), func(r *record, k *narrow) engine.Match {
		return engine.Equal(&r.N, &k.N)
	}), out)
	result, err := local.Run(t.Context(), job, local.Config{})
	if err != nil {
		t.Fatal(err)
	}
	expect(t, read[record](out), record{file, 7, -7})
	for _, s := range result.Stages {
		if strings.Contains(s.Name, "parquetio.Read") && (s.Metrics.RowsIn != 1 || s.Metrics.BytesIn == 0) {
			t.Errorf("%s has read %d rows and %d bytes", s.Name, s.Metrics.RowsIn, s.Metrics.BytesIn)
		}
	}
}

type positive int

func (p *positive) UnmarshalJSON(text []byte) error {
	if text[0] == '-' {
		return errors.New("it is negative")
	}
	return json.Unmarshal(text, (*int)(p))
}

func TestFileNameWithNewFilesAndQuarantine(t *testing.T) {
	type record struct {
		File string
		N    positive
	}
	dir, out := t.TempDir(), filepath.Join(t.TempDir(), "csv")
	for _, n := range []int{1, 2} {
		if err := os.WriteFile(fmt.Sprint(dir, "/", n), fmt.Appendf(nil, "{\"N\":-5}\n{\"N\":%d}\n", n), 0o600); err != nil {
			t.Fatal(err)
		}
		job := engine.NewJob("ingest")
		csvio.WriteWith(jsonio.ReadWith[record](job, dir, source.FileName("file"), source.OnlyNewFiles()), out, sink.Append())
		result, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 1})
		if err != nil {
			t.Fatal(err)
		}
		if failed, err := os.ReadFile(result.Quarantine); !strings.Contains(string(failed), `{\"N\":-5}`) {
			t.Errorf("the quarantine has %s: %v", failed, err)
		}
	}
	got, err := local.Collect(t.Context(), read[named](out))
	slices.SortFunc(got, func(a, b named) int { return int(a.N - b.N) })
	if err != nil || !slices.Equal(got, []named{{dir + "/1", 1}, {dir + "/2", 2}}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestFileNameRefused(t *testing.T) {
	job, name := engine.NewJob, source.FileName("file")
	for _, format := range formats {
		expectError(t, readNamed[narrow](format, "x"), `source.FileName("file"): format_test.narrow has no such field, only "N"`)
		expectError(t, readNamed[struct{ File, N int }](format, "x"), "make it a plain string")
		expectError(t, readNamed[struct{ File, N any }](format, "x"), "make it a plain string")
		expectError(t, readNamed[struct{ File string }](format, "x"), "has no other field")
		expectError(t, readNamed[map[string]string](format, "x"), "is read as one value")
	}
	expectError(t, csvio.Read[named](job("twice"), "x", name, name), "give source.FileName once")
	expectError(t, csvio.Read[named](job("empty"), "x", source.FileName("")), "with the name of a field")
	expectError(t, parquetio.Read[named](job("where"), "x", name, parquetio.AnyOf(parquetio.Where("FILE", "=", "a"))), "select files with the pattern")
	expectError(t, textio.ReadWith(job("text"), "x", name), "use textio.ReadLinesWith")
	expectError(t, fileio.Read(job("files"), "x", name), "in the field Path")
}
