package parquetio

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// fileOf writes row groups of pages of records. The writer has the metadata.
func fileOf[T any](t testing.TB, groups [][][]T, change func(*writer)) (*writer, []byte) {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	var out buffer
	w, err := newWriter(codec.Schema(), 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	for _, pages := range groups {
		for _, page := range pages {
			err = errors.Join(err, b.Append(page), w.Write(b.Record()))
			for _, c := range w.shred.columns {
				c.endPage(w.rows)
			}
		}
		err = errors.Join(err, w.endGroup())
	}
	if change != nil {
		change(w)
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return w, out
}

// defect makes the statistics of a chunk or of a page with so many rows wrong.
type defect func(s *parquet.Statistics, rows int64)

// contradictions can be recognized without knowing the writer.
var contradictions = []defect{
	func(*parquet.Statistics, int64) {},
	func(s *parquet.Statistics, _ int64) { s.Min, s.Max = s.Max, s.Min },
	func(s *parquet.Statistics, rows int64) { s.Nulls = rows + 1 },
	func(s *parquet.Statistics, rows int64) {
		if s.Min != nil {
			s.Nulls = rows
		}
	},
	func(s *parquet.Statistics, _ int64) { s.AllNull = true },
	func(s *parquet.Statistics, _ int64) { s.AllNull, s.Nulls = true, -1 },
	func(s *parquet.Statistics, _ int64) { s.Nulls = -1 },
}

// plausible looks like the statistics of a column with one value.
func plausible(s *parquet.Statistics, _ int64) { s.Max = s.Min }

type keyed[V any] struct {
	Row int64
	V   V
}

// checkPruning compares Where with the condition applied to each value. distrusted are the writers whose bounds of V may be plausible.
func checkPruning[V any](t *testing.T, values []V, plain func(V) any, distrusted ...string) {
	page := rapid.SliceOfN(rapid.SampledFrom(values), 1, 3)
	rapid.Check(t, func(rt *rapid.T) {
		var groups [][][]keyed[V]
		var all []V
		for _, pages := range rapid.SliceOfN(rapid.SliceOfN(page, 1, 3), 1, 3).Draw(rt, "values") {
			var group [][]keyed[V]
			for _, page := range pages {
				var records []keyed[V]
				for _, v := range page {
					records, all = append(records, keyed[V]{int64(len(all)), v}), append(all, v)
				}
				group = append(group, records)
			}
			groups = append(groups, group)
		}
		name := rapid.SampledFrom(append([]string{createdBy, createdBy, "parquet-mr version 1.17.0 (build 0)"}, distrusted...)).Draw(rt, "writer")
		wrong := plausible
		if !slices.Contains(distrusted, name) {
			wrong = contradictions[rapid.IntRange(0, len(contradictions)-1).Draw(rt, "defect")]
		}
		w, content := fileOf(t, groups, func(w *writer) {
			for _, x := range w.indexes {
				g := &w.groups[x.group]
				if rapid.Bool().Draw(rt, "chunk") {
					wrong(&g.Columns[x.column].Stats, g.Rows)
				}
				for i := range x.stats {
					if rapid.Bool().Draw(rt, "page") {
						wrong(&x.stats[i], int64(len(groups[x.group][i])))
					}
				}
			}
		})
		in := storagetest.Put("pruned", parquet.AppendFooter(content, w.shred.root, w.groups, name, "")) // the last footer counts
		schema := rowOnly
		if rapid.Bool().Draw(rt, "the records have V") {
			schema = schemaFor[keyed[V]](t)
		}
		for _, v := range values {
			for comparison := range strings.FieldsSeq("= != < <= > >=") {
				if c, err := where.New("V", comparison, []any{plain(v)}); err == nil {
					if got, want := rowsOf(t, schema, in, Where("V", comparison, plain(v))), rowsThatMatch(&c, all, plain); !slices.Equal(got, want) {
						rt.Fatalf("%v: the rows %v, want %v", &c, got, want)
					}
				}
			}
		}
	})
}

var rowOnly = arrow.NewSchema([]arrow.Field{{Name: "Row", Type: arrow.PrimitiveTypes.Int64}}, nil)

func rowsWhere(t testing.TB, in plan.FileRange, option Option) []int64 {
	return rowsOf(t, rowOnly, in, option)
}

// rowsOf returns the first column of the records.
func rowsOf(t testing.TB, schema *arrow.Schema, in plan.FileRange, option Option) (rows []int64) {
	records, quarantined, err := readSplit(t, inputtest.Ample(), schema, plan.Split{Files: []plan.FileRange{in}}, option)
	if err != nil || quarantined > 0 {
		t.Fatal(quarantined, err)
	}
	for _, rec := range records {
		rows = append(rows, rec.Column(0).(*array.Int64).Int64Values()...)
	}
	return rows
}

func rowsThatMatch[V any](c *where.Condition, all []V, plain func(V) any) (rows []int64) {
	for i, v := range all {
		value := where.Value{Kind: where.Float}
		if f, ok := plain(v).(float64); ok { // New refuses NaN
			value.Float = f
		} else if same, err := where.New("", "=", []any{plain(v)}); err == nil {
			value = same.Values[0]
		}
		if c.Match(value) {
			rows = append(rows, int64(i))
		}
	}
	return rows
}

func itself[V any](v V) any { return v }

func orNil[V any](v engine.Optional[V]) any {
	if !v.Valid {
		return nil
	}
	return v.Value
}

func optionals[V any](values ...V) []engine.Optional[V] {
	all := []engine.Optional[V]{{}}
	for _, v := range values {
		all = append(all, engine.Some(v))
	}
	return all
}

// TestPruningKeepsTheResult reads files with right statistics, with contradictory ones, and with wrong ones of writers that are known for it.
func TestPruningKeepsTheResult(t *testing.T) {
	const arrow2 = "Arrow2 - Native Rust implementation of Arrow"
	checkPruning(t, []int32{math.MinInt32, -1, 7}, itself, arrow2)
	checkPruning(t, optionals[uint64](1, 1<<63, math.MaxUint64), orNil, "Polars", "parquet-mr version 1.9.0", "parquet-cpp version 1.2.0")
	checkPruning(t, optionals(math.NaN(), math.Inf(1), math.Copysign(0, -1), 0, -1.5), orNil, "Polars (python) version 1.35.2 (build 0)")
	checkPruning(t, optionals("", "é", strings.Repeat("aé", 40), "\xff"), orNil, "", "parquet-mr", "parquet-mr version 1.6.0", "parquet-cpp-arrow version 10.0.1")
	checkPruning(t, optionals(false, true), orNil)
	checkPruning(t, optionals[float32](-0.1, 19.99, 1e15), orNil)
	checkPruning(t, optionals(time.Unix(-1, 1000), time.Unix(0, 0), time.Unix(0, 1000)), orNil)
	checkPruning(t, optionals[engine.Date](math.MinInt32, -1, 0, 20574), orNil)
	checkPruning(t, []cents{engine.DecimalOf[cents](-300), {}, engine.DecimalOf[cents](1).Div(engine.DecimalOf[cents](4))}, itself)
	checkPruning(t, [][2]byte{{0, 255}, {1, 0}, {128, 0}}, func(v [2]byte) any { return v[:] })
}

// TestOneContradiction sees that it also discredits plausible statistics of the column.
func TestOneContradiction(t *testing.T) {
	page := []keyed[int64]{{0, 1}, {1, 5}}
	for name, wrong := range map[string]defect{
		"swapped":  contradictions[1],
		"required": func(s *parquet.Statistics, _ int64) { s.Nulls = 1 },
		"short":    func(s *parquet.Statistics, _ int64) { s.Min = s.Min[:4] },
	} {
		_, content := fileOf(t, [][][]keyed[int64]{{page}, {page}}, func(w *writer) {
			plausible(&w.groups[0].Columns[1].Stats, 2)
			wrong(&w.groups[1].Columns[1].Stats, 2)
		})
		if got := rowsWhere(t, storagetest.Put(name, content), Where("V", "=", 5)); len(got) != 2 {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// TestDamagedIndex reads the rows without it.
func TestDamagedIndex(t *testing.T) {
	w, content := fileOf(t, [][][]keyed[int64]{{{{0, 1}}, {{1, 5}}}}, nil)
	for _, index := range []parquet.Span{w.groups[0].Columns[1].ColumnIndex, w.groups[0].Columns[1].OffsetIndex} {
		changed := slices.Clone(content)
		clear(changed[index.Start:][:index.Bytes])
		if got := rowsWhere(t, storagetest.Put("index", changed), Where("V", "=", 5)); !slices.Equal(got, []int64{1}) {
			t.Error(got)
		}
	}
}

// TestTrust has the columns that Write does not make, or not with bounds.
func TestTrust(t *testing.T) {
	var (
		text    = &parquet.Node{Type: parquet.ByteArray}
		double  = &parquet.Node{Type: parquet.Double}
		decimal = &parquet.Node{Type: parquet.FixedLenByteArray, Logical: parquet.Logical{Kind: parquet.Decimal}}
		all     = parquet.Trust{Nulls: true, Bounds: true, OldBounds: true}
		recent  = parquet.Trust{Nulls: true, Bounds: true}
		nulls   = parquet.Trust{Nulls: true}
		typed   = []parquet.Order{parquet.TypeOrder}
	)
	for i, test := range []struct {
		writer string
		orders []parquet.Order
		node   *parquet.Node
		want   parquet.Trust
	}{
		{"parquet-cpp version 1.5.1-SNAPSHOT", typed, decimal, nulls},
		{"parquet-cpp-arrow version 4.0.0", typed, decimal, recent},
		{"parquet-cpp-arrow version 4.0.0", typed, text, parquet.Trust{}},
		{"parquet-cpp-arrow version 11.0.0", typed, text, recent},
		{"parquet-mr version 1.10.0 (build 0)", typed, text, recent},
		{"Polars", typed, decimal, nulls},
		{"Polars (python) version 2.2.0 (build 0)", typed, double, all},
		{"other", nil, text, nulls},
		{"other", nil, double, all},
		{"other", []parquet.Order{0}, double, nulls},
		{"other", []parquet.Order{parquet.TotalOrder}, double, all},
	} {
		f := parquet.Footer{Columns: 1, CreatedBy: test.writer, Orders: test.orders}
		if got := f.Trust(test.node); got != test.want {
			t.Errorf("case %d: %+v, want %+v", i, got, test.want)
		}
	}
}

// TestNoMisleadingBounds writes values that other readers would skip, or bounds that they refuse.
func TestNoMisleadingBounds(t *testing.T) {
	type row struct {
		Float float32
		List  []float64
		Text  string
		Right float64
	}
	nan := math.NaN()
	w, _ := fileOf(t, [][][]row{{{{1, []float64{1}, "a", 1}}, {{2, []float64{2, nan}, "b\xff", 2}, {float32(nan), nil, "b", 3}}}}, nil)
	for i, c := range w.groups[0].Columns[:3] {
		if c.Stats.Min != nil || c.Stats.Max != nil || c.ColumnIndex.Bytes > 0 || c.OffsetIndex.Bytes == 0 {
			t.Errorf("column %d: %+v", i, c)
		}
	}
	if c := w.groups[0].Columns[3]; !bytes.Equal(c.Stats.Max, binary.LittleEndian.AppendUint64(nil, math.Float64bits(3))) || c.ColumnIndex.Bytes == 0 {
		t.Errorf("%+v", c)
	}
}

// Rebasing raises the dates of the first century and lowers those of the sixteenth, so stored bounds would exclude them.
func TestBoundsInLegacyCalendar(t *testing.T) {
	n := &parquet.Node{Type: parquet.Int32, Logical: parquet.Logical{Kind: parquet.Date}, Calendar: &parquet.HybridCalendar{}}
	s := &statistics{ordering: orderingOf(n, 0, false), node: n, trust: parquet.Trust{Nulls: true, Bounds: true}}
	for least, known := range map[int32]bool{-141_428: false, -141_427: true} {
		if e, ok := s.extent(parquet.Statistics{Min: zerocopy.SliceBytes([]int32{least}), Max: make([]byte, 4)}, 2); !ok || (e.keys != nil) != known {
			t.Errorf("from day %d: %+v", least, e)
		}
	}
}
