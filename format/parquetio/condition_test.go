package parquetio

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// testdata returns the files whose names begin with a prefix.
func testdata(t *testing.T, prefix string) (files []plan.FileRange) {
	names, err := filepath.Glob("testdata/" + prefix + "*.parquet")
	if err != nil || len(names) == 0 {
		t.Fatal(prefix, err)
	}
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, storagetest.Put(filepath.Base(name), content))
	}
	return files
}

// decode returns the records of a batch, whatever its columns are named.
func decode[T any](t *testing.T, rec arrow.Record) []T {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	d := codec.NewDecoder()
	fields := codec.Schema().Fields()
	for i, column := range rec.Columns() {
		if column.DataType() == codedStrings {
			fields[i].Type = codedStrings
		}
	}
	if err := d.Reset(array.NewRecord(arrow.NewSchema(fields, nil), rec.Columns(), rec.NumRows())); err != nil {
		t.Fatal(err)
	}
	records := make([]T, d.Len())
	d.Read(records, 0)
	return records
}

// valuesIn reads a column into a field of the type V. Rows that do not fit, such as nulls, are left out.
func valuesIn[V any](t *testing.T, in plan.FileRange, column string, options ...Option) (values []V) {
	type row struct{ V V }
	field := schemaFor[row](t).Field(0)
	field.Name = column
	records, _, err := readSplit(t, inputtest.Ample(), arrow.NewSchema([]arrow.Field{field}, nil), plan.Split{Files: []plan.FileRange{in}}, options...)
	if err != nil {
		t.Fatal(err)
	}
	for _, rec := range records {
		for _, r := range decode[row](t, rec) {
			values = append(values, r.V)
		}
	}
	return values
}

// checkWhere compares Where with a comparison of the fields that are read without it. plain gives Where a value.
func checkWhere[V any](t *testing.T, files []plan.FileRange, compare func(a, b V) int, plain func(V) any, columns ...string) {
	t.Helper()
	signs := map[string][]int{"=": {0}, "!=": {-1, 1}, "<": {-1}, "<=": {-1, 0}, ">": {1}, ">=": {0, 1}}
	for _, in := range files {
		for _, column := range columns {
			all := valuesIn[V](t, in, column)
			for _, v := range []V{all[0], all[len(all)/3], all[len(all)-1]} {
				for comparison, sign := range signs {
					want := slices.DeleteFunc(slices.Clone(all), func(w V) bool { return !slices.Contains(sign, compare(w, v)) })
					got := valuesIn[V](t, in, column, Where(column, comparison, plain(v)))
					if !slices.EqualFunc(got, want, func(a, b V) bool { return compare(a, b) == 0 }) {
						t.Errorf("%s as %T: %s %s %v: %d rows, want %d", in.Path, v, column, comparison, v, len(got), len(want))
					}
				}
			}
		}
	}
}

type cents = engine.Decimal[engine.Places2]

// TestWhereAgreesWithFields has the statistics, page indexes and Bloom filters of other writers, and each type that a column can be read into.
func TestWhereAgreesWithFields(t *testing.T) {
	common, special := testdata(t, "common"), testdata(t, "special")
	checkWhere(t, common, cmp.Compare[int64], itself, "small", "large")
	checkWhere(t, common, cmp.Compare[float64], itself, "small", "ratio", "price")
	checkWhere(t, common, cmp.Compare[float32], itself, "price")
	checkWhere(t, common, cents.Cmp, itself, "small", "price")
	checkWhere(t, common, cmp.Compare[string], itself, "name", "note")
	checkWhere(t, common, time.Time.Compare, itself, "day", "at")
	checkWhere(t, common, cmp.Compare[engine.Date], itself, "day")
	checkWhere(t, common, cmp.Compare[engine.Date], func(d engine.Date) any { return d.Time() }, "day")
	checkWhere(t, special, cmp.Compare[int64], itself, "int8", "uint16", "int32", "uint32", "int64", "uint64")
	checkWhere(t, special, cmp.Compare[float32], itself, "half", "single", "int16", "tiny_price")
	checkWhere(t, special, cmp.Compare[string], itself, "uuid", "word")
	checkWhere(t, special, bytes.Compare, itself, "uuid", "fixed", "word")
	checkWhere(t, special, func(a, b [16]byte) int { return bytes.Compare(a[:], b[:]) }, func(v [16]byte) any { return v[:] }, "uuid")
	checkWhere(t, special, func(a, b [5]byte) int { return bytes.Compare(a[:], b[:]) }, func(v [5]byte) any { return v[:] }, "fixed")
	checkWhere(t, special, time.Time.Compare, itself, "millis", "nanos")
}

// TestWhereOfFloats has a FLOAT column whose values differ from the decimals that they are printed as.
func TestWhereOfFloats(t *testing.T) {
	_, content := fileOf(t, [][][]keyed[float32]{{{{0, 0.1}}, {{1, 19.99}}}, {{{2, 1e15}, {3, -19.99}}}}, nil)
	files := []plan.FileRange{storagetest.Put("floats", content)}
	checkWhere(t, files, cents.Cmp, itself, "V")
	checkWhere(t, files, cents.Cmp, func(v cents) any { return v.Float64() }, "V")
	checkWhere(t, files, cmp.Compare[float32], itself, "V")
	checkWhere(t, files, cmp.Compare[float64], itself, "V")
	if got := valuesIn[cents](t, files[0], "V", Where("V", ">", 19.9899999), Where("V", "<", 19.9900001)); len(got) != 1 {
		t.Errorf("decimals around 19.99: %v", got)
	}
	if got := valuesIn[float64](t, files[0], "V", Where("V", ">", 1), Where("V", "<", 19.99)); len(got) != 1 { // it is 19.98999977
		t.Errorf("float64 below 19.99: %v", got)
	}
	if got := rowsWhere(t, files[0], Where("V", "=", 19.99, 0.1, 19.9899999)); !slices.Equal(got, []int64{0, 1}) {
		t.Errorf("without the field: %v", got)
	}
}

// TestWhereOfUnreadUUID takes both forms of a UUID.
func TestWhereOfUnreadUUID(t *testing.T) {
	for _, in := range testdata(t, "special") {
		for _, id := range []any{valuesIn[string](t, in, "uuid")[20], valuesIn[[]byte](t, in, "uuid")[20]} {
			if got := valuesIn[int8](t, in, "int8", Where("uuid", "=", id)); !slices.Equal(got, []int8{20}) {
				t.Errorf("%s: %q: %v", in.Path, id, got)
			}
		}
	}
}

// TestIncomparableWhere is a mistake in the job, which no quarantine may hide.
func TestIncomparableWhere(t *testing.T) {
	_, content := fileOf(t, [][][]keyed[string]{{{{0, "a"}}}}, nil)
	split := plan.Split{Files: []plan.FileRange{storagetest.Put("incomparable", content)}}
	_, _, err := readSplit(t, inputtest.Ample(), schemaFor[keyed[string]](t), split, Where("V", "=", 1))
	faulttest.Want(t, err, fault.User, "compares it with a number")
}
