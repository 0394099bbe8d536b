package iceberg

import (
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"fletch/format/internal/table"
	"fletch/internal/base/plan/where"
	_ "fletch/test/seed" // seeds rapid
)

// cents is a decimal with two places.
type cents int16

// binaryOf returns Iceberg's binary form of a value.
func binaryOf(v any) []byte {
	switch v := v.(type) {
	case string:
		return []byte(v)
	case []byte:
		return v
	case cents:
		if v == cents(int8(v)) {
			return []byte{byte(v)}
		}
		return []byte{byte(v >> 8), byte(v)}
	}
	return must(binary.Append(nil, binary.LittleEndian, v))
}

// domain is a column's present type, with values of the type that it had when they were written.
type domain struct {
	typ, transforms string
	values          []any
}

func around[T int32 | int64 | cents](centres ...T) (values []any) {
	for _, c := range centres {
		values = append(values, c-1, c, c+1) // the greatest wraps around to the least
	}
	return values
}

var domains = func() []domain {
	const plain, dates = "identity bucket[3] truncate[1] truncate[2] truncate[10]", "identity bucket[3] year month day"
	ints, days := around[int32](0, -10, 10, math.MaxInt32), around[int32](0, -31, 31, -365, 365, 20000)
	return []domain{
		{"int", plain + " truncate[2000000000]", ints}, {"long", plain, ints}, {"long", plain, around[int64](0, -10, math.MaxInt32, math.MaxInt64)},
		{"decimal(9,2)", plain, around[cents](0, 128, -128, 100)},
		{"string", plain, []any{"", "a", "ab", "abc", "aü", "b", "ü", "a\U0010ffff"}},
		{"binary", plain, []any{[]byte{}, []byte{0}, []byte{1, 255}, []byte{1, 255, 255, 1}, []byte{2}, []byte{255, 255, 1}}},
		{"boolean", "identity", []any{false, true}},
		{"double", "identity", []any{math.NaN(), 0.0, math.Copysign(0, -1), 1.5, -2.0}},
		{"double", "identity", []any{float32(math.NaN()), float32(0.1), float32(-2)}},
		{"date", dates, slices.Concat(days, around[int32](math.MaxInt32))}, {"timestamp", "year month day", days}, {"timestamp_ns", "year month day", days},
		{"timestamptz", dates + " hour", around[int64](0, 3600e6, -3600e6, -86400e6, 31*86400e6, -365*86400e6, 8e18)},
		{"timestamp_ns", dates + " hour", around[int64](0, 3600e9, -86400e9, 365*86400e9, math.MaxInt64-5)},
	}
}()

// literal returns a value as a job spells it.
func (d domain) literal(v any) any {
	switch v := v.(type) {
	case cents:
		return float64(v) / 100
	case float32:
		return float64(v)
	case int32:
		if strings.Contains(d.transforms, "day") {
			return time.Unix(int64(v)*86400, 0)
		}
	case int64:
		if t, ok := map[string]time.Time{"timestamptz": time.UnixMicro(v), "timestamp_ns": time.Unix(0, v)}[d.typ]; ok {
			return t
		}
	}
	return v
}

func isNaN(v any) bool { return fmt.Sprint(v) == "NaN" }

func (d domain) compared(v any) where.Value {
	if isNaN(v) {
		return where.Value{Kind: where.Float, Float: math.NaN()}
	}
	return must(where.New("", "=", []any{d.literal(v)})).Values[0]
}

func floorTo[T int32 | int64 | cents](v T, width int) T { return v - (v%T(width)+T(width))%T(width) }

// apply is a writer's transform. skew is added to the periods before 1970.
func (d domain) apply(name string, v any, skew int64) any {
	var n int
	switch {
	case name == "future":
		return int32(7)
	case v == nil || name == "void":
		return nil
	case name == "identity":
		return v
	case matches(name, "bucket[%d]", &n):
		if i, ok := v.(int32); ok {
			v = int64(i)
		}
		return int32(murmur3(binaryOf(v))<<1>>1) % int32(n)
	case matches(name, "truncate[%d]", &n):
		switch v := v.(type) {
		case int32:
			return floorTo(v, n)
		case int64:
			return floorTo(v, n)
		case cents:
			return floorTo(v, n)
		case []byte:
			return v[:min(n, len(v))]
		}
		return fmt.Sprintf("%.*s", n, v)
	}
	t := d.literal(v).(time.Time).UTC()
	years := int64(t.Year() - 1970)
	period := map[string]int64{
		"year": years, "month": years*12 + int64(t.Month()-1), "day": floorTo(t.Unix(), 86400) / 86400, "hour": floorTo(t.Unix(), 3600) / 3600,
	}[name]
	if period < 0 {
		period += skew
	}
	return int32(period)
}

func summarize(values []any) object {
	s := object{"nulls": slices.Contains(values, nil)}
	if values = slices.DeleteFunc(slices.Clone(values), func(v any) bool { return v == nil || isNaN(v) }); len(values) > 0 {
		slices.SortFunc(values, func(a, b any) int { return domain{}.compared(a).Compare(domain{}.compared(b)) })
		s["lower"], s["upper"] = binaryOf(values[0]), binaryOf(values[len(values)-1])
	}
	return s
}

// addRandomSpec returns manifests with a new spec. Each data file has an equality delete with the same values, which it adds to rows.
func (d domain) addRandomSpec(t *rapid.T, l *lake, rows map[string][]any) []object {
	transforms := rapid.SliceOfN(rapid.SampledFrom(strings.Fields(d.transforms+" void future")), 0, 2).Draw(t, "transforms")
	skew, statistics := rapid.Int64Range(-1, 1).Draw(t, "skew"), rapid.Bool().Draw(t, "statistics")
	var fields, summaries, manifests []object
	values := rapid.SliceOfN(rapid.SampledFrom(append([]any{nil}, d.values...)), 1, 8).Draw(t, "values")
	tuples := make([][]any, len(values))
	for _, name := range transforms {
		var all []any
		for i, v := range values {
			all = append(all, d.apply(name, v, skew))
			tuples[i] = append(tuples[i], all[i])
		}
		fields, summaries = append(fields, by(name, 2)), append(summaries, summarize(all))
	}
	spec, paths := l.spec(fields...), map[string][]any{}
	for i, v := range values {
		path := fmt.Sprintf("/%d-%x", spec, fmt.Sprint(tuples[i]))
		rows[path], paths[path] = append(rows[path], v), tuples[i]
	}
	for _, content := range []int{dataRows, equalityDeletes} {
		var files []object
		for path, tuple := range paths {
			f := object{"path": path, "content": content, "seq": content, "ids": []int{2}, "rows": len(rows[path])}
			for i, v := range tuple {
				if _, ok := v.(cents); ok {
					v = binaryOf(v)
				}
				f[fmt.Sprint("p", i)] = v
			}
			if s := summarize(rows[path]); statistics {
				if f["nulls"] = pair(2, strings.Count(fmt.Sprint(rows[path]), "<nil>")); s["lower"] != nil {
					f["lower"], f["upper"] = pair(2, s["lower"]), pair(2, s["upper"])
				}
			}
			files = append(files, f)
		}
		m := l.manifest(spec, files...)
		m["summaries"], manifests = summaries, append(manifests, m)
	}
	return manifests
}

func (d domain) randomCondition(t *rapid.T, depth int) (Option, func(any) bool) {
	if shape := rapid.IntRange(0, 4).Draw(t, "shape"); depth > 0 && shape > 2 {
		a, matchA := d.randomCondition(t, depth-1)
		b, matchB := d.randomCondition(t, depth-1)
		if shape == 3 {
			return AnyOf(a, b), func(v any) bool { return matchA(v) || matchB(v) }
		}
		return AllOf(a, b), func(v any) bool { return matchA(v) && matchB(v) }
	}
	is := rapid.SampledFrom([]string{"=", "!=", "<", "<=", ">", ">="}).Draw(t, "comparison")
	values := slices.DeleteFunc(slices.Clone(d.values), isNaN)
	if is == "=" || is == "!=" {
		values = append(values, nil)
	}
	with := d.literal(rapid.SampledFrom(values).Draw(t, "with"))
	c := must(where.New("c", is, []any{with}))
	return Where("c", is, with), func(v any) bool { return c.Match(d.compared(v)) }
}

// A result is the same if each matching row keeps its file and the deletes that have its key.
func TestPruningNeverChangesAResult(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		d := rapid.SampledFrom(domains).Draw(t, "domain")
		defer os.RemoveAll(dir + "/metadata")
		l, rows := newLake(dir, column(2, "c", d.typ)), map[string][]any{}
		l.commit("overwrite", slices.Concat(d.addRandomSpec(t, l, rows), d.addRandomSpec(t, l, rows), d.addRandomSpec(t, l, rows))...)
		name := l.save()
		for range 4 {
			condition, match := d.randomCondition(t, 2)
			kept := deletesOf(must(listing(name, "", "", condition)))
			for path, values := range rows {
				if slices.ContainsFunc(values, match) && !slices.Contains(kept[path], path) {
					t.Fatalf("the plan %v lacks %s or its deletes, with the values %v", kept, path, values)
				}
			}
		}
	})
}

func TestPartitionsEncloseTheirValues(t *testing.T) {
	for _, d := range domains {
		l := newLake(t.TempDir(), column(2, "c", d.typ))
		var manifests []object
		for name := range strings.FieldsSeq(d.transforms) {
			var files []object
			for i := range 3 * len(d.values) {
				p := d.apply(name, d.values[i/3], int64(i%3-1))
				if _, ok := p.(cents); ok {
					p = binaryOf(p)
				}
				files = append(files, object{"path": fmt.Sprintf("/%d/%s/f%d", i/3, name, i%3), "p0": p})
			}
			manifests = append(manifests, l.manifest(l.spec(by(name, 2)), files...))
		}
		l.commit("append", manifests...)
		for i, v := range d.values {
			if isNaN(v) {
				continue
			}
			if got := l.plan(Where("c", "=", d.literal(v))); strings.Count(got, fmt.Sprintf("/%d/", i)) != 3*len(manifests) {
				t.Errorf("%s: value %d (%v) is only in %s", d.typ, i, v, got)
			}
		}
	}
}

func TestPruningSkips(t *testing.T) {
	at := time.Date(1971, 2, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		typ, transform string
		value, in, out any
	}{
		{"long", "identity", 1, int32(1), int32(2)}, {"int", "bucket[10]", 34, int32(9), int32(8)}, {"string", "bucket[10]", "iceberg", int32(9), int32(0)},
		{"int", "truncate[10]", 10, int32(10), int32(0)}, {"string", "truncate[1]", "b", "b", "a"}, {"decimal(9,2)", "truncate[50]", 1, []byte{100}, []byte{50}},
		{"date", "year", at, int32(1), int32(0)}, {"date", "month", at, int32(13), int32(12)},
		{"timestamp", "day", at, int32(396), int32(395)}, {"timestamp_ns", "hour", at, int32(9504), int32(9503)},
	} {
		l := newLake(t.TempDir(), column(2, "c", c.typ))
		spec, zero := l.spec(by(c.transform, 2)), pair(1, binaryOf(int32(0)))
		unread := func(content int) object {
			return object{"path": l.dir + "/missing", "spec": spec, "content": content, "summaries": []object{summarize([]any{c.out})}}
		}
		l.commit("append", unread(ofData), unread(ofDeletes), l.manifest(spec,
			object{"path": "/bounds", "p0": c.in, "lower": zero, "upper": zero}, object{"path": "/nulls", "p0": c.in, "rows": 2, "nulls": pair(1, 2)},
			object{"path": "/in", "p0": c.in, "rows": 2}, object{"path": "/out", "p0": c.out, "format": "orc"}, object{"path": "/null"}))
		expect(t, l.plan(Where("c", "=", c.value), Where("id", ">", 0)), "/in")
	}
}

func TestUnorderedBoundsAreIgnored(t *testing.T) {
	for _, f := range []*table.Field{{Kind: table.UUID}, {Kind: table.Binary, Type: "geometry"}} {
		if lower, _ := promoteBounds(f, make([]byte, 16), []byte("0123456789abcdef")); lower != nil {
			t.Errorf("%+v has bounds", f)
		}
	}
}

// The hashes are those of the specification's appendix B.
func TestMurmur3(t *testing.T) {
	for v, want := range map[any]int32{int64(34): 2017239379, cents(1420): -500754589, "iceberg": 1210000089, "\x00\x01\x02\x03": -188683207} {
		if got := int32(murmur3(binaryOf(v))); got != want {
			t.Errorf("the hash of %v is %d, want %d", v, got, want)
		}
	}
}
