package attempt

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// judgeNotes fails or warns if the run has not read all that its files hold. It must precede the commit of the run's
// pieces of checkpoints, because a later attempt takes those without reading the files.
func (r *run) judgeNotes() error {
	if r.task.Sampled {
		return nil
	}
	if err := r.checkLastLines(); err != nil {
		return err
	}
	return r.checkUnread()
}

// maxRunsForCutLine limits how often an attempt reads its input, in case a line keeps growing.
const maxRunsForCutLine = 3

// checkLastLines fails if a line has grown after it was read, or still may. The next run reads the rest of it.
func (r *run) checkLastLines() error {
	root, files := r.job.Program[r.stage.Root], r.notes.Unended()
	if len(files) == 0 || root.Source == nil {
		return nil
	}
	if root.Source.Cut != plan.CutText && !root.Source.Multiline { // the files are not text
		return nil
	}
	if root.Source.Multiline && root.Source.Cut == plan.CutText && r.task.Rejected.Count == 0 { // such a format rejects an incomplete record
		return nil
	}
	return r.block(func() error {
		for _, f := range files {
			if err := provider.CheckLastLine(r.task.Context, f.File, f.End); err != nil {
				r.cutLine = true
				return fmt.Errorf("%v: %w", root, err)
			}
			r.task.Alive()
		}
		return nil
	})
}

const unreadAdvice = "add the missing fields, as Optionals if only some parts have them; " +
	"to drop a column on purpose, read it, and Map the records to the narrower type"

// checkUnread fails if a compaction would erase a column. It only warns if the column survives: in the original, or
// in the records of another source.
func (r *run) checkUnread() error {
	root, unread := r.job.Program[r.stage.Root], r.notes.Unread()
	if len(unread) == 0 {
		return nil
	}
	return r.block(func() error {
		for _, file := range slices.Sorted(maps.Keys(unread)) {
			copied, replaced, others, err := jobinput.CopiedPart(r.job.Graph, root.ID, file)
			isLost := func(column string) bool { return !r.job.anyReads(others, column) }
			lacks := fmt.Sprintf("%v: the record type has no field for %s", root, quoteColumns(unread[file]))
			switch {
			case err != nil:
				return err
			case replaced && slices.ContainsFunc(unread[file], isLost):
				return fault.WithClass(fault.Permanent,
					fmt.Errorf("%s of %s, so the compaction would erase data: %s", lacks, file, unreadAdvice))
			case copied:
				original, _ := plan.SplitOptions(r.job.Graph.Copy().Sink.CopyOf)
				r.task.Warnings.Add(root.ID, fmt.Sprintf("%s of %s, so the copy may lack data: %s",
					lacks, original, unreadAdvice))
			}
		}
		return nil
	})
}

// anyReads reports whether the records of any of some sources have a field with the last name in a column's path.
func (j *Job) anyReads(sources []int, column string) bool {
	name := column[strings.LastIndexByte(column, '.')+1:]
	var has func(f arrow.Field) bool
	has = func(f arrow.Field) bool {
		nested, isNested := f.Type.(arrow.NestedType)
		return strings.EqualFold(f.Name, name) || isNested && slices.ContainsFunc(nested.Fields(), has)
	}
	return slices.ContainsFunc(sources, func(source int) bool {
		return slices.ContainsFunc(j.Program[source].Out.Schema().Fields(), has)
	})
}

func quoteColumns(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = fmt.Sprintf("%.100q", name)
	}
	if len(names) == 1 {
		return "the column " + quoted[0]
	}
	return "the columns " + strings.Join(quoted, ", ")
}
