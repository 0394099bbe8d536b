package ledger

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/plan"
)

// Upstream says what has become of the parts of an output that another job reads. It is plain data.
type Upstream struct {
	*History
	Name string // of the directory, with a slash

	writers map[string]*Entry // by the full name of a part
	rebuild *Entry            // the latest, which has also replaced the parts that no entry names
}

// Upstream reads all pages.
func (l *Ledger) Upstream(ctx context.Context) (*Upstream, error) {
	h, err := l.History(ctx)
	u := &Upstream{History: h, Name: l.Name, writers: map[string]*Entry{}}
	for _, e := range h.Entries {
		for _, name := range u.Parts(e) {
			u.writers[name] = e
		}
		if e.Repair == plan.Rebuild {
			u.rebuild = e
		}
	}
	return u, err
}

// Parts returns the full names of an entry's files.
func (u *Upstream) Parts(e *Entry) (names []string) {
	for _, f := range e.Files {
		names = append(names, u.Name+f.Name)
	}
	return names
}

// Contains reports whether a file has the place and the name of a part.
func (u *Upstream) Contains(name string) bool { return slices.Contains(OutputsOf(name), u.Name) }

// Replacement returns the latest rebuild if that has replaced a part, or else the latest redo of the part's run. It
// returns nil if no repair has replaced the part.
func (u *Upstream) Replacement(name string) *Entry {
	e := u.writers[name]
	if !u.Contains(name) || u.Has(e) {
		return nil
	}
	for u.fates[e] == Redone {
		e = u.by[e]
	}
	if u.Has(e) {
		return e
	}
	return u.rebuild
}

// HasRowsOf reports whether other parts stand for a vanished one, after a repair, a compaction, or a fresh start of an
// incremental job.
func (u *Upstream) HasRowsOf(name string) bool {
	if e := u.writers[name]; e != nil {
		return u.fates[e] != Live
	}
	return u.Contains(name) && slices.ContainsFunc(u.Entries, func(e *Entry) bool { return e.Kind != Full })
}

// Stale says that an output has rows from parts which a repair of their job has replaced.
type Stale struct {
	Upstream string
	Repair   *Entry
	Parts    []string // that the repair has written
	// Readers are the runs to redo. If there are none, only a rebuild helps.
	Readers []Run
	// Restored says that it is the other way round: a restore has brought back Repair in place of a repair.
	Restored bool
}

// Accepted returns the mark with which a position keeps the stale rows.
func (s *Stale) Accepted() consumed.Entry { return mark("", "stale", s.Repair.publication()) }

// Follows reports whether the position has consumed parts of an incremental job from a directory.
func (p *Position) Follows(dir string) (bool, error) {
	_, follows, err := p.Index.Find(growsMark(dir, true))
	return follows, err
}

// FindStale compares a position with the repairs of an output that the job reads. listed are the new files. Once the
// index has the returned marks, it reads no pages until the next repair or restore. Call Examine first.
func (p *Position) FindStale(
	ctx context.Context, upstream *Ledger, listed []string,
) (stale []*Stale, marks []consumed.Entry, _ error) {
	repairs := upstream.head.Repaired + p.ledger.head.Repaired
	if repairs == "" || upstream.head.Number == 0 {
		return nil, nil, nil
	}
	state := fmt.Sprint(repairs, slices.Sorted(maps.Keys(p.ledger.head.Undone)))
	checked := mark(state, "repaired", upstream.Name, p.ledger.Name)
	if _, same, err := p.Index.Find(checked); same || err != nil {
		return nil, nil, err
	}
	u, err := upstream.Upstream(ctx)
	if err != nil {
		return nil, nil, err
	}
	if slices.ContainsFunc(listed, func(name string) bool { return u.writers[name] != nil && !u.Has(u.writers[name]) }) {
		return nil, nil, fmt.Errorf("%s: %w", u.Name, ErrOutdated)
	}
	readers, err := p.staleReaders(ctx, u)
	if err != nil {
		return nil, nil, err
	}
	for _, repair := range u.Entries {
		if readers[repair] == nil {
			continue
		}
		s := &Stale{Upstream: u.Name, Repair: repair, Parts: u.Parts(repair), Restored: repair.Repair == ""}
		if repair.Repair == plan.Redo && u.fates[repair] == Live && !slices.Contains(readers[repair], nil) {
			for _, e := range slices.Compact(readers[repair]) {
				s.Readers = append(s.Readers, e.Run)
			}
		}
		if _, accepted, err := p.Index.Find(s.Accepted()); err != nil {
			return nil, nil, err
		} else if !accepted {
			stale = append(stale, s)
		}
	}
	return stale, []consumed.Entry{checked}, nil
}

// staleReaders returns the entries that have read what a repair has replaced, by repair. nil stands for an unknown run.
func (p *Position) staleReaders(ctx context.Context, u *Upstream) (map[*Entry][]*Entry, error) {
	h, err := p.ledger.History(ctx)
	if err != nil {
		return nil, err
	}
	readers, readings := map[*Entry][]*Entry{}, h.Readings(p.job)
	for _, e := range p.revived(h, readings, u) {
		readers[e] = append(readers[e], nil)
	}
	for _, r := range readings.All {
		for _, in := range r.Names {
			switch repair := u.Replacement(in.Name); {
			case repair == nil || r.Use == Skipped || !h.SharesPosition(r.Entry, p.job):
			case r.IsRead():
				readers[repair] = append(readers[repair], r.Entry)
			default:
				readers[repair] = append(readers[repair], nil)
			}
		}
	}
	if h.Unnamed == 0 && !h.Incomplete {
		return readers, nil
	}
	unnamed, err := p.staleInIndex(h, u)
	for _, repair := range unnamed {
		readers[repair] = append(readers[repair], nil)
	}
	return readers, err
}

// revived returns the entries of parts that are back after a restore, although the job has replaced their rows.
func (p *Position) revived(h *History, readings *Readings, u *Upstream) (entries []*Entry) {
	isLost := func(r *Reading) bool { return u.Contains(r.Name) && u.writers[r.Name] == nil }
	if !slices.ContainsFunc(readings.All, isLost) {
		return nil
	}
	for _, e := range h.Entries {
		if _, by := h.Fate(e); by == nil || by.Repair == "" || e.Job != p.job {
			continue
		}
		for _, in := range e.Inputs {
			writer := u.writers[in.Name]
			if in.Use == Consumed && u.fates[writer] == Live && len(readings.ByName[in.Name]) == 0 {
				entries = append(entries, writer)
			}
		}
	}
	return entries
}

// staleInIndex returns the repairs that have replaced parts which only the index has.
func (p *Position) staleInIndex(h *History, u *Upstream) (repairs []*Entry, _ error) {
	unnamed := maps.Clone(u.writers)
	for _, e := range h.Entries {
		for _, in := range e.Inputs {
			delete(unnamed, in.Name)
		}
	}
	names := slices.Sorted(maps.Keys(unnamed))
	answers, err := find(p.Index, names, func(name string) consumed.Entry { return Input{Name: name}.Entry() })
	for i, a := range answers {
		if repair := u.Replacement(names[i]); a.Position >= 0 && repair != nil {
			repairs = append(repairs, repair)
		}
	}
	isAbove := func(root string) bool { return strings.HasPrefix(u.Name, root) }
	if u.rebuild != nil && slices.ContainsFunc(p.formerRoots, isAbove) {
		repairs = append(repairs, u.rebuild)
	}
	return repairs, err
}
