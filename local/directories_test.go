package local_test

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

type visit struct {
	Country string `fletch:"country"`
	Page    string
	Year    batch.Optional[int16]
}

// TestDirectories writes to directories by the values of columns. Each directory has one file, and the files lack these columns.
func TestDirectories(t *testing.T) {
	year, out := engine.Some(int16(2026)), filepath.Join(t.TempDir(), "out")
	for range 2 { // the second job adds a file to each directory
		job := engine.NewJob("directories")
		visits := engine.FromSlice(job, []visit{
			{"DE", "a", year}, {"", "b", year}, {"../a=b", "c", engine.Some(int16(-1))}, {"DE", "d", batch.Optional[int16]{}}, {"DE", "e", year}, {"é", "f", year},
		})
		csvio.WriteWith(visits, out+"/csv", sink.By("country", "Year"), sink.Append())
		jsonio.WriteWith(visits, out+"/json", sink.By("Year"), sink.Append())
		if _, err := local.Run(t.Context(), job, local.Config{Partitions: 3}); err != nil {
			t.Fatal(err)
		}
	}
	texts := map[string][]string{}
	for name, text := range parts(files(t, out)) {
		texts[filepath.Dir(name)] = append(texts[filepath.Dir(name)], text)
	}
	want := map[string]string{
		"csv/country=..%2Fa%3Db/Year=-1":                   "Page\nc\n",
		"csv/country=DE/Year=2026":                         "Page\na\ne\n",
		"csv/country=DE/Year=__HIVE_DEFAULT_PARTITION__":   "Page\nd\n",
		"csv/country=__HIVE_DEFAULT_PARTITION__/Year=2026": "Page\nb\n",
		"csv/country=é/Year=2026":                          "Page\nf\n",
		"json/Year=-1":                                     `{"country":"../a=b","Page":"c"}` + "\n",
		"json/Year=2026":                                   `{"country":"DE","Page":"a"}` + "\n" + `{"country":"","Page":"b"}` + "\n" + `{"country":"DE","Page":"e"}` + "\n" + `{"country":"é","Page":"f"}` + "\n",
		"json/Year=__HIVE_DEFAULT_PARTITION__":             `{"country":"DE","Page":"d"}` + "\n",
	}
	for _, dir := range slices.Sorted(maps.Keys(texts)) {
		if got := texts[dir]; len(got) != 2 || got[0] != want[dir] || got[1] != want[dir] {
			t.Errorf("%s has %q, want %q twice", dir, got, want[dir])
		}
	}
	if len(texts) != len(want) {
		t.Errorf("there are %d directories, want %d", len(texts), len(want))
	}
}

// TestManyDirectories writes many records to directories with few records each, in little memory.
func TestManyDirectories(t *testing.T) {
	const n, each = 300, 500
	out := filepath.Join(t.TempDir(), "out")
	job := engine.NewJob("many")
	csvio.WriteWith(engine.Map(engine.Range(job, 0, n*each), func(i int64) engine.KV[int64, string] {
		return engine.Pair(i%n, strings.Repeat("x", 100))
	}), out, sink.By("key"))
	if _, err := local.Run(t.Context(), job, local.Config{MemoryBytes: 64 << 20}); err != nil {
		t.Fatal(err)
	}
	got := parts(files(t, out))
	for name, text := range got {
		if lines := strings.Count(text, "\n"); lines != each+1 {
			t.Errorf("%s has %d lines", name, lines)
		}
	}
	if len(got) != n {
		t.Errorf("there are %d files, want %d", len(got), n)
	}
}

func TestDirectoriesRefuse(t *testing.T) {
	type odd struct {
		F    float64
		Name string
	}
	for name, test := range map[string]struct {
		write func(j *engine.Job, dir string, by sink.Option)
		by    string
		class fault.Class
		want  string
	}{
		"no such column": {func(j *engine.Job, dir string, by sink.Option) {
			csvio.WriteWith(engine.FromSlice(j, []visit{{}}), dir, by)
		}, "land", fault.Permanent, `no column "land" for By: records of type local_test.visit have the columns ["country" "Page" "Year"]`},
		"a float": {func(j *engine.Job, dir string, by sink.Option) {
			csvio.WriteWith(engine.FromSlice(j, []odd{{}}), dir, by)
		}, "F", fault.Permanent, "use a string, a whole number, a bool or a Date"},
		"lines": {func(j *engine.Job, dir string, by sink.Option) {
			textio.WriteWith(engine.FromSlice(j, []string{"a"}), dir, by)
		}, "value", fault.Permanent, `no column "value" for By: records of type string have the columns []`},
		"a long value": {func(j *engine.Job, dir string, by sink.Option) {
			csvio.WriteWith(engine.FromSlice(j, []odd{{Name: strings.Repeat("é", 150)}}), dir, by)
		}, "Name", fault.User, "the name of its directory 305 bytes long, more than 255"},
	} {
		t.Run(name, func(t *testing.T) {
			job, out := engine.NewJob("refused"), filepath.Join(t.TempDir(), "out")
			test.write(job, out, sink.By(test.by))
			_, err := local.Run(t.Context(), job, local.Config{})
			faulttest.Want(t, err, test.class, test.want)
			if left := files(t, filepath.Dir(out)); len(left) > 0 {
				t.Errorf("left are %d files", len(left))
			}
		})
	}
}

func TestDirectoryThatIsNotUTF8(t *testing.T) {
	for country, want := range map[string]int{"Österreich": 0, "\xd6sterreich": 1} {
		job := engine.NewJob("write")
		csvio.WriteWith(engine.FromSlice(job, []visit{{Country: country, Page: "a"}}), filepath.Join(t.TempDir(), "out"), sink.By("country"))
		done, err := local.Run(t.Context(), job, local.Config{})
		if err != nil || len(done.Warnings) != want || want > 0 && !strings.Contains(done.Warnings[0], "country") {
			t.Errorf("%q: the warnings are %q, error %v", country, done.Warnings, err)
		}
	}
}
