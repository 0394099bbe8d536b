package arrowio_test

import (
	"reflect"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/parquetio"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

type pair struct {
	A int64                   `fletch:"a"`
	B engine.Optional[string] `fletch:"b"`
}

// common and special have the columns of the files that begin so. See testdata/generate.py of package parquetio.
type common struct {
	Flag  engine.Optional[bool]      `fletch:"flag"`
	Small engine.Optional[int32]     `fletch:"small"`
	Large int64                      `fletch:"large"`
	Ratio engine.Optional[float64]   `fletch:"ratio"`
	Name  string                     `fletch:"name"`
	Note  engine.Optional[string]    `fletch:"note"`
	Raw   []byte                     `fletch:"raw"`
	Day   time.Time                  `fletch:"day"`
	At    engine.Optional[time.Time] `fletch:"at"`
	Price engine.Optional[string]    `fletch:"price"`
	List  []int64                    `fletch:"list"`
	Lists [][]int64                  `fletch:"lists"`
	Pair  engine.Optional[pair]      `fletch:"pair"`
	Pairs []pair                     `fletch:"pairs"`
}

type special struct {
	Int8      int8                                        `fletch:"int8"`
	Uint64    uint64                                      `fletch:"uint64"`
	Half      float32                                     `fletch:"half"`
	Single    float64                                     `fletch:"single"`
	Fixed     [5]byte                                     `fletch:"fixed"`
	UUID      [16]byte                                    `fletch:"uuid"`
	Word      string                                      `fletch:"word"`
	Millis    time.Time                                   `fletch:"millis"`
	Nanos     time.Time                                   `fletch:"nanos"`
	Clock3    time.Duration                               `fletch:"clock_millis"`
	Clock9    time.Duration                               `fletch:"clock_nanos"`
	HugePrice string                                      `fletch:"huge_price"`
	Map       []engine.KV[string, engine.Optional[int64]] `fletch:"map"`
	Nothing   engine.Optional[string]                     `fletch:"nothing"`
}

func collect[T any](t *testing.T, pattern string) ([]T, error) {
	t.Helper()
	return local.Collect(t.Context(), arrowio.Read[T](engine.NewJob("test"), pattern))
}

// TestWrittenByOthers compares files of Arrow, Polars and DuckDB with Parquet files of the same tables.
func TestWrittenByOthers(t *testing.T) {
	for _, file := range []string{"common-arrow.arrow", "common-stream.arrows", "common-polars.arrow", "common-duckdb.arrow"} {
		compare[common](t, file, "common-arrow.parquet")
	}
	compare[special](t, "special-arrow.arrow", "special-arrow.parquet")
}

func compare[T any](t *testing.T, file, parquet string) {
	t.Helper()
	want, err := local.Collect(t.Context(), parquetio.Read[T](engine.NewJob("test"), "../parquetio/testdata/"+parquet))
	if err != nil || len(want) == 0 {
		t.Fatalf("%d records, %v", len(want), err)
	}
	got, err := collect[T](t, "testdata/"+file)
	if err != nil || len(got) != len(want) {
		t.Errorf("%s: %d records, %v", file, len(got), err)
		return
	}
	for i := range got {
		if !reflect.DeepEqual(got[i], want[i]) {
			t.Errorf("%s: record %d:\n got %+v\nwant %+v", file, i, got[i], want[i])
			return
		}
	}
}

// TestStrangeColumns reads the columns between those that no record can have.
func TestStrangeColumns(t *testing.T) {
	type cents = engine.Decimal[engine.Places2]
	type row struct {
		Text                engine.Optional[string]
		Small, Medium, Huge engine.Optional[cents]
		Last                engine.Optional[time.Time]
	}
	price := func(text string) engine.Optional[cents] {
		v, err := engine.ParseDecimal[cents](text)
		if err != nil {
			t.Fatal(err)
		}
		return engine.Some(v)
	}
	first, third := price("-1.25"), price("7.00")
	want := []row{
		{engine.Some("a"), first, first, first, engine.Some(time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC))},
		{},
		{engine.Some("a text that is longer than twelve bytes"), third, third, third, engine.Some(time.Date(1969, 12, 31, 0, 0, 0, 0, time.UTC))},
	}
	for _, file := range []string{"testdata/strange.arrow", "testdata/strange.arrows"} {
		if got, err := collect[row](t, file); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", file, got, err)
		}
	}
	for _, err := range []error{
		second(collect[struct{ Union string }](t, "testdata/strange.arrow")),
		second(collect[struct{ Dense int }](t, "testdata/strange.arrow")),
		second(collect[struct{ Interval time.Duration }](t, "testdata/strange.arrow")),
		second(collect[struct{ Runs string }](t, "testdata/strange.arrow")),
		second(collect[struct{ View []int }](t, "testdata/strange.arrow")),
	} {
		faulttest.Want(t, err, fault.User, "testdata/strange.arrow row 1: column ", "which does not fit into")
	}
}

func second[T any](_ T, err error) error { return err }

// TestDictionaries reads dictionaries that grow within a file, and that change within a stream.
func TestDictionaries(t *testing.T) {
	type row struct{ Word string }
	for file, want := range map[string][]row{"deltas.arrow": {{"b"}, {"a"}, {"c"}, {"a"}, {"d"}, {"a"}}, "replaced.arrows": {{"b"}, {"a"}, {"c"}, {"b"}, {"a"}, {"d"}}} {
		if got, err := collect[row](t, "testdata/"+file); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v, %v", file, got, err)
		}
	}
}

// TestQuarantine leaves out records with a null where there can be none.
func TestQuarantine(t *testing.T) {
	type row struct {
		Small int32 `fletch:"small"`
	}
	_, err := collect[row](t, "testdata/common-arrow.arrow")
	faulttest.Want(t, err, fault.User, `common-arrow.arrow row 3: column small: it has no value: make its field an Optional (--max-failed-records quarantines such records)`)
	got, err := local.CollectWith(t.Context(), arrowio.Read[row](engine.NewJob("test"), "testdata/common-arrow.arrow"), local.Config{MaxFailedRecords: 20})
	if err != nil || len(got) != 40 || got[2].Small != -27 {
		t.Errorf("%v, %v", got, err)
	}
}
