package parquetio_test

import (
	"fmt"
	"math"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/local"
)

// The records of testdata/generate.py.
const rows = 60

type pair struct {
	A int64                   `fletch:"a"`
	B engine.Optional[string] `fletch:"b"`
}

// common has the columns of the files that begin with common.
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

func text(i int) string {
	if i%10 == 0 {
		return ""
	}
	return fmt.Sprintf("text %d%s", i%7, strings.Repeat(" long", i%4))
}

// orNull leaves out every third value.
func orNull[T any](i int, v T) engine.Optional[T] {
	if i%3 == 2 {
		return engine.Optional[T]{}
	}
	return engine.Some(v)
}

func commonRecord(i int) common {
	at := time.Unix(0, 0).UTC().AddDate(0, 0, 700*i-9000).Add(time.Duration(1_000_003*i) * time.Microsecond)
	hundredths := 1001*i - 7000
	sign := ""
	if hundredths < 0 {
		sign, hundredths = "-", -hundredths
	}
	c := common{
		Flag: orNull(i, i%2 == 0), Small: orNull(i, int32(i-30)), Large: int64(i)*1e15 - 3, Ratio: orNull(i, float64(i)/8),
		Name: text(i), Note: orNull(i, text(i+1)), Day: at.Truncate(24 * time.Hour), At: orNull(i, at),
		Price: orNull(i, fmt.Sprintf("%s%d.%02d", sign, hundredths/100, hundredths%100)), Lists: [][]int64{}, Pairs: []pair{},
	}
	if i%3 != 2 {
		c.Raw, c.List = []byte{byte(i), 0, 255}, []int64{}
		c.Pair = engine.Some(pair{A: int64(i)})
		if i%2 == 0 {
			c.Pair.Value.B = engine.Some(text(i))
		}
	}
	for j := range i % 4 {
		if c.List != nil {
			c.List = append(c.List, int64(j))
		}
		inner := []int64{}
		for range j % 3 {
			inner = append(inner, int64(j))
		}
		c.Lists = append(c.Lists, inner)
	}
	for j := range i % 3 {
		c.Pairs = append(c.Pairs, pair{int64(j), engine.Some(text(j))})
	}
	return c
}

// special has the columns of the files that begin with special.
type special struct {
	Int8      int8                                        `fletch:"int8"`
	Int16     int16                                       `fletch:"int16"`
	Int32     int32                                       `fletch:"int32"`
	Int64     int64                                       `fletch:"int64"`
	Uint8     uint8                                       `fletch:"uint8"`
	Uint16    uint16                                      `fletch:"uint16"`
	Uint32    uint32                                      `fletch:"uint32"`
	Uint64    uint64                                      `fletch:"uint64"`
	Half      float32                                     `fletch:"half"`
	Single    float64                                     `fletch:"single"`
	Fixed     [5]byte                                     `fletch:"fixed"`
	UUID      string                                      `fletch:"uuid"`
	Word      string                                      `fletch:"word"`
	Millis    time.Time                                   `fletch:"millis"`
	Nanos     time.Time                                   `fletch:"nanos"`
	Clock3    time.Duration                               `fletch:"clock_millis"`
	Clock6    time.Duration                               `fletch:"clock_micros"`
	Clock9    time.Duration                               `fletch:"clock_nanos"`
	TinyPrice string                                      `fletch:"tiny_price"`
	HugePrice string                                      `fletch:"huge_price"`
	Map       []engine.KV[string, engine.Optional[int64]] `fletch:"map"`
	Nothing   engine.Optional[string]                     `fletch:"nothing"`
}

func specialRecord(i int) special {
	second := time.Duration(i) * 1000 * time.Second
	s := special{
		Int8: int8(i), Int16: int16(i << 8), Int32: int32(i << 24), Int64: int64(i) << 56,
		Uint8: uint8(i), Uint16: uint16(i << 8), Uint32: uint32(i << 24), Uint64: uint64(i) << 56,
		Half: float32(i)/4 - 5, Single: float64(i) / 8, Word: text(i),
		Fixed: [5]byte{byte(i), byte(i), byte(i), byte(i), byte(i)}, UUID: fmt.Sprintf("%07x0-0000-0000-0000-%012x", i, i),
		Millis: time.Unix(0, 0).Add(second).UTC(), Nanos: time.Unix(0, 1).Add(second).UTC(),
		Clock3: second, Clock6: second + time.Microsecond, Clock9: second + 1,
		TinyPrice: fmt.Sprintf("0.%02d", i), HugePrice: fmt.Sprintf("10000000000000000000000000000%02d.0000005", i),
	}
	if i%3 != 2 {
		s.Map = []engine.KV[string, engine.Optional[int64]]{}
	}
	for j := range i % 4 {
		if v := engine.Some(int64(j)); s.Map != nil && j == 1 {
			s.Map = append(s.Map, engine.Pair("k1", engine.Optional[int64]{}))
		} else if s.Map != nil {
			s.Map = append(s.Map, engine.Pair(fmt.Sprint("k", j), v))
		}
	}
	return s
}

// collect returns the records of a file.
func collect[T any](t *testing.T, pattern string, options ...parquetio.Option) ([]T, error) {
	t.Helper()
	return local.Collect(t.Context(), parquetio.Read[T](engine.NewJob("test"), pattern, options...))
}

func compare[T any](t *testing.T, got []T, want func(i int) T) {
	t.Helper()
	if len(got) != rows {
		t.Errorf("%d records, want %d", len(got), rows)
	}
	for i, g := range got {
		if w := want(i); !reflect.DeepEqual(g, w) {
			t.Errorf("record %d:\n got %+v\nwant %+v", i, g, w)
			return
		}
	}
}

// TestWrittenByOthers reads what Arrow, Polars and DuckDB have written, in all encodings and codecs.
func TestWrittenByOthers(t *testing.T) {
	files, err := filepath.Glob("testdata/*.parquet")
	if err != nil || len(files) < 10 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			if strings.HasPrefix(filepath.Base(file), "common") {
				got, err := collect[common](t, file)
				if err != nil {
					t.Fatal(err)
				}
				compare(t, got, commonRecord)
				return
			}
			got, err := collect[special](t, file)
			if err != nil {
				t.Fatal(err)
			}
			compare(t, got, specialRecord)
		})
	}
}

// TestReadAgain writes records and reads them.
func TestReadAgain(t *testing.T) {
	again(t, commonRecord)
	again(t, specialRecord, parquetio.Nanoseconds())
	again(t, func(i int) float64 { return []float64{0, math.Copysign(0, -1), math.Inf(1), -1.5}[i%4] })
	again(t, func(i int) [3][]engine.Optional[bool] {
		return [3][]engine.Optional[bool]{nil, {}, {orNull(i, i%2 == 0), orNull(i+1, true)}}
	})
	again(t, func(i int) engine.KV[string, engine.Optional[[2]int8]] {
		return engine.Pair(text(i), orNull(i, [2]int8{int8(i), -1}))
	})
	again(t, func(i int) engine.KV[time.Duration, [2][20]float32] { // the file has an Arrow schema
		return engine.Pair(time.Duration(i), [2][20]float32{{float32(i)}, {19: -float32(i)}})
	})
	again(t, func(i int) engine.Optional[[]string] { return orNull(i, []string{text(i)}) })
	again(t, func(i int) struct{ D time.Duration } { return struct{ D time.Duration }{time.Duration(i) * 1e9} })
}

func again[T any](t *testing.T, record func(i int) T, options ...sink.Option) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "out")
	job := engine.NewJob("write")
	var all []T
	for i := range rows {
		all = append(all, record(i))
	}
	parquetio.WriteWith(engine.FromSlice(job, all), dir, options...)
	if err := run(t, job); err != nil {
		t.Error(err)
		return
	}
	got, err := collect[T](t, dir)
	if err != nil {
		t.Error(err)
		return
	}
	compare(t, got, record)
}

func run(t *testing.T, job *engine.Job) error {
	t.Helper()
	if err := job.Err(); err != nil {
		return err
	}
	_, err := local.Run(t.Context(), job, local.Config{})
	return err
}
