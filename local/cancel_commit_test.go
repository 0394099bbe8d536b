package local

import (
	"context"
	"errors"
	"iter"
	"os"
	"strings"
	"testing"

	"fletch/connector"
	"fletch/engine"
	"fletch/fault"
	"fletch/internal/driver/render"
)

// TestCancelAfterRollback cancels a job whose commit waits for a lock. Its parent process must learn that nothing is published.
func TestCancelAfterRollback(t *testing.T) {
	file, err := os.Create(t.TempDir() + "/status")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	job, tries := engine.NewJob("locked"), 0
	connector.Write(engine.Range(job, 0, 1), connector.Sink[int64, int]{
		Name: "table",
		Write: func(_ context.Context, _, _ string, records iter.Seq[int64]) (n int, _ error) {
			for range records {
				n++
			}
			return n, nil
		},
		Commit: func(context.Context, string, []int) error {
			if tries++; tries == 2 {
				cancel()
			}
			return connector.RolledBack(errors.New("waiting for a lock"))
		},
	})
	var shown strings.Builder
	if _, err := Run(ctx, job, Config{status: status{file: file}, progress: render.NewProgress(&shown, render.Display{})}); fault.ClassOf(err) != fault.Cancelled {
		t.Fatal(err)
	}
	if reported, _ := os.ReadFile(file.Name()); ParseStatus(string(reported)).Publishing != "" {
		t.Errorf("reported %q", reported)
	}
	if text := shown.String(); !strings.HasPrefix(text, "could not commit, trying again for ") || !strings.HasSuffix(text, ": table: waiting for a lock\n") {
		t.Errorf("printed %q", text)
	}
}
