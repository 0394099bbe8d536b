//go:build integration

package postgres

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"math"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/local"
)

type money = engine.Decimal[engine.Places2]

// cell is a record of one value.
type cell[V any] struct{ V V }

// table creates a table whose one column has a type.
func (d *database) table(typ string) string {
	d.t.Helper()
	name := fmt.Sprint("cells", names.Add(1))
	d.exec("CREATE TABLE " + name + " (v " + typ + ")")
	return name
}

// same checks that a value is written as the server parses a literal, and is read back.
func same[V any](d *database, typ, literal string, value V) {
	d.t.Helper()
	table := d.table(typ)
	must(d.t, store(d.t, []cell[V]{{value}}, d.url, table))
	d.expect("SELECT v, v IS NULL FROM "+table, d.text(fmt.Sprintf("SELECT v, v IS NULL FROM (SELECT (%s)::%s) AS l (v)", literal, typ)))
	if got, err := collect[cell[V]](d.t, d.url, Table(table)); err != nil || !reflect.DeepEqual(got, []cell[V]{{value}}) {
		d.t.Errorf("%s %s: read %#v, %v; want %#v", typ, literal, got, err, value)
	}
}

func TestTypes(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE TYPE mood AS ENUM ('glad', 'sad')", "CREATE DOMAIN price AS numeric(6, 2)", "CREATE DOMAIN code AS varchar(3)",
		"CREATE DOMAIN codes AS code[]", "CREATE TYPE pair AS (a int, b text)")
	d.url += "&extra_float_digits=0"
	type document struct {
		A []int `json:"a"`
	}
	price := engine.DecimalOf[money](-1234).Div(engine.DecimalOf[money](100))
	same(d, "bool[]", "'{t,f}'", []bool{true, false})
	same(d, "int2[]", "'{-32768,32767,-1}'", []int16{math.MinInt16, math.MaxInt16, -1})
	same(d, "int4[]", "'{-2147483648,2147483647}'", []int{math.MinInt32, math.MaxInt32})
	same(d, "int8[]", "'{-9223372036854775808,9223372036854775807}'", []int64{math.MinInt64, math.MaxInt64})
	same(d, "code", "'abc'", "abc")
	same(d, "bytea", `'\x00'`, []byte{0})
	same(d, "int8", "255", uint8(255))
	same(d, "real[]", "'{-0.1,Infinity}'", []float32{-0.1, float32(math.Inf(1))})
	same(d, "float8[]", "'{-0.1,5e-324,-Infinity}'", []float64{-0.1, 5e-324, math.Inf(-1)})
	same(d, "price", "-12.34", price)
	same(d, "numeric(30, 4)", "18446744073709551615", uint64(math.MaxUint64))
	same(d, "numeric(3, -2)", "-1200", -1200)
	same(d, "numeric[]", "'{0,0.000,10000,-0.00001,99999999.99990,1e20,NaN,-Infinity}'",
		[]string{"0", "0.000", "10000", "-0.00001", "99999999.99990", "100000000000000000000", "NaN", "-Infinity"})
	same(d, "text", `E'ü\t\n\\N'`, "ü\t\n\\N")
	same(d, "text", "''", new(""))
	same(d, "char(3)", "'a'", "a  ")
	same(d, "codes", "'{abc}'", []string{"abc"})
	same(d, "mood", "'sad'", "sad")
	same(d, "mood[]", "'{glad,NULL}'", []*string{new("glad"), nil})
	same(d, "text", "'::1'", netip.IPv6Loopback())
	same(d, "bytea[]", `ARRAY['\x00ff'::bytea, '', NULL]`, [][]byte{{0, 255}, {}, nil})
	same(d, "date", "'1969-12-31'", engine.Date(-1))
	same(d, "date", "'1969-12-31'", time.Date(1969, 12, 31, 0, 0, 0, 0, time.UTC))
	same(d, "timestamp", "'1999-12-31 23:59:59.999999'", time.Date(1999, 12, 31, 23, 59, 59, 999999000, time.UTC))
	same(d, "timestamptz(3)[]", "'{2026-05-01 12:00:00.001+02,0001-01-01 00:00Z}'", []time.Time{time.Date(2026, 5, 1, 10, 0, 0, 1e6, time.UTC), {}})
	same(d, "uuid", "'01020000-0000-0000-0000-0000000000ff'", [16]byte{1, 2, 15: 255})
	same(d, "uuid", "'01020000-0000-0000-0000-0000000000ff'", "01020000-0000-0000-0000-0000000000ff")
	same(d, "json", `'{"a":  1}'`, json.RawMessage(`{"a":  1}`))
	same(d, "jsonb", "'null'", "null")
	same(d, "jsonb", `'{"a":[1]}'`, document{[]int{1}})
	same(d, "jsonb", `'{"a":9007199254740993}'`, map[string]any{"a": json.Number("9007199254740993")})
	same(d, "interval", "'36 hours'", "36:00:00")
	same(d, "pair[]", "ARRAY[(1, 'a')]", []string{"(1,a)"})
	same(d, "interval(0)", "'90 minutes'", "01:30:00")
	same(d, "time(1)[]", "'{12:00:00.5}'", []string{"12:00:00.5"})
	same(d, "money", "'-1234.5'", "-$1,234.50")
	same(d, "numeric(2, 4)", "0.0099", "0.0099")
	same(d, "numeric(2)", "'NaN'", "NaN")
	same(d, "codes[]", "ARRAY['{abc}'::codes]", [][]string{{"abc"}})
	same(d, "jsonb", `'["\ufffd"]'`, []json.RawMessage{[]byte("\"\ufffd\"")})
	same(d, "point", "point(0.1::float8 + 0.2, 1)", "(0.30000000000000004,1)")
	same(d, "bit(3)", "'101'", "101")
	same(d, "int[]", "'{}'", []int{})
	same(d, "int[]", "NULL", []int(nil))
	same(d, "int[]", "'{1,NULL}'", []engine.Optional[int]{engine.Some(1), {}})
	same(d, "text[]", "'{NULL,a}'", []sql.NullString{{}, {String: "a", Valid: true}})
	same(d, "price", "NULL", (*money)(nil))
	same(d, "jsonb", "NULL", map[string]any(nil))
}

func TestRowsShareNothing(t *testing.T) {
	t.Parallel()
	type Key struct{ ID int }
	type record struct {
		Key
		Labels  map[string]int
		Number  engine.Optional[float64]
		Skipped int `fletch:"-"`
	}
	got, err := collect[record](t, newDatabase(t).url, Query(`SELECT * FROM (VALUES (1, '{"a":1}'::json, 0.5::real), (2, '{"b":2}', NULL)) v (id, labels, number)`))
	want := []record{{Key{1}, map[string]int{"a": 1}, engine.Some(0.5), 0}, {Key: Key{2}, Labels: map[string]int{"b": 2}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

// readsNull checks that JSON's null is read like NULL, unless the job writes it to a table.
func readsNull[V any](d *database, typ, expression, want string) {
	d.t.Helper()
	from, job := Query("SELECT "+expression+"::"+typ+" AS v"), engine.NewJob("read")
	texts := d.table("text")
	Write(engine.Map(Read[cell[V]](job, d.url, from), func(c cell[V]) cell[string] { return cell[string]{string(recordText(c.V))} }), d.url, texts)
	result, err := local.Run(d.t.Context(), job, local.Config{})
	if err != nil || len(result.Warnings) != 0 {
		d.t.Fatalf("%s: the warnings are %q: %v", expression, result.Warnings, err)
	}
	d.expect("TABLE "+texts, want)

	job = engine.NewJob("copy")
	Write(Read[cell[V]](job, d.url, from), d.url, d.table(typ))
	_, err = local.Run(d.t.Context(), job, local.Config{})
	refused(d.t, err, "JSON's null")
}

func TestJSONNull(t *testing.T) {
	t.Parallel()
	d := newDatabase(t)
	readsNull[map[string]any](d, "jsonb", "'null'", "null")
	readsNull[*struct{ A int }](d, "json", "' null'", "null")
	readsNull[[]*int](d, "jsonb[]", "ARRAY['null', '7']", "[null,7]")
	unreadable[int](d, "'null'::jsonb", "NULL: use a pointer")
	unreadable[[]int](d, "ARRAY['null', '7']::jsonb[]", "NULL: use a pointer")
}

func unreadable[V any](d *database, expression, want string) {
	d.t.Helper()
	source := newSource[cell[V]](d.url, Query("SELECT "+expression+" AS v"))
	splits, err := source.Plan(d.t.Context())
	if err == nil {
		err = source.Read(d.t.Context(), splits[0].Value, func(cell[V]) error { return nil })
	}
	refused(d.t, err, `column "v"`)
	refused(d.t, err, want)
}

func unwritable[V any](d *database, typ string, value V, want string) {
	d.t.Helper()
	ctx, table := d.t.Context(), d.table(typ)
	sink := newSink[cell[V]](d.url, table)
	var r receipt
	err := sink.Begin(ctx, table)
	if err == nil {
		r, err = sink.Write(ctx, table, "attempt", slices.Values([]cell[V]{{value}}))
	}
	if err == nil {
		err = sink.Commit(ctx, table, []receipt{r})
	}
	refused(d.t, err, want)
}

func TestNoSilentLoss(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE DOMAIN price AS numeric(6, 2) CHECK (VALUE > 0)", "CREATE DOMAIN flags AS bit(2)", "CREATE TYPE mood AS ENUM ('glad')",
		"CREATE DOMAIN clock AS time(0)")
	unreadable[string](d, "NULL::text", "a value is NULL")
	unreadable[[]int](d, "ARRAY[1, NULL]", "a value is NULL")
	unreadable[int8](d, "128", "128 is out of range")
	unreadable[uint64](d, "-1", "-1 is out of range")
	unreadable[engine.Date](d, "1", "does not match")
	unreadable[float32](d, "0.1::float8", "use float64")
	unreadable[float64](d, "0.1", "use engine.Decimal")
	unreadable[int](d, "1.50", "not a whole number")
	unreadable[int8](d, "128.0", "out of range")
	unreadable[money](d, "0.001", "more places")
	unreadable[money](d, "'NaN'::numeric", "NaN")
	unreadable[time.Time](d, "'infinity'::timestamptz", "infinite")
	unreadable[engine.Date](d, "'-infinity'::date", "infinite")
	unreadable[[]int](d, "'{{1},{2}}'::int[]", "2 dimensions")
	unreadable[[]int](d, "'[0:0]={1}'::int[]", "begins at index 0")

	unwritable(d, "int2", 32768, `column "v" (smallint, as int): the value 32768 is out of range`)
	unwritable(d, "int8", uint64(math.MaxUint64), "out of range")
	unwritable(d, "real", 0.1, "use float32")
	unwritable(d, "price", "0.125", "more than 2 decimal places")
	unwritable(d, "price[]", []string{"0.125"}, "more than 2 decimal places")
	unwritable(d, "numeric(3, -2)", 1250, "decimal places")
	unwritable(d, "price", 10000, "numeric field overflow")
	unwritable(d, "price", -1, "violates check constraint")
	unwritable(d, "numeric", "1,5", "is not a number")
	unwritable(d, "numeric(2, 4)", "0.01", "numeric field overflow")
	unwritable(d, "numeric(2)", "Infinity", "numeric field overflow")
	unwritable(d, "price[]", []int{1, -1}, "(v)=({1,-1})")
	unwritable(d, "varchar(2)", "abc", `{"V":"abc"}: column "v"`)
	unwritable(d, "varchar(2)[]", []string{"ab  "}, "too long")
	unwritable(d, "char(2)", "abc", "too long")
	unwritable(d, `"char"`, "ab", "too long")
	unwritable(d, "name", strings.Repeat("n", 64), "too long")
	unwritable(d, "text", "\xff", "not UTF-8")
	unwritable(d, "inet", "\x00", "NUL byte")
	unwritable(d, "inet", "here", "(v)=(here)")
	unwritable(d, "jsonb", map[string]any{"a": []string{"\xff"}}, "not UTF-8")
	unwritable(d, "mood", "sad", "not a label")
	unwritable(d, "time(0)", "12:00:00.7", "more precise")
	unwritable(d, "timetz(2)[]", []string{"120000.123+02"}, "more precise")
	unwritable(d, "time", "12:00:00.0000001", "more precise")
	unwritable(d, "clock", "12:00:00.7", "more precise")
	unwritable(d, "tsrange", "[2026-01-01 12:00:00.0000001,)", "more precise")
	unwritable(d, "interval(0)", "1.7 seconds", "round its seconds")
	unwritable(d, "interval(0)", "1500 ms", "(v)=(1500 ms)")
	unwritable(d, "interval day[]", []string{"1 day 3 hours"}, "more precise than interval day[]")
	unwritable(d, "money", "1.005", "more than 2 decimal places")
	unwritable(d, "money[]", []string{"1,5"}, "not written like")
	unwritable(d, "date", engine.Date(-3_000_000), `column "v"`)
	unwritable(d, "flags", "101", "does not match type bit(2)")
	unwritable(d, "uuid", "0102", "is not a UUID")
	unwritable(d, "date", time.Unix(1, 0), "not midnight")
	unwritable(d, "timestamptz", time.Unix(0, 1), "a multiple of 1µs")
	unwritable(d, "timestamp(0)", time.Unix(0, 1e6), "a multiple of 1s")
	unwritable(d, "timestamp", time.Unix(1<<50, 0), "out of range")
}

func TestCompositeFieldsAreNotRounded(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, "CREATE DOMAIN price AS numeric(6, 2)", "CREATE TYPE stay AS (since timestamp(0), day date)",
		"CREATE TYPE entry AS (gone int, note text, cost price, code varchar(2), stays stay[], costs price[])",
		"ALTER TYPE entry DROP ATTRIBUTE gone", "CREATE TYPE wait AS (days interval day, short interval(1))")
	for typ, text := range map[string]string{
		"entry": `("a"",1.005",1.50,ab,"{""(\\""2026-01-01 12:00:00\\"",2026-01-01)"",NULL}","{{1.50},{NULL}}")`,
		"wait":  `("1 year 2 mons -3 days",01:02:03.5)`,
		"stay":  "(,)",
	} {
		same(d, typ, "'"+text+"'", text)
	}
	must(t, store(t, []cell[string]{{` (a "b,1.005" \,, 1.5 ,,,"{1, 2.5}") `}}, d.url, d.table("entry")))
	unwritable(d, "entry", `("a,b",1.005,,,)`, "field 2: the value 1.005 has more than 2 decimal places")
	unwritable(d, "entry[]", []string{"(,,ab ,,)"}, "too long")
	unwritable(d, "entry", `(,,,"{""(2026-01-01T12:00:00.5,)""}",)`, "field 4: field 1: the value")
	unwritable(d, "entry", `(,,,,"{{1},{1.005}}")`, "more than 2 decimal places")
	unwritable(d, "stay", "(,2026-01-01 00:30)", "has a time of day")
	unwritable(d, "stay", "(,2026-01-01T10:00:00Z)", "has a time of day")
	must(t, store(t, []cell[string]{{"(,2026-05-01T00:00:00+02:00)"}}, d.url, d.table("stay")))
	unwritable(d, "wait", "(1 day 03:00:00,)", "more precise than the field")
	unwritable(d, "wait", "(,00:00:01.25)", "round its seconds")
	unwritable(d, "wait", "(,1250 ms)", "write it like")
}

func TestNullsSurviveDistinct(t *testing.T) {
	t.Parallel()
	type record struct {
		ID  int
		B   []byte
		A   []string
		Doc json.RawMessage
	}
	d := newDatabase(t, "CREATE TABLE a (id int, b bytea, a text[], doc jsonb)", "CREATE TABLE b (LIKE a)",
		"INSERT INTO a VALUES (1, NULL, NULL, NULL), (2, '', '{}', 'null')")
	job := engine.NewJob("copy")
	Write(engine.Distinct(Read[record](job, d.url, Table("a"))), d.url, "b")
	_, err := local.Run(t.Context(), job, local.Config{})
	must(t, err)
	d.expect("SELECT b.*::text FROM b ORDER BY id", d.text("SELECT a.*::text FROM a ORDER BY id"))
}
