package iceberg

import (
	"encoding/json"
	"fmt"
	"testing"

	"fletch/format/internal/table"
)

func TestTypesAndDefaults(t *testing.T) {
	list := object{"type": "list", "element-id": 3, "element": "int"}
	for _, c := range []struct {
		typ         any
		kind        table.Kind
		value, want string
	}{
		{"long", table.Int64, "9007199254740993", "0100000000002000"},
		{"decimal( 9, 2 )", table.Decimal, `"-0.01"`, "ffffffffffffffffffffffffffffffff"},
		{"fixed[2]", table.Fixed, `"00FF"`, "00ff"},
		{"string", table.String, `"null"`, "6e756c6c"},
		{"timestamptz_ns", table.TimestampNanos, `"1970-01-01T00:00:00.000000001+00:00"`, "0100000000000000"},
		{"geography(srid:4326, spherical)", table.Binary, "null", ""},
		{"variant", table.Variant, "null", ""},
		{"unknown", table.Null, "null", ""},
		{list, table.List, "[]", "01"},
		{list, table.Null, "[1]", "has the unsupported initial-default [1]"},
		{"fixed[2]x", table.Null, "1", `has the unknown type "fixed[2]x"`},
		{object{"type": "set"}, table.Null, "null", `has the unknown type "set"`},
	} {
		l := newLake(t.TempDir(), object{"id": 2, "name": "c", "type": c.typ, "initial-default": json.RawMessage(c.value)})
		f := must(selection{}.view([]byte(l.text()), "")).schema.Fields[0]
		expect(t, fmt.Sprintf("%d %x%s", f.Kind, f.Default, f.Unsupported), fmt.Sprint(c.kind, " ", c.want))
		expect(t, l.plan(), "")
	}
}
