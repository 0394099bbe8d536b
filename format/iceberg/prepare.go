package iceberg

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"fletch/fault"
	"fletch/format/iceberg/internal/catalog"
	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

const (
	// entriesPerManifest lets readers skip parts of a large commit.
	entriesPerManifest = 5000
	// metricsPerManifest keeps the manifests of wide tables far below maxManifestBytes.
	metricsPerManifest = 32 << 20
)

// engineName is in the summaries of the snapshots that Write adds.
const engineName = "fletch"

// successor is the snapshot that follows a head.
type successor struct {
	*head
	commit     *tablesink.Commit
	definition *tablesink.Definition
	id         snapshotID
	sequence   int64
	replaced   map[string]bool

	dir           provider.Folder
	files         atomic.Int64 // manifests in dir
	removedBytes  atomic.Int64
	storedSchemas avroSchemas[storedEntry]
}

func (*head) Review(context.Context, tablesink.Mode) (string, error) { return "", nil }

func (h *head) Prepare(ctx context.Context, c *tablesink.Commit) (_ tablesink.Publish, err error) {
	s := &successor{head: h, commit: c, id: snapshotID(c.ID), sequence: h.settings.Sequence + 1, replaced: c.Replaced()}
	if s.definition, err = h.Define(c.Mode); err != nil {
		return nil, err
	}
	if s.dir, err = h.store.Folder(ctx, s.definition.MetadataDir); err == nil {
		err = s.dir.Make()
	}
	if err != nil {
		return nil, err
	}
	kept, err := s.inherit(ctx)
	if err != nil {
		return nil, err
	}
	list, err := s.addFiles(ctx)
	if err != nil {
		return nil, err
	}
	list = append(list, kept...)
	location, err := s.writeList(ctx, list)
	if err != nil {
		return nil, err
	}
	request, err := s.request(location, s.summary(list))
	return func(ctx context.Context) (bool, error) { return s.publish(ctx, request) }, err
}

func (s *successor) publish(ctx context.Context, request []byte) (bool, error) {
	won, err := s.destination.table.Commit(ctx, request)
	if fault.ClassOf(err) == fault.Permanent { // some catalogs call it a bad request if another branch has taken the sequence number
		if now, failed := s.destination.load(ctx); failed == nil && now.settings.Sequence != s.settings.Sequence && now.Current == s.Current {
			return false, nil
		}
	}
	return won, err
}

// inherit returns the manifests that the snapshot takes from its parent.
func (s *successor) inherit(ctx context.Context) ([]*manifest, error) {
	read := s.manifests
	if s.commit.Mode == tablesink.Replace { // it keeps no file, so it does not matter if the list lacks some
		read = s.readList
	}
	list, err := read(ctx, s.snapshot)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(list, func(m *manifest) bool { return !m.counted() || m.Snapshot == nil }) {
		return nil, table.Errorf("the table has manifests of format version 1 without counts: rewrite its manifests")
	}
	if list = slices.DeleteFunc(list, func(m *manifest) bool { return m.pruned }); s.commit.OnlyAppends() {
		return list, nil
	}
	if s.commit.Mode != tablesink.Append {
		if err := s.checkUnchanged(ctx); err != nil {
			return nil, err
		}
	}
	return s.removeFiles(ctx, list)
}

// addFiles writes the manifests of the new files.
func (s *successor) addFiles(ctx context.Context) (list []*manifest, _ error) {
	spec, err := s.spec(s.settings.SpecID)
	if err != nil {
		return nil, err
	}
	columns := s.definition.Columns()
	sorted := slices.SortedStableFunc(slices.Values(s.commit.Files), func(a, b tablesink.File) int { return spec.compare(a.Partition, b.Partition) })
	for len(sorted) > 0 {
		var entries []*storedEntry
		for size := 0; len(sorted) > 0 && len(entries) < entriesPerManifest && size < metricsPerManifest; {
			f := sorted[0]
			e := &storedEntry{Status: added, Snapshot: &s.id, File: s.describe(f, columns), partition: f.Partition}
			entries, sorted, size = append(entries, e), sorted[1:], size+e.File.metricsBytes()
		}
		m, err := s.writeManifest(ctx, spec, entries)
		if err != nil {
			return nil, err
		}
		list = append(list, m)
	}
	return list, nil
}

func (s *successor) summary(list []*manifest) map[string]string {
	data, parent := tallyOf(list, ofData), s.snapshot.Summary
	counts := map[string]metric{
		"total-data-files": data.live, "total-records": data.rows, "total-delete-files": tallyOf(list, ofDeletes).live,
		"added-data-files": metric(len(s.commit.Files)),
	}
	for _, f := range s.commit.Files {
		counts["added-records"] += metric(f.Rows)
		counts["added-files-size"] += metric(f.Size)
	}
	for _, m := range list {
		if *m.Snapshot == s.id && *m.Deleted > 0 {
			counts["deleted-data-files"] += metric(*m.Deleted)
			counts["deleted-records"] += metric(m.DeletedRows)
			counts["removed-files-size"] = metric(s.removedBytes.Load())
		}
	}
	total := func(name string, before *metric, added, removed metric) {
		if s.commit.Mode == tablesink.Replace || s.snapshot.ID == noSnapshot {
			counts[name] = added
		} else if before != nil {
			counts[name] = *before + added - removed
		}
	}
	total("total-files-size", parent.TotalBytes, counts["added-files-size"], counts["removed-files-size"])
	total("total-position-deletes", parent.TotalPositions, 0, 0)
	total("total-equality-deletes", parent.TotalKeys, 0, 0)
	summary := s.labels()
	for name, n := range counts {
		summary[name] = fmt.Sprint(n)
	}
	return summary
}

// labels returns the part of the summary that says who has done what.
func (s *successor) labels() map[string]string {
	summary := map[string]string{
		"operation":     "append",
		"engine-name":   engineName,
		"fletch.value":  noValue,
		"fletch.job":    s.commit.Job,
		"fletch.run":    s.commit.Run,
		"fletch.repair": string(s.commit.Repair),
	}
	maps.DeleteFunc(summary, func(_, value string) bool { return value == "" })
	if s.commit.Key != "" {
		summary["fletch.value"], summary["fletch.sink"] = valueHash(stateText(s.commit.State)), s.commit.Sink
	}
	if !s.commit.OnlyAppends() {
		summary["operation"] = "overwrite"
	}
	if s.commit.Mode != tablesink.Append && s.commit.Repair != plan.Redo {
		summary["fletch.replaces"] = "true"
	}
	return summary
}

// update is one of the protocol's TableUpdates.
type update struct {
	Action   string            `json:"action"`
	Snapshot *newSnapshot      `json:"snapshot,omitzero"`
	Updates  map[string]string `json:"updates,omitzero"`
	RefName  string            `json:"ref-name,omitzero"`
	*ref
}

type newSnapshot struct {
	ID       snapshotID        `json:"snapshot-id"`
	Parent   *snapshotID       `json:"parent-snapshot-id,omitzero"`
	SchemaID int32             `json:"schema-id"`
	Sequence int64             `json:"sequence-number"`
	Millis   int64             `json:"timestamp-ms"`
	List     string            `json:"manifest-list"`
	Summary  map[string]string `json:"summary"`
}

// parentText returns the ID of the head as JSON.
func (s *successor) parentText() string {
	if s.snapshot.ID == noSnapshot {
		return "null"
	}
	return fmt.Sprint(s.snapshot.ID)
}

// properties returns those that a commit with a key sets.
func (s *successor) properties() map[string]string {
	text := stateText(s.commit.State)
	set := map[string]string{s.stateProperty(s.commit.Key): text}
	if s.commit.Sink != tablesink.UnknownSink {
		set[s.recordedProperty(s.commit.Key)] = recorded{s.id, s.sequence, valueHash(text)}.String()
	}
	return set
}

// request returns the CommitTableRequest. The protocol has no condition on a property, but a state changes only together with main.
func (s *successor) request(list string, summary map[string]string) ([]byte, error) {
	next := &newSnapshot{ID: s.id, SchemaID: s.SchemaID, Sequence: s.sequence, Millis: max(time.Now().UnixMilli(), s.Updated+1), List: list, Summary: summary}
	if s.snapshot.ID != noSnapshot {
		next.Parent = &s.snapshot.ID
	}
	main := s.Refs["main"]
	main.ID, main.Type = s.id, "branch"
	updates := []update{{Action: "add-snapshot", Snapshot: next}, {Action: "set-snapshot-ref", RefName: "main", ref: &main}}
	if s.commit.Key != "" {
		updates = append(updates, update{Action: "set-properties", Updates: s.properties()})
	}
	requirements := fmt.Appendf(nil, `[{"type":"assert-table-uuid","uuid":%s},{"type":"assert-ref-snapshot-id","ref":"main","snapshot-id":%s},`+
		`{"type":"assert-current-schema-id","current-schema-id":%d},{"type":"assert-default-spec-id","default-spec-id":%d}]`,
		table.Quote(s.UUID), s.parentText(), s.SchemaID, s.settings.SpecID)
	return json.Marshal(struct {
		Identifier   catalog.Identifier `json:"identifier"`
		Requirements json.RawMessage    `json:"requirements"`
		Updates      []update           `json:"updates"`
	}{s.destination.table.Identifier(), requirements, updates})
}
