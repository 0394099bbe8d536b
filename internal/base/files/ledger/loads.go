package ledger

import (
	"cmp"
	"context"
	"iter"
	"path"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// An untracked load adds nothing to the index. The next tracked run of each job compares its files with the load's
// entry, and leaves marks for the loaded files that it does not record. Without fingerprints, a loaded file is known by
// its name apart from compression, or by its base name and time.

func loadMarks(in Input) []consumed.Entry {
	marks := []consumed.Entry{mark("loaded", uncompressed(in.Name))}
	if in.OnDisk() {
		marks = append(marks, mark("loaded time", path.Base(uncompressed(in.Name)), in.Version))
	}
	return marks
}

// LoadedFiles returns the files of the view's untracked loads that have bytes, with the load of each.
func (v *View) LoadedFiles() iter.Seq2[*Entry, Input] {
	return func(yield func(*Entry, Input) bool) {
		for _, e := range v.Loads {
			for _, in := range e.Inputs {
				if e.IsUntracked() && in.Size > 0 && !yield(e, in) {
					return
				}
			}
		}
	}
}

// LoadMarks returns the marks for those files, except the ones that the commit records.
func (v *View) LoadMarks(isRecorded func(name string) bool) (marks []consumed.Entry) {
	for _, in := range v.LoadedFiles() {
		if !isRecorded(in.Name) {
			marks = append(marks, loadMarks(in)...)
		}
	}
	return marks
}

// findLoads finds the loads since the job's last tracked run. For a table or a connector without a position, it finds
// all, because these leave no marks.
func (l *Ledger) findLoads(ctx context.Context, v *View, job string, s Scope) (err error) {
	after := v.Since
	isNewTable := func(r plan.Root) bool { return !isOfFiles(r) && !slices.Contains(l.Manifest.Roots, r) }
	if s.LoadsTables || slices.ContainsFunc(s.Roots, isNewTable) {
		after = 0
	}
	if !s.Tracked || l.head.Loaded <= after {
		return nil
	}
	v.Loads, err = l.loadsAfter(ctx, after, job)
	isFirst := !l.knows(job)
	mayBeOwn := func(e *Entry) bool {
		return e.IsUntracked() && e.Unlisted && e.Number > v.Since && (e.Job == job || isFirst)
	}
	v.Unrecorded = v.Unrecorded || slices.ContainsFunc(v.Loads, mayBeOwn) || isFirst && l.lostPage != ""
	return err
}

// loadsAfter returns the loads whose rows the output still has, and which may be those of a job.
func (l *Ledger) loadsAfter(ctx context.Context, number int64, job string) (loads []*Entry, _ error) {
	err := l.each(ctx, number, func(e *Entry) bool {
		if e.Kind == Full && (e.Overwrites() || !l.areApart(e.Job, job)) {
			loads = append(loads, e)
		}
		return !e.Replaces || e.Rewrites
	})
	return loads, err
}

// matchLoads sets Evidence.Load. It reads the entries of earlier loads only if a file has one of their marks.
func (p *Position) matchLoads(ctx context.Context, files []Input, evidence []Evidence) error {
	if p.ledger.head.Loaded == 0 {
		return nil
	}
	var marks []consumed.Entry
	for _, f := range files {
		marks = append(marks, loadMarks(f)...)
	}
	answers, err := find(p.Index, marks, itself)
	loads := View{Loads: p.loads}
	if err == nil && slices.ContainsFunc(answers, consumed.Query.Found) {
		loads.Loads, err = p.ledger.loadsAfter(ctx, 0, p.job)
	}
	byMark := map[consumed.Entry]*Entry{}
	for e, in := range loads.LoadedFiles() {
		for _, m := range loadMarks(in) {
			byMark[m] = e
		}
	}
	for i := 0; i < len(files) && len(byMark) > 0; i++ {
		for _, m := range loadMarks(files[i]) {
			evidence[i].Load = cmp.Or(evidence[i].Load, byMark[m])
		}
	}
	return err
}
