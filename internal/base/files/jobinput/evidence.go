package jobinput

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"fletch/fault"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/newfiles"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// examine gathers the evidence about the files. A run that takes only a step of a backlog opens only the files of that
// step, unless some of these may not be new, or the user answers a stop. A job that is new to an output opens all,
// because it can only then take over the position of its former name.
func (t *trackedFiles) examine(ctx context.Context) error {
	limit := t.scope.Limit
	isRestored := slices.ContainsFunc(t.Outputs, func(o newfiles.Output) bool { return len(o.Restored) > 0 })
	joinsOthers := func(p *ledger.Position) bool { return p.IsNew && p.Index.Len() > 0 }
	mayBeRenamed := slices.ContainsFunc(t.positions, joinsOthers)
	needsAll := isRestored || mayBeRenamed || t.scope.Adopt || t.scope.Reread || t.needsConsumed()
	for i := range t.Files {
		f := &t.Files[i]
		f.Deferred = !limit.Takes(f.Size) && !f.Original && !needsAll
	}
	if err := t.gather(ctx); err != nil || !slices.ContainsFunc(t.Files, newfiles.File.HasEvidence) {
		return err
	}
	return t.examineDeferred(ctx)
}

// ExamineDeferred gathers the evidence about the files that a limit leaves to later runs.
func (l *Listing) ExamineDeferred(ctx context.Context) error {
	t := &l.tracked
	if err := t.examineDeferred(ctx); err != nil || len(t.sources) == 0 {
		return err
	}
	t.Stale, t.Seen = nil, nil
	return t.findStale(ctx)
}

func (t *trackedFiles) examineDeferred(ctx context.Context) error {
	if !slices.ContainsFunc(t.Files, func(f newfiles.File) bool { return f.Deferred }) {
		return nil
	}
	for i := range t.Files {
		t.Files[i].Deferred = false
	}
	return t.gather(ctx)
}

// gather asks each position about the names of the files, then about the parts among them, and then about contents.
func (t *trackedFiles) gather(ctx context.Context) (err error) {
	if err := t.fingerprint(ctx); err != nil {
		return err
	}
	if t.parts, err = t.findParts(ctx); err != nil {
		return err
	}
	for k, p := range t.positions {
		evidence, err := p.Examine(ctx, t.inputs(), t.Outputs[k].View)
		if err != nil {
			return err
		}
		if err := t.trace(ctx, p, evidence); err != nil {
			return err
		}
		if err := p.Compare(ctx, t.inputs(), evidence, t); err != nil {
			return err
		}
		for i := range t.Files {
			t.Files[i].Evidence = append(t.Files[i].Evidence[:k], evidence[i])
		}
	}
	return t.findRepeated(ctx)
}

func (t *trackedFiles) inputs() []ledger.Input {
	inputs := make([]ledger.Input, len(t.Files))
	for i := range t.Files {
		inputs[i] = t.Files[i].Input
	}
	return inputs
}

// maxOpenFiles is how many files are read at once. In a store, each takes one or two round trips.
const maxOpenFiles = 128

// fingerprint takes the missing fingerprints of the files that are not deferred.
func (t *trackedFiles) fingerprint(ctx context.Context) error {
	var files []int
	for i, f := range t.Files {
		if !f.Deferred && f.Head == "" && f.Size > 0 {
			files = append(files, i)
		}
	}
	return t.eachEnds(ctx, files, func(i int, ends ledger.Ends) { t.Files[i].Fingerprint = ledger.FingerprintOf(ends) })
}

// eachEnds reads some files concurrently. It passes over those whose task will fail too, or quarantine them.
func (t *trackedFiles) eachEnds(ctx context.Context, files []int, use func(file int, ends ledger.Ends)) error {
	_, err := listing.Each(files, maxOpenFiles, func(i int) (none struct{}, _ error) {
		ends, err := t.listed[i].Ends(ctx)
		if err == nil {
			use(i, ends)
		} else if fault.ClassOf(err) == fault.User || localfs.IsMissing(err) {
			return none, nil
		}
		return none, listing.UnlessPermanent(err)
	})
	return err
}

// EachText implements ledger.Files.
func (t *trackedFiles) EachText(ctx context.Context, files []int, use func(file int, text []byte)) error {
	return t.eachEnds(ctx, files, func(i int, ends ledger.Ends) { use(i, ends.Text) })
}

// HasRecords implements ledger.Files. What fills the head counts as records.
func (t *trackedFiles) HasRecords(ctx context.Context, file, length int, head string) (bool, error) {
	f := t.listed[file]
	key := fmt.Sprint(f.source.ID, " ", head)
	if has, known := t.hasRecords[key]; known {
		return has, nil
	}
	has := true
	if length < ledger.TextBytes-1 && t.scope.HasRecords != nil && !t.Files[file].MayRepeat {
		ends, err := f.Ends(ctx)
		if err != nil {
			return false, err
		}
		has = t.scope.HasRecords(ctx, f.source, f.Name, ends.Text[:min(length, len(ends.Text))])
	}
	if t.hasRecords == nil {
		t.hasRecords = map[string]bool{}
	}
	t.hasRecords[key] = has
	return has, nil
}

// IsGone implements ledger.Files. A name has no links, so a file that is found through one has moved.
func (*trackedFiles) IsGone(was ledger.Input) (bool, error) {
	info, err := vfs.Lstat(was.Name)
	var target string
	if err == nil {
		target, err = localfs.RealPath(filepath.Dir(was.Name))
	}
	if err != nil {
		if localfs.IsUnseen(err) {
			return true, nil
		}
		return false, listing.ListError(err)
	}
	name := filepath.Join(target, filepath.Base(was.Name))
	return ledger.FileOnDisk(name, info.Size(), info.ModTime()).Entry() != was.Entry(), nil
}

// findRepeated compares the new files with each other, and with the consumed ones whose content the position lacks.
// A rebuild reads the consumed and changed files too, so it compares the new ones with these as they are now.
func (t *trackedFiles) findRepeated(ctx context.Context) error {
	inputs := t.inputs()
	for i, f := range t.Files {
		isUnsampled := func(o newfiles.Output) bool { return o.Unsampled.Has(f.Name) }
		isIndexed := f.Evidence[0].Consumed && !slices.ContainsFunc(t.Outputs, isUnsampled)
		isKnown := isIndexed || f.Evidence[0].Changed
		if f.MayRepeat || isKnown && t.scope.Repair != plan.Rebuild {
			inputs[i].Fingerprint = ledger.Fingerprint{}
		}
	}
	originals, err := ledger.Repeated(ctx, inputs, t)
	for i := 0; i < len(originals) && err == nil; i++ {
		if originals[i] < 0 {
			continue
		}
		later, earlier := &t.Files[i], &t.Files[originals[i]]
		switch {
		case earlier.Evidence[0].Consumed && later.Evidence[0].Consumed:
		case earlier.Evidence[0].Consumed:
			later.Evidence[0].Repeats = earlier.Name
		case !later.Evidence[0].Consumed:
			later.Repeats = earlier.Name
		case later.Head == earlier.Head: // the copy is listed first
			earlier.Evidence[0].Repeats = later.Name
		}
	}
	return err
}
