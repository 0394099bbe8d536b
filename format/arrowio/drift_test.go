package arrowio_test

import (
	"math"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

// The tests in this file cover Arrow and Parquet, which follow the same rules.

// directory has files of one format.
type directory struct {
	*testing.T
	path    string
	parquet bool
	files   int
}

func inBothFormats(t *testing.T, test func(d *directory)) {
	for name, parquet := range map[string]bool{"arrow": false, "parquet": true} {
		t.Run(name, func(t *testing.T) { test(&directory{T: t, path: t.TempDir(), parquet: parquet}) })
	}
}

// write adds a file, and returns the job's warnings.
func write[T any](d *directory, records []T, options ...sink.Option) ([]string, error) {
	d.files++
	job, path := engine.NewJob("write"), filepath.Join(d.path, string(rune('a'+d.files)))
	if d.parquet {
		parquetio.WriteWith(engine.FromSlice(job, records), path, options...)
	} else {
		arrowio.WriteWith(engine.FromSlice(job, records), path, options...)
	}
	if err := job.Err(); err != nil {
		return nil, err
	}
	done, err := local.Run(d.Context(), job, local.Config{})
	return done.Warnings, err
}

type row[V any] struct{ V V }

func rowsOf[V any](values []V) (rows []row[V]) {
	for _, v := range values {
		rows = append(rows, row[V]{v})
	}
	return rows
}

// add adds a file with the column V.
func add[V any](d *directory, values ...V) {
	if _, err := write(d, rowsOf(values)); err != nil {
		d.Fatal(err)
	}
}

func read[T any](d *directory, maxFailed int, options ...parquetio.Option) ([]T, error) {
	in := arrowio.Read[T](engine.NewJob("read"), d.path)
	if d.parquet {
		in = parquetio.Read[T](engine.NewJob("read"), d.path, options...)
	}
	return local.CollectWith(d.Context(), in, local.Config{MaxFailedRecords: maxFailed})
}

// want reads the column V. Exactly so many records must fail.
func want[V any](d *directory, failed int, values ...V) {
	d.Helper()
	if got, err := read[row[V]](d, failed); err != nil || !reflect.DeepEqual(got, rowsOf(values)) {
		d.Errorf("%T: %v, want %v: %v", values, got, values, err)
	}
	if failed > 0 {
		if _, err := read[row[V]](d, failed-1); err == nil {
			d.Errorf("%T: fewer than %d records fail", values, failed)
		}
	}
}

type cents = engine.Decimal[engine.Places2]

func decimals(t testing.TB, texts string) (all []cents) {
	for text := range strings.FieldsSeq(texts) {
		v, err := engine.ParseDecimal[cents](text)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, v)
	}
	return all
}

func TestNumbersOfOtherTypes(t *testing.T) {
	inBothFormats(t, func(d *directory) {
		add[int64](d, -1, 1<<53+1)
		add(d, 20, 0.1, 1<<63)
		add[uint64](d, 300, math.MaxUint64)
		add(d, decimals(d, "7 19.99")...)
		add(d, "8")
		want[int64](d, 5, -1, 1<<53+1, 20, 300, 7)
		want[uint8](d, 8, 20, 7)
		want(d, 3, -1, 20, 0.1, 1<<63, 300, 7, 19.99)
		want[float32](d, 4, -1, 20, 1<<63, 300, 7, 19.99)
		want(d, 1, decimals(d, "-1 9007199254740993 20 0.1 9223372036854775808 300 18446744073709551615 7 19.99")...)
		_, err := read[row[int64]](d, 0)
		faulttest.Want(d.T, err, fault.User, "row 2", "has the value 0.1", "a float64")
	})
}

func TestColumnsWithoutValues(t *testing.T) {
	type item struct {
		Name  string
		At    time.Time
		Sizes [2]int8
		Tags  []string
	}
	inBothFormats(t, func(d *directory) {
		add(d, engine.Optional[float64]{})
		add[[]bool](d, nil)
		add(d, engine.Optional[struct{ Name, At, Sizes, Tags []int }]{})
		if _, err := write(d, []struct{ Other bool }{}); err != nil {
			d.Fatal(err)
		}
		want(d, 0, make([]engine.Optional[item], 3)...)
		want(d, 0, make([]engine.Optional[[]item], 3)...)
		want(d, 0, make([]engine.Optional[time.Time], 3)...)
		want(d, 0, make([]engine.Optional[[4]byte], 3)...)
		want(d, 0, make([][]engine.KV[string, item], 3)...)
		want[item](d, 3)
		add(d, []float64{}, []float64{1})
		add(d, []item{{Name: "a", At: time.Unix(1, 0).UTC()}})
		want(d, 1, nil, nil, nil, []item{}, []item{{Name: "a", At: time.Unix(1, 0).UTC()}})
	})
}

// TestMisspeltNestedColumn is a mistake in the job, which no quarantine may hide.
func TestMisspeltNestedColumn(t *testing.T) {
	type user struct{ Name string }
	type misspelt struct{ Nome string }
	inBothFormats(t, func(d *directory) {
		add(d, row[[]user]{[]user{{"a"}}})
		_, inStruct := read[row[misspelt]](d, 10)
		_, inList := read[row[row[[]misspelt]]](d, 10)
		for _, err := range []error{inStruct, inList} {
			faulttest.Want(d.T, err, fault.User, ".Nome", "`fletch:")
			if err != nil && strings.Contains(err.Error(), "quarantine") {
				d.Error(err)
			}
		}
	})
}

// TestColumnBelowNull has a column of another type in a struct that is null, beside a row that fails.
func TestColumnBelowNull(t *testing.T) {
	inBothFormats(t, func(d *directory) {
		add(d, engine.Optional[row[bool]]{}, engine.Some(row[bool]{true}), engine.Optional[row[bool]]{})
		want(d, 1, make([]engine.Optional[row[[2]string]], 2)...)
	})
}

// TestArraysBesideBadOnes keeps the elements of the records that do not fail.
func TestArraysBesideBadOnes(t *testing.T) {
	d := &directory{T: t, path: t.TempDir(), parquet: true}
	add(d, []int{1, 2}, []int{3}, []int{4, 5})
	want(d, 1, [2]int{1, 2}, [2]int{4, 5})
}

func TestArrayBelowNull(t *testing.T) {
	values := []engine.Optional[row[[2]int]]{{}, engine.Some(row[[2]int]{[2]int{1, 2}}), {}}
	inBothFormats(t, func(d *directory) {
		add(d, values...)
		want(d, 0, values...)
	})
}

// TestAdviceForOptional never asks for an Optional where there is one.
func TestAdviceForOptional(t *testing.T) {
	inBothFormats(t, func(d *directory) {
		add(d, []engine.Optional[int]{{}})
		_, missing := read[struct{ W engine.Optional[int] }](d, 0)
		_, element := read[row[engine.Optional[[]int]]](d, 0)
		for _, err := range []error{missing, element} {
			if err == nil || strings.Contains(err.Error(), "field an ") {
				d.Error(err)
			}
		}
	})
}

func TestWhereOfOtherTypes(t *testing.T) {
	d := &directory{T: t, path: t.TempDir(), parquet: true}
	add[int8](d, 1, 20)
	add(d, -1.5, 0.5, 30, 1e30)
	add(d, decimals(d, "0.25 40")...)
	add(d, engine.Optional[string]{})
	type number = row[engine.Optional[int64]]
	got, err := read[number](d, 0, parquetio.Where("V", ">", 0.75), parquetio.Where("V", "<", 100))
	if want := []number{{engine.Some[int64](1)}, {engine.Some[int64](20)}, {engine.Some[int64](30)}, {engine.Some[int64](40)}}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v", got, err)
	}
	if got, err := read[number](d, 0, parquetio.Where("V", "=", 0, nil)); err != nil || len(got) != 1 || got[0].V.Valid { // 0.5 is not 0
		t.Errorf("%v, %v", got, err)
	}
}

// TestInvalidValues writes what other programs refuse, first as it is, and then with the options that the messages name.
func TestInvalidValues(t *testing.T) {
	type entries = []engine.KV[[2]string, string]
	type record struct {
		Fine   string
		Halves string
		Inner  engine.Optional[[]struct{ Map entries }]
		Unique []engine.KV[int, bool]
	}
	twice := entries{{Key: [2]string{"a", "b"}}, {Key: [2]string{"b", "a"}, Value: "\xff"}, {Key: [2]string{"a", "b"}}}
	unique := []engine.KV[int, bool]{{Key: 1}, {Key: 2}}
	records := []record{
		{Fine: "é", Halves: "é"[:1], Unique: unique},
		{Halves: "é"[1:], Inner: engine.Some([]struct{ Map entries }{{twice[:2]}, {twice}}), Unique: unique},
	}
	inBothFormats(t, func(d *directory) {
		calls := []string{`arrowio.AsBytes("Halves")`, `arrowio.AsBytes("Inner.Map.value")`}
		options := []sink.Option{arrowio.AsBytes("Halves"), arrowio.AsBytes("Inner.Map.value")}
		wrong := arrowio.AsBytes("Unique")
		if d.parquet {
			calls = []string{`parquetio.AsBytes("Halves")`, `parquetio.AsBytes("Inner.Map.value")`}
			options = []sink.Option{parquetio.AsBytes("Halves"), parquetio.AsBytes("Inner.Map.value"), parquetio.AsList("Inner.Map")}
			wrong = parquetio.AsBytes("Unique")
		}
		var needed []sink.Option
		if d.parquet {
			_, err := write(&directory{T: d.T, path: d.TempDir(), parquet: true}, records)
			faulttest.Want(d.T, err, fault.User, `parquetio.AsList("Inner.Map")`)
			needed = options[2:]
		}
		warnings, err := write(d, records, needed...)
		for _, call := range calls {
			if err != nil || len(warnings) != len(calls) || !strings.Contains(strings.Join(warnings, "\n"), call) {
				d.Errorf("%q, want %s: %v", warnings, call, err)
			}
		}
		if warnings, err := write(d, records, options...); err != nil || len(warnings) > 0 {
			d.Errorf("%q, %v", warnings, err)
		}
		if got, err := read[record](d, 0); err != nil || !reflect.DeepEqual(got, append(records, records...)) {
			d.Errorf("%+v, %v", got, err)
		}
		if _, err := write(d, records, wrong); err == nil || !strings.Contains(err.Error(), "no such column of strings: use one of") {
			d.Error(err)
		}
		// The error for a field of another type shows the type that was written.
		d.path = filepath.Join(d.path, "c")
		_, err = read[struct{ Halves bool }](d, 0)
		faulttest.Want(d.T, err, fault.User, "a []byte")
		if _, err = read[struct{ Inner []struct{ Map bool } }](d, 0); d.parquet {
			faulttest.Want(d.T, err, fault.User, "is LIST")
		}
	})
}
