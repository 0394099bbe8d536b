package ledger

import (
	"context"
	"slices"

	"fletch/internal/base/plan"
)

// Upstream says what has become of the parts of an output that another job reads. It is plain data.
type Upstream struct {
	*History
	Name string // of the directory, with a slash

	writers map[string]*Entry // by the full name of a part, and by Input.Part
	known   map[string]bool   // the full names of the parts that it has or has compacted, with or without an entry
	rebuild *Entry            // the latest, which has also replaced the parts that no entry names
}

// Upstream reads all pages.
func (l *Ledger) Upstream(ctx context.Context) (*Upstream, error) {
	h, err := l.History(ctx)
	u := &Upstream{History: h, Name: l.Name, writers: map[string]*Entry{}, known: map[string]bool{}}
	for _, part := range l.Manifest.Parts {
		u.known[u.Name+part.Name] = true
	}
	for _, e := range h.Entries {
		for _, f := range e.Files {
			u.writers[u.Name+f.Name], u.writers[e.part(f.Name)] = e, e
		}
		for i := 0; e.Kind == Copy && h.Has(e) && i < len(e.Inputs); i++ {
			u.known[e.Inputs[i].Name] = true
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

// HasReplaced reports whether a vanished part belongs to none of the rows that the output has.
func (u *Upstream) HasReplaced(name string) bool {
	return u.Contains(name) && len(u.Entries) > 0 && !u.Has(u.writers[name]) && !u.known[name]
}

// HasRowsOf reports whether other parts stand for a vanished one, after a repair, a compaction, or a fresh start of an
// incremental job.
func (u *Upstream) HasRowsOf(name string) bool {
	if e := u.writers[name]; e != nil {
		return u.fates[e] != Live
	}
	return u.Contains(name) && slices.ContainsFunc(u.Entries, func(e *Entry) bool { return e.Kind != Full })
}
