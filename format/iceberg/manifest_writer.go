package iceberg

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/klauspost/compress/flate"
	"github.com/twmb/avro"
	"github.com/twmb/avro/ocf"

	"fletch/format/internal/cast"
	"fletch/format/internal/table"
)

// storedEntry is an entry with all that a writer has to preserve of a data file. Readers decode only an entry, which is faster.
type storedEntry struct {
	Status       int32       `iceberg:"0 status required"`
	Snapshot     *snapshotID `iceberg:"1 snapshot_id"`
	Sequence     *int64      `iceberg:"3 sequence_number"`
	FileSequence *int64      `iceberg:"4 file_sequence_number"`
	File         storedFile  `iceberg:"2 data_file required"`

	partition []table.Value
}

type storedFile struct {
	Content   int32            `iceberg:"134 content"`
	Location  string           `iceberg:"100 file_path required"`
	Format    string           `iceberg:"101 file_format required"`
	Tuple     avro.ArrayRecord `iceberg:"102 partition"`
	Rows      int64            `iceberg:"103 record_count required"`
	Size      int64            `iceberg:"104 file_size_in_bytes required"`
	Sizes     byField[int64]   `iceberg:"108 column_sizes"`
	Values    byField[int64]   `iceberg:"109 value_counts"`
	Nulls     byField[int64]   `iceberg:"110 null_value_counts"`
	NaNs      byField[int64]   `iceberg:"137 nan_value_counts"`
	Lower     byField[[]byte]  `iceberg:"125 lower_bounds"`
	Upper     byField[[]byte]  `iceberg:"128 upper_bounds"`
	Key       *[]byte          `iceberg:"131 key_metadata"`
	Offsets   []int64          `iceberg:"132 split_offsets"`
	SortOrder *int32           `iceberg:"140 sort_order_id"`
}

func (b *byField[V]) add(id int32, value V) { *b = append(*b, fieldValue[V]{id, value}) }

// writeManifest writes entries of data files, and returns the record for the manifest list.
func (s *successor) writeManifest(ctx context.Context, spec *spec, entries []*storedEntry) (_ *manifest, err error) {
	m := &manifest{SpecID: &spec.id, Sequence: s.sequence, MinSequence: s.sequence, Snapshot: &s.id, Partitions: []fieldSummary{}}
	var files, rows [deleted + 1]int64
	for _, e := range entries {
		files[e.Status], rows[e.Status] = files[e.Status]+1, rows[e.Status]+e.File.Rows
		if e.File.Tuple = (avro.ArrayRecord{}); e.Status == existing {
			m.MinSequence = min(m.MinSequence, *e.Sequence)
		}
	}
	m.Added, m.Existing, m.Deleted = &files[added], &files[existing], &files[deleted]
	m.AddedRows, m.ExistingRows, m.DeletedRows = rows[added], rows[existing], rows[deleted]
	for i, field := range spec.fields {
		f, values := field.result(), make([]table.Value, len(entries))
		for k, e := range entries {
			if values[k] = e.partition[i]; f != field.source && len(values[k]) == 8 {
				values[k] = values[k][:4]
			}
			if field.kind == unknown || !f.Fits(values[k]) {
				return nil, table.Errorf("the partition field %.100q has an unknown transform or an invalid value: rewrite %.300s", field.name, e.File.Location)
			}
			e.File.Tuple = append(e.File.Tuple, avroValue(f, values[k]))
		}
		m.Partitions = append(m.Partitions, summaryOf(f, values))
	}
	if slices.ContainsFunc(spec.fields, func(f partitionField) bool { return f.result().Kind == table.UUID }) { // readers disagree on their order
		m.Partitions = nil
	}
	fields := s.Schemas[slices.IndexFunc(s.Schemas, func(p part) bool { return p.SchemaID == s.SchemaID })].Fields
	m.Location, m.Size, err = writeAvro(ctx, s, fmt.Sprint("-m", s.files.Add(1)), &s.storedSchemas, entrySchemaText(spec), entries, map[string][]byte{
		"schema": fmt.Appendf(nil, `{"type":"struct","schema-id":%d,"fields":%s}`, s.SchemaID, fields), "schema-id": fmt.Append(nil, s.SchemaID),
		"partition-spec": spec.text, "partition-spec-id": fmt.Append(nil, spec.id), "content": []byte("data"),
	})
	return m, err
}

func (s *successor) writeList(ctx context.Context, list []*manifest) (string, error) {
	location, _, err := writeAvro(ctx, s, "", &s.listSchemas, listSchemaText(), list, map[string][]byte{
		"snapshot-id": fmt.Append(nil, s.id), "parent-snapshot-id": []byte(s.parentText()), "sequence-number": fmt.Append(nil, s.sequence),
	})
	return location, err
}

// writeAvro writes a file into the directory of the metadata, and returns its location and size.
func writeAvro[T any](ctx context.Context, s *successor, suffix string, schemas *avroSchemas[T], text string, records []*T, meta map[string][]byte) (string, int64, error) {
	schema, err := schemas.of([]byte(text))
	if err != nil {
		return "", 0, err
	}
	meta["format-version"] = []byte("2")
	file, err := encodeAvro(text, schema, records, meta)
	if err != nil {
		return "", 0, table.Errorf("encode a manifest: %w", err)
	}
	name := s.commit.Prefix() + suffix + ".avro"
	return s.definition.MetadataDir + "/" + name, int64(len(file)), s.dir.Put(ctx, name, file)
}

// encodeAvro returns a file whose header has the text of a schema. It encodes the records with the schema by which the
// file would be read, which has other names but the same binary form.
func encodeAvro[T any](text string, schema avroSchema, records []*T, meta map[string][]byte) ([]byte, error) {
	header, err := avro.Parse(text)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	w, err := ocf.NewWriter(&out, header, ocf.WithMetadata(meta), ocf.WithCodec(ocf.DeflateCodec(flate.BestSpeed)))
	if err != nil {
		return nil, err
	}
	var encoded []byte
	for _, record := range records {
		if encoded, err = schema.AppendEncode(encoded[:0], record); err != nil {
			return nil, err
		}
		if _, err := w.Write(encoded); err != nil {
			return nil, err
		}
	}
	err = w.Close()
	return out.Bytes(), err
}

// avroValue is the reverse of partitionField.value.
func avroValue(f *table.Field, v table.Value) any {
	switch n, _ := table.Integer(v); {
	case v == nil:
		return nil
	case f.Kind == table.Bool:
		return v[0] != 0
	case f.Kind == table.Float32:
		return float32(table.FloatOf(v))
	case f.Kind == table.Float64:
		return table.FloatOf(v)
	case f.Kind == table.Decimal:
		return v[max(len(v)-f.DecimalBytes(), 0):]
	case f.Kind == table.String:
		return string(v)
	case f.Kind > table.String:
		return v
	case len(v) == 4:
		return int32(n)
	default:
		return n
	}
}

func summaryOf(f *table.Field, values []table.Value) fieldSummary {
	var nulls, nans bool
	var lower, upper table.Value
	for _, v := range values {
		switch {
		case v == nil:
			nulls = true
		case f.IsNaN(v):
			nans = true
		case lower == nil:
			lower, upper = v, v
		case compare(f, v, lower) < 0:
			lower = v
		case compare(f, v, upper) > 0:
			upper = v
		}
	}
	if lower == nil {
		return fieldSummary{Nulls: &nulls, NaNs: &nans}
	}
	return fieldSummary{Nulls: &nulls, NaNs: &nans, Lower: new(serialized(f, lower)), Upper: new(serialized(f, upper))}
}

// compare orders two values. Nulls come first.
func compare(f *table.Field, a, b table.Value) int {
	switch {
	case a == nil || b == nil || f.Kind == table.Bool || f.Kind >= table.String:
		return bytes.Compare(a, b)
	case f.Kind == table.Decimal:
		return cast.Saturated(a).Cmp(cast.Saturated(b))
	case f.Kind == table.Float32 || f.Kind == table.Float64:
		x, y := table.FloatOf(a), table.FloatOf(b)
		return cmp.Or(cmp.Compare(x, y), cmp.Compare(math.Copysign(1, x), math.Copysign(1, y)))
	}
	x, _ := table.Integer(a)
	y, _ := table.Integer(b)
	return cmp.Compare(x, y)
}

// compare orders two partitions.
func (s *spec) compare(a, b []table.Value) (order int) {
	for i := 0; i < len(a) && order == 0; i++ {
		order = compare(s.fields[i].result(), a[i], b[i])
	}
	return order
}
