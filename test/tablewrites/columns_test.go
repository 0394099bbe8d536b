package tablewrites

import (
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/sink"
	"fletch/local"
	_ "fletch/test/seed" // seeds rapid
)

type money = engine.Decimal[engine.Places2]

type inner struct {
	Code engine.Optional[int32]
	Tags []string
}

type wide struct {
	ID     int64
	Flag   bool
	Small  int8
	Count  uint32
	Ratio  float32
	Price  money
	Name   engine.Optional[string]
	Raw    []byte
	Day    engine.Date
	At     time.Time
	Inner  *inner
	Labels map[string]inner
}

func drawWide(t *rapid.T) wide {
	w := wide{
		ID: rapid.Int64Range(-1e15, 1e15).Draw(t, "id"), Flag: rapid.Bool().Draw(t, "flag"), Small: rapid.Int8().Draw(t, "small"), Count: rapid.Uint32().Draw(t, "count"),
		Ratio: rapid.Float32Range(-math.MaxFloat32, float32(math.Inf(1))).Draw(t, "ratio"), Price: engine.DecimalOf[money](rapid.Int64().Draw(t, "price")),
		Raw: rapid.SliceOfN(rapid.Byte(), 1, 80).Draw(t, "raw"), At: time.UnixMicro(rapid.Int64Range(-1e16, 1e16).Draw(t, "at")).UTC(),
	}
	if w.Day = engine.DateOf(w.At); rapid.Bool().Draw(t, "full") {
		w.Name = engine.Some(rapid.StringN(1, 80, -1).Draw(t, "name"))
		w.Inner, w.Labels = &inner{engine.Some(int32(w.Small)), []string{"", "x"}}, map[string]inner{"k": {Tags: []string{"y"}}}
	}
	return w
}

// Each row must be found by each of its values, so neither its partition nor the bounds may exclude it.
func TestRoundTrip(t *testing.T) {
	columns := []string{"id", "flag", "small", "count", "ratio", "price", "name", "day", "at"}
	partitions := map[string][]string{"delta": columns, "iceberg": append(strings.Fields(`raw inner.code year(at) month(day) day(at) day(day) hour(at)
		bucket(3,id) bucket(5,name) bucket(4,price) bucket(4,small) truncate(10,id) truncate(7,small) truncate(2,name) truncate(2,raw) truncate(500,price)`), columns...)}
	rapid.Check(t, func(r *rapid.T) {
		format := rapid.SampledFrom([]string{"delta", "iceberg"}).Draw(r, "format")
		l, want := newLake(t, format), rapid.SliceOfN(rapid.Custom(drawWide), 1, 4).Draw(r, "rows")
		by := rapid.SliceOfNDistinct(rapid.SampledFrom(partitions[format]), 0, 2, rapid.ID).Draw(r, "by")
		if must(0, put(l, want, sink.By(by...))); len(by) > 0 {
			must(0, put(l, want, l.partitions))
		}
		w := want[0]
		values := map[string]any{"id": w.ID, "flag": w.Flag, "small": w.Small, "count": w.Count, "price": w.Price, "day": w.Day, "at": w.At, "name": nil}
		if w.Name.Valid {
			values["name"], values["inner.code"] = w.Name.Value, w.Small
		}
		for _, column := range rapid.SliceOfN(rapid.SampledFrom(slices.Sorted(maps.Keys(values))), 3, 3).Draw(r, "tested") {
			if got := must(local.Collect(t.Context(), readEqual[wide](l, column, values[column]))); !slices.ContainsFunc(got, func(g wide) bool { return reflect.DeepEqual(g, w) }) {
				r.Fatalf("by %s: got %+v, want %+v", column, got, w)
			}
		}
		if got := must(local.Collect(t.Context(), read[wide](l, newJob()))); len(got) != len(want) {
			r.Fatalf("the table has %d rows, want %d", len(got), len(want))
		}
	})
}

func TestBoundsPrune(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		l.add("a1 a3 b4 b6 c7")
		if files := planned(l, readEqual[row](l, "n", 5)); len(files) != 1 {
			t.Errorf("read %v", files)
		}
	})
}

type one[T any] struct{ V T }

// store writes a value to a required column of a type, and returns what is read back, or the error.
func store[T any](t *testing.T, format, typ string, value T) string {
	l := newLake(t, format)
	must(0, put[one[bool]](l, nil))
	l.alter(func(columns []any) []any { columns[0].(jsonObject)["type"] = typ; return columns })
	if err := put(l, []one[T]{{value}}); err != nil {
		return err.Error()
	}
	return fmt.Sprint(must(local.Collect(t.Context(), read[one[T]](l, newJob()))))
}

func TestConversions(t *testing.T) {
	const uuid = "f79c3e09-677c-4bbd-a479-3f349cb785e7"
	price := engine.MustDecimal[money]("-999.50")
	for _, c := range [][2]string{
		{store(t, "delta", "byte", -128), "[{-128}]"},
		{store(t, "delta", "short", 40000), "can't hold the value 40000"},
		{store(t, "delta", "long", uint64(1<<63)), "can't hold the value 9223372036854775808"},
		{store(t, "delta", "float", 0.1), "can't hold the value 0.1"},
		{store(t, "delta", "decimal(4,1)", price), "[{-999.50}]"},
		{store(t, "delta", "decimal(18,4)", price), "[{-999.50}]"},
		{store(t, "delta", "decimal(20,17)", price), "[{-999.50}]"},
		{store(t, "delta", "decimal(4,2)", price), "can't hold the value -999.50"},
		{store(t, "delta", "decimal(9,0)", price), "can't hold the value -999.50"},
		{store(t, "delta", "varchar(2)", "äö"), "[{äö}]"},
		{store(t, "delta", "varchar(2)", "abc"), "more than 2 characters"},
		{store(t, "delta", "char(2)", "a"), "char(2), which Fletch can't write"},
		{store(t, "delta", "string", "\xff"), "not UTF-8"},
		{store(t, "delta", "string", 1), "its field does not fit"},
		{store(t, "delta", "long", []int{1}), "its field does not fit"},
		{store(t, "delta", "long", engine.NewDate(2026, 1, 1)), "its field does not fit"},
		{store(t, "delta", "long", engine.Optional[int]{}), "has no value"},
		{store(t, "delta", "binary", []byte(nil)), "[{[]}]"},
		{store(t, "delta", "binary", [2]byte{1, 2}), "[{[1 2]}]"},
		{store(t, "delta", "timestamp", time.Unix(0, 1)), "Truncate(time.Microsecond)"},
		{store(t, "iceberg", "uuid", uuid), "[{" + uuid + "}]"},
		{store(t, "iceberg", "uuid", "x"), `can't hold the value "x"`},
		{store(t, "iceberg", "fixed[2]", [2]byte{1, 2}), "[{[1 2]}]"},
		{store(t, "iceberg", "fixed[2]", []byte("abc")), `can't hold the value "abc"`},
		{store(t, "iceberg", "time", time.Hour), "[{1h0m0s}]"},
		{store(t, "iceberg", "time", 24*time.Hour), "can't hold the duration 24h"},
	} {
		if !strings.Contains(c[0], c[1]) {
			t.Errorf("got %s, want %s", c[0], c[1])
		}
	}
}

func TestMistakes(t *testing.T) {
	inBoth(t, func(t *testing.T, l *lake) {
		l.outcome(l.run(write(l, engine.FromSlice(newJob(), rows("a1"))), local.Config{RunID: "monday"}), "add the option Create()")
		l.outcome(put(l, rows("a1"), sink.By("nope")), `no column "nope"`)
		l.outcome(put(l, rows("a1"), sink.By("day(part)")), "transform")
		l.outcome(put(l, rows("a1"), l.partitions), "partition a new table with sink.By")
		l.outcome(put(l, rows("a1"), l.partitions, sink.Replace()), "only one of")
		l.outcome(put(l, []struct{ Ab, AB int }{}), "only in case")
		twice := engine.FromSlice(newJob(), rows("a1"))
		write(l, twice, l.create, sink.Replace())
		l.outcome(l.run(write(l, twice), local.Config{}), "engine.Union")
		if l.outcome(put(l, rows("a1"), sink.Zstd()), "leave out sink.Zstd"); len(l.names("")) > 0 {
			t.Errorf("they have left %v", l.names(""))
		}
		l.add("a1")
		l.outcome(put(l, rows("a1"), sink.By("n")), `partitioned by ["Part"]`)
		l.outcome(put(l, []one[int]{{1}}, sink.By("v")), `already exists, and Create() does not alter it: sink.By("v")`)
		l.outcome(put(l, []one[int]{{1}}), `no column for the field "V", only Part, N`)
		l.outcome(put(l, []struct{ N int }{{1}}), `lack the column "Part"`)
		l.expect("a1")
	})
}

func TestBadRecordIsQuarantined(t *testing.T) {
	l, job := newLake(t, "delta"), newJob()
	in := engine.FromSlice(job, []row{{"a", 1}, {"", 2}, {"\xff", 3}, {"b", 4}})
	write(l, in, l.create, sink.By("part"))
	csvio.Write(in, t.TempDir()+"/out")
	l.outcome(l.run(job, local.Config{}), "has an empty string")
	l.outcome(l.run(job, local.Config{MaxFailedRecords: 2}), "")
	l.expect("a1 b4")
}
