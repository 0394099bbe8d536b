package iceberg

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/klauspost/compress/gzip"

	"fletch/format/internal/table"
	"fletch/internal/base/text/units"
)

const (
	maxMetadataBytes = 128 << 20 // also after decompression
	maxPartBytes     = 8 << 20   // of a schema, a partition spec or a name mapping
	maxElements      = 1_000_000 // of an array in the metadata file, and of a manifest list

	// noSnapshot is the ID of a table's state before its first commit.
	noSnapshot = -1
)

// metadata is what a reader needs of a metadata file. Schemas and specs are parsed when they are used.
type metadata struct {
	Version    int    `json:"format-version"`
	UUID       string `json:"table-uuid"`
	Updated    int64  `json:"last-updated-ms"`
	Location   string
	Properties struct {
		NameMapping string `json:"schema.name-mapping.default"`
	}

	SchemaID int32 `json:"current-schema-id"`
	Schemas  array[part]
	Specs    array[part]     `json:"partition-specs"`
	Schema   *part           // version 1 may have only this
	Spec     json.RawMessage `json:"partition-spec"` // and this

	SortOrderID json.RawMessage `json:"default-sort-order-id"`
	SortOrders  json.RawMessage `json:"sort-orders"`

	Current   snapshotID `json:"current-snapshot-id"`
	Snapshots array[snapshot]
	Refs      map[string]ref
	Log       array[logEntry] `json:"snapshot-log"`

	byID map[snapshotID]*snapshot
}

// part is a schema or a partition spec.
type part struct {
	SchemaID int32 `json:"schema-id"`
	SpecID   int32 `json:"spec-id"`
	Fields   json.RawMessage
}

type ref struct {
	ID             snapshotID `json:"snapshot-id"`
	Type           string     `json:"type"`
	MinSnapshots   *int64     `json:"min-snapshots-to-keep,omitzero"`
	MaxSnapshotAge *int64     `json:"max-snapshot-age-ms,omitzero"`
	MaxAge         *int64     `json:"max-ref-age-ms,omitzero"`
}

type logEntry struct {
	ID     snapshotID `json:"snapshot-id"`
	Millis int64      `json:"timestamp-ms"`
}

type snapshot struct {
	ID        snapshotID    `json:"snapshot-id"`
	Parent    *snapshotID   `json:"parent-snapshot-id"`
	SchemaID  *int32        `json:"schema-id"`
	Sequence  int64         `json:"sequence-number"`
	Millis    int64         `json:"timestamp-ms"`
	KeyID     string        `json:"key-id"`
	List      string        `json:"manifest-list"`
	Manifests array[string] // version 1 may have these in place of a list
	Summary   struct {
		Operation      string
		Added          metric  `json:"added-data-files"`
		Deleted        metric  `json:"deleted-data-files"`
		Total          metric  `json:"total-data-files"`
		TotalRows      metric  `json:"total-records"`
		TotalDeletes   metric  `json:"total-delete-files"`
		TotalBytes     *metric `json:"total-files-size"`
		TotalPositions *metric `json:"total-position-deletes"`
		TotalKeys      *metric `json:"total-equality-deletes"`
		Replaces       string  `json:"fletch.replaces"`
		Job            string  `json:"fletch.job"`
		Run            string  `json:"fletch.run"`
		Repair         string  `json:"fletch.repair"`
		Engine         string  `json:"engine-name"`
		Sink           string  `json:"fletch.sink"`        // tablesink.Commit.Sink
		Value          string  `json:"fletch.value"`       // a valueHash, or noValue
		Original       metric  `json:"source-snapshot-id"` // of a cherry-pick
	}
}

// name returns a text such as "snapshot 7 (append)".
func (s *snapshot) name() string {
	return fmt.Sprintf("snapshot %d (%.50s)", s.ID, cmp.Or(s.Summary.Operation, "unknown operation"))
}

// snapshotID is a long. A writer that takes it for unsigned gets the long with the same bits.
type snapshotID int64

func (id *snapshotID) UnmarshalJSON(text []byte) error {
	if n, err := strconv.ParseUint(string(text), 10, 64); err == nil {
		*id = snapshotID(n)
		return nil
	}
	return json.Unmarshal(text, (*int64)(id))
}

// metric is a number in a snapshot's summary. It is zero if the writer has left it out.
type metric int64

func (m *metric) UnmarshalJSON(text []byte) error {
	if n, err := strconv.ParseInt(strings.Trim(string(text), `"`), 10, 64); err == nil {
		*m = metric(n)
	}
	return nil
}

// array is a JSON array of limited length, because an element can take a hundred times more memory than text.
type array[T any] []T

func (a *array[T]) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	if first, err := d.Token(); err != nil || first == nil {
		return err
	} else if first != json.Delim('[') {
		return fmt.Errorf("%.20q is not an array", text)
	}
	for *a = (array[T]{}); d.More(); {
		var element T
		if err := d.Decode(&element); err != nil {
			return err
		}
		if *a = append(*a, element); len(*a) > maxElements {
			return fmt.Errorf("an array has more than %d elements", maxElements)
		}
	}
	return nil
}

func parseMetadata(data []byte) (*metadata, error) {
	m := &metadata{Current: noSnapshot, byID: map[snapshotID]*snapshot{}}
	data, err := gunzip(data)
	if err == nil {
		err = json.Unmarshal(data, m)
	}
	switch {
	case m.Version > 3:
		return nil, table.Errorf("it has Iceberg's format version %d, and Fletch reads the versions 1 to 3: copy it to a table of one of these", m.Version)
	case err != nil:
		return nil, damaged("the metadata file", err)
	case m.Version < 1:
		return nil, table.Errorf("the file has no format-version, so it is not the metadata of an Iceberg table: %s", howToName)
	}
	if len(m.Schemas) == 0 && m.Schema != nil {
		m.Schemas, m.SchemaID = array[part]{*m.Schema}, m.Schema.SchemaID
	}
	if len(m.Specs) == 0 {
		m.Specs = array[part]{{Fields: m.Spec}}
	}
	if main, ok := m.Refs["main"]; ok && m.Current == noSnapshot {
		m.Current = main.ID
	}
	m.UUID = cmp.Or(strings.ToLower(m.UUID), "a table without a UUID")
	for i, s := range m.Snapshots {
		m.byID[s.ID] = &m.Snapshots[i]
	}
	return m, nil
}

// gunzip decompresses data if it is compressed.
func gunzip(data []byte) ([]byte, error) {
	if !bytes.HasPrefix(data, []byte{0x1f, 0x8b}) {
		return data, nil
	}
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	if data, err = io.ReadAll(io.LimitReader(r, maxMetadataBytes+1)); len(data) > maxMetadataBytes {
		return nil, tooLarge("its content", maxMetadataBytes)
	}
	return data, err
}

func parsePart(text []byte, into any) error {
	if len(text) > maxPartBytes {
		return tooLarge("it", maxPartBytes)
	}
	return json.Unmarshal(text, into)
}

func tooLarge(what string, limit int64) error {
	return fmt.Errorf("%s exceeds Fletch's limit of %s", what, units.Memory(limit))
}

func damaged(what string, why error) error {
	return table.Errorf("%.300s is damaged or too large: %w; restore or rewrite it, or read another version of the table", what, why)
}

func encrypted(file string) error {
	return table.Errorf("%.300s uses Iceberg's encryption, which Fletch does not support: read an unencrypted copy of the table", file)
}
