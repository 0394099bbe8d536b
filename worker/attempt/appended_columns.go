package attempt

import (
	"context"
	"fmt"
	"io"
	"sync"

	"fletch/engine/exec"
	"fletch/internal/plan"
	"fletch/storage"
)

// columnComparer is the writer of a format with columns: see fletch/format/internal/drift.
type columnComparer interface {
	// CompareColumns says how the writer's columns differ from those of an earlier part, or returns "". It blocks.
	CompareColumns(name string, part *io.SectionReader) (string, error)
}

// columnWarnings holds the result of comparing each sink with its output, so that a process does that once for a job.
type columnWarnings struct {
	comparing sync.Mutex
	bySink    sync.Map // of strings; empty if the columns are the same
}

// warnOfOtherColumns warns if a sink appends other columns than its output has. Every attempt that writes does so,
// because only the warnings of winners count, and with sink.By no task is sure to write.
func (r *run) warnOfOtherColumns(sink int, writer exec.Writer) error {
	if packed, ok := writer.(interface{ Unwrap() exec.Writer }); ok {
		writer = packed.Unwrap()
	}
	comparer, ok := writer.(columnComparer)
	if !ok || r.job.Graph == nil || r.job.Graph.Nodes[sink].Sink.Mode != plan.Append {
		return nil
	}
	if r.job.Graph.Repair() == plan.Rebuild { // no earlier part stays
		return nil
	}
	node, known := &r.job.Graph.Nodes[sink], &r.job.columnWarnings
	if _, done := known.bySink.Load(sink); !done {
		if err := r.block(func() error { return r.compareColumns(node, comparer) }); err != nil {
			return err
		}
	}
	if text, _ := known.bySink.Load(sink); text != "" {
		r.task.Warnings.Add(sink, fmt.Sprintf("%v: %s", node, text))
	}
	return nil
}

// compareColumns stores the warning for a sink. It fails only if the run is cancelled: a job may append to parts that
// it can't read.
func (r *run) compareColumns(sink *plan.Node, writer columnComparer) error {
	ctx, w := r.storing, &r.job.columnWarnings
	w.comparing.Lock()
	defer w.comparing.Unlock()
	if _, done := w.bySink.Load(sink.ID); done {
		return nil
	}
	text, err := compareWithLatest(ctx, sink.Sink, writer)
	if err != nil { // it may be transient, or a compaction may have replaced the part
		text, err = compareWithLatest(ctx, sink.Sink, writer)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		text = fmt.Sprintf("could not check whether %s has the columns that the job appends: %v",
			withoutOptions(sink.Sink.Path), err)
	}
	if text != "" { // a job that fails in its commit has no summary, and the one that completes it has no tasks
		r.task.Log.Warn(text)
	}
	w.bySink.Store(sink.ID, text)
	return nil
}

func compareWithLatest(ctx context.Context, to *plan.Location, writer columnComparer) (warning string, _ error) {
	name, part, err := storage.OpenLatestPart(ctx, *to)
	if part == nil || err != nil {
		return "", err
	}
	defer part.Close()
	changes, err := writer.CompareColumns(name, io.NewSectionReader(part, 0, part.Size()))
	if err != nil {
		return "", fmt.Errorf("read %s: %w", name, err)
	}
	if changes == "" {
		return "", nil
	}
	return fmt.Sprintf("the job appends other columns to %s than %s has: %s; readers may fail or see nulls: "+
		"keep the earlier record type, or write to another directory", withoutOptions(to.Path), name, changes), nil
}
