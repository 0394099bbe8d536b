package inspect

import (
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/local"
)

type label struct {
	Name  string
	Text  engine.Optional[string]
	Shelf string
}

func writeLabels(t *testing.T, dir string, options ...sink.Option) {
	t.Helper()
	job := engine.NewJob("labels")
	csvio.WriteWith(engine.FromSlice(job, []label{
		{"name", engine.Some("text"), "a"},
		{"# ann", engine.Some(""), "a"},
		{"bob", engine.Optional[string]{}, "a"},
	}), dir, options...)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
}

func TestRecordedDialect(t *testing.T) {
	const (
		plain    = "Name string, Text string, Shelf string "
		optional = "Name string, Text Optional[string], Shelf string "
		tsv      = `csvio.Delimiter('\t') csvio.NoHeader()`
	)
	tab, noHeader := csvio.WriteDelimiter('\t'), csvio.WriteNoHeader()
	for name, test := range map[string]struct {
		options []sink.Option
		columns string
		none    string // how the missing text is shown
	}{
		"no header":   {[]sink.Option{tab, noHeader}, plain + tsv, `""`},
		"directories": {[]sink.Option{tab, noHeader, sink.By("Shelf")}, plain + tsv, `""`},
		"header":      {[]sink.Option{csvio.WriteDelimiter('\'')}, plain + `csvio.Delimiter('\'')`, `""`},
		"all options": {
			[]sink.Option{tab, noHeader, csvio.WriteNull("-)"), csvio.WriteByteOrderMark()},
			optional + tsv + ` csvio.Null("-)") csvio.EmptyStrings()`, "null",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			writeLabels(t, "out", test.options...)
			in := open(t, "out", Config{})
			if got := columns(in); got != test.columns || len(in.Guesses) > 0 {
				t.Errorf("got %s with the guesses %q, want %s", got, in.Guesses, test.columns)
			}
			want := []string{
				`{"Name":"name","Text":"text","Shelf":"a"}`,
				`{"Name":"# ann","Text":"","Shelf":"a"}`,
				`{"Name":"bob","Text":` + test.none + `,"Shelf":"a"}`,
			}
			if got := lines(t, in, 10); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestRecordedDialectIsNotForced(t *testing.T) {
	t.Chdir(t.TempDir())
	writeLabels(t, "a", csvio.WriteNoHeader())
	writeLabels(t, "b")
	if got := columns(open(t, "a", Config{Header: "yes"})); got != "name string, text string, a string" {
		t.Errorf("with --header yes: %s", got)
	}
	if got := columns(open(t, "a", Config{Format: Text})); got != "line string" {
		t.Errorf("with --format text: %s", got)
	}
	if in := open(t, "*/part-*", Config{}); in.recorded.columns != nil {
		t.Errorf("outputs with different dialects have the columns %q", in.recorded.columns)
	}
}

func TestProtobufIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "out/part-00000.pb", "\x05\n\x03a\xffc")
	_, err := Open(t.Context(), "out", Config{})
	if err == nil || !strings.Contains(err.Error(), "can't show") || !strings.Contains(err.Error(), "protoio.Read") {
		t.Errorf("got %v", err)
	}
}

func FuzzParseRecorded(f *testing.F) {
	f.Add(`csvio.WriteDelimiter('\t'), csvio.WriteNull("x"), csvio.WriteNoHeader() for the columns ["a" "b]"]`)
	f.Add(`csvio.WriteNoHeader() for the columns ["a`)
	f.Add("messages of the type shop.Order")
	f.Add(", ")
	f.Fuzz(func(t *testing.T, text string) {
		if d, ok := parseRecorded(text); ok && !strings.HasPrefix(text, "csvio.") {
			t.Errorf("%q was taken for %+v", text, d)
		}
	})
}
