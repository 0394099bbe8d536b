package iceberg

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// head is a tablesink.Head: the branch main.
type head struct {
	*scan
	destination *destination
	settings    struct { // what only a writer needs of the metadata file
		Sequence   int64 `json:"last-sequence-number"`
		SpecID     int32 `json:"default-spec-id"`
		Properties map[string]string
	}
}

func (h *head) Version() string { return h.position(h.snapshot.ID) }

func (h *head) Define(tablesink.Mode) (*tablesink.Definition, error) {
	p := h.settings.Properties
	switch version := h.metadata.Version; {
	case version != 2:
		return nil, table.Errorf("the table has Iceberg's format version %d, and Fletch writes only version 2: write to a table whose property format-version is 2", version)
	case p["encryption.key-id"] != "":
		return nil, table.Errorf("the table uses Iceberg's encryption, which Fletch does not support: write to a table without it")
	}
	spec, err := h.spec(h.settings.SpecID)
	if err != nil {
		return nil, damaged("the metadata file", err)
	}
	d := &tablesink.Definition{
		Fields: h.schema.Fields, IDs: true, InlineState: true,
		DataDir:     strings.TrimRight(cmp.Or(p["write.data.path"], h.Location+"/data"), "/"),
		MetadataDir: strings.TrimRight(cmp.Or(p["write.metadata.path"], h.Location+"/metadata"), "/"),
	}
	table.Walk(d.Fields, func(f *table.Field) { f.Stored = nil }) // the name mapping is for files without IDs
	for _, f := range spec.fields {
		d.Partitions = append(d.Partitions, tablesink.Partition{Source: f.source.ID, Transform: strings.ToLower(withoutSpace(f.spelled))})
	}
	d.Described = h.described(d)
	return d, nil
}

// stateProperty names the property that has a state. Unlike the summary of a snapshot, it does not expire. It has a part of the UUID, so that
// a table that is made with a copy of the properties starts afresh.
func (h *head) stateProperty(key string) string {
	return fmt.Sprintf("fletch.%s.%s", key, h.UUID[max(len(h.UUID)-8, 0):])
}

const inlinePrefix = "zstd:"

func stateText(s tablesink.State) string {
	if s.File != 0 {
		return fmt.Sprint(s.File)
	}
	return inlinePrefix + base64.StdEncoding.EncodeToString(s.Inline)
}

func (h *head) State(_ context.Context, key string) (s tablesink.State, err error) {
	if text, inline := strings.CutPrefix(h.settings.Properties[h.stateProperty(key)], inlinePrefix); inline {
		s.Inline, err = base64.StdEncoding.DecodeString(text)
	} else if text != "" {
		s.File, err = strconv.ParseInt(text, 10, 64)
	}
	if err != nil {
		return s, table.Errorf("the table's property %s is damaged: restore it from an earlier metadata file",
			h.stateProperty(key))
	}
	return s, nil
}

func (h *head) HasFiles(ctx context.Context) (bool, error) {
	if h.snapshot.Summary.Total > 0 {
		return true, nil
	}
	list, err := h.manifests(ctx, h.snapshot) // the summary need not count them
	return slices.ContainsFunc(list, func(m *manifest) bool { return m.Content == ofData && !m.isEmpty() }), err
}

func (h *head) NextSequence() int64 { return h.settings.Sequence + 1 }

// CheckCommit has nothing to check, because the catalog commits.
func (*head) CheckCommit(context.Context) error { return nil }

// Checkpoint has nothing to write, because each snapshot is complete.
func (*head) Checkpoint(context.Context, tablesink.Try) error { return nil }

// Outcome relies on the try's ID being that of its snapshot.
func (h *head) Outcome(ctx context.Context, t tablesink.Try) (tablesink.Outcome, error) {
	switch later, complete := h.after(t.Base); {
	case h.byID[snapshotID(t.ID)] != nil:
		return tablesink.Landed, nil
	case !complete:
		return h.outcomeWithoutHistory(ctx, t)
	case len(later) == 0:
		return tablesink.Pending, nil
	}
	return tablesink.Lost, nil
}

// outcomeWithoutHistory is for expired snapshots, and for catalogs that show only the current one, as Nessie does. Each
// manifest names the snapshot that has added it, and only one snapshot can have the try's sequence number.
func (h *head) outcomeWithoutHistory(ctx context.Context, t tablesink.Try) (tablesink.Outcome, error) {
	list, err := h.manifests(ctx, h.snapshot)
	if err != nil {
		return tablesink.Unknown, err
	}
	taken := h.snapshot.Sequence == t.Sequence
	for _, m := range list {
		if m.Snapshot != nil && *m.Snapshot == snapshotID(t.ID) {
			return tablesink.Landed, nil
		}
		taken = taken || m.Snapshot != nil && m.Sequence == t.Sequence
	}
	if taken && t.Sequence != 0 {
		return tablesink.Lost, nil
	}
	return tablesink.Unknown, nil
}

// after returns the snapshots of main that follow a version. It returns false if some have expired, or if main does not descend from it.
func (h *head) after(version string) (later []*snapshot, complete bool) {
	base, _, ok := h.parsePosition(version)
	for id := h.snapshot.ID; id != base; {
		at := h.byID[id]
		if at == nil || len(later) == len(h.Snapshots) || at.Parent == nil && at.Sequence != 1 { // the ID of an expired parent may be cleared
			return nil, false
		}
		later, id = append(later, at), *cmp.Or(at.Parent, new(snapshotID(noSnapshot)))
	}
	return later, ok
}
