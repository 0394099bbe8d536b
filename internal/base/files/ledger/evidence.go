package ledger

import (
	"cmp"
	"context"
	"slices"

	"fletch/internal/base/files/consumed"
)

// Evidence is what a ledger says about a listed file.
type Evidence struct {
	// Known says that the position has its name, and Same that it has this version.
	Known, Same bool
	// Reader is the run that has read it under this name or that of its first twin. FindReaders sets it, if it is known.
	Reader *Run
	// Twins are consumed files that may have had its rows, the most similar first.
	Twins []Twin
	// Load is the full load that has read it, or nil.
	Load *Entry
	// Rival is another job that has consumed it, unless that is known to make other rows.
	Rival string
	// Changed says that the load or the rival has read another version of it.
	Changed bool
	// Lineage is nil unless it is a part of an output whose ledger knows it.
	Lineage *Lineage
	// Marks are added to the index if the job records the file, and ReadMarks if it also reads it.
	Marks, ReadMarks []consumed.Entry
}

// IsEmpty reports whether nothing suggests that the output has the file's rows.
func (e *Evidence) IsEmpty() bool {
	traced := e.Lineage != nil && (e.Lineage.Consumed || e.Lineage.Rebuilt || e.Lineage.Unknown)
	return !e.Known && len(e.Twins) == 0 && e.Load == nil && e.Rival == "" && !traced
}

// Examine returns the evidence about some files, without their lineage. roots are the directories that the job reads.
func (p *Position) Examine(ctx context.Context, files []Input, v *View, roots []string) ([]Evidence, error) {
	p.roots, p.formerRoots = roots, v.FileRoots(p.job)
	p.loaded, p.hasAllLoads = byLoadKey(v.Loads), false
	evidence, err := p.examineNames(ctx, files)
	if err != nil {
		return nil, err
	}
	return evidence, p.findTwins(ctx, files, evidence)
}

// FindReaders completes the evidence about some files. It reads all pages.
func (p *Position) FindReaders(ctx context.Context, files []Input, evidence []Evidence) error {
	h, err := p.ledger.History(ctx)
	if err != nil {
		return err
	}
	readings := h.Readings(p.job)
	for i := range evidence {
		e, name := &evidence[i], files[i].Name
		if !e.Known && len(e.Twins) > 0 {
			name = e.Twins[0].Name
		}
		for _, r := range readings.ByName[name] {
			if r.IsRead() && r.Entry.Job == p.job {
				e.Reader = &r.Entry.Run
			}
		}
	}
	return nil
}

// Has reports for each of some files whether the position has its name.
func (p *Position) Has(files []Input) ([]bool, error) {
	has := make([]bool, len(files))
	answers, err := find(p.Index, files, Input.Entry)
	for i, a := range answers {
		has[i] = a.Position >= 0
	}
	return has, err
}

// examineNames is Examine without the twins.
func (p *Position) examineNames(ctx context.Context, files []Input) ([]Evidence, error) {
	evidence := make([]Evidence, len(files))
	answers, err := find(p.Index, files, Input.Entry)
	for i, a := range answers {
		evidence[i].Known, evidence[i].Same = a.Position >= 0, a.Same
	}
	return evidence, cmp.Or(err, p.matchLoads(ctx, files, evidence), p.matchRivals(files, evidence))
}

func (p *Position) matchRivals(files []Input, evidence []Evidence) error {
	entries := []func(Input) consumed.Entry{Input.Entry}
	if p.IsNew { // a renamed job has no twins yet by which to recognise moved files
		entries = append(entries, distinctiveMark)
	}
	for _, r := range p.rivals {
		for _, entry := range entries {
			index := p.Index.In(consumed.SpaceOf(r.position))
			answers, err := find(index, files, entry)
			if err != nil {
				return err
			}
			isLoaded := func(a consumed.Query) bool {
				load := evidence[a.Index].Load
				return a.Position >= 0 && load != nil && load.Job == p.job
			}
			if slices.ContainsFunc(answers, isLoaded) { // both jobs have read one file, so they are not the same
				break
			}
			for i, a := range answers {
				if a.Position >= 0 && evidence[i].Rival == "" {
					evidence[i].Rival, evidence[i].Changed = r.job, evidence[i].Changed || !a.Same
				}
			}
		}
	}
	return nil
}
