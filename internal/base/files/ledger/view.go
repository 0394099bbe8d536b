package ledger

import (
	"cmp"
	"context"
	"errors"
	"maps"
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
	Number int64 // of the latest entry
	Since  int64 // of the job's latest tracked one
	// Arguments are those of that entry. Equivalence says whether they are the run's, and the decision may add to it.
	Arguments   Arguments
	Equivalence *Equivalence
	// Submitted is the time of the job's named run that began last.
	Submitted int64
	// ReplacerSubmitted is the time of the manifest's Replacer, or 0 if that has no entry.
	ReplacerSubmitted int64
	// UnnamedReplacer is the entry that has last replaced the output, if its run has no name. Rewrites don't count,
	// because their rows are as old as those that they have read. It is nil unless Scope.Replaces is set.
	UnnamedReplacer *Entry
	// SameName has the runs with the same name and other arguments. One without an entry is zero.
	SameName []Entry
	// Loads are the loads whose input a tracked run may repeat, the latest first.
	Loads []*Entry
	// Restored has the job's entries that were undone since its latest commit. Undone has all such commits.
	Restored []*Entry
	Undone   map[string]bool
	// Restores changes with each restore that undoes or brings back a commit.
	Restores int64
	// Lacks has the runs that the job's other outputs have, and this one should have: see Ledger.Lacks.
	Lacks []*Entry
	// Skips has the IDs of abandoned runs whose rows it lacks, although the job's position has passed their input.
	Skips []string

	// Lost says that the job's position and runs were lost. Ahead says that a restore has undone unknown commits.
	Lost, Ahead bool
	// Unrecorded says that the output has rows of jobs, whose inputs neither a position nor an entry names.
	Unrecorded bool
	// Appended says that such rows were added since the job's latest tracked run.
	Appended bool
	// Truncated says that a table has lost all its rows, and Foreign that it has only rows of other programs.
	Truncated, Foreign bool
	// Recreated says that another table has taken its place.
	Recreated bool
}

// Scope says what a run reads.
type Scope struct {
	Tracked bool // as in Entry
	// Roots are those of its sources with a position.
	Roots []plan.Root
	// LoadsTables says that it is a load of a table or a connector, which no earlier one may have read.
	LoadsTables bool
	// Replaces says that it removes all earlier rows of the output.
	Replaces bool
}

// View returns the view of a run.
func (l *Ledger) View(ctx context.Context, r Run, s Scope) (*View, error) {
	h, j, m := &l.head, l.head.Jobs[r.Job], l.Manifest
	v := &View{
		Name:        l.Name,
		Manifest:    m,
		Number:      h.Number,
		Since:       j.since(),
		Arguments:   j.Arguments,
		Equivalence: l.equivalence(r, r.Job),
		Submitted:   j.Submitted,
		Undone:      h.Undone,
		Restores:    h.restores(),
		Skips:       slices.Sorted(maps.Keys(j.Skips)),
		Lost:        h.Lost > j.since(),
		Ahead:       h.Ahead > j.since(),
		Unrecorded:  l.Occupied || h.Unrecorded && !l.knows(r.Job) || l.hasLoadWithoutEntry(r),
		Appended:    h.Appended > j.since(),
		Truncated:   l.contents == plan.NoRecords && (h.Rows > 0 || h.Number == 0 && len(m.Commits) > 0),
		Recreated:   h.Recreated > j.since() && l.knows(r.Job),
		Foreign:     l.contents == plan.SomeRecords && h.Rows == 0 && len(m.Roots) == 0,
	}
	if h.Replacer == m.Replacer {
		v.ReplacerSubmitted = h.ReplacerSubmitted
	}
	if err := l.recallNames(ctx, &v.State); err != nil {
		return nil, err
	}
	if s.Replaces {
		if err := l.findUnnamedReplacer(ctx, v); err != nil {
			return nil, err
		}
	}
	return v, cmp.Or(l.findSameName(ctx, v, r), l.findRestored(ctx, v, r.Job), l.findLoads(ctx, v, r.Job, s))
}

// Number returns that of the latest entry.
func (l *Ledger) Number() int64 { return l.head.Number }

// HasJob reports whether a job has committed to the output.
func (l *Ledger) HasJob(name string) bool {
	_, has := l.head.Jobs[name]
	return has
}

// knows reports whether a job has a position, perhaps without an entry.
func (l *Ledger) knows(job string) bool {
	isOwn := func(r plan.Root) bool { return r.Job == job }
	return l.head.Jobs[job].since() > 0 || slices.ContainsFunc(l.Manifest.Roots, isOwn)
}

// findUnnamedReplacer reads entries, because the head and the manifest keep only a named replacer.
func (l *Ledger) findUnnamedReplacer(ctx context.Context, v *View) error {
	return l.each(ctx, 0, func(e *Entry) bool {
		if !e.Replaces || e.Rewrites {
			return true
		}
		if e.Name == "" {
			v.UnnamedReplacer = e
		}
		return false
	})
}

func (l *Ledger) findSameName(ctx context.Context, v *View, r Run) error {
	v.SameName = make([]Entry, v.CountSameName(r.Label()))
	unknown := v.SameName
	if len(unknown) == 0 {
		return nil
	}
	return l.each(ctx, 0, func(e *Entry) bool {
		if r.sharesName(e.Run) {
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
	index, _ := l.openIndex() //nolint:errcheck // Position reports it, and a connector's index is in memory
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
			at, _, err := index.Find(consumed.SpaceOf(e.Position).Translate(in.Entry()))
			return at >= 0 && err == nil
		})
		v.Restored = append(v.Restored, &undone)
		return true
	})
}

// Outdates reports whether the output's position is no longer the one from which a staged commit has read.
func (v *View) Outdates(consumes []byte, update *plan.Update) bool {
	loc := plan.Location{Mode: plan.Append, Consumes: string(consumes), Update: update}
	if p, err := proposalIn(loc); err == nil && p != nil && p.missesRestore(v.Number, v.Restores) {
		return true
	}
	_, _, err := consumed.Next(v.Manifest, loc)
	return errors.Is(err, manifest.ErrConflict)
}

func isOfFiles(r plan.Root) bool { return !strings.HasPrefix(r.Path, plan.ConnectorRoot) }
