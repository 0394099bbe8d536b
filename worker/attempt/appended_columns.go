package attempt

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync"

	"fletch/engine/exec"
	"fletch/internal/base/files/columns"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
)

// columnComparer is the writer of a format with columns: see fletch/format/internal/drift.
type columnComparer interface {
	// CompareColumns says how the writer's columns differ from those of an earlier part, which another program may
	// have written. It blocks.
	CompareColumns(name string, part *io.SectionReader, isForeign bool) (columns.Changes, error)
}

// columnChecks holds the sinks whose columns fit their outputs, so that a process compares them once for a job.
type columnChecks struct {
	comparing sync.Mutex
	passed    sync.Map
}

// checkAppendedColumns fails if a sink appends parts that can't be read together with the earlier ones. Every attempt
// that writes calls it, because with sink.By no task is sure to write.
func (r *run) checkAppendedColumns(sink int, writer exec.Writer) error {
	if packed, ok := writer.(interface{ Unwrap() exec.Writer }); ok {
		writer = packed.Unwrap()
	}
	comparer, ok := writer.(columnComparer)
	if !ok || r.job.Graph.Nodes[sink].Sink.Mode != plan.Append {
		return nil
	}
	checks := &r.job.columnChecks
	if _, done := checks.passed.Load(sink); done || r.job.Graph.Repair() == plan.Rebuild { // which keeps no part
		return nil
	}
	return r.block(func() error {
		checks.comparing.Lock()
		defer checks.comparing.Unlock()
		if _, done := checks.passed.Load(sink); done {
			return nil
		}
		// If a compaction replaces the part meanwhile, another attempt finds the new one.
		err := compareWithLatest(r.storing, r.job.Graph, sink, comparer)
		if err == nil {
			checks.passed.Store(sink, true)
		}
		return cmp.Or(context.Cause(r.storing), err)
	})
}

func compareWithLatest(ctx context.Context, g *plan.Graph, sink int, writer columnComparer) error {
	to, redone := *g.Nodes[sink].Sink, ""
	if g.Repair() == plan.Redo {
		redone = g.Run.ID
	}
	output, _ := plan.SplitOptions(to.Path)
	part, err := listing.OpenLatestPart(ctx, to, redone)
	if err != nil {
		return fmt.Errorf("compare the columns with those of %s: %w", output, err)
	}
	if part == nil {
		return nil
	}
	defer part.Close()
	if err := columns.CompareDirectories(part.Name, to.By).Refuse(to, part.Name); err != nil {
		return err
	}
	changes, err := writer.CompareColumns(part.Name, io.NewSectionReader(part, 0, part.Size()), part.IsForeign)
	if err != nil && !part.IsForeign { // another program's file may have a form that only the readers know
		return fmt.Errorf("compare the columns with %s in %s: %w; if that part is damaged, restore or delete it",
			part.Name, output, err)
	}
	return changes.Refuse(to, part.Name)
}
