package iceberg

import (
	"fmt"
	"regexp"
	"strings"

	"fletch/format/internal/table"
)

// These functions spell the Avro schemas that the specification gives manifests and their lists in version 2.

const avroInt, avroLong, avroBool, avroBytes, avroString = `"int"`, `"long"`, `"boolean"`, `"bytes"`, `"string"`

func listSchemaText() string {
	summary := avroRecord("r508", avroField(509, "contains_null", avroBool), avroOptional(518, "contains_nan", avroBool),
		avroOptional(510, "lower_bound", avroBytes), avroOptional(511, "upper_bound", avroBytes))
	return avroRecord("manifest_file",
		avroField(500, "manifest_path", avroString), avroField(501, "manifest_length", avroLong), avroField(502, "partition_spec_id", avroInt),
		avroField(517, "content", avroInt), avroField(515, "sequence_number", avroLong), avroField(516, "min_sequence_number", avroLong),
		avroField(503, "added_snapshot_id", avroLong),
		avroField(504, "added_files_count", avroInt), avroField(505, "existing_files_count", avroInt), avroField(506, "deleted_files_count", avroInt),
		avroField(512, "added_rows_count", avroLong), avroField(513, "existing_rows_count", avroLong), avroField(514, "deleted_rows_count", avroLong),
		avroOptional(507, "partitions", avroArray(508, summary)))
}

var notInAvroName = regexp.MustCompile(`^\d|\W`)

func entrySchemaText(s *spec) string {
	var tuple []string
	for _, f := range s.fields {
		name := notInAvroName.ReplaceAllStringFunc(f.name, func(c string) string { return fmt.Sprintf("_x%X", []rune(c)[0]) })
		tuple = append(tuple, avroOptional(f.id, name, avroType(f.result(), f.id)))
	}
	file := avroRecord("r2",
		avroField(134, "content", avroInt), avroField(100, "file_path", avroString), avroField(101, "file_format", avroString),
		avroField(102, "partition", avroRecord("r102", tuple...)), avroField(103, "record_count", avroLong), avroField(104, "file_size_in_bytes", avroLong),
		avroOptional(108, "column_sizes", avroMap(117, avroLong)), avroOptional(109, "value_counts", avroMap(119, avroLong)),
		avroOptional(110, "null_value_counts", avroMap(121, avroLong)), avroOptional(137, "nan_value_counts", avroMap(138, avroLong)),
		avroOptional(125, "lower_bounds", avroMap(126, avroBytes)), avroOptional(128, "upper_bounds", avroMap(129, avroBytes)),
		avroOptional(131, "key_metadata", avroBytes), avroOptional(132, "split_offsets", avroArray(133, avroLong)), avroOptional(140, "sort_order_id", avroInt))
	return avroRecord("manifest_entry", avroField(0, "status", avroInt), avroOptional(1, "snapshot_id", avroLong),
		avroOptional(3, "sequence_number", avroLong), avroOptional(4, "file_sequence_number", avroLong), avroField(2, "data_file", file))
}

func avroType(f *table.Field, id int32) string {
	fixed := fmt.Sprintf(`{"type":"fixed","name":"fixed%d","size":`, id)
	switch f.Kind {
	case table.Date:
		return `{"type":"int","logicalType":"date"}`
	case table.Time:
		return `{"type":"long","logicalType":"time-micros"}`
	case table.Timestamp:
		return fmt.Sprintf(`{"type":"long","logicalType":"timestamp-micros","adjust-to-utc":%t}`, !f.Local)
	case table.Decimal:
		return fmt.Sprintf(`%s%d,"logicalType":"decimal","precision":%d,"scale":%d}`, fixed, f.DecimalBytes(), f.Precision, f.Scale)
	case table.UUID:
		return fixed + `16,"logicalType":"uuid"}`
	case table.Fixed:
		return fmt.Sprint(fixed, f.Length, "}")
	case table.Binary:
		return avroBytes
	default:
		return typeText(f)
	}
}

func avroRecord(name string, fields ...string) string {
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(fields, ","))
}

func avroField(id int32, name, typ string) string {
	return fmt.Sprintf(`{"name":%q,"type":%s,"field-id":%d}`, name, typ, id)
}

func avroOptional(id int32, name, typ string) string {
	return fmt.Sprintf(`{"name":%q,"type":["null",%s],"default":null,"field-id":%d}`, name, typ, id)
}

func avroArray(id int32, element string) string {
	return fmt.Sprintf(`{"type":"array","items":%s,"element-id":%d}`, element, id)
}

// avroMap returns a map from field IDs. The ID of its values follows that of its keys.
func avroMap(key int32, value string) string {
	pair := avroRecord(fmt.Sprintf("k%d_v%d", key, key+1), avroField(key, "key", avroInt), avroField(key+1, "value", value))
	return `{"type":"array","logicalType":"map","items":` + pair + "}"
}
