package ledger

import (
	"context"
	"fmt"
	"path"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// A full load adds nothing to the index. The job's next incremental run compares its files with the load's entry, and
// leaves a mark for each loaded file that it does not record. Later runs read that entry only if they meet a mark.

func loadMark(in Input) consumed.Entry { return mark("", "loaded", uncompressed(in.Name)) }

// movedLoadMark leads to a loaded file on a disk after a move.
func movedLoadMark(in Input) consumed.Entry { return mark("", "loaded time", in.Stem(), in.Version) }

// maxLoadMarks bounds what one commit adds for the latest loads.
const maxLoadMarks = 1 << 20

// LoadMarks returns the marks for the files of the view's loads, except those that the commit records.
func (v *View) LoadMarks(isRecorded func(name string) bool) (marks []consumed.Entry) {
	for _, e := range v.Loads {
		for _, in := range e.Inputs {
			if isRecorded(in.Name) || len(marks) >= maxLoadMarks {
				continue
			}
			if marks = append(marks, loadMark(in)); in.OnDisk() {
				marks = append(marks, movedLoadMark(in))
			}
		}
	}
	return marks
}

// findLoads finds the loads since the job's last incremental run. Once the job has a position, it leaves out what other
// jobs append, because they make other rows.
func (l *Ledger) findLoads(ctx context.Context, v *View, job string, roots []plan.Root) (err error) {
	after, known := l.head.Jobs[job].Advanced, l.Manifest.Roots
	hasRun := slices.ContainsFunc(known, func(r plan.Root) bool { return r.Job == job }) // perhaps without an entry
	first := after == 0 && (!hasRun || l.head.Jobs[job].Restored > 0)
	isNewTable := func(r plan.Root) bool { return !isOfFiles(r) && !slices.Contains(known, r) }
	if slices.ContainsFunc(roots, isNewTable) {
		after = 0
	}
	if len(roots) == 0 || l.head.Loaded <= after {
		return nil
	}
	v.Loads, err = l.loadsAfter(ctx, after, job)
	v.Loads = slices.DeleteFunc(v.Loads, func(e *Entry) bool { return e.Job != job && !first && !e.overwrites() })
	unlisted := slices.ContainsFunc(v.Loads, func(e *Entry) bool { return e.Unlisted })
	v.Untracked = v.Untracked || unlisted || first && l.lostPage != "" && l.Manifest.Consumed == nil
	return err
}

// loadsAfter returns the loads whose rows the output still has, and which may be those of a job.
func (l *Ledger) loadsAfter(ctx context.Context, number int64, job string) (loads []*Entry, _ error) {
	err := l.each(ctx, number, func(e *Entry) bool {
		if e.Kind == Full && (e.Replaces || !l.areApart(e.Job, job)) {
			loads = append(loads, e)
		}
		return !e.Replaces || e.Rewrites
	})
	return loads, err
}

// matchLoads compares names, sizes and versions, because a full load takes no fingerprints.
func (p *Position) matchLoads(ctx context.Context, files []Input, evidence []Evidence) error {
	if p.ledger.head.Loaded == 0 {
		return nil
	}
	var marks []consumed.Entry
	for _, f := range files {
		marks = append(marks, loadMark(f), movedLoadMark(f))
	}
	answers, err := find(p.Index, marks, func(e consumed.Entry) consumed.Entry { return e })
	if err == nil && !p.hasAllLoads && slices.ContainsFunc(answers, func(q consumed.Query) bool { return q.Same }) {
		var all []*Entry
		all, err = p.ledger.loadsAfter(ctx, 0, p.job)
		p.loaded, p.hasAllLoads = byLoadKey(all), true
	}
	if err != nil || len(p.loaded) == 0 {
		return err
	}
	listed := map[string]bool{}
	for _, f := range files {
		listed[f.Name] = true
	}
	for i, f := range files {
		for _, key := range loadKeys(&f) {
			was, ok := p.loaded[key]
			if ok && (uncompressed(f.Name) == uncompressed(was.Name) || !listed[was.Name] && f.resembles(*was.Input)) {
				evidence[i].Load, evidence[i].Changed = was.by, was.Name == f.Name && was.Entry() != f.Entry()
				break
			}
		}
	}
	return nil
}

type loadedFile struct {
	*Input
	by *Entry
}

func loadKeys(in *Input) []string {
	size := fmt.Sprint(in.Size)
	return []string{uncompressed(in.Name), in.Stem(), size + "/" + in.Stem(), size + "@" + in.Version}
}

func byLoadKey(loads []*Entry) map[string]loadedFile {
	files := map[string]loadedFile{}
	for _, e := range loads {
		for i := range e.Inputs {
			for _, key := range loadKeys(&e.Inputs[i]) {
				files[key] = loadedFile{&e.Inputs[i], e}
			}
		}
	}
	return files
}

// HasOnlyRead reports whether all inputs of a full load are among some files, wherever these are now.
func (e *Entry) HasOnlyRead(files []Input) bool {
	key := func(in Input) string { return fmt.Sprint(in.Stem(), "/", in.Size, "@", in.Version) }
	listed := map[string]bool{}
	for _, f := range files {
		listed[key(f)] = f.Version != ""
	}
	return len(e.Inputs) > 0 && !slices.ContainsFunc(e.Inputs, func(in Input) bool { return !listed[key(in)] })
}

// resembles reports whether a file may be an earlier one that has no fingerprint, perhaps moved or compressed.
func (in Input) resembles(was Input) bool {
	unchanged := in.Size == was.Size && in.Version == was.Version
	switch {
	case unchanged && in.Stem() == was.Stem():
		return !OfOtherDates(in.Name, was.Name)
	case InSeries(in.Name, was.Name):
		return false
	}
	return unchanged || in.Stem() == was.Stem() && (in.Size == was.Size || path.Ext(in.Name) != path.Ext(was.Name))
}
