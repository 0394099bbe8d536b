package local_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	sourceopt "fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

// TestReadDirectories reads in every format what sink.By has written.
func TestReadDirectories(t *testing.T) {
	all := []visit{
		{"DE", "a", engine.Some(int16(2026))}, {"", "b", engine.Some(int16(7))}, {"../a=b", "c", engine.Some(int16(-1))}, {"é", "d", batch.Optional[int16]{}}, {"DE", "e", engine.Some(int16(2026))},
		{"K\xf6ln", "f", engine.Some(int16(1))}, {"K\xe4ln", "g", engine.Some(int16(1))}, // not UTF-8
		{"like.a.tmp", "h", engine.Some(int16(1))}, {"like a backup~", "i", engine.Some(int16(1))},
	}
	type format struct {
		write func(in engine.Dataset[visit], dir string, options ...sink.Option)
		read  func(job *engine.Job, dir string) engine.Dataset[visit]
	}
	above := map[string]func(job *engine.Job, dir, column string, least any) engine.Dataset[visit]{
		"csv": func(job *engine.Job, dir, column string, least any) engine.Dataset[visit] {
			return csvio.Read[visit](job, dir, sourceopt.InDirectories(column, ">=", least))
		},
		"json": func(job *engine.Job, dir, column string, least any) engine.Dataset[visit] {
			return jsonio.ReadWith[visit](job, dir+"/country=DE", sourceopt.Also(dir), sourceopt.InDirectories(column, ">=", least))
		},
		"arrow": func(job *engine.Job, dir, column string, least any) engine.Dataset[visit] {
			return arrowio.ReadWith[visit](job, dir+"/country=DE", sourceopt.Also(dir), sourceopt.InDirectories(column, ">=", least))
		},
		"parquet": func(job *engine.Job, dir, column string, least any) engine.Dataset[visit] {
			return parquetio.Read[visit](job, dir, sourceopt.InDirectories(column, ">=", least))
		},
	}
	for name, f := range map[string]format{
		"csv":     {csvio.WriteWith[visit], func(job *engine.Job, dir string) engine.Dataset[visit] { return csvio.Read[visit](job, dir) }},
		"json":    {jsonio.WriteWith[visit], func(job *engine.Job, dir string) engine.Dataset[visit] { return jsonio.Read[visit](job, dir) }},
		"arrow":   {arrowio.WriteWith[visit], func(job *engine.Job, dir string) engine.Dataset[visit] { return arrowio.Read[visit](job, dir) }},
		"parquet": {parquetio.WriteWith[visit], func(job *engine.Job, dir string) engine.Dataset[visit] { return parquetio.Read[visit](job, dir) }},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "out")
			job := engine.NewJob("write")
			f.write(engine.FromSlice(job, all), dir, sink.By("country", "Year"))
			if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
				t.Fatal(err)
			}
			got, err := local.Collect(t.Context(), f.read(engine.NewJob("read"), dir))
			if err != nil {
				t.Fatal(err)
			}
			slices.SortFunc(got, func(a, b visit) int { return strings.Compare(a.Page, b.Page) })
			if !slices.Equal(got, all) {
				t.Errorf("read  %v\nwrote %v", got, all)
			}

			if got, err := local.Collect(t.Context(), above[name](engine.NewJob("read some"), dir, "year", 7)); err != nil || len(got) != 3 {
				t.Errorf("from the year 7 on: %v, %v", got, err)
			}
			_, err = local.Collect(t.Context(), above[name](engine.NewJob("read none"), dir, "year", 3000))
			faulttest.Want(t, err, fault.Permanent, "holds no files in directories that can have year >= 3000")
			_, err = local.Collect(t.Context(), above[name](engine.NewJob("misspelt"), dir, "month", 7))
			faulttest.Want(t, err, fault.User, "is below no directory that names the column month")
			if err := above[name](engine.NewJob("wrong"), dir, "year", nil).Job().Err(); err == nil {
				t.Error("a year is compared with nil")
			}

			job = engine.NewJob("write nothing")
			f.write(engine.FromSlice(job, all[:0]), dir+"-empty", sink.By("country", "Year"))
			if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
				t.Fatal(err)
			}
			sorted := engine.SortBy(f.read(engine.NewJob("read nothing"), dir+"-empty"), engine.Asc(func(v visit) string { return v.Page }))
			if got, err := local.Collect(t.Context(), sorted); err != nil || len(got) > 0 {
				t.Errorf("an output without records has %v, %v", got, err)
			}
		})
	}
}

// TestWhereDirectories reads directories by conditions. Those that are excluded are not listed, so it does not matter that they can't be read.
func TestWhereDirectories(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	job := engine.NewJob("write")
	parquetio.WriteWith(engine.Map(engine.Range(job, 0, 100), func(i int64) visit {
		return visit{Country: fmt.Sprint("c", i%2), Page: fmt.Sprint(i), Year: engine.Some(int16(2000 + i%10))}
	}), dir, sink.By("country", "Year"))
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	broken, err := filepath.Glob(dir + "/*/Year=2003/*.parquet")
	if err != nil || len(broken) != 1 {
		t.Fatal(broken, err)
	}
	if err := os.WriteFile(broken[0], []byte("no Parquet file"), 0o600); err != nil {
		t.Fatal(err)
	}
	type page struct{ Page string } // without the columns of the conditions
	read := func(options ...parquetio.Option) ([]page, error) {
		return local.Collect(t.Context(), parquetio.Read[page](engine.NewJob("read"), dir, options...))
	}
	got, err := read(sourceopt.InDirectories("Year", ">", 2003), parquetio.Where("country", "=", "c0"), parquetio.Where("Page", "!=", "4"))
	if err != nil || len(got) != 29 { // 30 of the years 2004, 2006 and 2008, without one
		t.Errorf("%d records, %v", len(got), err)
	}
	_, err = read(sourceopt.InDirectories("Year", ">", 2010))
	faulttest.Want(t, err, fault.Permanent, "holds no files in directories that can have Year > 2010")
}

// TestWhereEmptyDirectory compares with empty strings, whose directory has the name of those without a value.
func TestWhereEmptyDirectory(t *testing.T) {
	dir, job := filepath.Join(t.TempDir(), "out"), engine.NewJob("write")
	parquetio.WriteWith(engine.FromSlice(job, []visit{{Country: "DE", Page: "a"}, {Country: "", Page: "b"}}), dir, sink.By("country"))
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		is    string
		value any
		want  string
	}{{"=", "", "b"}, {"!=", "DE", "b"}, {"=", nil, "b"}, {"!=", nil, "a"}, {"!=", "", "a"}, {"=", "DE", "a"}} {
		got, err := local.Collect(t.Context(), parquetio.Read[visit](engine.NewJob("read"), dir, parquetio.Where("country", c.is, c.value)))
		if err != nil || len(got) != 1 || got[0].Page != c.want {
			t.Errorf("country %s %v: %v, %v", c.is, c.value, got, err)
		}
	}
}

// TestFilesBeforeDirectories reads files that have a column which their directory names, too. A record without it gets the directory's value.
func TestFilesBeforeDirectories(t *testing.T) {
	type view struct {
		Page string
		Date string
	}
	want := []view{{"a", "2026-01-05T10:30:00Z"}, {"b", "2026-01-05T11:00:00Z"}}
	for name, f := range map[string]struct {
		write func(in engine.Dataset[view], dir string)
		read  func(job *engine.Job, dir string) engine.Dataset[view]
	}{
		"csv":     {csvio.Write[view], func(job *engine.Job, dir string) engine.Dataset[view] { return csvio.Read[view](job, dir) }},
		"json":    {jsonio.Write[view], func(job *engine.Job, dir string) engine.Dataset[view] { return jsonio.Read[view](job, dir) }},
		"arrow":   {arrowio.Write[view], func(job *engine.Job, dir string) engine.Dataset[view] { return arrowio.Read[view](job, dir) }},
		"parquet": {parquetio.Write[view], func(job *engine.Job, dir string) engine.Dataset[view] { return parquetio.Read[view](job, dir) }},
	} {
		dir := filepath.Join(t.TempDir(), "Date=2026-01-05")
		job := engine.NewJob("write")
		f.write(engine.FromSlice(job, want), dir)
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
		if got, err := local.Collect(t.Context(), f.read(engine.NewJob("read"), dir)); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
	type day struct {
		Page string
		Date int // which the name of the directory is not
	}
	dir := filepath.Join(t.TempDir(), "Date=2026-01-05")
	job := engine.NewJob("numbers")
	jsonio.Write(engine.FromSlice(job, []day{{"a", 20260105}}), dir)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	if got, err := local.Collect(t.Context(), jsonio.Read[day](engine.NewJob("read"), dir)); err != nil || !slices.Equal(got, []day{{"a", 20260105}}) {
		t.Errorf("%v, %v", got, err)
	}
	dir = filepath.Join(t.TempDir(), "Date=2026-01-05")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/a.jsonl", []byte(`{"Page":"a","Date":"x"}`+"\n"+`{"Page":"b"}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := local.Collect(t.Context(), jsonio.Read[view](engine.NewJob("read"), dir)); err != nil || !slices.Equal(got, []view{{"a", "x"}, {"b", "2026-01-05"}}) {
		t.Errorf("%v, %v", got, err)
	}
}

// TestFileBeforeDirectory reads a CSV file whose directory names a column that the file has, too. The file's counts.
func TestFileBeforeDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "Year=unknown", "country=DE")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir+"/a.csv", []byte("Page,Year\na,2026\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := local.Collect(t.Context(), csvio.Read[visit](engine.NewJob("read"), dir))
	if want := []visit{{"DE", "a", engine.Some(int16(2026))}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	type other struct {
		Page string
		Year int
	}
	if err := os.WriteFile(dir+"/a.csv", []byte("Page\na\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = local.Collect(t.Context(), csvio.Read[other](engine.NewJob("read"), dir))
	faulttest.Want(t, err, fault.User, "the directory Year=unknown does not fit the field", "such as a string")
}

// TestDirectoryInOtherCase reads directories whose names differ from the fields' in upper and lower case only, as columns of files may. A
// name that matches exactly comes first, even if another one is closer to the file.
func TestDirectoryInOtherCase(t *testing.T) {
	dir := t.TempDir()
	below := filepath.Join(dir, "year=2026", "Month=01", "month=02")
	if err := os.MkdirAll(below, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(below+"/a.jsonl", []byte(`{"page":"a"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	type view struct {
		Page        string
		Year, Month int
	}
	got, err := local.Collect(t.Context(), jsonio.Read[view](engine.NewJob("read"), dir))
	if want := []view{{"a", 2026, 1}}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
}
