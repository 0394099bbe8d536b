package parquetio

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/files/storagetest"
	"fletch/local"
)

type (
	address struct {
		Country engine.Optional[string]
		Floor   int32 `fletch:"floor.no"`
	}
	customer struct {
		Home  engine.Optional[address]
		Age   int64
		Score float32
	}
	purchase struct {
		Row   int64
		User  engine.Optional[customer]
		Age   int64 `fletch:"User.Age"`
		Items []address
		None  engine.Optional[string]
	}
)

func purchases() []purchase {
	user := func(home engine.Optional[address]) engine.Optional[customer] {
		return engine.Some(customer{Home: home, Age: 30, Score: 0.1})
	}
	return []purchase{
		{Row: 0, User: user(engine.Some(address{engine.Some("DE"), 1}))},
		{Row: 1},
		{Row: 2, User: user(engine.Optional[address]{}), Age: 30},
		{Row: 3, User: user(engine.Some(address{Floor: 2})), Age: 2},
		{Row: 4, User: user(engine.Some(address{engine.Some("FR"), 2}))},
	}
}

func TestNestedConditions(t *testing.T) {
	all := purchases()
	uncounted := func(w *writer) { // as by writers that do not count null groups
		for _, g := range w.groups {
			for i := range g.Columns {
				if s := &g.Columns[i].Stats; s.Min != nil && i < 4 {
					s.Nulls = 0
				}
			}
		}
	}
	for _, change := range []func(*writer){nil, uncounted} {
		_, content := fileOf(t, [][][]purchase{{all[:1], all[1:2]}, {all[2:3]}, {all[3:]}}, change)
		in := storagetest.Put("nested", content)
		for i, c := range []struct {
			condition Option
			want      []int64
		}{
			{Where("user.home.country", "=", "DE"), []int64{0}},
			{Where("User.Home.Country", "!=", "DE"), []int64{4}},
			{Where("User.Home.Country", "=", nil), []int64{1, 2, 3}},
			{Where("User.Home.floor.no", ">", 0), []int64{0, 3, 4}},
			{Where("User.Home.floor.no", "=", nil, 1), []int64{0, 1, 2}},
			{Where("User.Age", "=", 30), []int64{2}},
			{Where("User.Age", "=", Column("User.Home.floor.no")), []int64{3}},
			{Where("None.Country", "=", nil), []int64{0, 1, 2, 3, 4}},
		} {
			for _, partial := range []bool{false, true} {
				option := source.Own(func(o *options) { source.Configure(o, c.condition); o.partial = partial })
				if got := rowsWhere(t, in, option); !slices.Equal(got, c.want) {
					t.Errorf("condition %d: rows %v, want %v", i, got, c.want)
				}
				if got := rowsOf(t, schemaFor[purchase](t), in, option); !slices.Equal(got, c.want) {
					t.Errorf("condition %d, with all fields: rows %v, want %v", i, got, c.want)
				}
			}
		}
	}
}

// A FLOAT that is read into a float64 compares as that.
func TestNestedFieldDecidesComparison(t *testing.T) {
	type wide struct {
		Row  int64
		User engine.Optional[struct{ Score float64 }]
	}
	_, content := fileOf(t, [][][]purchase{{purchases()}}, nil)
	in, above := storagetest.Put("nested", content), Where("User.Score", ">", 0.1)
	if narrow, got := rowsWhere(t, in, above), rowsOf(t, schemaFor[wide](t), in, above); len(narrow) != 0 || len(got) != 4 {
		t.Errorf("rows %v without a field, %v with it", narrow, got)
	}
}

func TestWrongPaths(t *testing.T) {
	_, content := fileOf(t, [][][]purchase{{purchases()}}, nil)
	file := storagetest.Put("nested", content).Path
	for _, c := range []struct {
		options []Option
		want    string // in the error or a warning; empty: there is neither
	}{
		{[]Option{Where("User.Home.Land", "=", "DE")}, `no such column (the columns in "Home" are Country, floor.no)`},
		{[]Option{Where("Row.Land", "=", "DE")}, "no such column (the columns are Row,"},
		{[]Option{Where("User.Home.Land", "=", "DE"), Partial()}, "no record has the field User.Home.Land"},
		{[]Option{Where("User.Home.Country", "=", "DE"), Partial()}, ""},
		{[]Option{Where("Items.Country", "=", "DE"), Partial()}, `because "Items" is LIST`},
		{[]Option{Where("User", "=", "DE"), Partial()}, `such as "User.Home"`},
	} {
		job := engine.NewJob("test")
		rows := Read[struct{ Row int64 }](job, file, c.options...)
		textio.Write(engine.Map(rows, func(struct{ Row int64 }) string { return "" }), filepath.Join(t.TempDir(), "out"))
		done, err := local.Run(t.Context(), job, local.Config{})
		got := fmt.Sprint(err)
		if err == nil {
			got = strings.Trim(fmt.Sprint(done.Warnings), "[]")
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestOrderOfNestedTexts(t *testing.T) {
	job := engine.NewJob("test")
	Read[struct{ Peer *struct{ IP netip.Addr } }](job, "x", source.Natural(), Where("peer.ip", "<", "9.0.0.0"))
	if err := job.Err(); err == nil || !strings.Contains(err.Error(), "would compare texts") {
		t.Errorf("the error is %v", err)
	}
}
