package inspect

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
	"fletch/internal/driver/probe"
)

// Value is a record, or a value in one.
type Value struct {
	column *probe.Column
	array  arrow.Array
	row    int
}

// Head returns the first n records, as a job with the input's type and options gets them. If reading fails, it also returns those before
// the error. skipped is a note about records that can't be read, or empty.
func (in *Input) Head(ctx context.Context, n int) (records []Value, skipped string, err error) {
	if in.checkpoint != nil {
		batches, err := in.checkpoint.Head(ctx, int64(n))
		return in.appendRecords(nil, batches, n), "", err
	}
	var damage error
	for i := 0; i < len(in.files) && len(records) < n && err == nil; i++ {
		f := in.files[i]
		f.Blocks = in.Format == Parquet || in.Format == Arrow || in.IsTable()
		p := in.read(ctx, in.reader, in.Record, head{file: f}, n-len(records), 0)
		records = in.appendRecords(records, p.batches, n)
		skipped, err = cmp.Or(skipped, skippedNote(p.rejected)), p.err
		damage = cmp.Or(damage, p.damage)
		if p.escapes && !slices.Contains(in.Guesses, escapesNote) {
			in.note("%s", escapesNote)
		}
	}
	if damage != nil { // no record is to blame
		if err != nil {
			return records, "", damage
		}
		return records, failureNote(damage), nil
	}
	if skipped != "" && in.Failure == "" && (in.Format == CSV || in.Format == JSON) {
		skipped += ". The types are those of a sample: to read a column as text, name it with --strings."
	}
	return records, skipped, advise(err)
}

// appendRecords appends the records of batches, up to a length of n.
func (in *Input) appendRecords(records []Value, batches []arrow.Record, n int) []Value {
	for _, rec := range batches {
		values := rec.Column(0)
		if !in.Record.Scalar() {
			values = array.RecordToStructArray(rec)
		}
		for row := range min(values.Len(), n-len(records)) {
			records = append(records, Value{in.Record, values, row})
		}
	}
	return records
}

// fields returns the values in a struct.
func (v Value) fields() (fields []Value) {
	for i, c := range v.column.Readable() {
		fields = append(fields, Value{c, v.array.(*array.Struct).Field(i), v.row})
	}
	return fields
}

// JSON returns the value as jsonio writes it. What JSON does not allow, such as NaN, is a string.
func (v Value) JSON() string {
	if v.array.IsNull(v.row) {
		return "null"
	}
	var parts []string
	switch c := v.column; c.Type {
	case probe.Struct:
		for _, f := range v.fields() {
			parts = append(parts, marshal(f.column.Name)+":"+f.JSON())
		}
		return "{" + strings.Join(parts, ",") + "}"
	case probe.List:
		list := v.array.(array.ListLike)
		for i, end := list.ValueOffsets(v.row); i < end; i++ {
			parts = append(parts, Value{c.Inner[0], list.ListValues(), int(i)}.JSON())
		}
		return "[" + strings.Join(parts, ",") + "]"
	case probe.Map:
		list := v.array.(array.ListLike)
		entries := list.ListValues().(*array.Struct)
		for i, end := list.ValueOffsets(v.row); i < end; i++ {
			key := Value{c.Inner[0], entries.Field(0), int(i)}.JSON()
			if key[0] != '"' {
				key = marshal(key)
			}
			parts = append(parts, key+":"+Value{c.Inner[1], entries.Field(1), int(i)}.JSON())
		}
		return "{" + strings.Join(parts, ",") + "}"
	case probe.Any:
		var compact bytes.Buffer
		if json.Compact(&compact, []byte(v.array.ValueStr(v.row))) == nil {
			return compact.String()
		}
	case probe.Time:
		s := v.array.(*array.Struct)
		seconds, nanos := s.Field(0).(*array.Timestamp).Value(v.row), s.Field(1).(*array.Int32).Value(v.row)
		return marshal(time.Unix(int64(seconds), int64(nanos)).UTC().Format(time.RFC3339Nano))
	case probe.Duration:
		return strconv.FormatInt(int64(v.array.(*array.Duration).Value(v.row)), 10)
	case probe.Decimal:
		return string(decimal.Append(nil, v.array.(*array.Decimal128).Value(v.row), c.Places))
	}
	return cmp.Or(marshal(v.array.GetOneForMarshal(v.row)), marshal(v.array.ValueStr(v.row)))
}

// marshal returns the JSON of a value, or nothing if it has none.
func marshal(value any) string {
	text, _ := convert.MarshalJSON(value) //nolint:errcheck // there is no text then
	return string(text)
}
