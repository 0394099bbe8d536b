package iceberg

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"fletch/format/internal/tablesink"
)

// noValue is the hash in the summary of a commit without a key. A commit of version 1.9 has no hash at all.
const noValue = "none"

// valueHash identifies the text of a state's property.
func valueHash(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// recorded is a commit that has recorded its sink. A property has the latest one, because its snapshot may expire.
type recorded struct {
	id       snapshotID
	sequence int64
	value    string // a valueHash
}

func (r recorded) String() string { return fmt.Sprintf("%d %d %s", r.id, r.sequence, r.value) }

func (h *head) recordedProperty(key string) string { return h.stateProperty("commit." + key) }

// lastRecorded prefers the commit that has stored a value, in case the property was rolled back with the rows.
func (h *head) lastRecorded(key, value string) (last recorded) {
	if _, err := fmt.Sscan(h.settings.Properties[h.recordedProperty(key)], &last.id, &last.sequence, &last.value); err != nil {
		last = recorded{id: noSnapshot}
	}
	for _, s := range h.Snapshots {
		stored := s.Summary.Value == value && s.Summary.Sink != tablesink.UnknownSink
		if stored && (last.value != value || s.Sequence > last.sequence) {
			last = recorded{s.ID, s.Sequence, value}
		}
	}
	return last
}

func (h *head) Restored(_ context.Context, key string) (r tablesink.Restored, _ error) {
	value := valueHash(h.settings.Properties[h.stateProperty(key)])
	last := h.lastRecorded(key, value)
	was, is := h.lineage(last.id, last.sequence), h.lineage(h.snapshot.ID, h.snapshot.Sequence)
	uncertain := false
	if last.id != noSnapshot && is.lacks(was) {
		r.Undone = was.sinksNotIn(is, last.sequence)
		if is.meets(was) || is.complete && was.complete {
			r.Revived = is.sinksNotIn(was, last.sequence)
			uncertain = !is.meets(was) && is.beginsWithRows() // these may be copies of the old ones
		} else {
			uncertain = true
		}
	}
	undoneLater := func(s snapshot) bool {
		return s.Sequence > last.sequence && s.mayStoreValue() && !is.hasRowsOf(s.ID) && is.lacks(h.lineage(s.ID, s.Sequence))
	}
	if uncertain || last.value != value && slices.ContainsFunc(h.Snapshots, undoneLater) {
		r.Undone = append(r.Undone, tablesink.UnknownSink)
	}
	return r, nil
}

func (s *snapshot) mayStoreValue() bool {
	return s.Summary.Engine == engineName && s.Summary.Value != noValue
}

// lineage is a snapshot and its ancestors, as far as they have not expired.
type lineage struct {
	tip       snapshotID
	sequence  int64                    // of the tip
	snapshots []*snapshot              // the newest first
	ids       map[snapshotID]bool      // theirs, and that of the newest one that has expired
	picked    map[snapshotID]*snapshot // the originals of those that are cherry-picks; nil if they have expired
	complete  bool                     // it begins with an empty table
}

func (m *metadata) lineage(tip snapshotID, sequence int64) *lineage {
	l := &lineage{tip: tip, sequence: sequence, ids: map[snapshotID]bool{}, picked: map[snapshotID]*snapshot{}}
	id := tip
	for id != noSnapshot && !l.ids[id] {
		l.ids[id] = true
		s := m.byID[id]
		if s == nil {
			break
		}
		l.snapshots = append(l.snapshots, s)
		if original := snapshotID(s.Summary.Original); original != 0 {
			l.picked[original] = m.byID[original]
		}
		if s.Parent != nil {
			id = *s.Parent
		} else if m.startsAfresh(s) {
			id = noSnapshot
		}
	}
	l.complete = id == noSnapshot
	return l
}

// startsAfresh reports whether a snapshot has never had a parent, as after CREATE OR REPLACE. Some catalogs and writers
// clear the ID of a parent that they hide or expire.
func (m *metadata) startsAfresh(s *snapshot) bool {
	precedes := func(other snapshot) bool { return other.Sequence == s.Sequence-1 }
	inheritsNothing := s.Summary.Total == s.Summary.Added && s.Summary.Deleted == 0
	return s.Sequence <= 1 || inheritsNothing && slices.ContainsFunc(m.Snapshots, precedes)
}

func (l *lineage) oldest() *snapshot { return l.snapshots[len(l.snapshots)-1] }

// beginsWithRows reports whether another engine has created the table with rows.
func (l *lineage) beginsWithRows() bool {
	return len(l.snapshots) > 0 && l.oldest().Summary.Added > 0 && l.oldest().Summary.Engine != engineName
}

// lacks reports whether it is certain that the head's lineage does not lead through the tip of another one.
func (l *lineage) lacks(other *lineage) bool {
	return !l.ids[other.tip] && (l.complete || l.oldest().Sequence < other.sequence || l.meets(other))
}

func (l *lineage) meets(other *lineage) bool {
	for id := range other.ids {
		if l.ids[id] {
			return true
		}
	}
	return false
}

func (l *lineage) hasRowsOf(id snapshotID) bool {
	_, picked := l.picked[id]
	return picked || l.ids[id]
}

// sinksNotIn returns the sinks of the commits up to a sequence number whose rows only this lineage has.
func (l *lineage) sinksNotIn(other *lineage, sequence int64) (sinks []string) {
	for _, s := range l.snapshots {
		if original := l.picked[snapshotID(s.Summary.Original)]; original != nil {
			s = original
		}
		if s.mayStoreValue() && s.Sequence <= sequence && !other.hasRowsOf(s.ID) {
			sinks = append(sinks, s.Summary.Sink)
		}
	}
	return sinks
}
