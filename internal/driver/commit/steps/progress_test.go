package steps

import (
	"cmp"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// pipeline appends the files in the directory in to the outputs first and second, with the steps of a cluster.
type pipeline struct {
	t         *testing.T
	dir       string
	submitted map[string]int64 // by run: a retry has the time of the first try
}

// load is a named run of a pipeline.
type load struct {
	name    string
	full    bool // it reads all files
	dropped bool // its listing is too large for a cluster
	fails   bool // before its commit
	adopt   bool
}

func newPipeline(t *testing.T) pipeline {
	p := pipeline{t, t.TempDir(), map[string]int64{}}
	p.must(os.Mkdir(p.dir+"/in", 0o700))
	return p
}

func (p pipeline) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p pipeline) add(line string) {
	p.must(os.WriteFile(p.dir+"/in/"+line, []byte(line+"\n"), 0o600))
}

func (p pipeline) declare(l load) *Job {
	declared := engine.NewJob("job")
	var lines engine.Dataset[string]
	if l.full {
		lines = textio.Read(declared, p.dir+"/in")
	} else {
		lines = textio.ReadWith(declared, p.dir+"/in", source.OnlyNewFiles())
	}
	textio.WriteWith(lines, p.dir+"/first", sink.Append())
	textio.WriteWith(lines, p.dir+"/second", sink.Append())
	g, err := declared.Submission()
	p.must(err)
	g.Submitted = cmp.Or(p.submitted[l.name], g.Submitted)
	p.submitted[l.name] = g.Submitted
	g.Run, g.Adopt = &plan.RunSpec{ID: l.name, Dir: p.dir + "/runs", Lease: plan.DefaultLease}, l.adopt
	return &Job{ID: "job-" + strings.ToLower(rand.Text()), Graph: g, Files: func(id string, n *plan.Node) Sink {
		return Shared{ID: id, Location: *n.Sink}
	}}
}

func (p pipeline) run(l load) error {
	ctx, job := p.t.Context(), p.declare(l)
	listing, _, err := job.List(ctx, 0)
	if err != nil {
		return err
	}
	if l.dropped {
		before := len(listing.Progress.Files)
		warnings, err := DropInputs(listing.Progress)
		if after := len(listing.Progress.Files); err != nil || len(warnings) != 1 || after >= before {
			p.t.Fatalf("%d of %d bytes are left, with the warnings %q: %v", after, before, warnings, err)
		}
	}
	job = job.Listed(listing.Graph(job.Graph))
	p.must(job.Begin(ctx))
	if l.fails {
		return job.Cleanup(ctx, false, outcome.Tries{})
	}
	parts := map[int][]plan.Part{}
	for _, n := range job.sinks() {
		parts[n.ID] = []plan.Part{p.writePart(job, n, listing.Splits[0])}
	}
	p.must(job.Commit(ctx, parts, nil, outcome.Tries{}).Err)
	return job.Cleanup(ctx, true, outcome.Tries{})
}

// writePart stands in for the job's tasks.
func (p pipeline) writePart(job *Job, n *plan.Node, splits []plan.Split) plan.Part {
	output, err := publish.JoinOutput(job.outputID(n), *n.Sink)
	p.must(err)
	w, err := output.Create("attempt", 0)
	p.must(err)
	for _, split := range splits {
		for _, f := range split.Files {
			_, err := w.Write([]byte(filepath.Base(f.Path) + "\n"))
			p.must(err)
			w.AddRows(1)
		}
	}
	part, err := w.Commit()
	p.must(err)
	return part
}

// wantRows runs a load, and checks the lines of both outputs.
func (p pipeline) wantRows(l load, want string) {
	p.t.Helper()
	p.must(p.run(l))
	for _, output := range []string{"first", "second"} {
		parts, err := filepath.Glob(filepath.Join(p.dir, output, "part-*"))
		p.must(err)
		var lines []string
		for _, part := range parts {
			text, err := os.ReadFile(part)
			p.must(err)
			lines = append(lines, strings.Fields(string(text))...)
		}
		if slices.Sort(lines); strings.Join(lines, " ") != want {
			p.t.Fatalf("after %+v, %s has %q, want %s", l, output, lines, want)
		}
	}
}

// adopt wants a run to stop, and follows its advice.
func (p pipeline) adopt(name, want string) {
	p.t.Helper()
	if err := p.run(load{name: name}); !fault.IsStop(err) || !strings.Contains(err.Error(), "--adopt") {
		p.t.Fatalf("run %s does not stop with advice: %v", name, err)
	}
	p.wantRows(load{name: name, adopt: true}, want)
}

func TestDropInputsKeepsThePosition(t *testing.T) {
	p := newPipeline(t)
	p.add("a")
	p.wantRows(load{name: "monday", dropped: true, fails: true}, "")
	p.add("b")
	p.wantRows(load{name: "monday", dropped: true}, "a")
	p.wantRows(load{name: "monday"}, "a")
	p.wantRows(load{name: "tuesday"}, "a b")

	p.must(errors.Join(os.Mkdir(p.dir+"/in/done", 0o700), os.Rename(p.dir+"/in/a", p.dir+"/in/done/a")))
	p.add("c")
	p.adopt("wednesday", "a b c")
}

func TestDropInputsOfAFullLoad(t *testing.T) {
	p := newPipeline(t)
	p.add("a")
	p.wantRows(load{name: "monday", full: true, dropped: true}, "a")
	p.wantRows(load{name: "monday", full: true}, "a")
	p.wantRows(load{name: "tuesday"}, "a")
	p.add("b")
	p.wantRows(load{name: "wednesday"}, "a b")
}

func TestDropInputsOfABackfill(t *testing.T) {
	p := newPipeline(t)
	p.add("a")
	p.wantRows(load{name: "monday"}, "a")
	p.must(os.Remove(p.dir + "/in/a"))
	p.add("b")
	p.wantRows(load{name: "backfill", full: true, dropped: true}, "a b")
	p.wantRows(load{name: "tuesday"}, "a b")
	p.add("c")
	p.wantRows(load{name: "wednesday"}, "a b c")
}
