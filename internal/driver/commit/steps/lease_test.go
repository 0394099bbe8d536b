package steps

import (
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// tryOnCluster performs the steps of a try of a named run. If it is cut off, its commit does not reach the outputs.
func tryOnCluster(t *testing.T, id string, outputs []string, cutOff bool) error {
	declared := engine.NewJob("job")
	for _, path := range outputs {
		textio.WriteWith(engine.FromSlice(declared, []string{"a"}), path, sink.Append())
	}
	g, err := declared.Submission()
	if err != nil {
		t.Fatal(err)
	}
	g.Submitted, g.Run = 1, &plan.RunSpec{ID: "monday", Dir: outputs[0] + "-runs", Lease: time.Millisecond}
	job := &Job{ID: id, Graph: g, Program: declared.Program(), Files: func(id string, n *plan.Node) Sink {
		s := Shared{ID: id, Location: *n.Sink}
		if cutOff {
			return commits{s, func() error { return publish.ErrMaybePublished }}
		}
		return s
	}}
	listing, _, err := job.List(t.Context(), 0)
	job = job.Listed(listing.Graph(g))
	if err = errors.Join(err, job.Begin(t.Context())); err != nil {
		t.Fatal(err)
	}
	got := job.Commit(t.Context(), nil, nil, outcome.Tries{})
	if err := job.Cleanup(t.Context(), got.Err == nil, outcome.Tries{}.After(got)); err != nil {
		t.Fatal(err)
	}
	return got.Err
}

// Another job may take over a decided output only if the run has no other one. The run then computes it again.
func TestTakeoverOfADecidedOutput(t *testing.T) {
	for count := 1; count <= 2; count++ {
		dir, single := t.TempDir(), count == 1
		outputs := []string{dir + "/a", dir + "/b"}[:count]
		if err := tryOnCluster(t, "job-1", outputs, true); !errors.Is(err, publish.ErrMaybePublished) {
			t.Fatal(err)
		}
		if free, err := publish.TakeOver(t.Context(), plan.Location{Path: outputs[0]}); free != single || err != nil {
			t.Fatalf("of %d outputs, the first is free: %t, %v", count, free, err)
		}
		if err := tryOnCluster(t, "job-2", outputs, false); errors.Is(err, publish.ErrNotStaged) != single {
			t.Fatalf("with %d outputs, the second try ends with %v", count, err)
		}
		err := tryOnCluster(t, "job-3", outputs, false)
		if all, _ := filepath.Glob(dir + "/*"); err != nil || !slices.Equal(all, outputs) {
			t.Errorf("the last try leaves %q: %v", all, err)
		}
	}
}
