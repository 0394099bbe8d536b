package ledger

import (
	"context"
	"slices"

	"fletch/internal/commit/manifest"
	"fletch/internal/plan"
)

// History is all entries of a ledger, with what has become of their rows. It is plain data. An ordinary run does not
// need it.
type History struct {
	Entries []*Entry // the oldest first
	// Incomplete says that a page is lost.
	Incomplete bool
	// Unnamed counts the consumed files that no entry names, such as those of version 1.9.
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
			replacer = e
		}
		return true
	})
	slices.Reverse(h.Entries)
	h.Incomplete = l.lostPage != ""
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

// Removal returns what a repair removes.
func (h *History) Removal(repair *Entry) *plan.Removal {
	r := &plan.Removal{All: repair.Repair == plan.Rebuild}
	if r.All {
		return r
	}
	overtaken := map[string]bool{} // partitions
	for _, e := range slices.Backward(h.Entries) {
		switch {
		case h.fates[e] == Undone:
		case slices.Contains(repair.Redoes, e.Commit):
			for _, f := range e.Files {
				if !overtaken[f.Replaces] && (f.Rows > 0 || h.fates[e] == Live) {
					r.Files = append(r.Files, f)
				}
			}
			if r.Rows += e.Rows; e.Quarantine.Rows > 0 {
				r.Quarantine = append(r.Quarantine, e.Quarantine)
			}
		case e.Submitted > repair.Submitted && (e.Job != repair.Job || e.ID() != repair.ID()):
			r.Later = append(r.Later, plan.RunTag(e.Job, e.ID()))
			for _, f := range e.Files {
				overtaken[f.Replaces] = overtaken[f.Replaces] || f.Replaces != "" && e.Job == repair.Job
			}
		}
	}
	return r
}

// admitRepair returns the removal of a proposal, if the output still has the rows that the try has seen.
func (l *Ledger) admitRepair(ctx context.Context, p *Proposal) (removal *plan.Removal, _ error) {
	if p.Repair == "" {
		return removal, nil
	}
	h, err := l.History(ctx)
	if err != nil {
		return nil, err
	}
	found, revived := 0, false
	for _, e := range h.Present() {
		if !slices.Contains(p.Redoes, e.Commit) {
			revived = revived || e.Label() == p.Label() && p.Repair == plan.Redo
		} else if h.fates[e] == Live || e.Rows == 0 {
			found++
		}
	}
	if found < len(p.Redoes) || revived || l.head.Number < p.Seen {
		return nil, permanentf("%w since this %s began: repeat the command", manifest.ErrConflict, p.Repair)
	}
	if removal = h.Removal(&p.Entry); !p.Replaces {
		p.RemovedRows = removal.Rows
	}
	return removal, nil
}
