package ledger

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// View is what a ledger says that concerns one run. It is plain data.
type View struct {
	Name string // of the output
	manifest.Manifest
	Number   int64  // of the latest entry
	Advanced int64  // of the job's latest incremental one
	Args     string // likewise
	Repairs  int64  // equal in outputs that have the same repairs of the job
	Skips    Skips  // of the job

	// Submitted is the time of the job's named run that began last.
	Submitted int64
	// ReplacerSubmitted is the time of the manifest's Replacer, or 0 if that has no entry.
	ReplacerSubmitted int64
	// Namesakes are the runs with the same name and other arguments. One without an entry is zero.
	Namesakes []Entry
	// Loads are the full loads that an incremental run may repeat, the latest first.
	Loads []*Entry
	// Restored has the job's entries that were undone since its latest commit. Undone has all such commits.
	Restored []*Entry
	Undone   map[string]bool

	// Lost says that the job's position and runs were lost. Ahead says that a restore has undone unknown commits.
	Lost, Ahead bool
	// Untracked says that the output has rows of jobs, whose inputs neither a position nor an entry names.
	Untracked bool
	// Truncated says that a table has lost all its rows, and Foreign that it has only rows of other programs.
	Truncated, Foreign bool
	// Replaced says that another table has taken its place.
	Replaced bool
}

// View returns the view of a run. roots are those of its sources with a position.
func (l *Ledger) View(ctx context.Context, r Run, roots []plan.Root) (*View, error) {
	h, j, m := &l.head, l.head.Jobs[r.Job], l.Manifest
	v := &View{
		Name:      l.Name,
		Manifest:  m,
		Number:    h.Number,
		Advanced:  j.Advanced,
		Args:      j.Args,
		Repairs:   j.Repairs,
		Skips:     j.Skips,
		Submitted: j.Submitted,
		Undone:    h.Undone,
		Lost:      h.Lost > j.Advanced,
		Ahead:     h.Ahead > j.Advanced,
		Untracked: l.isUntracked(r),
		Truncated: l.contents == plan.NoRecords && (h.Rows > 0 || h.Number == 0 && len(m.Commits) > 0),
		Replaced:  l.contents == plan.ReplacedRecords && len(m.Roots) > 0,
		Foreign:   l.contents == plan.SomeRecords && h.Rows == 0 && len(m.Roots) == 0,
	}
	if h.Replacer == m.Replacer {
		v.ReplacerSubmitted = h.ReplacerSubmitted
	}
	return v, cmp.Or(l.findNamesakes(ctx, v, r), l.findRestored(ctx, v, r.Job), l.findLoads(ctx, v, r.Job, roots))
}

func (l *Ledger) isUntracked(r Run) bool {
	m := l.Manifest
	if l.Occupied || len(m.Parts) > 0 {
		return m.Consumed == nil && (l.head.Loaded == 0 || l.head.Rows != m.Rows)
	}
	return l.hasLoadWithoutEntry(r)
}

func (l *Ledger) findNamesakes(ctx context.Context, v *View, r Run) error {
	for _, label := range l.Manifest.Runs {
		if r.isNamesake(label) {
			v.Namesakes = append(v.Namesakes, Entry{})
		}
	}
	unknown := v.Namesakes
	if len(unknown) == 0 {
		return nil
	}
	return l.each(ctx, 0, func(e *Entry) bool {
		if r.isNamesake(e.Label()) {
			unknown[0], unknown = *e, unknown[1:]
		}
		return len(unknown) > 0
	})
}

func (l *Ledger) findRestored(ctx context.Context, v *View, job string) error {
	first := l.head.Jobs[job].Restored
	if first == 0 {
		return nil
	}
	index, _ := l.List() //nolint:errcheck // Position reports it, and a connector's index is in memory
	index = cmp.Or(index, new(consumed.List))
	redone := map[string]bool{}
	return l.eachStored(ctx, first-1, func(e *Entry) bool {
		if e.Job != job || redone[e.ID()] {
			return true
		}
		if !l.head.Undone[e.Commit] {
			redone[e.ID()] = e.Repair == plan.Redo
			return true
		}
		undone := *e
		undone.Inputs = slices.DeleteFunc(slices.Clone(e.Inputs), func(in Input) bool { // another entry may have it too
			_, same, err := index.Find(e.indexed(in))
			return same && err == nil
		})
		v.Restored = append(v.Restored, &undone)
		return true
	})
}

// Outdates reports whether the output's position is no longer the one from which a staged commit has read.
func (v *View) Outdates(consumes []byte, update *plan.Update) bool {
	loc := plan.Location{Mode: plan.Append, Consumes: string(consumes), Update: update}
	if p, err := proposalIn(loc); err == nil && p != nil && p.Seen > v.Number { // the output was removed or restored
		return true
	}
	_, _, err := consumed.Next(v.Manifest, loc)
	return errors.Is(err, manifest.ErrConflict)
}

// FileRoots returns the directories from which a job has consumed files.
func (v *View) FileRoots(job string) (dirs []string) {
	for _, root := range v.Roots {
		if root.Job == job && isOfFiles(root) {
			dirs = append(dirs, root.Path)
		}
	}
	return dirs
}

func isOfFiles(r plan.Root) bool { return !strings.HasPrefix(r.Path, plan.ConnectorRoot) }
