package inspect

import (
	"bytes"
	"go/format"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/local"
)

func run(t *testing.T, declare func(*engine.Job)) {
	t.Helper()
	job := engine.NewJob("test")
	declare(job)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
}

// TestColumnar writes records, and expects their type and the JSON that a job writes of them.
func TestColumnar(t *testing.T) {
	text, err := os.ReadFile("record_test.go")
	if err != nil {
		t.Fatal(err)
	}
	_, types, _ := bytes.Cut(text, []byte("these types.\n\n"))
	want, err := format.Source(bytes.ReplaceAll(types, []byte("Row"), []byte("Record")))
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	run(t, func(job *engine.Job) {
		rows := engine.FromSlice(job, []Row{{
			OrderID: 1, Small: engine.Some[uint8](2), AB: "x\ty", AB_2: []byte{0xff}, X1st: 0.1, Day: 20_000, At: time.Unix(1e9, 1000),
			Price: engine.DecimalOf[engine.Decimal[engine.Places2]](3), Labels: map[string]engine.Optional[int32]{"a": {}}, Items: []RowItems{{true}},
		}, {At: time.Unix(0, 0), AB_2: []byte{}, Labels: map[string]engine.Optional[int32]{"b": engine.Some[int32](1)}, Items: []RowItems{{}}}})
		parquetio.Write(rows, Parquet)
		arrowio.Write(rows, Arrow)
		jsonio.Write(rows, JSON)
	})
	written, _ := os.ReadFile("json/part-00000.jsonl")
	for _, format := range []string{Parquet, Arrow} {
		in := open(t, format, Config{})
		source, err := in.Source()
		if err != nil {
			t.Fatal(err)
		}
		if source.Types != string(want) || in.Format != format || in.Rows != 2 || in.Estimated {
			t.Errorf("%s has %d rows of %s:\n%s", format, in.Rows, in.Format, source.Types)
		}
		if got := strings.Join(lines(t, in, 3), "\n") + "\n"; got != string(written) {
			t.Errorf("%s:\n got %s\nwant %s", format, got, written)
		}
	}
}

func TestColumnsThatChange(t *testing.T) {
	type before struct {
		N   int32
		Old bool
		Odd bool
	}
	type after struct {
		N   float64
		New string
		Odd []string
	}
	t.Chdir(t.TempDir())
	os.Mkdir("in", 0o755)
	run(t, func(job *engine.Job) {
		parquetio.Write(engine.FromSlice(job, []before{{1, true, true}}), "in/v=1")
		parquetio.Write(engine.FromSlice(job, []after{{2.5, "x", nil}}), "in/v=2")
	})
	in := open(t, "in", Config{})
	if got, want := regexp.MustCompile(`\(it is.*both\)`).ReplaceAllString(columns(in), "(left out)"),
		"N float64, Old Optional[bool], Odd (left out), New Optional[string], v int64 parquetio.Partial()"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := strings.Join(lines(t, in, 2), ""), `{"N":1,"Old":true,"New":null,"v":1}{"N":2.5,"Old":null,"New":"x","v":2}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
