package iceberg

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"fletch/format/internal/tablesink"
)

// noValue is the hash in the summary of a commit without a key.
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
	text := h.settings.Properties[h.recordedProperty(key)]
	if _, err := fmt.Sscan(text, &last.id, &last.sequence, &last.value); err != nil {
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
	uncertain := is.shrunk && is.oldest().Sequence > last.sequence &&
		!slices.ContainsFunc(is.snapshots, (*snapshot).mayStoreValue)
	if last.id != noSnapshot && is.lacks(was) {
		r.Undone = was.sinksNotIn(is, last.sequence)
		if is.meets(was) || is.complete && was.complete {
			r.Revived = is.sinksNotIn(was, last.sequence)
		} else {
			uncertain = true
		}
	}
	undoneLater := func(s snapshot) bool {
		later := s.Sequence > last.sequence && s.mayStoreValue()
		return later && !is.hasRowsOf(s.ID) && is.lacks(h.lineage(s.ID, s.Sequence))
	}
	if uncertain || last.value != value && slices.ContainsFunc(h.Snapshots, undoneLater) {
		r.Undone = append(r.Undone, tablesink.UnknownSink)
	}
	return r, nil
}
