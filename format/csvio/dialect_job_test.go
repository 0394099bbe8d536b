package csvio_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

type reading struct {
	Station string
	Note    engine.Optional[string]
	Temp    engine.Optional[int]
}

var (
	readings = []reading{
		{"a", engine.Some(""), engine.Some(-999)},
		{"b", engine.Some("tab\there\nand\tthere"), engine.Some(3)},
		{Station: "a"},
		{Station: "b", Note: engine.Some(`\N`)},
	}
	writeHive = []sink.Option{csvio.WriteDelimiter('\t'), csvio.WriteNoHeader(), csvio.WriteNull(`\N`)}
	readHive  = []csvio.Option{csvio.Delimiter('\t'), csvio.NoHeader(), csvio.Null(`\N`), csvio.EmptyStrings()}
)

// A job prints pairs as Hadoop does by default: with a tab between them, and without a header.
func ExampleWriteWith() {
	job := engine.NewJob("pairs")
	pairs := engine.FromSlice(job, []engine.KV[string, int]{{Key: "rose", Value: 3}, {Key: "is", Value: 2}})
	csvio.WriteWith(pairs, "-", csvio.WriteDelimiter('\t'), csvio.WriteNoHeader())
	if _, err := local.Run(context.Background(), job, local.Config{}); err != nil {
		fmt.Println(err)
	}
	// Output:
	// rose	3
	// is	2
}

func writeRecords[T any](t *testing.T, records []T, dir string, options ...sink.Option) error {
	t.Helper()
	job := engine.NewJob("write")
	csvio.WriteWith(engine.FromSlice(job, records), dir, options...)
	_, err := local.Run(t.Context(), job, local.Config{})
	return err
}

func wantReadings(t *testing.T, pattern string, want []reading, options ...csvio.Option) {
	t.Helper()
	got, err := local.Collect(t.Context(), csvio.Read[reading](engine.NewJob("read"), pattern, options...))
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, error %v, want %v", got, err, want)
	}
}

func TestDialectWithSharedOptions(t *testing.T) {
	for name, c := range map[string]struct {
		glob    string
		options []sink.Option
	}{
		"plain":                  {"*.tsv", nil},
		"empty parts":            {"*.tsv", []sink.Option{sink.Files(6)}},
		"empty parts with marks": {"*.tsv", []sink.Option{sink.Files(6), csvio.WriteByteOrderMark()}},
		"empty parts in gzip":    {"*.tsv.gz", []sink.Option{sink.Files(6), sink.Gzip()}},
		"empty parts in zstd":    {"*.tsv.zst", []sink.Option{sink.Files(6), sink.Zstd()}},
		"file size":              {"*.tsv", []sink.Option{sink.FileSize(10), csvio.WriteByteOrderMark()}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "out")
			if err := writeRecords(t, readings, dir, slices.Concat(writeHive, c.options)...); err != nil {
				t.Fatal(err)
			}
			wantReadings(t, filepath.Join(dir, c.glob), readings, readHive...)
		})
	}
}

func TestAppendInDialect(t *testing.T) {
	semicolons := []sink.Option{csvio.WriteDelimiter(';'), csvio.WriteNull(`\N`), csvio.WriteByteOrderMark()}
	for _, c := range []struct {
		write []sink.Option
		read  []csvio.Option
	}{{writeHive, readHive}, {semicolons, []csvio.Option{csvio.Null(`\N`), csvio.EmptyStrings()}}} {
		dir := filepath.Join(t.TempDir(), "out")
		for range 2 {
			if err := writeRecords(t, readings[:1], dir, append(slices.Clip(c.write), sink.Append())...); err != nil {
				t.Fatal(err)
			}
		}
		wantReadings(t, dir, []reading{readings[0], readings[0]}, c.read...)
	}
}

func TestAppendInAnotherDialectIsRefused(t *testing.T) {
	for name, c := range map[string]struct{ first, second []sink.Option }{
		"delimiter":      {second: []sink.Option{csvio.WriteDelimiter(';')}},
		"header dropped": {second: []sink.Option{csvio.WriteNoHeader()}},
		"header added":   {first: []sink.Option{csvio.WriteNoHeader()}},
		"null word":      {[]sink.Option{csvio.WriteNull("NA")}, []sink.Option{csvio.WriteNull("NULL")}},
		"by its manifest": {
			[]sink.Option{csvio.WriteNull("NA"), sink.CommitByManifest()},
			[]sink.Option{sink.CommitByManifest()},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "out")
			if err := writeRecords(t, readings, dir, c.first...); err != nil {
				t.Fatal(err)
			}
			err := writeRecords(t, readings, dir, append(c.second, sink.Append())...)
			faulttest.Want(t, err, fault.Permanent, "was written with", "csvio.Write", "sink.CopyOf")
		})
	}
}

// The advice of that refusal works.
func TestCopyConvertsTheDialect(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	if err := writeRecords(t, readings[1:3], dir); err != nil {
		t.Fatal(err)
	}
	job := engine.NewJob("convert")
	csvio.WriteWith(csvio.Read[reading](job, dir), dir, csvio.WriteNoHeader(), sink.Replace(), sink.CopyOf(dir))
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	if err := writeRecords(t, readings[2:3], dir, csvio.WriteNoHeader(), sink.Append()); err != nil {
		t.Fatal(err)
	}
	got, err := local.Collect(t.Context(), csvio.Read[reading](engine.NewJob("read"), dir, csvio.NoHeader()))
	if len(got) != 3 || err != nil {
		t.Errorf("got %v, error %v", got, err)
	}
}

func TestAppendWithoutHeaderKeepsTheOrderOfColumns(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	if err := writeRecords(t, []struct{ From, To string }{{"a", "b"}}, dir, csvio.WriteNoHeader()); err != nil {
		t.Fatal(err)
	}
	err := writeRecords(t, []struct{ To, From string }{{"b", "a"}}, dir, csvio.WriteNoHeader(), sink.Append())
	faulttest.Want(t, err, fault.Permanent, `["From" "To"]`, `["To" "From"]`)
}

func TestAppendToFilesOfAnotherProgram(t *testing.T) {
	for text, refusal := range map[string]string{
		"x\t\\N\t1\ny\tz\t\\N\n":        "",
		"Station\tNote\tTemp\nx\t\t1\n": "from a header to a record",
		"x\t1\n":                        "from 2 to 3",
		"x\ty\t1\nx\t1\ty\n":            `"Temp" from another type`,
	} {
		dir := write(t, map[string]string{"part-00000.tsv": text, "_SUCCESS": ""})
		err := writeRecords(t, readings, dir, append(slices.Clip(writeHive), sink.Append())...)
		if (err == nil) != (refusal == "") || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("%q: error %v, want %q", text, err, refusal)
		}
	}
}

// Without a header, the columns of directories are not among those of the files.
func TestDialectWithDirectories(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	if err := writeRecords(t, readings, dir, append(slices.Clip(writeHive), sink.By("Station"))...); err != nil {
		t.Fatal(err)
	}
	wantReadings(t, dir, []reading{readings[0], readings[2], readings[1], readings[3]}, readHive...)
}

func TestSomeColumnsWithDirectories(t *testing.T) {
	type pair struct{ Station, Note string }
	type triple struct{ Station, Note, Temp string }
	type single struct{ Station string }
	want := []pair{{"a", "12;5"}}
	check := func(dir string, want []pair) {
		t.Helper()
		got, err := local.Collect(t.Context(), csvio.Read[pair](engine.NewJob("read"), dir, csvio.NoHeader()))
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("got %v, error %v, want %v", got, err, want)
		}
	}
	byStation := []sink.Option{csvio.WriteNoHeader(), sink.By("Station")}
	same, wider := filepath.Join(t.TempDir(), "out"), filepath.Join(t.TempDir(), "out")
	whole := filepath.Join(t.TempDir(), "Station=b", "out")
	err := errors.Join(
		writeRecords(t, want, same, byStation...),
		writeRecords(t, []triple{{"a", "12;5", "t"}}, wider, byStation...),
		writeRecords(t, []triple{{"a", "n", "t"}}, whole, csvio.WriteNoHeader(), sink.By("Temp")))
	if err != nil {
		t.Fatal(err)
	}
	check(same, want)
	check(wider, want)
	check(whole, []pair{{"a", "n"}})
	got, err := local.Collect(t.Context(), csvio.Read[single](engine.NewJob("read"), wider, csvio.NoHeader()))
	if err != nil || len(got) != 1 || got[0].Station != "a" {
		t.Errorf("got %v, error %v", got, err)
	}

	// Other programs may store the column of a directory in the files too.
	for _, text := range []string{"a,n\n", "a;n\n", "a,n,t\n", "n\n"} {
		dir := filepath.Join(t.TempDir(), "Station=a")
		err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(dir+"/part-00000.csv", []byte(text), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		check(dir, []pair{{"a", "n"}})
	}
}

func TestAppendAfterRecordThatEqualsTheNames(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	for range 2 {
		err := writeRecords(t, []struct{ Word string }{{"Word"}}, dir, csvio.WriteNoHeader(), sink.Append())
		if err != nil {
			t.Fatal(err)
		}
	}
}

func TestValueThatEqualsTheNullWord(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	faulttest.Want(t, writeRecords(t, readings, dir, csvio.WriteNull("-999")), fault.User,
		"-999 would be read as no value")
	if _, err := os.Stat(dir); err == nil {
		t.Error("the output was published")
	}
}

func TestInvalidDialects(t *testing.T) {
	for want, options := range map[string][]sink.Option{
		`WriteDelimiter('t'): give`:    {csvio.WriteDelimiter('t')},
		`WriteDelimiter('"'): give`:    {csvio.WriteDelimiter('"')},
		`WriteDelimiter('\n'): give`:   {csvio.WriteDelimiter('\n')},
		`WriteDelimiter('§'): give`:    {csvio.WriteDelimiter('§')},
		`WriteDelimiter('\x00'): give`: {csvio.WriteDelimiter(0)},
		`WriteNull("a,b"): the word`:   {csvio.WriteNull("a,b")},
		`WriteNull("n/a"): the word`:   {csvio.WriteNull("n/a"), csvio.WriteDelimiter('/')},
		`WriteNull("NA "): the word`:   {csvio.WriteNull("NA ")},
		`WriteNull("\"\""): the word`:  {csvio.WriteNull(`""`)},
	} {
		job := engine.NewJob("invalid")
		csvio.WriteWith(engine.FromSlice(job, readings), "out", options...)
		faulttest.Want(t, job.Err(), fault.Permanent, want)
	}
	job := engine.NewJob("invalid")
	jsonio.WriteWith(csvio.Read[reading](job, "in", csvio.EmptyStrings()), "out", csvio.WriteNoHeader())
	faulttest.Want(t, job.Err(), fault.Permanent, "name it with csvio.Null",
		"WriteNoHeader is an option of csvio.Write")
}
