package ledger

import (
	"context"
	"fmt"
	"path"

	"fletch/internal/commit/consumed"
)

// Evidence is what a ledger says about a listed file.
type Evidence struct {
	// Known says that the position has its name, and Same that it has this version.
	Known, Same bool
	// Twins are consumed files that may have had its rows, the most similar first.
	Twins []Twin
	// Load is the full load that has read it, or nil.
	Load *Entry
	// Rival is another job that has consumed it, unless that is known to make other rows.
	Rival string
	// Lineage is nil unless it is a part of an output whose ledger knows it.
	Lineage *Lineage
	// Marks are added to the index if the job records the file, and ReadMarks if it also reads it.
	Marks, ReadMarks []consumed.Entry
}

// IsEmpty reports whether nothing suggests that the output has the file's rows.
func (e *Evidence) IsEmpty() bool {
	traced := e.Lineage != nil && (e.Lineage.Consumed || e.Lineage.Rebuilt)
	return !e.Known && len(e.Twins) == 0 && e.Load == nil && e.Rival == "" && !traced
}

// Examine returns the evidence about some files, without their lineage. roots are the directories that the job reads.
func (p *Position) Examine(ctx context.Context, files []Input, v *View, roots []string) ([]Evidence, error) {
	evidence := make([]Evidence, len(files))
	answers, err := find(p.Index, len(files), func(i int) consumed.Entry { return files[i].Entry() })
	if err != nil {
		return nil, err
	}
	for i, a := range answers {
		evidence[i].Known, evidence[i].Same = a.Position >= 0, a.Same
	}
	matchLoads(v.Loads, files, evidence)
	if err := p.matchRivals(files, evidence); err != nil {
		return nil, err
	}
	return evidence, p.findTwins(ctx, files, evidence, append(v.FileRoots(p.job), roots...))
}

func (p *Position) matchRivals(files []Input, evidence []Evidence) error {
	entries := []func(Input) consumed.Entry{Input.Entry}
	if p.IsNew { // a renamed job has no twins yet by which to recognise moved files
		entries = append(entries, contentMark)
	}
	for _, r := range p.rivals {
		for _, entry := range entries {
			index := p.Index.In(consumed.SpaceOf(r.position))
			answers, err := find(index, len(files), func(i int) consumed.Entry { return entry(files[i]) })
			if err != nil {
				return err
			}
			for i, a := range answers {
				if a.Position >= 0 && evidence[i].Rival == "" {
					evidence[i].Rival = r.job
				}
			}
		}
	}
	return nil
}

// matchLoads compares names, sizes and versions, because a full load takes no fingerprints.
func matchLoads(loads []*Entry, files []Input, evidence []Evidence) {
	keys := func(in *Input) [3]string {
		return [...]string{in.Name, in.Stem(), fmt.Sprint(in.Size, "/", in.Version)}
	}
	type loaded struct {
		*Input
		by *Entry
	}
	byKey := map[string]loaded{}
	for _, e := range loads {
		for i := range e.Inputs {
			for _, key := range keys(&e.Inputs[i]) {
				byKey[key] = loaded{&e.Inputs[i], e}
			}
		}
	}
	for i := 0; i < len(files) && len(byKey) > 0; i++ {
		for _, key := range keys(&files[i]) {
			if was, ok := byKey[key]; ok && files[i].resembles(*was.Input) {
				evidence[i].Load = was.by
			}
		}
	}
}

// resembles reports whether a file may be an earlier one that has no fingerprint, perhaps moved or compressed.
func (in Input) resembles(was Input) bool {
	unchanged := in.Size == was.Size && in.Version == was.Version
	switch {
	case in.Name == was.Name, unchanged && in.Stem() == was.Stem():
		return true
	case InSeries(in.Name, was.Name):
		return false
	}
	return unchanged || in.Stem() == was.Stem() && (in.Size == was.Size || path.Ext(in.Name) != path.Ext(was.Name))
}
