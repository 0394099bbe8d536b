package parquetio_test

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

// TestWhere compares each condition with a function that says the same.
func TestWhere(t *testing.T) {
	type money = engine.Decimal[engine.Places2]
	price := func(keep func(cents int) bool) func(common) bool {
		return func(c common) bool {
			cents, err := strconv.Atoi(strings.Replace(c.Price.Value, ".", "", 1))
			return c.Price.Valid && err == nil && keep(cents)
		}
	}
	day := commonRecord(20).Day
	for _, test := range []struct {
		option parquetio.Option
		keep   func(c common) bool
	}{
		{parquetio.Where("large", ">", 30*int64(1e15)), func(c common) bool { return c.Large > 30e15 }},
		{parquetio.Where("large", "<=", 3.5e15), func(c common) bool { return c.Large <= 35e14 }},
		{parquetio.Where("small", "=", 5, uint8(7), -20), func(c common) bool {
			return c.Small.Valid && slices.Contains([]int32{5, 7, -20}, c.Small.Value)
		}},
		{parquetio.Where("small", "!=", 5), func(c common) bool { return c.Small.Valid && c.Small.Value != 5 }},
		{parquetio.Where("small", "=", nil), func(c common) bool { return !c.Small.Valid }},
		{parquetio.Where("small", "!=", nil), func(c common) bool { return c.Small.Valid }},
		{parquetio.Where("name", "=", "text 3", "text 1 long"), func(c common) bool { return c.Name == "text 3" || c.Name == "text 1 long" }},
		{parquetio.Where("name", "=", "no such text"), func(common) bool { return false }},
		{parquetio.Where("note", ">=", "text 5"), func(c common) bool { return c.Note.Valid && c.Note.Value >= "text 5" }},
		{parquetio.Where("day", "<", day), func(c common) bool { return c.Day.Before(day) }},
		{parquetio.Where("at", ">", day), func(c common) bool { return c.At.Valid && c.At.Value.After(day) }},
		{parquetio.Where("ratio", "<", 2), func(c common) bool { return c.Ratio.Valid && c.Ratio.Value < 2 }},
		{parquetio.Where("flag", "=", true), func(c common) bool { return c.Flag.Valid && c.Flag.Value }},
		{parquetio.Where("price", "<", engine.DecimalOf[money](0)), price(func(cents int) bool { return cents < 0 })},
		{parquetio.Where("price", "=", 20.09, -59.99, 20.091), price(func(cents int) bool { return cents == 2009 || cents == -5999 })},
		{parquetio.Where("price", ">=", -59.989), price(func(cents int) bool { return cents > -5999 })},
		{parquetio.Where("price", "<=", -59.99), price(func(cents int) bool { return cents <= -5999 })},
		{parquetio.Where("price", ">", 300), price(func(cents int) bool { return cents > 30000 })},
		{parquetio.Where("large", "<", engine.DecimalOf[money](30e15-2)), func(c common) bool { return c.Large < 30e15-2 }},
		{parquetio.Where("price", "=", nil), func(c common) bool { return !c.Price.Valid }},
		{parquetio.Where("ratio", ">", engine.DecimalOf[money](5)), func(c common) bool { return c.Ratio.Valid && c.Ratio.Value > 5 }},
	} {
		var want []common
		for i := range rows {
			if c := commonRecord(i); test.keep(c) {
				want = append(want, c)
			}
		}
		for _, file := range []string{"arrow", "arrow-groups", "arrow-pages", "arrow-int96", "arrow-v2", "polars", "duckdb"} {
			got, err := collect[common](t, "testdata/common-"+file+".parquet", test.option)
			if err != nil {
				t.Fatal(err)
			}
			if len(got) != len(want) {
				t.Errorf("%s: %d records, want %d", file, len(got), len(want))
				continue
			}
			for i := range got {
				if got[i].Large != want[i].Large || got[i].Name != want[i].Name {
					t.Errorf("%s: record %d is %+v, want %+v", file, i, got[i], want[i])
				}
			}
		}
	}
}

// TestWhereIsExact compares decimals that are the same float.
func TestWhereIsExact(t *testing.T) {
	bound, err := engine.ParseDecimal[engine.Decimal[engine.Places6]]("1000000000000000000000000000057.000001")
	if err != nil {
		t.Fatal(err)
	}
	got, err := collect[special](t, "testdata/special-arrow-plain.parquet", parquetio.Where("huge_price", ">", bound))
	if err != nil || len(got) != 2 || got[0].HugePrice != specialRecord(58).HugePrice {
		t.Errorf("%d records, want the last two: %v", len(got), err)
	}
}

// TestWhereOfOtherColumn names a column that the records do not have.
func TestWhereOfOtherColumn(t *testing.T) {
	type row struct {
		Name string `fletch:"name"`
	}
	got, err := collect[row](t, "testdata/common-arrow.parquet", parquetio.Where("small", ">", 20), parquetio.Where("flag", "=", true))
	if err != nil || len(got) != 3 || got[0].Name != text(52) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestErrors(t *testing.T) {
	const file = "testdata/common-arrow.parquet"
	try := func(err error, words ...string) {
		t.Helper()
		faulttest.Want(t, err, fault.User, words...)
	}
	_, err := collect[struct{ Nom string }](t, file)
	try(err, file, `there is no column "Nom" (the columns are flag, small,`, "parquetio.Partial()")
	_, err = collect[struct {
		Large int32 `fletch:"large"`
	}](t, file)
	try(err, file, `row 2: column "large" has the value 999999999999997, which does not fit into int32 without loss: make the field an int64`)
	_, err = collect[struct {
		Price bool `fletch:"price"`
	}](t, file)
	try(err, `column "price" is FIXED_LEN_BYTE_ARRAY(6) DECIMAL(12,2), which does not fit into bool`, "make the field an engine.Decimal with 2 places or more")
	_, err = collect[struct {
		Pairs pair `fletch:"pairs"`
	}](t, file)
	try(err, `column "pairs" is LIST, which does not fit into a struct without loss: make the field a slice`)
	_, err = collect[struct {
		Small int32 `fletch:"small"`
	}](t, file)
	try(err, file+`: row 3: column "small" has no value: make the field an engine.Optional`)
	_, err = collect[struct {
		Lists [][2]int64 `fletch:"lists"`
	}](t, file)
	try(err, file+`: row 2: column "lists.[]" has 0 elements instead of 2: make the field a slice`)
	_, err = collect[common](t, file, parquetio.Where("name", "<", 5))
	try(err, `the condition on column "name" compares it with a number, but it is BYTE_ARRAY STRING`)
	_, err = collect[common](t, file, parquetio.Where("price", "<", "5"))
	try(err, `the condition on column "price" compares it with a string`)
	_, err = collect[common](t, file, parquetio.Where("prize", "<", 5))
	try(err, `the condition on column "prize": there is no such column (the columns are flag,`, "correct its name")
	_, err = collect[common](t, "testdata/generate.py")
	try(err, "testdata/generate.py: the file does not end like a Parquet file")
	for content, words := range map[string]string{
		"ARROW1\x00\x00 and more":    "the file is an Arrow (Feather) file: read it with arrowio.Read",
		"\x28\xb5\x2f\xfd and so on": "the file is compressed as a whole: decompress it",
		"PAR1\x00\x00\x00 and more":  "it was not written to its end",
	} {
		name := filepath.Join(t.TempDir(), "other.parquet")
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err = collect[common](t, name)
		try(err, name, words)
	}
	if _, err = collect[common](t, file, parquetio.Where("name", "~", "x")); err == nil || !strings.Contains(err.Error(), `compares with "~": use one of = != < <= > >=`) {
		t.Error(err)
	}
}

// TestWrongConditions are refused before or when the file is read.
func TestWrongConditions(t *testing.T) {
	small := parquetio.Where("small", ">", 0)
	for words, option := range map[string]parquetio.Option{
		"between takes the least and the greatest":   parquetio.Where("small", "between", 1),
		"has the prefix 1 of type int":               parquetio.Where("name", "prefix", 1),
		"prefix takes one or more strings":           parquetio.Where("name", "prefix"),
		"can compare it with one named column":       parquetio.Where("small", "=", 1, parquetio.Column("large")),
		`compares it with column "name", but one is`: parquetio.Where("small", "<", parquetio.Column("name")),
		`column "nom": there is no such column`:      parquetio.AnyOf(small, parquetio.Where("name", "=", parquetio.Column("nom"))),
		"parquetio.AnyOf takes one or more of Where": parquetio.AnyOf(small, parquetio.Partial()),
		"parquetio.AllOf takes one or more of Where": parquetio.AnyOf(small, parquetio.AllOf()),
		`compares with "~"`:                          parquetio.AllOf(parquetio.Where("small", "~", 1)),
		"takes neither several prefixes nor another": source.InDirectories("day", "prefix", "a", "b"),
	} {
		if _, err := collect[common](t, "testdata/common-arrow.parquet", option); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("%v, want %s", err, words)
		}
	}
}

// TestRangesOfDirectories has conditions on directories alone, and as alternatives of those on rows.
func TestRangesOfDirectories(t *testing.T) {
	type row struct {
		Month string
		N     int
	}
	dir, job := filepath.Join(t.TempDir(), "out"), engine.NewJob("test")
	all := []row{{"2025-12", 1}, {"2026-01", 2}, {"2026-02", 3}, {"2027-01", 4}}
	parquetio.WriteWith(engine.FromSlice(job, all), dir, sink.By("Month"))
	if err := run(t, job); err != nil {
		t.Fatal(err)
	}
	for _, option := range []parquetio.Option{
		source.InDirectories("Month", "prefix", "2026-"),
		source.InDirectories("Month", "between", "2026-01", "2026-02"),
		parquetio.AnyOf(parquetio.Where("Month", "prefix", "2026-01", "2030"), parquetio.Where("N", "between", 3, 3.5)),
	} {
		if got, err := collect[row](t, dir, option); err != nil || !slices.Equal(got, all[1:3]) {
			t.Error(got, err)
		}
	}
}

// TestPartial reads a column that only some files have.
func TestPartial(t *testing.T) {
	type row struct {
		Name  string                  `fletch:"NAME"`
		Added engine.Optional[string] `fletch:"added"`
		Pairs []engine.Optional[struct {
			C engine.Optional[int8]
		}] `fletch:"pairs"`
	}
	got, err := collect[row](t, "testdata/common-arrow.parquet", parquetio.Partial())
	if err != nil || len(got) != rows || got[4].Name != text(4) || got[4].Added.Valid || len(got[5].Pairs) != 2 || !got[5].Pairs[1].Valid || got[5].Pairs[1].Value.C.Valid {
		t.Errorf("%d records, %v", len(got), err)
	}
	for condition, want := range map[any]int{nil: rows, "x": 0} {
		if got, err := collect[row](t, "testdata/common-arrow.parquet", parquetio.Partial(), parquetio.Where("added", "=", condition)); err != nil || len(got) != want {
			t.Errorf("%d records with the value %v, %v", len(got), condition, err)
		}
	}
}

// TestQuarantine leaves out records with a null where there can be none.
func TestQuarantine(t *testing.T) {
	type row struct {
		Small int32 `fletch:"small"`
	}
	got, err := local.CollectWith(t.Context(), parquetio.Read[row](engine.NewJob("test"), "testdata/common-arrow-groups.parquet"), local.Config{MaxFailedRecords: 20})
	if err != nil || len(got) != 40 || got[2].Small != -27 {
		t.Errorf("%v, %v", got, err)
	}
}

// TestTooExact does not round times silently.
func TestTooExact(t *testing.T) {
	job := engine.NewJob("test")
	parquetio.Write(engine.FromSlice(job, []time.Time{time.Unix(1, 1500)}), filepath.Join(t.TempDir(), "out"))
	faulttest.Want(t, run(t, job), fault.User, "the time 1970-01-01T00:00:01.0000015Z is more exact than a microsecond", "parquetio.Nanoseconds()", "Truncate(time.Microsecond)")
}
