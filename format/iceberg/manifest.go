package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/avro"

	"fletch/format/internal/table"
)

const (
	maxManifestBytes        = 256 << 20
	maxManifestContentBytes = 1 << 30
)

// entry is a record of a manifest.
type entry struct {
	Status   int32       `iceberg:"0 status required"`
	Snapshot *snapshotID `iceberg:"1 snapshot_id"`
	Sequence *int64      `iceberg:"3 sequence_number"`
	File     contentFile `iceberg:"2 data_file required"`
}

// The statuses of entries.
const (
	existing = iota
	added
	deleted
)

// contentFile is a data file or a delete file.
type contentFile struct {
	Content     int32            `iceberg:"134 content"`
	Location    string           `iceberg:"100 file_path required"`
	Format      string           `iceberg:"101 file_format required"`
	Tuple       avro.ArrayRecord `iceberg:"102 partition"`
	Rows        int64            `iceberg:"103 record_count required"`
	Size        int64            `iceberg:"104 file_size_in_bytes required"`
	Nulls       byField[int64]   `iceberg:"110 null_value_counts"`
	Lower       byField[[]byte]  `iceberg:"125 lower_bounds"`
	Upper       byField[[]byte]  `iceberg:"128 upper_bounds"`
	Key         []byte           `iceberg:"131 key_metadata"`
	EqualityIDs []int32          `iceberg:"135 equality_ids"`
	Referenced  string           `iceberg:"143 referenced_data_file"`
	Offset      int64            `iceberg:"144 content_offset"`
	Length      int64            `iceberg:"145 content_size_in_bytes"`

	sequence  int64
	partition *partition
}

// The contents of files.
const (
	dataRows = iota
	positionDeletes
	equalityDeletes
)

// byField is a map from field IDs.
type byField[V any] []fieldValue[V]

type fieldValue[V any] struct {
	Key   int32 `iceberg:"- key required"`
	Value V     `iceberg:"- value required"`
}

func (b byField[V]) get(id int32) (value V, ok bool) {
	for _, pair := range b {
		if pair.Key == id {
			return pair.Value, true
		}
	}
	return value, false
}

func (f *contentFile) isVector() bool {
	return f.Content == positionDeletes && strings.EqualFold(f.Format, "puffin")
}

// checkReadable is called only for files that the job needs.
func (f *contentFile) checkReadable() error {
	switch {
	case len(f.Key) > 0:
		return encrypted(f.Location)
	case !strings.EqualFold(f.Format, "parquet") && !f.isVector():
		return table.Errorf("%.300s has the format %.20s, and Fletch reads only Parquet: set the table's write.format.default to parquet, "+
			"and rewrite its files", f.Location, strings.ToUpper(f.Format))
	}
	return nil
}

// parseManifest calls visit for the live files of a manifest whose partitions may match. The file is valid only during the call.
func (s *scan) parseManifest(ctx context.Context, m *manifest, data []byte, visit func(*contentFile) error) error {
	c, p, err := openManifest(s, m, data, &s.entrySchemas)
	if err != nil {
		return err
	}
	var e entry
	var entries int64
	err = c.each(ctx, maxManifestContentBytes, &e, func() error {
		entries++
		if wanted, err := s.admit(m, &e); !wanted || err != nil {
			return err
		}
		if err := p.set(e.File.Tuple); err != nil || !p.mayMatch(s.Scan) {
			return err
		}
		e.File.partition = &p
		return visit(&e.File)
	})
	return cmp.Or(err, m.checkComplete(entries, int64(len(data))))
}

// openManifest reads the header of a manifest whose entries are decoded into a T.
func openManifest[T any](s *scan, m *manifest, data []byte, schemas *avroSchemas[T]) (*container, partition, error) {
	c, err := parseContainer(data, schemas)
	if err != nil {
		return nil, partition{}, err
	}
	id := m.SpecID
	if id == nil {
		n, err := strconv.ParseInt(cmp.Or(string(c.Meta["partition-spec-id"]), "0"), 10, 32)
		if id = new(int32(n)); err != nil {
			return nil, partition{}, errors.New("its partition-spec-id is not a number")
		}
	}
	spec, err := s.spec(*id)
	if err != nil {
		return nil, partition{}, err
	}
	p, err := newPartition(spec, c.schema.tuple)
	return c, p, err
}

// admit checks an entry, sets its file's sequence number, and reports whether the scan wants it.
func (s *scan) admit(m *manifest, e *entry) (bool, error) {
	f, commit := &e.File, cmp.Or(e.Snapshot, m.Snapshot)
	f.sequence = *cmp.Or(e.Sequence, &m.Sequence)
	switch {
	case e.Status == deleted:
		return false, nil
	case e.Status != added && e.Status != existing:
		return false, fmt.Errorf("an entry has the unknown status %d", e.Status)
	case f.Content < dataRows || f.Content > equalityDeletes || (f.Content == dataRows) != (m.Content == ofData):
		return false, fmt.Errorf("an entry has the unexpected content %d", f.Content)
	case e.Status == existing && e.Sequence == nil && m.Sequence != 0 && (m.Content == ofDeletes || s.deletes.files > 0):
		return false, errors.New("an entry has no sequence number, so it is unknown which deletes apply")
	case m.addedBy != nil && commit == nil:
		return false, errors.New("an entry has no snapshot ID")
	}
	return m.addedBy == nil || e.Status == added && *commit == m.addedBy.ID, nil
}

// checkComplete detects a manifest that was cut between two blocks. The counts come first, because tools that rewrite the paths in manifests
// leave the old lengths in the list.
func (m *manifest) checkComplete(entries, size int64) error {
	if !m.counted() && size < m.Size {
		return fmt.Errorf("it has %d of its %d bytes", size, m.Size)
	}
	if m.counted() && entries < *m.Added+*m.Existing+*m.Deleted {
		return fmt.Errorf("it has %d of its %d entries", entries, *m.Added+*m.Existing+*m.Deleted)
	}
	return nil
}
