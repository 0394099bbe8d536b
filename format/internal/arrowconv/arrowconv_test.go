package arrowconv

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/batch"
)

// column returns an array of values that are given as JSON.
func column(t *testing.T, typ arrow.DataType, values string) arrow.Array {
	t.Helper()
	a, _, err := array.FromJSON(memory.DefaultAllocator, typ, strings.NewReader(values))
	if err != nil {
		t.Fatal(typ, err)
	}
	return a
}

// converted makes records of one column, and returns their values as JSON, the bad rows and the error.
func converted(t *testing.T, a arrow.Array, to arrow.DataType, optional bool) string {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{{Name: "v", Type: to, Nullable: optional}}, nil)
	rec, badRows, err := Record([]arrow.Array{a}, a.Len(), schema, memory.DefaultAllocator)
	if err != nil {
		return err.Error()
	}
	var out strings.Builder
	for _, f := range badRows {
		fmt.Fprintf(&out, "%d %v; ", f.Row, &f.Error)
	}
	if len(badRows) == 0 {
		text, err := json.Marshal(rec.Column(0))
		if err != nil {
			t.Fatal(err)
		}
		out.Write(text)
	}
	return out.String()
}

func TestRecord(t *testing.T) {
	pairs := arrow.StructOf(arrow.Field{Name: "a", Type: arrow.PrimitiveTypes.Int16, Nullable: true})
	wanted := arrow.StructOf(arrow.Field{Name: "A", Type: arrow.PrimitiveTypes.Int64}, arrow.Field{Name: "new", Type: arrow.BinaryTypes.String, Nullable: true})
	cents, tenths := &arrow.Decimal128Type{Precision: 38, Scale: 2}, &arrow.Decimal128Type{Precision: 38, Scale: 1}
	for _, test := range []struct {
		from     arrow.DataType
		values   string
		to       arrow.DataType
		optional bool
		want     string
	}{
		{arrow.PrimitiveTypes.Uint32, `[1,null,4294967295]`, arrow.PrimitiveTypes.Int64, true, `[1,null,4294967295]`},
		{arrow.PrimitiveTypes.Uint32, `[1,null,2,null]`, arrow.PrimitiveTypes.Int64, false, `1 column v: it has no value: make its field an Optional; 3 column v: it has no value: make its field an Optional; `},
		{arrow.PrimitiveTypes.Int64, `[1,2147483648]`, arrow.PrimitiveTypes.Int32, false, "1 column v: it has the value 2147483648, which does not fit into int32 without loss: make the field an int64; "},
		{arrow.PrimitiveTypes.Int64, `[1]`, arrow.PrimitiveTypes.Uint64, false, "[1]"},
		{tenths, `["1.5",null]`, cents, true, `["1.5",null]`},
		{cents, `["1.50","1.25"]`, tenths, false, "1 column v: it has the value 1.25, which does not fit into a decimal with 38 digits, 1 of them after the point, without loss: make the field an engine.Decimal with 2 places or more, or a string; "},
		{arrow.FixedWidthTypes.Duration_s, `["1s"]`, arrow.FixedWidthTypes.Duration_ns, false, `["1000000000ns"]`},
		// In a list, the row of the record counts. Only its first error is reported.
		{arrow.ListOf(pairs), `[[],[{"a":1}],[{"a":2},{"a":null},{"a":null}],null]`, arrow.ListOf(wanted), true, `2 column v[].A: it has no value: make its field an Optional; `},
		{arrow.ListOf(pairs), `[[],[{"a":1}],null]`, arrow.ListOf(wanted), true, `[[],[{"A":1,"new":null}],null]`},
		// Below a null, nothing has a value, and nothing has to.
		{pairs, `[{"a":1},null]`, wanted, true, `[{"A":1,"new":null},null]`},
	} {
		a := column(t, test.from, test.values)
		if got := converted(t, a, test.to, test.optional); got != test.want {
			t.Errorf("%s %s to %s:\n got %s\nwant %s", test.from, test.values, test.to, got, test.want)
		}
	}
	some := array.NewSlice(column(t, arrow.BinaryTypes.String, `["a",null,"c","d"]`), 1, 3)
	if got := converted(t, some, arrow.BinaryTypes.String, true); got != `[null,"c"]` {
		t.Errorf("a part of a column is %s", got)
	}
}

// TestFits sees that a null of each type fits another one, and that errors about values name a type that holds them.
func TestFits(t *testing.T) {
	cents := &arrow.Decimal128Type{Precision: 38, Scale: 2}
	for typ, want := range map[arrow.DataType]string{
		arrow.FixedWidthTypes.Boolean:                                           "a bool",
		arrow.PrimitiveTypes.Uint8:                                              "a uint8",
		arrow.FixedWidthTypes.Float16:                                           "a float32 or a float64",
		arrow.PrimitiveTypes.Float64:                                            "a float64",
		arrow.BinaryTypes.LargeString:                                           "a string",
		arrow.BinaryTypes.Binary:                                                "a []byte",
		&arrow.FixedSizeBinaryType{ByteWidth: 4}:                                "a []byte",
		arrow.FixedWidthTypes.Date32:                                            "an engine.Date or a time.Time",
		arrow.FixedWidthTypes.Time64us:                                          "a time.Duration",
		arrow.MapOf(arrow.BinaryTypes.String, arrow.PrimitiveTypes.Int8):        "a map, or a slice of engine.KV",
		arrow.LargeListOf(arrow.PrimitiveTypes.Int8):                            "a slice",
		arrow.StructOf(arrow.Field{Name: "a", Type: arrow.PrimitiveTypes.Int8}): "a struct",
		&arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int8, ValueType: arrow.BinaryTypes.String}: "a string",
	} {
		if got := converted(t, array.MakeArrayOfNull(memory.DefaultAllocator, typ, 1), cents, true); got != "[null]" {
			t.Errorf("a null of the type %s is %s", typ, got)
		}
		if got := typeHint(typ); got != "make the field "+want {
			t.Errorf("%s: %s", typ, got)
		}
	}
	months := column(t, arrow.FixedWidthTypes.MonthInterval, `[{"months":1}]`)
	if got := converted(t, months, arrow.BinaryTypes.String, true); !strings.HasSuffix(got, "write the file with another one; ") {
		t.Error(got)
	}
}

func TestMatch(t *testing.T) {
	schema := arrow.NewSchema([]arrow.Field{{Name: "id", Type: arrow.BinaryTypes.String}, {Name: "note", Type: arrow.BinaryTypes.String, Nullable: true}}, nil)
	for columns, want := range map[string]string{
		"id note":      "[0 1]",
		"ID x Note":    "[0 2]",
		"ID id":        "[1 -1]", // the exact name wins
		"ID Id":        "column id: there are two columns of this name: rename one",
		"id note NOTE": "[0 1]",
		"id Note NOTE": "column note: there are two columns of this name: rename one",
		"note":         "column id: there is none; there are note",
	} {
		places, err := Match(strings.Fields(columns), schema)
		got := fmt.Sprint(places)
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%s: %s, want %s", columns, got, want)
		}
	}
}

// TestExport reads what other programs get.
func TestExport(t *testing.T) {
	type record struct {
		At    time.Time
		Maybe batch.Optional[batch.Optional[time.Time]]
		List  []batch.Optional[[]string]
		Pair  [2]batch.KV[string, uint8]
	}
	rows := []record{
		{At: time.Unix(-5, 999).UTC(), Maybe: batch.Some(batch.Some(time.Unix(7, 0).UTC())), List: []batch.Optional[[]string]{{}, batch.Some([]string{"a", ""})}},
		{At: time.Unix(1, 0).UTC(), Pair: [2]batch.KV[string, uint8]{{Key: "k", Value: 255}}},
	}
	codec, err := batch.CodecOf[record]()
	if err != nil {
		t.Fatal(err)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	if err := b.Append(rows); err != nil {
		t.Fatal(err)
	}
	out, err := Export(b.Record(), ExportSchema(codec.Schema()))
	if err != nil {
		t.Fatal(err)
	}
	if got := out.Schema().Field(1).Type; !arrow.TypeEqual(got, arrow.FixedWidthTypes.Timestamp_ns) {
		t.Errorf("an Optional of an Optional is written as %s", got)
	}
	in, badRows, err := Record(out.Columns(), len(rows), codec.Schema(), memory.DefaultAllocator)
	if len(badRows) > 0 || err != nil {
		t.Fatal(badRows, err)
	}
	d := codec.NewDecoder()
	if err := d.Reset(in); err != nil {
		t.Fatal(err)
	}
	got := make([]record, len(rows))
	if d.Read(got, 0); !reflect.DeepEqual(got, rows) {
		t.Errorf("\n got %+v\nwant %+v", got, rows)
	}
}
