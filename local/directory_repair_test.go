package local_test

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/sink"
	option "fletch/format/source"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/local"
)

func init() {
	bucket := new(objecttest.Memory)
	object.Register("repairs", func(context.Context, string, url.Values) (object.Client, error) { return bucket, nil })
}

func TestRepairsOfADirectory(t *testing.T) {
	t.Run("disk", func(t *testing.T) { repairDirectory(t, t.TempDir()+"/out") })
	t.Run("manifest", func(t *testing.T) { repairDirectory(t, t.TempDir()+"/out", sink.CommitByManifest()) })
	t.Run("store", func(t *testing.T) { repairDirectory(t, "repairs://bucket"+t.TempDir()) })
}

func repairDirectory(t *testing.T, out string, options ...sink.Option) {
	options = append(options, sink.Append())
	type row struct{ N int64 }
	type renamed struct{ M int64 }
	in := t.TempDir()
	to := func(rows engine.Dataset[row]) { csvio.WriteWith(rows, out, options...) }
	job := func() *engine.Job {
		job := engine.NewJob("numbers")
		to(jsonio.ReadWith[row](job, in, option.OnlyNewFiles()))
		return job
	}
	run := func(config local.Config, rows string, quarantined int) {
		t.Helper()
		config.MaxFailedRecords = 10
		if result, err := local.Run(t.Context(), job(), config); err != nil || len(result.Warnings) > 0 {
			t.Fatalf("run %s: %v, with the warnings %q", config.RunID, err, result.Warnings)
		}
		got, lines := textBelow(t, out), textBelow(t, out+"/_quarantine.jsonl")
		for _, n := range []string{"1", "2", "3"} {
			if strings.Count(got, n) != strings.Count(rows, n) || strings.Count(lines, "\n") != quarantined {
				t.Fatalf("after run %s, the output has %q and the quarantine %q", config.RunID, got, lines)
			}
		}
	}
	write(t, in+"/a.jsonl", "{\"N\":1}\nbad\nworse\n")
	run(local.Config{RunID: "a"}, "1", 2)
	write(t, in+"/b.jsonl", "{\"N\":2}\nbad\n")
	run(local.Config{RunID: "b"}, "1 2", 3)
	write(t, in+"/a.jsonl", "{\"N\":1}\n{\"N\":3}\n")
	run(local.Config{RunID: "a", Redo: true}, "1 2 3", 1)

	if err := publish.Stage("lost-1", plan.Location{Path: out, Mode: plan.Append}); err != nil {
		t.Fatal(err)
	}
	_, err := local.Run(t.Context(), job(), local.Config{RunID: "c", Rebuild: true})
	if !strings.Contains(fmt.Sprint(err), "fletch runs abandon") {
		t.Errorf("a lost cluster has reserved the output: %v", err)
	}
	must(local.Abandon(t.Context(), job(), local.Config{}, func(string) bool { return true }))

	to = func(rows engine.Dataset[row]) {
		csvio.WriteWith(engine.Map(rows, func(r row) renamed { return renamed{r.N} }), out, options...)
	}
	run(local.Config{RunID: "c", Rebuild: true}, "1 2 3", 1)
	to = func(rows engine.Dataset[row]) { jsonio.WriteWith(rows, out, options...) }
	run(local.Config{RunID: "d", Rebuild: true}, "1 2 3", 1)
}

// textBelow returns the contents of the files that a job would read at a path.
func textBelow(t *testing.T, path string) string {
	t.Helper()
	splits, _, err := listing.Find(t.Context(), []string{path})
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, s := range splits {
		for _, r := range s.Files {
			f := must(provider.OpenRange(t.Context(), r))
			t.Cleanup(func() { f.Close() })
			must(io.Copy(&text, io.NewSectionReader(f, r.Offset, r.Length)))
		}
	}
	return text.String()
}
