package iceberg

import (
	"cmp"
	"slices"
)

// lineage is a snapshot and its ancestors, as far as they have not expired.
type lineage struct {
	tip       snapshotID
	sequence  int64                    // of the tip
	snapshots []*snapshot              // the newest first
	ids       map[snapshotID]bool      // theirs, and that of the newest one that has expired
	picked    map[snapshotID]*snapshot // the originals of those that are cherry-picks; nil if they have expired
	complete  bool                     // it begins with an empty table
	shrunk    bool                     // it begins with a recreated table whose rows are too few to include the old ones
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
		if s.Parent == nil {
			l.complete, l.shrunk = m.origin(s)
			return l
		}
		id = *s.Parent
	}
	l.complete = id == noSnapshot
	return l
}

// origin explains a snapshot without a parent: see lineage. CREATE OR REPLACE makes one, but some catalogs and writers
// also clear the ID of a parent that they hide or expire.
func (m *metadata) origin(s *snapshot) (complete, shrunk bool) {
	before := slices.IndexFunc(m.Snapshots, func(other snapshot) bool { return other.Sequence == s.Sequence-1 })
	inherits := s.Summary.Total != s.Summary.Added || s.Summary.Deleted > 0
	switch {
	case s.Sequence <= 1:
		return true, false
	case before < 0 || inherits:
		return false, false
	case s.Summary.Added == 0 || s.Summary.Engine == engineName:
		return true, false
	}
	return false, s.rows() < m.Snapshots[before].rows()
}

// rows is an estimate, because it ignores equality deletes.
func (s *snapshot) rows() metric {
	return s.Summary.TotalRows - *cmp.Or(s.Summary.TotalPositions, new(metric))
}

func (l *lineage) oldest() *snapshot { return l.snapshots[len(l.snapshots)-1] }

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
