package tablewrites

import (
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
	"fletch/report"
)

// TestRunsInAStore inspects a job that writes a table and a directory in object stores.
func TestRunsInAStore(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		t, dir, job := p.t, p.downstream, engine.NewJob("ingest")
		in := engine.Filter(jsonio.ReadWith[row](job, p.input, source.OnlyNewFiles()), hasPart)
		write(p.lake, in, p.create, sink.By("part"))
		jsonio.WriteWith(in, dir.root, sink.Append())
		p.deliver("mon", "a1 :1")
		p.outcome(p.run(job, ordinary("mon")), "")
		p.deliver("tue", "a2")

		before := slices.Concat(p.names(""), dir.names(""))
		all := must(local.Runs(t.Context(), job, local.Config{}))
		if len(all.Runs) != 1 || len(all.Outputs) != 2 || len(all.Errors) > 0 || len(all.Unread.Files) != 1 {
			t.Fatalf("the list is %+v", all)
		}
		for _, o := range all.Runs[0].Outputs {
			if o.State != report.OutputPublished || *o.Rows != 2 {
				t.Errorf("an output is %+v", o)
			}
		}
		expectWriter(p.lake, job, ".parquet", "mon")
		expectWriter(dir, job, ".jsonl", "mon")
		if after := slices.Concat(p.names(""), dir.names("")); !slices.Equal(after, before) {
			t.Errorf("the objects were %q, and are %q", before, after)
		}
	})
}

// expectWriter looks up each object with an extension.
func expectWriter(l *lake, job *engine.Job, extension, want string) {
	keys := l.names(extension)
	if len(keys) == 0 {
		l.t.Errorf("no object ends with %s", extension)
	}
	for _, key := range keys {
		url := strings.TrimSuffix(l.root, "/t") + "/" + key
		found := must(local.FindRuns(l.t.Context(), job, local.Config{}, url))
		if len(found.Runs) != 1 || found.Runs[0].RunID != want {
			l.t.Errorf("%s was written by %+v", url, found.Runs)
		}
	}
}
