package steps

import (
	"io"
	"os"
	"testing"
	"testing/synctest"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/plan"
)

// specimenFile returns a file that pyarrow has written, with a column id of no row or of the row 1. The empty files
// have a row group or a batch.
func specimenFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestHasRecords(t *testing.T) {
	type row struct{ ID int64 }
	type located struct {
		ID, Day int64
		File    string
	}
	csv := func(options ...csvio.Option) func(*engine.Job) {
		return func(job *engine.Job) { csvio.Read[row](job, "in", options...) }
	}
	json := func(options ...jsonio.Option) func(*engine.Job) {
		return func(job *engine.Job) { jsonio.ReadWith[row](job, "in", options...) }
	}
	noRow, oneRow := specimenFile(t, "empty.parquet"), specimenFile(t, "one.parquet")
	for name, c := range map[string]struct {
		declare       func(*engine.Job)
		without, with []string // records; or an error, for the latter
	}{
		"csv": {
			csv(),
			[]string{"", "\n", "id", "id\r\n\r\n", "\ufeffid\n", "sep=;\nid;x\n", "id;x\n", "\xff\xfei\x00d\x00"},
			[]string{"id\n1", "id\nword\n", "other\n", "1\n", "sep=;\nid;x\n1;2\n"},
		},
		"csv without a header": {csv(csvio.NoHeader()), []string{"\n"}, []string{"1", "id\n"}},
		"csv with a title": {
			csv(csvio.SkipLines(1), csvio.Comment('#')),
			[]string{"Sales\nid\n# none\n"}, []string{"Sales\nid\n# one\n1\n"},
		},
		"csv in an encoding": {
			csv(source.Encoding("utf-16le")),
			[]string{"i\x00d\x00"}, []string{"i\x00d\x00\n\x001\x00"},
		},
		"csv in directories": {
			func(job *engine.Job) {
				csvio.Read[located](job, "in", source.InDirectories("day", "==", 2), source.FileName("File"))
			},
			[]string{"id\n"}, []string{"id\n1\n"},
		},
		"json": {json(), []string{"\n \n", "[]", "[\n]\n"}, []string{"{}", `[{"id":1}]`, "[", `{"data":[]}`}},
		"wrapped json": {
			json(jsonio.RecordsAt("data")),
			[]string{`{"data":[]}`, `{"n":0,"data":null}`}, []string{`{"data":[{"id":1}]}`, "{}"},
		},
		"json arrays": {func(job *engine.Job) { jsonio.Read[[]int64](job, "in") }, []string{"\n"}, []string{"[]\n"}},
		"text":        {func(job *engine.Job) { textio.Read(job, "in") }, []string{"\ufeff"}, []string{"\n", "a"}},
		"lines":       {func(job *engine.Job) { textio.ReadLines(job, "in") }, []string{"\ufeff"}, []string{"\n"}},
		"parquet": {
			func(job *engine.Job) { parquetio.Read[row](job, "in", parquetio.Where("id", ">", 5)) },
			[]string{noRow}, []string{oneRow, noRow[:len(noRow)-1]},
		},
		"arrow": {
			func(job *engine.Job) { arrowio.Read[row](job, "in") },
			[]string{specimenFile(t, "empty.arrow")}, []string{specimenFile(t, "one.arrow"), "id\n"},
		},
	} {
		declared := engine.NewJob("job")
		c.declare(declared)
		j := &Job{Program: declared.Program()}
		check := func(t *testing.T, text string, want bool) {
			t.Helper()
			for _, file := range []string{"/in/day=1/a", "unknown://in/day=1/a.gz"} {
				if got := j.hasRecords(t.Context(), &j.Program[0].Node, file, []byte(text)); got != want {
					t.Errorf("%s, %s with %.40q: got %v", name, file, text, got)
				}
			}
		}
		synctest.Test(t, func(t *testing.T) {
			for _, text := range c.without {
				check(t, text, false)
			}
			for _, text := range c.with {
				check(t, text, true)
			}
		})
	}
}

func TestHasRecordsWithoutAKnownReader(t *testing.T) {
	declared := engine.NewJob("job")
	open := func(*engine.Task, plan.Split) (engine.Reader, error) {
		t.Error("the job's own code has run")
		return nil, io.EOF
	}
	engine.From(declared, engine.Source[int64]{Op: "own.Read", Open: open})
	own := &Job{Program: declared.Program()}
	if !own.hasRecords(t.Context(), &own.Program[0].Node, "a", []byte("\n")) {
		t.Error("a file of the job's own format has no records")
	}
	if !new(Job).hasRecords(t.Context(), &plan.Node{Op: "csvio.Read"}, "a", []byte("id\n")) {
		t.Error("a file has no records although the job has no program")
	}
}
