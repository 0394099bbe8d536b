package csvio_test

import (
	"context"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

// pair has only strings, so no field fails to decode.
type pair struct{ A, B string }

func putPart(t *testing.T, text string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{"part-00000.csv": text, "_SUCCESS": ""} { // as Spark names them
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func readPairs(job *engine.Job, options ...csvio.Option) engine.Dataset[pair] {
	return csvio.Read[pair](job, "part-00000.csv", options...)
}

// Each file is read correctly, or refused with advice that reads it.
func TestDoubtfulFiles(t *testing.T) {
	escapes := `A,B` + "\n" + `1,"x,C:\\dir"` + "\n"
	for name, c := range map[string]struct {
		text, advice string
		option       csvio.Option
		want         []pair
	}{
		"escapes or not":       {escapes, `csvio.Escape('\\')`, csvio.Escape('\\'), []pair{{"1", `x,C:\dir`}}},
		"no escapes after all": {escapes, `csvio.Escape('"')`, csvio.Escape('"'), []pair{{"1", `x,C:\\dir`}}},
		"proven escapes":       {text: escapes + `2,"3\" nail"`, want: []pair{{"1", `x,C:\dir`}, {"2", `3" nail`}}},
		"with semicolons":      {text: "A;B\n" + `1;"\\ 3\" nail"`, want: []pair{{"1", `\ 3" nail`}}},
		"escapes in no field":  {text: "A,B,C\n" + `1,2,"\\"`, want: []pair{{"1", "2"}}},
		"escapes proven late": {
			"A,B\n" + strings.Repeat("\n", 5000) + `1,"\\ 3\" nail"`, `csvio.Escape('\\')`, csvio.Escape('\\'),
			[]pair{{"1", `\ 3" nail`}},
		},
		"escapes refuted late": {
			escapes + `2,"\"a"` + strings.Repeat("\n", 5000) + `3,"\a"`, `csvio.Escape('\\')`, csvio.Escape('\\'),
			[]pair{{"1", `x,C:\dir`}, {"2", `"a`}, {"3", `\a`}},
		},
		"repeated header":   {text: "A,B\r\nA,Bc\r\nA,B\r\n\ufeffA,B\r\n1,2\r\n", want: []pair{{"A", "Bc"}, {"1", "2"}}},
		"short row":         {"A,B\n1\n2,3\n", "csvio.Partial()", csvio.Partial(), []pair{{"1", ""}, {"2", "3"}}},
		"header ends empty": {text: "A,B,\n1,2\n", want: []pair{{"1", "2"}}},
		"merged rows":       {"A\tB\n1\t\"a\n2\tb\"\n", "csvio.NoQuotes()", csvio.NoQuotes(), []pair{{"1", `"a`}, {"2", `b"`}}},
		"one row after all": {"A\tB\n1\t\"a\n2\tb\"\n", `csvio.Escape('"')`, csvio.Escape('"'), []pair{{"1", "a\n2\tb"}}},
	} {
		t.Run(name, func(t *testing.T) {
			putPart(t, c.text)
			if c.advice != "" {
				_, err := local.Collect(t.Context(), readPairs(engine.NewJob("doubt")))
				faulttest.Want(t, err, fault.User, c.advice)
			}
			got, err := local.Collect(t.Context(), readPairs(engine.NewJob("doubt"), c.option))
			if err != nil || !reflect.DeepEqual(got, c.want) {
				t.Errorf("%q, %v", got, err)
			}
		})
	}
}

// With other delimiters than tabs, only many lines are evidence.
func TestStrayQuotes(t *testing.T) {
	for _, delimiter := range []string{",", ";", "|"} {
		file := func(lines int) string {
			return strings.ReplaceAll("A,B,C\n1,\"a,x\n"+strings.Repeat("2,b,x\n", lines-2)+"3,c\",x\n", ",", delimiter)
		}
		putPart(t, file(9))
		if got, err := local.Collect(t.Context(), readPairs(engine.NewJob("few"))); err != nil || len(got) != 1 {
			t.Errorf("%q, %v", got, err)
		}
		putPart(t, file(10))
		_, err := local.Collect(t.Context(), readPairs(engine.NewJob("many")))
		faulttest.Want(t, err, fault.User, "csvio.NoQuotes()", `csvio.Escape('"')`)
		for rows, option := range map[int]csvio.Option{10: csvio.NoQuotes(), 1: csvio.Escape('"')} {
			if got, err := local.Collect(t.Context(), readPairs(engine.NewJob("told"), option)); err != nil || len(got) != rows {
				t.Errorf("%q, %v", got, err)
			}
		}
	}
}

func TestEscapesUnderLimit(t *testing.T) {
	putPart(t, "A,B\n"+strings.Repeat(`1,"x,C:\\dir"`+"\n", 100_000))
	_, err := local.Collect(t.Context(), engine.Limit(readPairs(engine.NewJob("limit")), 1))
	faulttest.Want(t, err, fault.User, "csvio.Escape")
}

// One newline hides that the rows end in carriage returns, and the header would swallow them.
func TestHeaderThatRunsOn(t *testing.T) {
	putPart(t, "A,B,C\r1,2,3\r4,5,6\n")
	_, err := local.Collect(t.Context(), readPairs(engine.NewJob("returns")))
	faulttest.Want(t, err, fault.User, "carriage returns")
}

func TestOwnOutputIsNotDoubted(t *testing.T) {
	type row struct{ A, B, C, Day string }
	want := []row{{"A", "B", "C", "1"}, {"1", `x,C:\\dir`, "", "1"}, {strings.Repeat("1,2,3\n", 10), "", "", "1"}}
	t.Chdir(t.TempDir())
	stores := map[string]*objecttest.Memory{"": {}, "own": {}}
	scheme := "own" + filepath.Base(filepath.Dir(t.TempDir()))[len(t.Name()):] // a scheme can be registered only once
	object.Register(scheme, func(_ context.Context, _ string, options url.Values) (object.Client, error) {
		return stores[options.Get("endpoint")], nil
	}, "endpoint")
	for _, dir := range []string{"out", scheme + "://b/d/out?endpoint=own"} {
		job := engine.NewJob("write")
		csvio.WriteWith(engine.FromSlice(job, want), dir, sink.By("Day"))
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
		got, err := local.Collect(t.Context(), csvio.Read[row](engine.NewJob("read"), dir))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %q, %v", dir, got, err)
		}
	}
}

func TestUndecodableRowsAreQuarantined(t *testing.T) {
	putPart(t, "A,B\n1,\x81\n2,\xfc\n\x8d,\x81\n4,\xf6\n")
	pairs := readPairs(engine.NewJob("bad"), source.Encoding("windows-1252"))
	got, err := local.CollectWith(t.Context(), pairs, local.Config{MaxFailedRecords: 2})
	if err != nil || !reflect.DeepEqual(got, []pair{{"2", "ü"}, {"4", "ö"}}) {
		t.Errorf("%q, %v", got, err)
	}
}
