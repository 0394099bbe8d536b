package steps

import (
	"context"
	"errors"
	"iter"
	"os"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/internal/base/coord/outcome"
	"fletch/internal/base/plan"
)

// TestCleanupSparesADecidedOutput cleans up on a worker that has the file system of the record, and on one that lacks it.
func TestCleanupSparesADecidedOutput(t *testing.T) {
	dir, cleaned := t.TempDir()+"/runs", map[string]bool{}
	declared := engine.NewJob("job")
	for _, name := range []string{"first", "second"} {
		refusal := map[string]error{"second": connector.Permanent(errors.New("refused"))}[name]
		connector.Write(engine.Range(declared, 0, 1), connector.Sink[int64, int]{
			Name:    name,
			Write:   func(context.Context, string, string, iter.Seq[int64]) (int, error) { return 0, nil },
			Commit:  func(context.Context, string, []int) error { return refusal },
			Cleanup: func(context.Context, string) error { cleaned[name] = true; return nil },
		})
	}
	g, err := declared.Submission()
	if err != nil {
		t.Fatal(err)
	}
	g.Run, g.Checkpoints = &plan.RunSpec{Dir: dir, Lease: plan.DefaultLease}, &plan.Checkpoints{Dir: dir}
	job := &Job{ID: "job-1", Graph: g, Program: declared.Program()}
	listing, _, err := job.List(t.Context(), 0)
	job = job.Listed(listing.Graph(g))
	if err = errors.Join(err, job.Begin(t.Context())); err != nil {
		t.Fatal(err)
	}
	tries := outcome.Tries{}.After(job.Commit(t.Context(), nil, nil, outcome.Tries{}))
	if err := job.Cleanup(t.Context(), false, tries); err != nil || !cleaned["first"] || cleaned["second"] {
		t.Fatalf("cleaned %v: %v", cleaned, err)
	}
	if err := errors.Join(os.RemoveAll(dir), job.Cleanup(t.Context(), false, tries)); err != nil || cleaned["second"] {
		t.Errorf("without the record, cleaned %v: %v", cleaned, err)
	}
}
