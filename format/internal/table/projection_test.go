package table

import (
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/parquet"
	"fletch/format/source"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/plan/where"
	"fletch/local"
)

// The only column of the stored struct is a list, so the constants beside it have to leave out some of its levels.
func TestNestedDefaults(t *testing.T) {
	type oldItem struct{ Tags []string }
	type old struct {
		ID    int64
		One   *oldItem
		Items []*oldItem
	}
	type size struct {
		Width  int64
		Height *int64
	}
	type item struct {
		Unit  string
		Size  size
		Box   *size
		Notes map[string]int64
		Extra any
	}
	type row struct {
		ID    int64
		One   *item
		Items []*item
	}
	itemField := func(id int32, name string) *Field {
		sizeField := func(id int32, name string, present Value) *Field {
			f := field(id, name, Struct, withDefault(t, field(id+1, "width", Int32), "7"), field(id+2, "height", Int64))
			f.Default = present
			return f
		}
		return field(id, name, Struct, withDefault(t, field(id+1, "unit", String), "kg"), sizeField(id+2, "size", Value{}), sizeField(id+5, "box", nil),
			field(id+8, "notes", Map, field(id+9, "key", String), field(id+10, "value", Int64)), field(id+11, "extra", Variant))
	}
	pair := func(n int) (*oldItem, *item) {
		if n%5 == 0 {
			return nil, nil
		}
		return &oldItem{make([]string, n%4)}, &item{Unit: "kg", Size: size{Width: 7}}
	}
	stored, want := make([]old, 40_000), make([]row, 40_000)
	for i := range stored {
		stored[i].ID, want[i].ID = int64(i), int64(i)
		stored[i].One, want[i].One = pair(i)
		for k := range i % 3 {
			was, is := pair(i + k)
			stored[i].Items, want[i].Items = append(stored[i].Items, was), append(want[i].Items, is)
		}
	}
	table := fixed{fields: []*Field{field(1, "id", Int64), itemField(10, "one"), field(2, "items", List, itemField(30, "element"))}, files: []File{write(t, stored...)}}
	wantRows(t, table, Options{}, want)
	wantRows(t, table, condition("id", "=", 2, 20_000, 39_998), []row{want[2], want[20_000], want[39_998]})
	wantRows(t, table, condition("one.unit", "=", "kg"), filtered(want, func(r row) bool { return r.One != nil }))
	wantRows(t, table, condition("one.size.width", "=", nil), filtered(want, func(r row) bool { return r.One == nil }))
	wantRows[row](t, table, condition("one.box.width", "=", 7), nil)
}

func TestConstants(t *testing.T) {
	type row struct {
		ID     int64
		Limit  int64
		Region engine.Optional[string]
	}
	table := fixed{fields: []*Field{field(1, "id", Int64), field(2, "limit", Int32), withDefault(t, field(3, "region", String), "default")}}
	var want []row
	for i, region := range []Value{Value("north"), {}, nil} {
		f := write(t, idRows(0, 20_000)...)
		f.Constants = []Constant{{2, table.fields[1].Int(int64(i))}, {3, region}}
		table.files = append(table.files, f)
		for id := range f.Rows {
			want = append(want, row{id, int64(i), engine.Optional[string]{Value: string(region), Valid: region != nil}})
		}
	}
	wantRows(t, table, Options{}, want)
	wantRows(t, table, condition("region", "=", ""), want[20_000:40_000])
	wantRows(t, table, condition("region", "=", nil), want[40_000:])
	wantRows(t, table, condition("id", "<", where.Column("limit")), filtered(want, func(r row) bool { return r.ID < r.Limit }))
	wantRows(t, table, condition("limit", ">", 1.5), slices.Repeat([]struct{ Limit float64 }{{2}}, 20_000))

	job := engine.NewJob("join")
	joined, err := local.Collect(t.Context(), engine.JoinOn(read[row](job, table.open, Options{}), engine.FromSlice(job, idRows(1, 2)),
		func(r *row, k *idRow) engine.Match { return engine.Equal(&r.Limit, &k.ID) }, func(r row, _ idRow) int64 { return r.Limit }))
	if err != nil {
		t.Fatal(err)
	}
	same(t, joined, slices.Repeat([]int64{1}, 20_000))

	_, err = collect[struct{ Region string }](t, table, Options{}, local.Config{})
	faulttest.Want(t, err, fault.User, `"Region" has no value`)
}

func TestPromotions(t *testing.T) {
	type money = engine.Decimal[engine.Places2]
	type old struct {
		ID    int32
		Ratio float32
		Price money
		Count int32
		Day   engine.Date
	}
	type row struct {
		Ratio        float64
		Price, Count string
		Day          time.Time
	}
	price, count := field(3, "price", Decimal), field(4, "count", Decimal)
	price.Precision, price.Scale, count.Precision, count.Scale = 38, 3, 20, 1
	table := fixed{
		fields: []*Field{field(1, "id", Int64), field(2, "ratio", Float64), price, count, field(5, "day", Timestamp)},
		files:  []File{write(t, old{1, 0.1, engine.DecimalOf[money](5), -3, 1})},
	}
	wantRows(t, table, Options{}, []row{{float64(float32(0.1)), "5.000", "-3.0", time.Unix(86400, 0).UTC()}})
	wantRows(t, table, condition("ratio", ">", 0.1), idRows(1, 2))
}

func TestMistakes(t *testing.T) {
	shape := field(3, "shape", Null)
	shape.Unsupported = "has the unknown type blob"
	table := fixed{fields: []*Field{field(1, "id", Int64), field(2, "name", String), shape}}
	wantRows[idRow](t, table, Options{}, nil)

	_, err := collect[struct{ Shape *string }](t, table, Options{}, local.Config{})
	faulttest.Want(t, err, fault.Permanent, "/table", `"shape" has the unknown type blob`)
	_, err = collect[struct{ Name *int }](t, table, Options{}, local.Config{})
	faulttest.Want(t, err, fault.Permanent, "make the field a string")
	_, err = collect[struct{ Title *string }](t, table, Options{}, local.Config{})
	if faulttest.Want(t, err, fault.Permanent, "id, name, shape"); strings.Contains(err.Error(), "Partial") {
		t.Errorf("a table has no such option: %v", err)
	}
	for want, o := range map[string]Options{
		"unknown type blob": condition("shape", "=", nil), "no such column": condition("title", "=", 1), "compares it with a number": condition("name", "=", 1),
	} {
		_, err = collect[idRow](t, table, o, local.Config{})
		faulttest.Want(t, err, fault.Permanent, want)
	}
	for want, option := range map[string]source.Option{
		"OnlyNewRows": source.OnlyNewFiles(), "Where": source.InDirectories("id", "=", 1), "Union": source.Also("/other"), "leave it out": source.TablesAsFiles(),
	} {
		_, err = local.Collect(t.Context(), read[idRow](engine.NewJob("read"), table.open, Options{}, option))
		faulttest.Want(t, err, fault.Permanent, want)
	}
}

// A legacy list of structs with one field would pass for a standard list of that field.
func TestLegacyListLosesAField(t *testing.T) {
	element := &parquet.Node{Name: "points", Repetition: parquet.Repeated, Column: -1, MaxDef: 1, MaxRep: 1, Children: []*parquet.Node{
		{Name: "x", MaxDef: 1, MaxRep: 1}, {Name: "y", Column: 1, MaxDef: 1, MaxRep: 1},
	}}
	for _, stored := range []*parquet.Node{element, {Name: "points", Column: -1, Children: []*parquet.Node{element}}} {
		list := new(projection).present(field(1, "points", List, field(2, "element", Struct, field(3, "y", Bool))), stored)
		entries := list.Children[0]
		if parquet.IsElement(list, entries) || entries.MaxDef != 1 || entries.MaxRep != 1 || entries.Children[0].Children[0].Column != 1 {
			t.Errorf("the list has the entries %+v", entries)
		}
	}
}
