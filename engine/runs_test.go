package engine_test

import (
	"context"
	"flag"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/plan"
	"fletch/local"
)

func graphOfJob(t *testing.T, job *engine.Job) *plan.Graph {
	t.Helper()
	g, err := job.Graph()
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// failingSource returns a connector whose plan fails.
func failingSource(job *engine.Job, err error) engine.Dataset[string] {
	return connector.Read(job, connector.Source[string, int]{
		Name: "failing",
		Plan: func(context.Context) ([]connector.Split[int], error) { return nil, err },
		Read: func(context.Context, int, func(string) error) error { return nil },
	})
}

// TestDeclarationsMarkTheirSources also checks that they are no part of what two builds of a job compare.
func TestDeclarationsMarkTheirSources(t *testing.T) {
	declare := func(marks bool) *engine.Job {
		job := engine.NewJob("marks")
		daily := textio.Read(job, "daily")
		lookups := engine.Union(textio.Read(job, "customers"), failingSource(job, nil))
		textio.Write(engine.Union(daily, lookups, textio.Read(job, "other")), "out")
		if marks {
			engine.AllowEqualFiles(daily)
			engine.AllowRereading(lookups)
			job.IgnoreFlags("at")
		}
		return job
	}
	g := graphOfJob(t, declare(true))
	var got [][2]bool
	for _, n := range g.Nodes {
		if n.Source != nil {
			got = append(got, [2]bool{n.Source.EqualFiles, n.Source.Rereads})
		}
	}
	if want := [][2]bool{{true, false}, {false, true}, {false, true}, {false, false}}; !slices.Equal(got, want) {
		t.Errorf("the sources have the marks %v, want %v", got, want)
	}
	if err := declare(false).Match(g); err != nil {
		t.Error(err)
	}
}

func declareRegional(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("regional", flag.ContinueOnError)
	in := flags.String("in", "", "")
	out := flags.String("out", "", "")
	flags.String("region", "", "")
	flags.String("at", "", "")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("regional")
	job.IgnoreFlags("at")
	lines := textio.ReadWith(job, *in, source.OnlyNewFiles())
	textio.WriteWith(lines, *out+"/"+job.Submitted().Format("2006"), sink.Append())
	return job, nil
}

func TestFlagsOfAJob(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	declare := func(args ...string) *engine.Job {
		job, err := engine.Declare(declareRegional, args)
		if err != nil {
			t.Fatal(err)
		}
		return job
	}
	job := declare("--in", "in", "--out", "lake", "--region", "eu")
	want := graphOfJob(t, job).Flags
	earlier, err := job.At(time.Unix(1, 0))
	if err != nil {
		t.Fatal(err)
	}
	for name, same := range map[string]*engine.Job{
		"declared again":  earlier,
		"spelt otherwise": declare("-region=eu", "-out", "./lake/", "-in", filepath.Join(dir, "in"), "--at", "noon"),
	} {
		if g, err := same.Submission(); err != nil || !maps.Equal(g.Flags, want) {
			t.Errorf("%s: got %+v and %v, want the flags %v", name, g, err, want)
		}
	}
	other := graphOfJob(t, declare("--in", "in", "--out", "lake", "--region", "us")).Flags
	if got := other.ChangedSince(want); !slices.Equal(got, []string{"region"}) {
		t.Errorf("the flags %q differ, want region", got)
	}
}

func TestOnlyKeepsDeclarations(t *testing.T) {
	job := engine.NewJob("only")
	job.IgnoreFlags("at")
	lines := textio.Read(job, "in")
	engine.AllowRereading(lines)
	open := func(*engine.Task, io.Writer) (engine.Writer, error) { return nil, io.ErrClosedPipe }
	g := graphOfJob(t, engine.Only(lines, engine.Sink[string]{Op: "unopened", Location: location(t), Open: open}))
	if g.Flags["at"] != plan.IgnoredFlag || !g.Nodes[0].Source.Rereads {
		t.Errorf("the copy has the flags %v and the source %+v", g.Flags, g.Nodes[0].Source)
	}
}

func TestRunReportsAStop(t *testing.T) {
	for _, cause := range []error{fault.Stopf("no proof"), fault.Permanentf("no table")} {
		job := engine.NewJob("stops")
		textio.Write(failingSource(job, cause), filepath.Join(t.TempDir(), "out"))
		out, err := local.Run(t.Context(), job, local.Config{})
		if want := fault.IsStop(cause); err == nil || fault.IsStop(err) != want || out.Stopped != want {
			t.Errorf("%v: got %+v and %v", cause, out, err)
		}
	}
}
