package format_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/fileio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// Each format reads a file once, while another source of the job is read in full.
func TestOnlyNewFiles(t *testing.T) {
	type row struct{ Word string }
	words := func(rows engine.Dataset[row]) engine.Dataset[string] {
		return engine.Map(rows, func(r row) string { return r.Word })
	}
	word := func(line string) string { return strings.Split(line, `"`)[3] }
	for name, c := range map[string]struct {
		format string
		read   func(job *engine.Job, dir string) engine.Dataset[string]
	}{
		"csvio": {"csv", func(job *engine.Job, dir string) engine.Dataset[string] {
			return words(csvio.Read[row](job, dir, source.OnlyNewFiles()))
		}},
		"jsonio": {"json", func(job *engine.Job, dir string) engine.Dataset[string] {
			return words(jsonio.ReadWith[row](job, dir, source.OnlyNewFiles()))
		}},
		"parquetio": {"parquet", func(job *engine.Job, dir string) engine.Dataset[string] {
			return words(parquetio.Read[row](job, dir, source.OnlyNewFiles()))
		}},
		"arrowio": {"arrow", func(job *engine.Job, dir string) engine.Dataset[string] {
			return words(arrowio.ReadWith[row](job, dir, source.OnlyNewFiles()))
		}},
		"textio": {"json", func(job *engine.Job, dir string) engine.Dataset[string] {
			return engine.Map(textio.ReadWith(job, dir, source.OnlyNewFiles()), word)
		}},
		"fileio": {"json", func(job *engine.Job, dir string) engine.Dataset[string] {
			return engine.Map(fileio.Read(job, dir, source.OnlyNewFiles()), func(f fileio.File) string { return word(string(f.Content)) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			in, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
			lookup := write(t, "csv", []row{{"always"}})
			for _, arrives := range []string{"second", "first"} {
				if err := os.Rename(write(t, c.format, []row{{arrives}}), filepath.Join(in, arrives)); err != nil {
					t.Fatal(err)
				}
				job := engine.NewJob("ingest")
				textio.WriteWith(engine.Union(c.read(job, in), words(csvio.Read[row](job, lookup))), out, sink.Append())
				if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
					t.Fatal(err)
				}
			}
			got, err := local.Collect(t.Context(), textio.Read(engine.NewJob("read"), out))
			if slices.Sort(got); err != nil || !slices.Equal(got, []string{"always", "always", "first", "second"}) {
				t.Errorf("the output has %q: %v", got, err)
			}
		})
	}
}
