package source_test

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

func TestFileThatIsBeingWritten(t *testing.T) {
	type sale struct{ Cents int }
	for name, c := range map[string]struct {
		text, added   string // added is written once the job has read text
		open, onlyNew bool
		old           bool
		want, says    string
	}{
		"complete without a newline": {text: "12", want: "12"},
		"open with a newline":        {text: "12\n", open: true, want: "12"},
		"open without a newline":     {text: "12", open: true, says: "still open for writing"},
		"open and paused for days":   {text: "12", open: true, old: true, says: "still open for writing"},
		"another line follows":       {text: "12", added: "\n34", open: true, want: "12"},
		"the line grows":             {text: "12", added: "34\n5", open: true, want: "1234"},
		"the line of a new file grows": {
			text: "12", added: "34\n", open: true, onlyNew: true, says: "run the job again",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			file, err := os.Create("in.csv")
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			write := func(text string) {
				if _, err := file.WriteString(text); err != nil && text != "" {
					t.Error(err)
				}
			}
			if write("Cents\n" + c.text); !c.open {
				file.Close()
			}
			if then := time.Now().AddDate(0, 0, -3); c.old {
				os.Chtimes("in.csv", then, then)
			}
			var options []csvio.Option
			if c.onlyNew {
				options = append(options, source.OnlyNewFiles())
			}
			job, add := engine.NewJob("sales"), sync.OnceFunc(func() { write(c.added) })
			sales := engine.Map(csvio.Read[sale](job, "in.csv", options...), func(s sale) sale { add(); return s })
			csvio.WriteWith(sales, "out", sink.Append())

			var got, said string
			if summary, err := local.Run(t.Context(), job, local.Config{}); err != nil {
				said = err.Error()
			} else {
				said = strings.Join(summary.Warnings, "\n")
			}
			parts, _ := filepath.Glob("out/part-*")
			for _, part := range parts {
				text, _ := os.ReadFile(part)
				got += strings.TrimSpace(strings.TrimPrefix(string(text), "Cents"))
			}
			if got != c.want || !strings.Contains(said, c.says) || c.says == "" && said != "" {
				t.Errorf("the job wrote %q and said %q, want %q and %q", got, said, c.want, c.says)
			}
		})
	}
}

func TestDecodedFileThatIsBeingWritten(t *testing.T) {
	for text, complete := range map[string]bool{"\xff\xfea\x00\n\x00": true, "\xff\xfea\x00\n\x00b\x00": false} {
		file, err := os.Create(t.TempDir() + "/in.txt")
		if err != nil {
			t.Fatal(err)
		}
		file.WriteString(text)
		lines, err := local.Collect(t.Context(), textio.Read(engine.NewJob("lines"), file.Name()))
		if file.Close(); (err == nil) != complete {
			t.Errorf("%q: %q, %v", text, lines, err)
		}
	}
}
