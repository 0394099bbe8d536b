//go:build spark

package tables

import (
	"bytes"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/sink"
)

type money = engine.Decimal[engine.Places2]

type point struct {
	X     int32   `fletch:"x"`
	Label *string `fletch:"label"`
}

// sample has every kind of column.
type sample struct {
	ID     int64              `fletch:"id"`
	Flag   *bool              `fletch:"flag"`
	I8     *int8              `fletch:"i8"`
	I16    *int16             `fletch:"i16"`
	I32    *int32             `fletch:"i32"`
	I64    *int64             `fletch:"i64"`
	U32    *uint32            `fletch:"u32"`
	F32    *float32           `fletch:"f32"`
	F64    *float64           `fletch:"f64"`
	Price  *money             `fletch:"price"`
	Word   *string            `fletch:"word"`
	Raw    []byte             `fletch:"raw"`
	Born   *engine.Date       `fletch:"born"`
	Seen   *time.Time         `fletch:"seen"`
	Spot   *point             `fletch:"spot"`
	Origin point              `fletch:"origin"`
	Route  []point            `fletch:"route"`
	Tags   map[string][]*int8 `fletch:"tags"`
}

// nth returns nil after the last value.
func nth[T any](n int, values ...T) *T {
	if n >= len(values) {
		return nil
	}
	return &values[n]
}

// samples returns 8 rows with values at the edges of types, partitions and statistics. The last two have nulls.
func samples() (all []sample) {
	price := engine.MustDecimal[money]
	at := func(text string) time.Time { return must(time.Parse(time.DateTime, text)) }
	for n := range 8 {
		s := sample{
			ID: int64(n), Flag: nth(n, true, true, false, false, true), Origin: point{X: int32(-n)},
			I8: nth[int8](n, -128, -1, 127), I16: nth[int16](n, -32768, -1, 32767), U32: nth[uint32](n, 1, math.MaxUint32, 0),
			I32:   nth[int32](n, -1, 1, math.MinInt32+8, -10, math.MaxInt32, 0),
			I64:   nth[int64](n, -1, 1<<53+1, math.MinInt64+8, -11, math.MaxInt64),
			F32:   nth(n, -0.1, 0.1, float32(math.NaN()), 1.5, 3e38),
			F64:   nth(n, 0, 1e-300, math.NaN(), -0.1, math.Inf(-1), math.Inf(1)),
			Price: nth(n, price("-0.01"), price("1.28"), price("-123456789012345678901234567890.12"), price("-1.29"), price("12345678901234567.89")),
			Word:  nth(n, "a/b=c 50%+'\"<", strings.Repeat("日本語", 50), "\uffee", "a"+strings.Repeat("😀", 70), strings.Repeat("\U0010ffff", 40), "é"),
			Seen: nth(n, at("1969-12-31 23:59:59.999999"), at("1970-01-01 00:00:00.000001"), at("1500-03-01 12:00:00"), at("1969-01-01 00:00:00"),
				at("2024-02-29 12:30:45.123456"), at("9999-12-30 23:59:59.999999")),
		}
		s.Route = []point{{1, s.Word}, {}}[:n%3] // never nil: PyIceberg turns a null list of structs into an empty one
		if s.Seen != nil {
			s.Born, s.Spot = new(engine.DateOf(*s.Seen)), nth(n, point{-1, s.Word}, point{1, nil}, point{2, s.Word})
			s.Raw = [][]byte{{0}, {0x80}, bytes.Repeat([]byte{0xff}, 100), []byte("abcd"), {}, {0x7f}}[n]
			s.Tags = []map[string][]*int8{{}, {*s.Word: {s.I8, nil}, "none": nil, "": {}}}[n%2]
		}
		all = append(all, s)
	}
	return all
}

// testTypes has all engines read the tables that Fletch creates, whole and with conditions.
func (e *engines) testTypes(t *testing.T) {
	const scalars = "flag i8 i16 i32 i64 u32 f32 f64 price word born seen"
	for _, c := range []struct{ name, by, inSpark, columns string }{
		{"iceberg plain", "", "", scalars + " raw spot.x spot.label origin.x"},
		{"iceberg identity", "%s", "", scalars + " raw"},
		{"iceberg bucket", "bucket(1000, %s)", "bucket(1000, %s)", "i8 i32 i64 price word raw born seen"},
		{"iceberg truncate", "truncate(10, %s)", "truncate(10, %s)", "i8 i32 i64 price word raw"},
		{"iceberg year", "year(%s)", "years(%s)", "born seen"},
		{"iceberg month", "month(%s)", "months(%s)", "born seen"},
		{"iceberg day", "day(%s)", "days(%s)", "born seen"},
		{"iceberg hour", "hour(%s)", "hours(%s)", "seen"},
		{"iceberg nested", "truncate(2, %s)", "truncate(2, %s)", "spot.x"},
		{"delta plain", "", "", scalars + " raw spot.x spot.label origin.x"},
		{"delta identity", "%s", "", strings.Replace(scalars, "price", "", 1)},
		{"delta decimal", "%s", "", "price"},
	} {
		e.withTable(t, c.name, func(x *target) {
			if c.name == "delta decimal" {
				x.withoutReaders("delta-rs dataset") // it turns the partition value -1.29 into -1.-29
			}
			all, options := samples(), []sink.Option{x.create}
			if c.by != "" {
				options = append(options, sink.By(formatEach(c.by, c.columns)...))
			}
			for pair := range slices.Chunk(all, 2) { // so each value is a bound
				x.check(put(x, pair, options...))
			}
			allRead(x, all)
			if c.inSpark != "" {
				x.holds("select every(_partition <=> struct(" + strings.Join(formatEach("iceberg.system."+c.inSpark, c.columns), ", ") + ")) from $t")
			}
			if c.by != "" {
				for i := range all {
					all[i].ID += 10
				}
				x.check(put(x, all, x.partitions))
				allRead(x, all)
			}
			x.checkSearches(c.columns)
			for range 6 { // the tenth commit writes a checkpoint
				x.check(put(x, all[1:], sink.Replace()))
			}
			if !x.query.isIceberg {
				x.trimLog()
			}
			allRead(x, all[1:])
			if c.by == "" {
				x.sql("alter table $t add column note string", "delete from $t where id = 1")
				allRead(x, all[2:])
				x.check(put(x, all[:0], sink.Replace()))
				allRead(x, all[:0])
			}
		})
	}
	e.withTable(t, "iceberg fixed", func(x *target) {
		all := []struct {
			ID     int64   `fletch:"id"`
			Digest [2]byte `fletch:"digest"`
		}{{1, [2]byte{0, 1}}, {2, [2]byte{0xff, 0}}}
		x.check(put(x, all, x.create, sink.By("bucket(1000, digest)")))
		allRead(x, all)
		x.checkSearches("digest")
	})
}

func formatEach(format, words string) (all []string) {
	for word := range strings.FieldsSeq(words) {
		all = append(all, fmt.Sprintf(format, word))
	}
	return all
}

// readerFaults matches the searches that miss rows although the metadata is right.
var readerFaults = regexp.MustCompile(strings.Join([]string{
	`PyIceberg, where spot.x is null`,                   // it takes a required field for never null, even in an optional struct
	`identity: PyIceberg, where f64 = '(-0.1|1e-300)'`,  // it decodes Avro's doubles with 32 bits
	`truncate: DuckDB, where price = cast\('-123`,       // it gets the partition of this large decimal wrong
	`(month|day): DuckDB, where seen = '(1500|1969-12)`, // and those of times before 1970
}, "|"))

// checkSearches checks that no reader skips a file for its bounds or its partition, if the file has a matching row.
func (x *target) checkSearches(columns string) {
	count := 0
	for _, reader := range x.readers {
		for _, outcome := range x.call("search", reader, x.inSQL, strings.Fields(columns)) {
			search := fmt.Sprintf("%s: %s, where %.100s", x.t.Name(), reader, outcome[0])
			if count++; outcome[1] != nil && !readerFaults.MatchString(search) {
				x.t.Errorf("%s: %s", search, outcome[1])
			}
		}
	}
	x.t.Logf("%d searches", count)
}
