package ledger

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/plan"
)

// Upstream says what has become of the parts of an output that another job reads. It is plain data.
type Upstream struct {
	*History
	Name string // of the directory, with a slash

	writers map[string]*Entry // by the full name of a part, and by Input.Part
	known   map[string]bool   // the full names of the parts that it has or has compacted, with or without an entry
	names   map[string]string // in the output, by Input.Part
	emptied map[string]*Entry // the latest that has emptied a partition, by its name in the output
	rebuild *Entry            // the latest, which has also replaced the parts that no entry names
}

// Upstream reads all pages.
func (l *Ledger) Upstream(ctx context.Context) (*Upstream, error) {
	h, err := l.History(ctx)
	u := &Upstream{History: h, Name: l.Name, writers: map[string]*Entry{}, known: map[string]bool{}}
	u.names = map[string]string{}
	u.emptied = map[string]*Entry{}
	for _, part := range l.Manifest.Parts {
		u.known[u.Name+part.Name] = true
	}
	for _, e := range h.Entries {
		for _, f := range e.Files {
			part := e.part(f.Name)
			u.writers[u.Name+f.Name], u.writers[part] = e, e
			u.names[part] = f.Name
		}
		for _, partition := range e.Emptied {
			u.emptied[partition] = e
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

// HasPart reports whether the output has the rows that an entry has written to a part, which is given by its full name
// or by Input.Part.
func (u *Upstream) HasPart(part string) bool {
	return u.Has(u.writers[part]) && u.overwriter(part) == nil
}

// partitionOf returns the directory of a part in the output.
func (u *Upstream) partitionOf(part string) string {
	return path.Dir(cmp.Or(u.names[part], strings.TrimPrefix(part, u.Name)))
}

// overwriter returns the latest entry that has emptied the partition of a part, unless it is known to be older.
func (u *Upstream) overwriter(part string) *Entry {
	e, writer := u.emptied[u.partitionOf(part)], u.writers[part]
	if e == nil || writer != nil && writer.Number >= e.Number {
		return nil
	}
	return e
}

// IsRevision reports whether a reader's redo can read the parts of a Replacement in place of the replaced ones.
func (u *Upstream) IsRevision(e *Entry) bool {
	return u.fates[e] == Live && (e.Repair == plan.Redo || e.ReplacesPartitions())
}

// Replacement returns the latest rebuild if that has replaced a part. Otherwise it returns the latest entry of the run
// that has last replaced the part's partition, or else the latest redo of the part's run. It returns nil if none of
// these has replaced the part.
func (u *Upstream) Replacement(name string) *Entry {
	if !u.Contains(name) || u.HasPart(name) {
		return nil
	}
	e := cmp.Or(u.overwriter(name), u.writers[name])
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
	return u.Contains(name) && len(u.Entries) > 0 && !u.HasPart(name) && !u.isKnown(name)
}

// isKnown reports whether the output has a part, or a compacted copy in a partition that it has never replaced.
func (u *Upstream) isKnown(name string) bool { return u.known[name] && u.overwriter(name) == nil }

// HasRowsOf reports whether other parts stand for a vanished one, after a repair, a compaction, the replacement of its
// partition, or a fresh start of an incremental job.
func (u *Upstream) HasRowsOf(name string) bool {
	if u.overwriter(name) != nil {
		return true
	}
	if e := u.writers[name]; e != nil {
		return u.fates[e] != Live
	}
	return u.Contains(name) && slices.ContainsFunc(u.Entries, func(e *Entry) bool { return e.Kind != Full })
}
