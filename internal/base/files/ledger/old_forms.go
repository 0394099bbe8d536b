package ledger

import (
	"context"
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Version 1.8 stores the files that an output has consumed, but not the job that read them. Version 1.9 also stores
// roots, positions and the names of runs, but no entries, even in an output that has a ledger. Version 1.10 writes
// format 1: it has no entries for jobs with neither a name nor a position, no anchors, no salts, and only the latest
// labels. It sees through no compression but gzip, and lets a position pass the input of an abandoned run.

// upgrade gives the head today's format, and accounts for commits without entries.
func (l *Ledger) upgrade() {
	h, m := &l.head, l.Manifest
	if index := m.Consumed; index != nil && index.Job != h.Index {
		h.Unnamed += max(index.Rows-h.IndexRows, 0)
		h.IndexRows = index.Rows
	}
	if h.Format == format {
		return
	}
	h.Unanchored = m.Consumed != nil && h.Number > 0
	h.Unrecorded = m.Consumed == nil && m.Rows > 0 && (h.Loaded == 0 || h.Rows != m.Rows)
	l.forgetsNames = m.HasOldRuns()
	h.Format = format
}

// recallNames adds the labels that only the entries have to a state.
func (l *Ledger) recallNames(ctx context.Context, s *manifest.State) error {
	if !l.forgetsNames {
		return nil
	}
	var labels []string
	err := l.each(ctx, 0, func(e *Entry) bool {
		if e.Name != "" && !slices.Contains(s.Runs, e.Label()) {
			labels = append(labels, e.Label())
		}
		return true
	})
	s.AddOldLabels(labels)
	return err
}

// closeSkips removes the gaps that an entry has filled, or that the user has accepted.
func (j *job) closeSkips(e *Entry) {
	if e.Agreed && e.Kind == Incremental {
		j.Skips = nil
	} else if e.Repair == plan.Redo {
		j.Skips = maps.Clone(j.Skips)
		delete(j.Skips, e.ID())
	}
}

// Unsampled describes the consumed files whose content a position does not know.
type Unsampled struct {
	Count   int64
	sampled map[string]bool // by name
}

// Has reports whether a consumed file is among them.
func (u Unsampled) Has(in Input) bool { return u.Count > 0 && !u.sampled[in.Name] }

// Unsampled reads all pages, but only until the job's first tracked commit, which takes the missing fingerprints.
func (p *Position) Unsampled(ctx context.Context) (u Unsampled, _ error) {
	if !p.Extends || p.ledger.head.Jobs[p.run.Job].Checked > 0 {
		return u, nil
	}
	h, err := p.ledger.History(ctx)
	if err != nil {
		return u, err
	}
	if p.Name == "" {
		u.Count = h.Unnamed
	}
	u.sampled = map[string]bool{}
	for _, r := range h.Readings(p.job).All {
		if r.Entry.IsUntracked() || len(r.Names) == 0 {
			continue
		}
		hasHead := func(in Input) bool {
			isTransparent := uncompressed(in.Name) == strings.TrimSuffix(in.Name, ".gz")
			return in.Size == 0 || in.Head != "" && (isTransparent || r.Entry.Tracked)
		}
		if !slices.ContainsFunc(r.Names, hasHead) {
			u.Count++
			continue
		}
		for _, in := range r.Names {
			u.sampled[in.Name] = true
		}
	}
	return u, nil
}

// Predates reports whether a file that another position has may have been consumed by this job, before outputs knew
// their jobs.
func (p *Position) Predates(in Input) (bool, error) {
	isAbove := func(r plan.Root) bool { return strings.HasPrefix(in.Name, r.Path) }
	if p.ledger.head.Unnamed == 0 || slices.ContainsFunc(p.ledger.Manifest.Roots, isAbove) {
		return false, nil
	}
	_, same, err := p.Index.In(consumed.Space{}, nil).Find(in.Entry())
	return same, err
}

// hasLoadWithoutEntry reports whether a connector's sink has a load of the job, of which only the name is stored.
func (l *Ledger) hasLoadWithoutEntry(r Run) bool {
	m := l.Manifest
	unrecorded := l.head.Jobs[r.Job].Latest == "" && slices.ContainsFunc(m.Runs, r.OwnsLabel)
	return unrecorded && len(m.Roots) == 0 && m.Job == "" && l.contents != plan.NoRecords
}
