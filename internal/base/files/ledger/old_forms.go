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
	l.isOld = true
	h.Upgraded = m.Consumed != nil && h.Number > 0
	h.Unanchored = h.Upgraded
	h.Unrecorded = m.Consumed == nil && m.Rows > 0 && (h.Loaded == 0 || h.Rows != m.Rows)
	isUnentered := m.Rows > h.Rows && !slices.Contains(m.Commits, m.Job) // the latest commit
	if isUnentered && m.Consumed != nil && m.Consumed.Job != m.Job {
		h.Appended = h.Number + 1
	}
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

// hasShortFiles reports whether the head of an input covers all of it, so that a longer file may begin with it.
func (e *Entry) hasShortFiles() bool {
	return slices.ContainsFunc(e.Inputs, func(in Input) bool { return in.Head != "" && in.Tail == "" })
}

// findShortFiles spares later runs the comparison at all lengths if no file of format 1 is short. It reads all pages,
// but only in the commit that upgrades the head.
func (l *Ledger) findShortFiles(ctx context.Context) error {
	if !l.isOld || !l.head.Unanchored {
		return nil
	}
	found := false
	err := l.eachStored(ctx, 0, func(e *Entry) bool {
		found = e.hasShortFiles()
		return !found
	})
	l.head.Unanchored = found || l.lostPage != ""
	return err
}

// noteOldFiles accounts for an entry that changes the index. If version 1.10 has staged it, the change lacks the marks
// of the contents, which that version adds in the commit.
func (h *head) noteOldFiles(e *Entry, change *consumed.Change) {
	if !change.Extends {
		h.Upgraded, h.Unanchored = false, false
	}
	if e.Kind != Incremental || e.Tracked {
		return
	}
	h.Upgraded = true
	h.Unanchored = h.Unanchored || e.hasShortFiles()
	for _, in := range e.Inputs {
		if in.Use != Loaded && in.Head != "" {
			change.Entries = append(change.Entries, contentMark(in.Head))
		}
	}
}

// unanchoredBatch is how many files matchUnanchored compares at once. Each has up to headBytes prefixes.
const unanchoredBatch = 32

// matchUnanchored returns the proper prefixes of each file that the index has, whatever their length is.
func (p *Position) matchUnanchored(ctx context.Context, files []Input, source Files) ([][]prefix, error) {
	matches := make([][]prefix, len(files))
	var sampled []int
	for i, f := range files {
		if f.Head != "" {
			sampled = append(sampled, i)
		}
	}
	for batch := range slices.Chunk(sampled, unanchoredBatch) {
		all := make([][]prefix, len(batch))
		err := source.EachText(ctx, batch, func(i int, text []byte) {
			levels := make([]int, len(files[i].anchors))
			for level := range levels {
				levels[level] = level
			}
			all[slices.Index(batch, i)] = prefixesOf(text, levels)
		})
		if err != nil {
			return nil, err
		}
		found, err := p.findContents(all)
		if err != nil {
			return nil, err
		}
		for k, i := range batch {
			matches[i] = found[k]
		}
	}
	return matches, nil
}

// oldArguments returns those of the run that has read a file with the salt zero, as far as its entry shows.
func oldArguments(readings []*Reading) (a Arguments) {
	for _, r := range readings {
		if r.Entry.Kind == Incremental && r.Entry.Flags == nil {
			a = r.Entry.Arguments()
		}
	}
	return a
}

// noteSkips takes over the gaps of an entry that version 1.10 has staged. It removes those that an entry has filled, or
// that the user has accepted.
func (j *job) noteSkips(e *Entry) {
	switch {
	case e.Kind == Incremental && !e.Tracked:
		j.Skips = e.Skips
	case e.Kind == Incremental && e.Agreed:
		j.Skips = nil
	case e.Repair == plan.Redo:
		j.Skips = maps.Clone(j.Skips)
		delete(j.Skips, e.ID())
	}
}

// Unsampled describes the consumed files whose content a position does not know.
type Unsampled struct {
	Count   int64
	sampled map[string]bool // by name
}

// Has reports whether the consumed file with a name is among them.
func (u Unsampled) Has(name string) bool { return u.Count > 0 && !u.sampled[name] }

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
			isEmpty := in.Size == 0 || in.Use == Consumed && in.Head == "" // perhaps after decompression
			return isEmpty || in.Head != "" && (isTransparent || r.Entry.Tracked)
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
