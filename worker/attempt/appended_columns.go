package attempt

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"sync"

	"fletch/engine/exec"
	"fletch/engine/plan/where"
	"fletch/fault"
	"fletch/internal/plan"
	"fletch/storage"
)

// columnComparer is the writer of a format with columns: see fletch/format/internal/drift.
type columnComparer interface {
	// CompareColumns says why the writer's columns don't fit those of an earlier part, or returns "". It blocks.
	CompareColumns(name string, part *io.SectionReader) (string, error)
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
	if !ok || r.job.Graph == nil || r.job.Graph.Nodes[sink].Sink.Mode != plan.Append {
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

// maxLacking is how many missing members an error names.
const maxLacking = 8

const otherColumnsAdvice = "keep the earlier columns and make new ones Optionals, or write to another directory; " +
	"to change the columns, first convert the directory with sink.Replace() and sink.CopyOf"

func compareWithLatest(ctx context.Context, g *plan.Graph, sink int, writer columnComparer) error {
	to, redone := g.Nodes[sink].Sink, ""
	if g.Repair() == plan.Redo {
		redone = g.Run.ID
	}
	output, _ := plan.SplitOptions(to.Path)
	part, err := storage.OpenLatestPart(ctx, *to, redone)
	if err != nil {
		return fmt.Errorf("open the latest part of %s, to compare its columns: %w", output, err)
	}
	if part == nil {
		return nil
	}
	defer part.Close()
	name := part.Name
	changes, err := writer.CompareColumns(name, io.NewSectionReader(part, 0, part.Size()))
	if err != nil {
		return fmt.Errorf("compare the columns with %s in %s: %w; if that part is damaged, restore or delete it",
			name, output, err)
	}
	// The stored members may be those of the run that is being redone.
	isKept := func(member string) bool { return slices.Contains(to.Members, member) }
	if lacking := slices.DeleteFunc(part.Members, isKept); changes == "" && redone == "" && len(lacking) > 0 {
		changes = "it lacks " + quoteColumns(lacking[:min(len(lacking), maxLacking)])
	}
	if by := partitionColumns(name); !slices.Equal(by, to.By) {
		changes = fmt.Sprintf("it changes the columns of sink.By from %q to %q", by, to.By)
	}
	if changes == "" {
		return nil
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf("the job can't append other columns to %s than %s has: %s: %s",
		output, name, changes, otherColumnsAdvice))
}

// partitionColumns returns the columns in the directories of a part's name.
func partitionColumns(part string) (columns []string) {
	for directory := range strings.SplitSeq(path.Dir(part), "/") {
		if column, _, ok := strings.Cut(directory, "="); ok {
			columns = append(columns, where.Unescape(column))
		}
	}
	return columns
}
