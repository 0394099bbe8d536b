package parquetio

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/big"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func atOnce(read func() ([]byte, error)) (await, join func() ([]byte, error)) {
	data, err := read()
	done := func() ([]byte, error) { return data, err }
	return done, done
}

func accountOf(m *inputtest.Memory) *memoryAccount {
	return newMemoryAccount(m, func() int64 { return min(m.Limit, 1<<40) })
}

// readSplit reads a split and checks that all memory is returned. Rows that are quarantined count.
func readSplit(t testing.TB, m *inputtest.Memory, schema *arrow.Schema, split plan.Split, options ...Option) (records []arrow.Record, quarantined int, err error) {
	const mostBatches = 1000 // a damaged file may claim to have any number of equal rows
	r := newReader(&taskEnv{
		ctx: context.Background(), start: atOnce, memory: accountOf(m), warn: func(string) {},
		reject: func(string, int64, []byte, error) (bool, error) { quarantined++; return true, nil },
	}, schema, newOptions(options), split)
	for len(records) < mostBatches {
		var rec arrow.Record
		if rec, err = r.Next(); err != nil {
			break
		}
		for i := range int(rec.NumRows()) {
			r.Position(i)
		}
		records = append(records, rec)
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	err = errors.Join(err, r.Close())
	if m.Used() != 0 {
		t.Errorf("%d bytes are held in the end", m.Used())
	}
	return records, quarantined, err
}

type numbered struct {
	N    int64
	Text string
	List []engine.Optional[int32]
}

func numberedRecord(i int) numbered {
	r := numbered{N: int64(i), Text: fmt.Sprint("text ", i%1000)}
	for j := range i % 4 {
		if v := engine.Some(int32(i)); j != 1 {
			r.List = append(r.List, v)
		} else {
			r.List = append(r.List, engine.Optional[int32]{})
		}
	}
	return r
}

// written returns a file of numbered records, with row groups of the given number of rows.
func written(t testing.TB, rows, perGroup int) []byte {
	codec, err := batch.CodecOf[numbered]()
	if err != nil {
		t.Fatal(err)
	}
	var out buffer
	w, err := newWriter(codec.Schema(), 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	for i := 0; i < rows; i += 1000 {
		var some []numbered
		for k := range min(1000, rows-i) {
			some = append(some, numberedRecord(i+k))
		}
		if err := b.Append(some); err != nil {
			t.Fatal(err)
		}
		if err := w.Write(b.Record()); err != nil {
			t.Fatal(err)
		}
		for _, c := range w.shred.columns {
			c.endPage(w.rows)
		}
		if w.rows >= int64(perGroup) {
			if err := w.endGroup(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out
}

// buffer is an io.Writer.
type buffer []byte

func (b *buffer) Write(p []byte) (int, error) {
	*b = append(*b, p...)
	return len(p), nil
}

// numbersOfRows returns the column N.
func numbersOfRows(t testing.TB, records []arrow.Record) (out []int64) {
	codec, err := batch.CodecOf[numbered]()
	if err != nil {
		t.Fatal(err)
	}
	d := codec.NewDecoder()
	for _, rec := range records {
		if err := d.Reset(rec); err != nil {
			t.Fatal(err)
		}
		rows := make([]numbered, d.Len())
		d.Read(rows, 0)
		for _, r := range rows {
			if want := numberedRecord(int(r.N)); r.Text != want.Text || !slices.Equal(r.List, want.List) {
				t.Fatalf("got %v, want %v", r, want)
			}
			out = append(out, r.N)
		}
	}
	return out
}

func schemaFor[T any](t testing.TB) *arrow.Schema {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	return codec.Schema()
}

// TestEachRowOnce cuts files of one and of many row groups into ranges, as a master does that knows nothing of them.
func TestEachRowOnce(t *testing.T) {
	const rows = 6000
	for _, perGroup := range []int{1000, rows} {
		content := written(t, rows, perGroup)
		in := storagetest.Put(fmt.Sprint("numbered-", perGroup), content)
		rapid.Check(t, func(rt *rapid.T) {
			cuts := rapid.SliceOfN(rapid.Int64Range(0, in.Size), 0, 6).Draw(rt, "cuts")
			slices.Sort(cuts)
			var all []int64
			from := int64(0)
			for _, to := range append(cuts, in.Size) {
				part := in
				part.Offset, part.Length = from, to-from
				records, _, err := readSplit(t, inputtest.Ample(), schemaFor[numbered](t), plan.Split{Files: []plan.FileRange{part}})
				if err != nil {
					rt.Fatal(err)
				}
				all = append(all, numbersOfRows(t, records)...)
				from = to
			}
			if len(all) != rows || !slices.IsSorted(all) || all[0] != 0 || all[rows-1] != rows-1 {
				rt.Fatalf("%d rows, want %d in order", len(all), rows)
			}
		})
	}
}

// TestBlocksOfLargeGroups divides a row group that is larger than a split.
func TestBlocksOfLargeGroups(t *testing.T) {
	const size, rowCount = 100*blockBytes + 12345, 1_000_003
	g := &parquet.Group{Start: 4, Bytes: size - 100, Rows: rowCount}
	const splits = 16
	next := int64(0)
	for i := range int64(splits) {
		in := plan.FileRange{Offset: size / splits * i, Length: size / splits, Size: size}
		if i == splits-1 {
			in.Length = size - in.Offset
		}
		got := rowsIn(g, in, blockBytes)
		if n := got.to - got.from; got.from != next || n < rowCount/splits/2 || n > rowCount/splits*2 {
			t.Errorf("split %d has the rows %v", i, got)
		}
		next = got.to
	}
	if next != rowCount {
		t.Errorf("the splits end at row %d", next)
	}
}

// TestSample chooses one run of rows in so many, evenly spread over small and large row groups.
func TestSample(t *testing.T) {
	for _, g := range []parquet.Group{{Bytes: 1 << 20, Rows: 5000}, {Bytes: 100 << 20, Rows: 500_000}, {Bytes: 100 << 20, Rows: 30}} {
		const oneIn = 10
		groups := int64(1<<30) / g.Bytes
		s := sampler{oneIn: oneIn}
		var chosen, early int64
		for i := range groups {
			for _, r := range rangesOf(s.choose(&g, rows{0, g.Rows})) {
				if chosen += r.to - r.from; i < groups/2 {
					early += r.to - r.from
				}
			}
		}
		if all := groups * g.Rows; chosen < all/oneIn*8/10 || chosen > all/oneIn*12/10 || early < chosen*3/10 || early > chosen*7/10 {
			t.Errorf("%d of %d rows, %d of them in the first half", chosen, all, early)
		}
	}
	in := storagetest.Put("sampled", written(t, 50_000, 10_000))
	records, _, err := readSplit(t, inputtest.Ample(), schemaFor[numbered](t), plan.Split{Files: []plan.FileRange{in}, OneIn: 2})
	if err != nil {
		t.Fatal(err)
	}
	if got := numbersOfRows(t, records); len(got) != 20_000 || !slices.IsSorted(got) { // the second and the fourth of five runs
		t.Errorf("%d rows", len(got))
	}
}

// TestSampleOfDirectories has one run of rows in each of some directories, whose names are a column.
func TestSampleOfDirectories(t *testing.T) {
	type dated struct {
		Day int
		N   int64
	}
	split := plan.Split{OneIn: 4}
	content := written(t, 10, 10)
	for day := range 12 {
		split.Files = append(split.Files, storagetest.Put(fmt.Sprintf("days/Day=%d/part", day), content))
	}
	r := newReader(&taskEnv{ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample())}, schemaFor[dated](t), newOptions(nil), split)
	var days []int64
	for {
		rec, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		days = append(days, rec.Column(0).(*array.Int64).Value(0))
	}
	if err := r.Close(); err != nil || !slices.Equal(days, []int64{2, 6, 10}) {
		t.Errorf("the sample has the days %v, %v", days, err)
	}
}

// TestColumnsThatAreRead reads 2 of 50 columns.
func TestColumnsThatAreRead(t *testing.T) {
	var fields []arrow.Field
	for i := range 50 {
		fields = append(fields, arrow.Field{Name: fmt.Sprint("c", i), Type: arrow.PrimitiveTypes.Uint64})
	}
	schema := arrow.NewSchema(fields, nil)
	const rows = 20_000
	random := rand.New(rand.NewPCG(1, 2))
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	for i := range fields {
		for range rows {
			b.Field(i).(*array.Uint64Builder).Append(random.Uint64())
		}
	}
	var out buffer
	w, err := newWriter(schema, 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Write(b.NewRecord()), w.Close()); err != nil {
		t.Fatal(err)
	}
	in := storagetest.Put("wide", out)
	if _, _, err := readSplit(t, inputtest.Ample(), arrow.NewSchema([]arrow.Field{fields[7], fields[30]}, nil), plan.Split{Files: []plan.FileRange{in}}); err != nil {
		t.Fatal(err)
	}
	if read := storagetest.BytesRead(in); read < 2*8*rows || read > 2*8*rows+2*tailBytes {
		t.Errorf("%d of %d bytes were read", read, in.Size)
	}
}

// TestWhereReadsLess looks for one value in a sorted column. Only its page of the other column is needed.
func TestWhereReadsLess(t *testing.T) {
	schema := arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}, {Name: "random", Type: arrow.PrimitiveTypes.Uint64}}, nil)
	var out buffer
	w, err := newWriter(schema, 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	const rows = 1 << 20
	random := rand.New(rand.NewPCG(1, 2))
	b := array.NewRecordBuilder(memory.DefaultAllocator, schema)
	for i := range rows {
		b.Field(0).(*array.Int64Builder).Append(int64(i))
		b.Field(1).(*array.Uint64Builder).Append(random.Uint64())
		if i%(1<<14) == 1<<14-1 {
			if err := w.Write(b.NewRecord()); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	in := storagetest.Put("sorted", out)
	records, _, err := readSplit(t, inputtest.Ample(), schema, plan.Split{Files: []plan.FileRange{in}}, Where("n", "=", 700_000))
	if err != nil || len(records) != 1 || records[0].NumRows() != 1 {
		t.Fatalf("%d batches, %v", len(records), err)
	}
	if read := storagetest.BytesRead(in); read > in.Size/2 {
		t.Errorf("%d of %d bytes were read", read, in.Size)
	}
}

// TestLongStrings reads columns whose batches end in different places.
func TestLongStrings(t *testing.T) {
	type long struct {
		N    int64
		A, B string
		C    []string
	}
	codec, err := batch.CodecOf[long]()
	if err != nil {
		t.Fatal(err)
	}
	record := func(i int) long {
		some := fmt.Sprint(i, strings.Repeat("x", i*7919%30_000))
		return long{int64(i), some, fmt.Sprint(i, strings.Repeat("y", i*104_729%50_000)), []string{some, "", some}}
	}
	const rows = 300
	var out buffer
	w, err := newWriter(codec.Schema(), 1000, &out)
	if err != nil {
		t.Fatal(err)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	for i := range rows {
		if err := b.Append([]long{record(i)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(w.Write(b.Record()), w.Close()); err != nil {
		t.Fatal(err)
	}
	in := storagetest.Put("long", out)
	for from, options := range map[int][]Option{0: nil, 100: {Where("N", ">=", 100), Where("A", "!=", "no such text")}} {
		records, _, err := readSplit(t, inputtest.Ample(), codec.Schema(), plan.Split{Files: []plan.FileRange{in}}, options...)
		if err != nil || len(records) < 5 {
			t.Fatalf("%d batches, %v", len(records), err)
		}
		next := from
		for _, rec := range records {
			d := codec.NewDecoder()
			if err := d.Reset(rec); err != nil {
				t.Fatal(err)
			}
			got := make([]long, d.Len())
			d.Read(got, 0)
			for _, g := range got {
				if !reflect.DeepEqual(g, record(next)) {
					t.Fatalf("record %d is %.100v", next, g)
				}
				next++
			}
		}
		if next != rows {
			t.Errorf("the last record is %d", next-1)
		}
	}
}

// TestDecimals writes decimals of one scale and reads them with others.
func TestDecimals(t *testing.T) {
	schema := func(scale int32) *arrow.Schema {
		return arrow.NewSchema([]arrow.Field{{Name: "price", Type: &arrow.Decimal128Type{Precision: 38, Scale: scale}, Nullable: true}}, nil)
	}
	file := func(name string, values ...decimal128.Num) plan.Split {
		b := array.NewRecordBuilder(memory.DefaultAllocator, schema(3))
		b.Field(0).(*array.Decimal128Builder).AppendValues(values, nil)
		b.Field(0).AppendNull()
		var out buffer
		w, err := newWriter(schema(3), 1000, &out)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(w.Write(b.NewRecord()), w.Close()); err != nil {
			t.Fatal(err)
		}
		return plan.Split{Files: []plan.FileRange{storagetest.Put(name, out)}}
	}
	small := file("decimals", decimal128.FromI64(-1500), decimal128.FromI64(100))
	for scale, want := range map[int32][]int64{3: {-1500, 100}, 5: {-150_000, 10_000}, 1: {-15, 1}} {
		records, _, err := readSplit(t, inputtest.Ample(), schema(scale), small)
		if err != nil {
			t.Fatal(err)
		}
		got := records[0].Column(0).(*array.Decimal128)
		if got.Len() != 3 || got.Value(0) != decimal128.FromI64(want[0]) || got.Value(1) != decimal128.FromI64(want[1]) || !got.IsNull(2) {
			t.Errorf("scale %d: %v", scale, got)
		}
	}
	// 16 bytes hold some numbers with 39 digits, although the file declares 38.
	long := decimal128.GetScaleMultiplier(38).Add(decimal128.FromI64(1))
	records, _, err := readSplit(t, inputtest.Ample(), schema(3), file("long", long, long.Negate()))
	if err != nil {
		t.Fatal(err)
	}
	if got := records[0].Column(0).(*array.Decimal128); got.Value(0) != long || got.Value(1) != long.Negate() {
		t.Errorf("39 digits: %v", got)
	}
	for name, bad := range map[string]struct {
		value decimal128.Num
		scale int32
		why   string
	}{
		"exact": {decimal128.FromI64(-1501), 1, "has the value -1.501, which does not fit into a decimal with 38 digits, 1 of them after the point"},
		"long":  {long, 4, "has the value 1000"},
		"huge":  {decimal128.FromBigInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(37), nil)), 4, "has the value 1000"},
	} {
		r := newReader(&taskEnv{
			ctx: t.Context(), start: atOnce, memory: accountOf(inputtest.Ample()),
			reject: func(string, int64, []byte, error) (bool, error) { return false, nil },
		}, schema(bad.scale), newOptions(nil), file(name, bad.value))
		_, err := r.Next()
		faulttest.Want(t, err, fault.User, "test://"+name+": row 1: column \"price\" "+bad.why)
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestListOfAnyLength reads a file of a few bytes that claims to have a list of 100 million equal numbers.
func TestListOfAnyLength(t *testing.T) {
	const elements = 100_000_000
	levels := func(first, rest byte) []byte { // two runs
		runs := append(binary.AppendUvarint([]byte{2, first}, (elements-1)<<1), rest)
		return append(binary.LittleEndian.AppendUint32(nil, uint32(len(runs))), runs...)
	}
	page := func(h parquet.PageHeader, body []byte) []byte {
		h.Size, h.Compressed, h.CRC = len(body), len(body), crc32.ChecksumIEEE(body)
		return append(parquet.AppendPageHeader(nil, &h), body...)
	}
	dictionary := page(parquet.PageHeader{Kind: parquet.DictionaryPage, Values: 1}, make([]byte, 8))
	numbers := append(binary.AppendUvarint([]byte{1}, elements<<1), 0)
	data := page(parquet.PageHeader{Values: elements, Encoding: parquet.RLEDictionary}, slices.Concat(levels(0, 1), levels(1, 1), numbers))
	list := &parquet.Node{Name: "list", Type: parquet.Int64, Repetition: parquet.Repeated}
	start := int64(len(parquet.Magic))
	file := parquet.AppendFooter(slices.Concat([]byte(parquet.Magic), dictionary, data), &parquet.Node{Column: -1, Children: []*parquet.Node{list}}, []parquet.GroupPages{{
		Rows: 1, Columns: []parquet.ChunkPages{{
			Values: elements, Dictionary: parquet.Span{Start: start, Bytes: int64(len(dictionary))},
			Data: parquet.Span{Start: start + int64(len(dictionary)), Bytes: int64(len(data))},
		}},
	}}, "test", "")
	type row struct {
		List []int64 `fletch:"list"`
	}
	split := plan.Split{Files: []plan.FileRange{storagetest.Put("bomb", file)}}
	for _, limit := range []int64{512 << 20, 64 << 20} { // enough for the levels, and not even that
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, _, err := readSplit(t, &inputtest.Memory{Limit: limit}, schemaFor[row](t), split)
		runtime.ReadMemStats(&after)
		faulttest.Want(t, err, fault.User, "test://bomb: column \"list.[]\"", "--memory")
		if n := after.TotalAlloc - before.TotalAlloc; n > uint64(limit) {
			t.Errorf("%d bytes were allocated, although the task has %d", n, limit)
		}
	}
}

// damaged has the files of testdata, with the schema of their records.
func damaged(t testing.TB) map[string][]byte {
	files, err := filepath.Glob("testdata/*.parquet")
	if err != nil {
		t.Fatal(err)
	}
	out := map[string][]byte{"own": written(t, 3000, 1000)}
	for _, path := range files {
		if out[filepath.Base(path)], err = os.ReadFile(path); err != nil {
			t.Fatal(err)
		}
	}
	return out
}

// readDamaged reads whichever of the columns are there and fit.
func readDamaged(t testing.TB, content []byte) {
	m := &inputtest.Memory{Limit: 64 << 20}
	in := storagetest.Put("damaged", content)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	schema := arrow.NewSchema([]arrow.Field{}, nil)
	for _, name := range []string{"N", "Text", "List", "flag", "small", "name", "note", "raw", "at", "price", "list", "lists", "pair", "pairs", "map", "half", "uuid"} {
		schema = arrow.NewSchema(append(schema.Fields(), anyField(name)), nil)
	}
	readSplit(t, m, schema, plan.Split{Files: []plan.FileRange{in}}, Partial())
	readSplit(t, m, schema, plan.Split{Files: []plan.FileRange{in}}, Partial(),
		AnyOf(Where("Text", "prefix", "text 1"), Where("note", ">", "text 5"), Where("price", ">", Column("small"))))
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; n > 512<<20 {
		t.Errorf("%d bytes were allocated for a file of %d", n, len(content))
	}
}

func anyField(name string) arrow.Field {
	optional := func(t arrow.DataType) arrow.Field { return arrow.Field{Name: name, Type: t, Nullable: true} }
	pair := arrow.StructOf(arrow.Field{Name: "a", Type: arrow.PrimitiveTypes.Int64}, arrow.Field{Name: "b", Type: arrow.BinaryTypes.String, Nullable: true})
	switch name {
	case "N":
		return optional(arrow.PrimitiveTypes.Int64)
	case "flag":
		return optional(arrow.FixedWidthTypes.Boolean)
	case "small":
		return optional(arrow.PrimitiveTypes.Int32)
	case "half":
		return optional(arrow.PrimitiveTypes.Float32)
	case "at":
		return optional(arrow.StructOf(arrow.Field{Name: "sec", Type: arrow.FixedWidthTypes.Timestamp_s}, arrow.Field{Name: "nano", Type: arrow.PrimitiveTypes.Int32}))
	case "raw":
		return optional(arrow.BinaryTypes.Binary)
	case "list", "List":
		return optional(arrow.ListOf(arrow.PrimitiveTypes.Int64))
	case "lists":
		return optional(arrow.ListOf(arrow.ListOf(arrow.PrimitiveTypes.Int64)))
	case "pair":
		return optional(pair)
	case "pairs":
		return optional(arrow.ListOf(pair))
	case "map":
		return optional(arrow.ListOf(arrow.StructOf(arrow.Field{Name: "key", Type: arrow.BinaryTypes.String}, arrow.Field{Name: "value", Type: arrow.PrimitiveTypes.Int64, Nullable: true})))
	}
	return optional(arrow.BinaryTypes.String)
}

// TestDamagedFiles changes files at random places. Reading must neither panic nor take much memory.
func TestDamagedFiles(t *testing.T) {
	random := seed.Rand(t)
	for name, content := range damaged(t) {
		for range 100 {
			changed := slices.Clone(content)
			for range 1 + random.IntN(4) {
				changed[random.IntN(len(changed))] = byte(random.Uint32())
			}
			if readDamaged(t, changed); t.Failed() {
				t.Fatal(name)
			}
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(written(f, 5, 5)) // the fuzzer needs long for larger files
	f.Fuzz(func(t *testing.T, content []byte) { readDamaged(t, content) })
}
