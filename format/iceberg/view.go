package iceberg

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"fletch/format/internal/table"
)

// selection says which snapshot to read. At most one field is set.
type selection struct {
	id   *snapshotID
	ref  *string
	time *time.Time
}

// view is a snapshot with the schema by which it is read.
type view struct {
	*metadata
	snapshot *snapshot
	selected bool       // by its ID, a tag or a time; otherwise it is the head of a branch
	latest   snapshotID // the head of that branch, or else of main
	schema   *schema
	store    table.Store
}

// view parses a metadata file, and selects the snapshot. at is that of table.Format. The caller sets the store.
func (s selection) view(data []byte, at string) (*view, error) {
	m, err := parseMetadata(data)
	if err != nil {
		return nil, err
	}
	id, err := s.find(m, at)
	if err != nil {
		return nil, err
	}
	v := &view{metadata: m, snapshot: m.byID[id], latest: s.latest(m)}
	if id == noSnapshot && s.id == nil {
		v.snapshot = &snapshot{ID: id, Manifests: array[string]{}}
	} else if v.snapshot == nil {
		return nil, table.Errorf("it has no snapshot %d, which may have expired: read another one", id)
	}
	schemaID := m.SchemaID
	if v.selected = s.id != nil || s.time != nil || s.ref != nil && m.Refs[*s.ref].Type == "tag"; v.selected && v.snapshot.SchemaID != nil {
		schemaID = *v.snapshot.SchemaID
	}
	v.schema, err = newSchema(m, schemaID)
	return v, err
}

func (s selection) latest(m *metadata) snapshotID {
	if s.ref != nil && *s.ref != "main" && m.Refs[*s.ref].Type != "tag" {
		return m.Refs[*s.ref].ID
	}
	return m.Current
}

// find returns the ID of the snapshot.
func (s selection) find(m *metadata, at string) (snapshotID, error) {
	id := m.Current
	if s.ref != nil && *s.ref != "main" { // even with at, because its type selects the schema
		r, ok := m.Refs[*s.ref]
		if id = r.ID; !ok {
			return 0, table.Errorf("it has no branch or tag %q: name one that exists, such as main", *s.ref)
		}
	}
	switch {
	case at != "":
		if id, _, ok := m.parsePosition(at); ok {
			return id, nil
		}
		return 0, table.Errorf("the job has begun with %s, but another table has taken its place: start a new run", at)
	case s.id != nil:
		return *s.id, nil
	case s.time != nil:
		return m.asOf(*s.time)
	}
	return id, nil
}

// asOf uses the log, because the times of the snapshots say nothing of branches and rollbacks.
func (m *metadata) asOf(t time.Time) (snapshotID, error) {
	if len(m.Log) == 0 {
		return 0, table.Errorf("it has no log of its snapshots: leave out AsOf")
	}
	for _, e := range slices.Backward(m.Log) {
		if !time.UnixMilli(e.Millis).After(t) {
			return e.ID, nil
		}
	}
	return 0, table.Errorf("it has no snapshot as of %s: name a time from %s on",
		t.UTC().Format(time.RFC3339Nano), time.UnixMilli(m.Log[0].Millis).UTC().Format(time.RFC3339Nano))
}

// position returns a table.Snapshot.ID. Its time tells a snapshot that has expired from one that is newer than a metadata file.
func (m *metadata) position(id snapshotID) string {
	if s := m.byID[id]; s != nil && s.Millis != 0 {
		return fmt.Sprintf("snapshot %d (%s) of %s", id, time.UnixMilli(s.Millis).UTC().Format(time.RFC3339Nano), m.UUID)
	}
	return fmt.Sprintf("snapshot %d of %s", id, m.UUID)
}

// parsePosition returns false for a position in another table.
func (m *metadata) parsePosition(position string) (id snapshotID, at time.Time, ok bool) {
	snapshot, uuid, _ := strings.Cut(strings.TrimPrefix(position, "snapshot "), " of ")
	number, when, _ := strings.Cut(snapshot, " ")
	n, err := strconv.ParseInt(number, 10, 64)
	at, _ = time.Parse(time.RFC3339Nano, strings.Trim(when, "()")) //nolint:errcheck // the time may be unknown
	return snapshotID(n), at, err == nil && uuid == m.UUID
}

func (v *view) describe() *table.Snapshot {
	return &table.Snapshot{
		ID: v.position(v.snapshot.ID), Schema: v.schema.Schema, Store: v.store, Scan: v.scan, Revised: v.revised,
	}
}
