package ledger

import (
	"context"
	"slices"
)

// History is all entries of a ledger, with what has become of their rows. It is plain data. An ordinary run does not
// need it.
type History struct {
	Entries []*Entry // the oldest first
	// Incomplete says that a page with present rows is lost.
	Incomplete bool
	// Unnamed counts the consumed files that no entry names.
	Unnamed int64

	fates     map[*Entry]Fate
	by        map[*Entry]*Entry
	positions map[string]string // by job
}

// Fate is what later commits of Fletch have done to the rows of an entry.
type Fate string

// The fates.
const (
	Live      Fate = "live"
	Compacted Fate = "compacted" // they are in other files now, unless the compaction has dropped them
	Redone    Fate = "redone"
	Replaced  Fate = "replaced" // together with all other rows
	Undone    Fate = "undone"   // by a restore
)

// History reads all pages.
func (l *Ledger) History(ctx context.Context) (*History, error) {
	h := &History{Unnamed: l.head.Unnamed, fates: map[*Entry]Fate{}, by: map[*Entry]*Entry{}, positions: l.readers()}
	var replacer, compaction *Entry
	isWhole := false // no page is lost since the rows were last replaced
	l.lostPage = ""
	redos := map[string]*Entry{} // by the commit that they replace
	err := l.eachStored(ctx, 0, func(e *Entry) bool {
		switch h.Entries = append(h.Entries, e); {
		case l.head.Undone[e.Commit]:
			h.fates[e] = Undone
			return true
		case redos[e.Commit] != nil:
			h.fates[e], h.by[e] = Redone, redos[e.Commit]
		case replacer != nil:
			h.fates[e], h.by[e] = Replaced, replacer
		case compaction != nil:
			h.fates[e], h.by[e] = Compacted, compaction
		default:
			h.fates[e] = Live
		}
		for _, commit := range e.Redoes {
			redos[commit] = e
		}
		if e.compacts() {
			compaction = e
		} else if e.Replaces {
			replacer, isWhole = e, isWhole || l.lostPage == ""
		}
		return true
	})
	slices.Reverse(h.Entries)
	h.Incomplete = l.lostPage != "" && !isWhole
	return h, err
}

func (e *Entry) compacts() bool { return e.Kind == Copy || e.Replaces && e.Rewrites }

// Fate returns that of an entry, and the entry that has caused it, if any.
func (h *History) Fate(e *Entry) (_ Fate, by *Entry) { return h.fates[e], h.by[e] }

// Has reports whether the output has the rows of an entry.
func (h *History) Has(e *Entry) bool { return h.fates[e] == Live || h.fates[e] == Compacted }

// Present returns the entries whose rows the output has, without compactions.
func (h *History) Present() []*Entry {
	return slices.DeleteFunc(slices.Clone(h.Entries), func(e *Entry) bool { return !h.Has(e) || e.compacts() })
}

// Latest returns the latest entry with a label, or nil.
func (l *Ledger) Latest(ctx context.Context, label string) (found *Entry, _ error) {
	err := l.each(ctx, 0, func(e *Entry) bool {
		if e.Label() == label {
			found = e
		}
		return found == nil
	})
	return found, err
}
