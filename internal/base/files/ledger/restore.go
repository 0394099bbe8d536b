package ledger

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"slices"
	"strings"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// restore makes the ledger follow a restore of its table. The result is stored by the next commit. Until then, each
// reader computes the same.
func (l *Ledger) restore(ctx context.Context, audit plan.Audit) error {
	if len(audit.Undone)+len(audit.Revived) == 0 {
		return nil
	}
	var entries []*Entry // the latest first
	err := l.eachStored(ctx, 0, func(e *Entry) bool {
		entries = append(entries, e)
		return true
	})
	if err != nil {
		return err
	}
	l.Manifest.Positions = copyOf(l.Manifest.Positions)
	change := consumed.Change{Extends: true, Removes: map[consumed.Key]bool{}}
	undone, revived := among(entries, audit.Undone), among(entries, audit.Revived)
	for _, e := range undone {
		l.undo(e)
	}
	for _, e := range slices.Backward(revived) {
		l.revive(e)
	}
	for _, e := range slices.Concat(undone, revived) {
		for _, entry := range e.indexed(Input.isGivenUp) {
			change.Removes[entry.Key()] = true
		}
	}
	// No entry can put back the index that a rebuild has replaced.
	isUnknown := func(e *Entry) bool { return e.Unlisted && !e.IsUntracked() || e.Repair == plan.Rebuild }
	if len(undone) < len(audit.Undone) || slices.ContainsFunc(slices.Concat(undone, revived), isUnknown) {
		l.head.Ahead = l.head.Number + 1
	}
	entries = slices.DeleteFunc(entries, func(e *Entry) bool { return l.head.Undone[e.Commit] })
	l.keepLabels(entries, undone)
	l.replay(entries, &change)
	return cmp.Or(l.rewriteIndex(&change), l.head.encode(&l.Manifest.State))
}

// restores returns a value that changes with the set of undone commits. It is zero if there are none.
func (h *head) restores() int64 {
	sum := h.Ahead
	for commit := range h.Undone {
		sum += int64(crc32.ChecksumIEEE([]byte(commit)))
	}
	return sum
}

func among(entries []*Entry, commits []string) []*Entry {
	return slices.DeleteFunc(slices.Clone(entries), func(e *Entry) bool { return !slices.Contains(commits, e.Commit) })
}

// isGivenUp reports whether the user has said that an input is never read. A restore does not take that back.
func (in Input) isGivenUp() bool { return in.Use == Skipped || in.Use == Adopted && in.Was == "" }

// indexed returns what an entry has added to the index for its inputs, apart from the omitted ones.
func (e *Entry) indexed(omits func(Input) bool) (entries []consumed.Entry) {
	space := consumed.SpaceOf(e.Position)
	for _, in := range e.Inputs {
		if in.Use == Loaded || omits(in) {
			continue
		}
		for _, entry := range in.indexEntries(e.Salt()) {
			entries = append(entries, space.Translate(entry))
		}
	}
	return entries
}

func (l *Ledger) undo(e *Entry) {
	s, j := &l.Manifest.State, l.head.Jobs[e.Job]
	j.Restored = min(cmp.Or(j.Restored, e.Number), e.Number)
	l.head.Jobs[e.Job], l.head.Undone[e.Commit] = j, true
	s.Commits = slices.DeleteFunc(s.Commits, func(id string) bool { return id == e.Commit })
	for _, label := range append([]string{e.Label()}, e.Supersedes...) {
		s.RemoveLabel(label)
	}
	for _, a := range e.Advances {
		l.move(e.Job, a.Source, a.From)
	}
}

// keepLabels puts back the labels of runs of which only a repair is undone.
func (l *Ledger) keepLabels(remaining, undone []*Entry) {
	s := &l.Manifest.State
	for _, e := range remaining {
		isRepair := func(u *Entry) bool {
			return u.Repair != "" && (u.Label() == e.Label() || slices.Contains(u.Supersedes, e.Label()))
		}
		if slices.ContainsFunc(undone, isRepair) && !s.HasLabel(e.Label()) {
			s.AddLabels(e.Label())
		}
	}
}

func (l *Ledger) revive(e *Entry) {
	s := &l.Manifest.State
	delete(l.head.Undone, e.Commit)
	if s.Commits = append(s.Commits, e.Commit); e.Name != "" {
		s.AddLabels(append(slices.Clip(e.Supersedes), e.Label())...)
	}
	for _, a := range e.Advances {
		l.move(e.Job, a.Source, a.To)
	}
}

// move sets or removes the position of a source. The entry may have renamed that, so its root follows.
func (l *Ledger) move(job, source, to string) {
	s, root := &l.Manifest.State, plan.Root{Job: job, Path: plan.ConnectorRoot + source}
	s.Roots = slices.DeleteFunc(s.Roots, func(r plan.Root) bool { return r == root })
	if s.Positions[source] = to; to == "" {
		delete(s.Positions, source)
	} else if !strings.HasPrefix(source, manifest.MarkPrefix) {
		s.Roots = append(s.Roots, root)
	}
}

// replay computes the summary from the entries that count, the latest first, and puts back the keys that these have.
func (l *Ledger) replay(entries []*Entry, change *consumed.Change) {
	h := &l.head
	h.Rows, h.Replacer, h.ReplacerSubmitted = 0, "", 0
	for name, j := range h.Jobs {
		h.Jobs[name] = job{
			Equivalent: j.Equivalent,
			ReadsFiles: j.ReadsFiles,
			Position:   j.Position,
			Restored:   j.Restored,
			Skips:      j.Skips,
		}
	}
	for _, e := range slices.Backward(entries) {
		h.summarize(e)
	}
	l.Manifest.Replacer = h.Replacer
	for _, e := range entries {
		for _, entry := range e.indexed(func(Input) bool { return false }) {
			if change.Removes[entry.Key()] {
				delete(change.Removes, entry.Key())
				change.Entries = append(change.Entries, entry)
			}
		}
	}
}

func (l *Ledger) rewriteIndex(change *consumed.Change) error {
	m := l.Manifest
	if m.Consumed == nil {
		return nil
	}
	var index bytes.Buffer
	next, err := change.Apply(&index, manifest.ConsumedName, m.Consumed.Job, l.indexReader(), m)
	if errors.Is(err, consumed.ErrDamaged) { // Position reports it
		return nil
	}
	if err != nil {
		return err
	}
	l.Manifest.Consumed, l.File, l.head.IndexRows = next, consumed.InMemory(index.Bytes()), next.Rows
	return nil
}
