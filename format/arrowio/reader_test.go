package arrowio

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/endian"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"go.uber.org/goleak"

	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// now reads immediately instead of in parallel.
func now(read func() (result, error)) (await, join func() (result, error)) {
	b, err := read()
	again := func() (result, error) { return b, err }
	return again, again
}

// readFiles returns the records of files, and where each is.
func readFiles[T any](t testing.TB, m *inputtest.Memory, files ...plan.FileRange) (rows []T, at []string, err error) {
	t.Helper()
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	r := newReader(codec.Schema(), plan.Split{Files: files}, &settings{
		ctx: context.Background(), memory: m, start: now, reject: func(string, int64, []byte, error) (bool, error) { return false, nil },
	})
	defer func() {
		if err := r.Close(); err != nil || m.Used() != 0 {
			t.Errorf("after Close, %d bytes are held, error %v", m.Used(), err)
		}
	}()
	d := codec.NewDecoder()
	for {
		rec, err := r.Next()
		if err == io.EOF {
			return rows, at, nil
		}
		if err != nil {
			return rows, at, err
		}
		if err := d.Reset(rec); err != nil {
			t.Fatal(err)
		}
		more := make([]T, rec.NumRows())
		d.Read(more, 0)
		rows = append(rows, more...)
		for i := range more {
			at = append(at, r.Position(i))
		}
	}
}

// written returns the file that Write makes of batches of rows.
func written[T any](t testing.TB, batches ...[]T) []byte {
	t.Helper()
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	w, err := newWriter(codec.Schema(), &out)
	if err != nil {
		t.Fatal(err)
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	for _, rows := range batches {
		if err := b.Append(rows); err != nil {
			t.Fatal(err)
		}
		if err := w.Write(b.Record()); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// everything has a field of each kind.
type everything struct {
	Bool  bool
	I8    int8
	U64   uint64
	F32   float32
	F64   float64
	Text  string `fletch:"t"`
	Bytes []byte
	Wait  time.Duration
	At    time.Time
	In    struct{ A, B string }
	Maybe batch.Optional[struct{ C []batch.Optional[uint16] }]
	Box   batch.Optional[[]byte]
	When  batch.Optional[time.Time]
	List  []string
	Array [2]batch.Optional[time.Time]
	Pairs []batch.KV[string, time.Time]
}

func some() []everything {
	at := time.Date(1969, 2, 28, 23, 59, 59, 123456789, time.UTC)
	full := everything{
		Bool: true, I8: -8, U64: 1<<64 - 1, F32: 1.5, F64: -0.1, Text: "é", Bytes: []byte{}, Wait: -time.Second, At: at,
		Maybe: batch.Some(struct{ C []batch.Optional[uint16] }{[]batch.Optional[uint16]{{}, batch.Some(uint16(7))}}),
		Box:   batch.Some([]byte("box")), When: batch.Some(at), List: []string{"a", ""}, Array: [2]batch.Optional[time.Time]{{}, batch.Some(at)},
		Pairs: []batch.KV[string, time.Time]{{Key: "k", Value: at}},
	}
	full.In.A = "a"
	return []everything{full, {At: at}, full}
}

func TestRoundTrip(t *testing.T) {
	rows := some()
	in := storagetest.Put("rows.arrow", written(t, rows[:1], nil, rows[1:]))
	got, at, err := readFiles[everything](t, inputtest.Ample(), in, storagetest.Put("empty.arrow", written[everything](t)), in)
	if want := append(some(), some()...); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("error %v\n got %+v\nwant %+v", err, got, want)
	}
	if want := "test://rows.arrow row 3"; at[2] != want || at[5] != want {
		t.Errorf("the third row is at %s and %s, want %s", at[2], at[5], want)
	}
	numbers, _, err := readFiles[int](t, inputtest.Ample(), storagetest.Put("numbers.arrow", written(t, []int{3, 1})))
	if err != nil || !reflect.DeepEqual(numbers, []int{3, 1}) {
		t.Errorf("%v, error %v", numbers, err)
	}
}

// Polars writes no message with the schema at the beginning of a file. The footer has it, too.
func TestSchemaInFooter(t *testing.T) {
	file := written(t, []int{3, 1})
	clear(file[8:16])
	got, _, err := readFiles[int](t, inputtest.Ample(), storagetest.Put("footer.arrow", file))
	if err != nil || !reflect.DeepEqual(got, []int{3, 1}) {
		t.Errorf("%v, error %v", got, err)
	}
}

// TestRanges cuts files everywhere. The ranges have each record once, in order, and know its number in the file.
func TestRanges(t *testing.T) {
	deltas, err := os.ReadFile("testdata/deltas.arrow") // a dictionary that grows
	if err != nil {
		t.Fatal(err)
	}
	checkRanges(t, deltas, []struct{ Word string }{{"b"}, {"a"}, {"c"}, {"a"}, {"d"}, {"a"}})
	checkRanges(t, written(t, []int{0, 1}, []int{2}, []int{3, 4, 5}, []int{6}), []int{0, 1, 2, 3, 4, 5, 6})
	var stream bytes.Buffer
	schema := arrow.NewSchema([]arrow.Field{{Name: "value", Type: arrow.PrimitiveTypes.Int64}}, nil)
	w := ipc.NewWriter(&stream, ipc.WithSchema(schema))
	for _, v := range []int{1, 2} {
		if err := w.Write(array.NewRecord(schema, []arrow.Array{columnOf(t, arrow.PrimitiveTypes.Int64, v)}, 1)); err != nil {
			t.Fatal(err)
		}
	}
	checkRanges(t, stream.Bytes(), []int{1, 2})
}

func checkRanges[T any](t *testing.T, content []byte, want []T) {
	t.Helper()
	file := storagetest.Put("ranges.arrow", content)
	for cut := range file.Size + 1 {
		first, second := file, file
		first.Length, second.Offset, second.Length = cut, cut, file.Size-cut
		got, at, err := readFiles[T](t, inputtest.Ample(), first, second)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("cut at %d: %v, error %v", cut, got, err)
		}
		for i := range at {
			if at[i] != fmt.Sprintf("test://ranges.arrow row %d", i+1) {
				t.Fatalf("cut at %d: record %d is at %s", cut, i+1, at[i])
			}
		}
	}
}

// TestSample takes a sample of large batches and of many small ones. It does not read the others.
func TestSample(t *testing.T) {
	const oneIn = 10
	for _, rows := range []int{1000, 400_000} {
		var batches [][]int64
		for next := int64(0); next < 1_600_000; {
			some := make([]int64, rows)
			for i := range some {
				some[i] = next
				next++
			}
			batches = append(batches, some)
		}
		file := storagetest.Put(fmt.Sprint("sample ", rows), written(t, batches...))
		codec, err := batch.CodecOf[int64]()
		if err != nil {
			t.Fatal(err)
		}
		r := newReader(codec.Schema(), plan.Split{Files: []plan.FileRange{file}, OneIn: oneIn}, &settings{ctx: t.Context(), memory: inputtest.Ample(), start: now})
		seen, low, high := 0, 0, 0
		for rec, err := r.Next(); err != io.EOF; rec, err = r.Next() {
			if err != nil {
				t.Fatal(err)
			}
			for i, v := range rec.Column(0).(*array.Int64).Int64Values() {
				if want := fmt.Sprintf("%s row %d", file.Path, v+1); rows > 1000 && i == 0 && r.Position(i) != want {
					t.Errorf("%s instead of %s", r.Position(i), want)
				}
				if seen++; v < 800_000 {
					low++
				} else {
					high++
				}
			}
		}
		if err := r.Close(); err != nil || seen < 100_000 || seen > 240_000 || low < seen/3 || high < seen/3 {
			t.Errorf("batches of %d rows: the sample has %d rows, %d in the first half: %v", rows, seen, low, err)
		}
		if read := storagetest.BytesRead(file); rows == 1000 && read > file.Size/4 {
			t.Errorf("%d of %d bytes were read", read, file.Size)
		}
	}
}

// TestSampleOfBadRows has more bad rows in a batch than are reported one by one, and begins after those.
func TestSampleOfBadRows(t *testing.T) {
	file := storagetest.Put("bad sample", written(t, make([]int64, 400_000)))
	codec, err := batch.CodecOf[bool]()
	if err != nil {
		t.Fatal(err)
	}
	r := newReader(codec.Schema(), plan.Split{Files: []plan.FileRange{file}, OneIn: 4}, &settings{
		ctx: t.Context(), memory: inputtest.Ample(), start: now, reject: func(string, int64, []byte, error) (bool, error) { return true, nil },
	})
	_, err = r.Next()
	faulttest.Want(t, errors.Join(err, r.Close()), fault.User, "it has the type int64")
}

// TestFewColumns reads only the columns that the records have.
func TestFewColumns(t *testing.T) {
	type wide struct {
		A int64
		B [100]int64
		C int64
	}
	file := storagetest.Put("wide", written(t, make([]wide, 10_000), make([]wide, 10_000)))
	got, _, err := readFiles[struct{ A, C int64 }](t, inputtest.Ample(), file)
	if read := storagetest.BytesRead(file); err != nil || len(got) != 20_000 || read > file.Size/20 {
		t.Errorf("%d records, %d of %d bytes, %v", len(got), read, file.Size, err)
	}
}

// TestMissingColumns reads a file that is older than some columns.
func TestMissingColumns(t *testing.T) {
	type inner struct{ A int }
	type old struct {
		ID int
		In inner
	}
	type newer struct {
		ID   int
		Note batch.Optional[string]
		Tags []string
		In   struct {
			A int
			B batch.Optional[time.Time]
		}
	}
	file := storagetest.Put("old", written(t, []old{{1, inner{2}}}))
	got, _, err := readFiles[newer](t, inputtest.Ample(), file)
	if err != nil || len(got) != 1 || got[0].ID != 1 || got[0].Note.Valid || got[0].Tags != nil || got[0].In.A != 2 || got[0].In.B.Valid {
		t.Errorf("%+v, %v", got, err)
	}
	_, _, err = readFiles[struct{ ID, Missing int }](t, inputtest.Ample(), file)
	faulttest.Want(t, err, fault.User, "test://old: column Missing: there is none; there are ID, In")
	_, _, err = readFiles[struct{ Note batch.Optional[string] }](t, inputtest.Ample(), file)
	faulttest.Want(t, err, fault.User, "test://old: column Note: there is none") // the name is probably wrong
}

// TestOtherByteOrder reads a file of a machine that stores the largest byte first.
func TestOtherByteOrder(t *testing.T) {
	var out bytes.Buffer
	schema := arrow.NewSchemaWithEndian([]arrow.Field{{Name: "value", Type: arrow.PrimitiveTypes.Int64}}, nil, endian.BigEndian)
	w := ipc.NewWriter(&out, ipc.WithSchema(schema))
	if err := errors.Join(w.Write(array.NewRecord(schema, []arrow.Array{columnOf(t, arrow.PrimitiveTypes.Int64, 1<<56, 2<<48)}, 2)), w.Close()); err != nil {
		t.Fatal(err)
	}
	if got, _, err := readFiles[int](t, inputtest.Ample(), storagetest.Put("big", out.Bytes())); err != nil || !reflect.DeepEqual(got, []int{1, 2 << 8}) {
		t.Errorf("%v, %v", got, err)
	}
}

// columnOf returns a column of a foreign type.
func columnOf(t testing.TB, typ arrow.DataType, values ...any) arrow.Array {
	t.Helper()
	b := array.NewBuilder(memory.DefaultAllocator, typ)
	for _, v := range values {
		if v == nil {
			b.AppendNull()
		} else if d, ok := v.(decimal128.Num); ok {
			b.(*array.Decimal128Builder).Append(d)
		} else if err := b.AppendValueFromString(fmt.Sprint(v)); err != nil {
			t.Fatal(typ, err)
		}
	}
	return b.NewArray()
}

// foreignFile returns a file or a stream with one column "V", whose rows are in two batches.
func foreignFile(t testing.TB, stream bool, column arrow.Array, options ...ipc.Option) []byte {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{{Name: "other", Type: arrow.Null, Nullable: true}, {Name: "v", Type: column.DataType(), Nullable: true}}, nil)
	options = append(options, ipc.WithSchema(schema))
	var out bytes.Buffer
	var w interface {
		Write(arrow.Record) error
		Close() error
	} = ipc.NewWriter(&out, options...)
	if !stream {
		var err error
		if w, err = ipc.NewFileWriter(&position{Writer: &out}, options...); err != nil {
			t.Fatal(err)
		}
	}
	for _, part := range [][2]int{{0, 1}, {1, column.Len()}} {
		some := array.NewSlice(column, int64(part[0]), int64(part[1]))
		if err := w.Write(array.NewRecord(schema, []arrow.Array{array.NewNull(some.Len()), some}, int64(some.Len()))); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

type one[T any] struct{ V batch.Optional[T] }

func checkForeign[T any](t *testing.T, column arrow.Array, want ...any) {
	t.Helper()
	for name, options := range map[string][]ipc.Option{"plain": nil, "lz4": {ipc.WithLZ4()}, "zstd": {ipc.WithZstd()}} {
		for _, stream := range []bool{false, true} {
			got, _, err := readFiles[one[T]](t, inputtest.Ample(), storagetest.Put("foreign", foreignFile(t, stream, column, options...)))
			if err != nil || len(got) != len(want) {
				t.Errorf("%s, %s: %d values, error %v", column.DataType(), name, len(got), err)
				continue
			}
			for i, v := range got {
				if v.V.Valid != (want[i] != nil) || v.V.Valid && !reflect.DeepEqual(any(v.V.Value), want[i]) {
					t.Errorf("%s, %s: value %d is %v, want %v", column.DataType(), name, i, v.V, want[i])
				}
			}
		}
	}
}

func TestForeignTypes(t *testing.T) {
	noon := time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)
	checkForeign[int64](t, columnOf(t, arrow.PrimitiveTypes.Uint32, 1, nil, 1<<32-1), int64(1), nil, int64(1<<32-1))
	checkForeign[int8](t, columnOf(t, arrow.PrimitiveTypes.Int8, -1, nil), int8(-1), nil)
	checkForeign[float64](t, columnOf(t, arrow.PrimitiveTypes.Int32, -7, nil), -7.0, nil)
	checkForeign[float32](t, columnOf(t, arrow.FixedWidthTypes.Float16, 0.5, nil), float32(0.5), nil)
	checkForeign[bool](t, columnOf(t, arrow.FixedWidthTypes.Boolean, true, nil, false), true, nil, false)
	checkForeign[string](t, columnOf(t, arrow.BinaryTypes.LargeString, "a", nil, ""), "a", nil, "")
	checkForeign[string](t, columnOf(t, &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Uint8, ValueType: arrow.BinaryTypes.String}, "a", nil, "b", "a"), "a", nil, "b", "a")
	checkForeign[int64](t, columnOf(t, &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.PrimitiveTypes.Int16}, 5, 5, nil), int64(5), int64(5), nil)
	checkForeign[string](t, columnOf(t, &arrow.Decimal128Type{Precision: 10, Scale: 2}, decimal128.FromI64(-1250), nil), "-12.50", nil)
	checkForeign[string](t, columnOf(t, arrow.Null, nil, nil), nil, nil)
	checkForeign[[2]int](t, columnOf(t, arrow.Null, nil, nil), nil, nil)
	checkForeign[time.Time](t, columnOf(t, arrow.FixedWidthTypes.Timestamp_s, "2026-01-05T12:00:00", nil), noon, nil)
	checkForeign[time.Time](t, columnOf(t, &arrow.TimestampType{Unit: arrow.Microsecond}, "1969-12-31T23:59:59.999999", nil), time.Unix(0, -1000).UTC(), nil)
	checkForeign[time.Time](t, columnOf(t, arrow.FixedWidthTypes.Date32, "2026-01-05", nil), noon.Truncate(24*time.Hour), nil)
	checkForeign[time.Time](t, columnOf(t, arrow.FixedWidthTypes.Date64, "2026-01-05", nil), noon.Truncate(24*time.Hour), nil)
	checkForeign[time.Duration](t, columnOf(t, arrow.FixedWidthTypes.Time32ms, "01:00:00.5", nil), time.Hour+500*time.Millisecond, nil)
	checkForeign[time.Duration](t, columnOf(t, arrow.FixedWidthTypes.Duration_s, "3s", nil), 3*time.Second, nil)

	lists := array.NewLargeListBuilder(memory.DefaultAllocator, arrow.PrimitiveTypes.Int16)
	for _, n := range []int{2, 0, 1} {
		lists.Append(true)
		for i := range n {
			lists.ValueBuilder().(*array.Int16Builder).Append(int16(i))
		}
	}
	lists.AppendNull()
	checkForeign[[]int](t, lists.NewArray(), []int{0, 1}, []int{}, []int{0}, nil)
	maps := array.NewMapBuilder(memory.DefaultAllocator, arrow.BinaryTypes.String, arrow.PrimitiveTypes.Int32, false)
	maps.Append(true)
	maps.KeyBuilder().(*array.StringBuilder).Append("a")
	maps.ItemBuilder().(*array.Int32Builder).Append(1)
	maps.Append(true)
	checkForeign[[]batch.KV[string, int]](t, maps.NewArray(), []batch.KV[string, int]{{Key: "a", Value: 1}}, []batch.KV[string, int]{})
}

func TestErrors(t *testing.T) {
	int64s := columnOf(t, arrow.PrimitiveTypes.Int64, 1, 2, nil)
	file := foreignFile(t, false, int64s)
	check := func(err error, words ...string) {
		t.Helper()
		faulttest.Want(t, err, fault.User, words...)
	}
	read := func(content []byte) plan.FileRange { return storagetest.Put("in", content) }
	_, _, err := readFiles[one[bool]](t, inputtest.Ample(), read(file))
	check(err, "test://in row 1: column V: it has the type int64, which does not fit into bool without loss")
	_, _, err = readFiles[struct{ V int }](t, inputtest.Ample(), read(file))
	check(err, "test://in row 3: column V: it has no value: make its field an Optional (--max-failed-records")
	_, _, err = readFiles[struct{ X int }](t, inputtest.Ample(), read(file))
	check(err, "column X: there is none; there are other, v")
	_, _, err = readFiles[one[int]](t, inputtest.Ample(), read(file[:len(file)-9]))
	check(err, "damaged or truncated")
	stream := foreignFile(t, true, int64s)
	_, _, err = readFiles[one[int]](t, inputtest.Ample(), read(stream[:len(stream)-20]))
	check(err, "damaged or truncated")
	for content, words := range map[string]string{
		"FEA1\x00":                "Feather file of version 1",
		"\x28\xb5\x2f\xfd\x04   ": "is compressed as a whole",
		"a,b\n1,2\n":              "neither an Arrow file nor an Arrow stream",
	} {
		_, _, err = readFiles[one[int]](t, inputtest.Ample(), read([]byte(content)))
		faulttest.Want(t, err, fault.Permanent, "test://in", words)
	}
	codec, err := batch.CodecOf[time.Time]()
	if err != nil {
		t.Fatal(err)
	}
	w, err := newWriter(codec.Schema(), io.Discard)
	b := codec.NewBuilder(memory.DefaultAllocator)
	check(errors.Join(err, b.Append([]time.Time{{}}), w.Write(b.Record())), "column value: 0001-01-01", "make its field an Optional")
}

// TestLostBatch has a footer that names the end of the file, or the end of its stream, as the place of a batch. No batch is lost silently.
func TestLostBatch(t *testing.T) {
	file := written(t, []int{1}, []int{2})
	in := storagetest.Put("whole", file)
	opened, err := provider.OpenRange(t.Context(), in)
	if err != nil {
		t.Fatal(err)
	}
	f, err := (&storedFile{ReaderAt: opened, size: in.Size, alloc: memory.DefaultAllocator}).readFooter()
	if err != nil || len(f.batches) != 2 {
		t.Fatal(f, err)
	}
	last := f.batches[1]
	for _, to := range []int64{in.Size, last.at + last.size} {
		broken := bytes.ReplaceAll(file, binary.LittleEndian.AppendUint64(nil, uint64(last.at)), binary.LittleEndian.AppendUint64(nil, uint64(to)))
		_, _, err := readFiles[int](t, inputtest.Ample(), storagetest.Put("broken", broken))
		faulttest.Want(t, err, fault.User, "test://broken, record batch 2: the file is damaged or truncated")
	}
}

// A batch takes its memory from the task, and may have to wait for it.
func TestMemory(t *testing.T) {
	rows := make([]string, 3000)
	for i := range rows {
		rows[i] = strings.Repeat("x", 10_000)
	}
	for _, stream := range []bool{false, true} {
		b := array.NewStringBuilder(memory.DefaultAllocator)
		b.AppendValues(rows, nil)
		in := storagetest.Put("large", foreignFile(t, stream, b.NewArray(), ipc.WithZstd()))
		for _, slow := range []bool{false, true} {
			m := &inputtest.Memory{Limit: 300 << 20, Slow: slow}
			got, _, err := readFiles[one[string]](t, m, in)
			if err != nil || len(got) != len(rows) || m.Peak() < 30<<20 {
				t.Errorf("stream %v, slow %v: %d rows, at most %d bytes, error %v", stream, slow, len(got), m.Peak(), err)
			}
		}
		_, _, err := readFiles[one[string]](t, &inputtest.Memory{Limit: 20 << 20}, in)
		faulttest.Want(t, err, fault.User, "test://large: to read a record batch, ", "--memory")
	}
}

// TestClaims has buffers that say that they are much larger than they are. No memory is taken for that.
func TestClaims(t *testing.T) {
	texts := make([]any, 1000)
	for i := range texts {
		texts[i] = fmt.Sprint(i)
	}
	for name, option := range map[string]ipc.Option{"lz4": ipc.WithLZ4(), "zstd": ipc.WithZstd()} {
		file := foreignFile(t, false, columnOf(t, arrow.BinaryTypes.String, texts...), option)
		frame := []byte{0x04, 0x22, 0x4d, 0x18}
		if name == "zstd" {
			frame = []byte{0x28, 0xb5, 0x2f, 0xfd}
		}
		for at := 0; ; {
			i := bytes.Index(file[at:], frame)
			if i < 0 {
				break
			}
			at += i
			binary.LittleEndian.PutUint64(file[at-8:], 4<<30)
			at++
		}
		m := inputtest.Ample()
		_, _, err := readFiles[one[string]](t, m, storagetest.Put("claims", file))
		faulttest.Want(t, err, fault.User, "test://claims, record batch 1: the file is damaged or truncated", "does not have the size")
		if m.Peak() > 1<<20 {
			t.Errorf("%s: %d bytes were taken", name, m.Peak())
		}
	}
}

// Damage is an error or gives other values, but never a panic or much memory.
func TestDamage(t *testing.T) {
	const seed = 1
	r := rand.New(rand.NewPCG(seed, 0))
	var files [][]byte
	for _, stream := range []bool{false, true} {
		files = append(files, foreignFile(t, stream, columnOf(t, arrow.BinaryTypes.String, "abc", nil, "d")),
			foreignFile(t, stream, columnOf(t, arrow.BinaryTypes.String, "abc", nil, "d"), ipc.WithLZ4()),
			foreignFile(t, stream, columnOf(t, &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Uint8, ValueType: arrow.BinaryTypes.String}, "a", nil, "b", "a")))
	}
	for i := range 20_000 {
		damaged := bytes.Clone(files[i%len(files)])
		for range 1 + r.IntN(3) {
			damaged[r.IntN(len(damaged))] = byte(r.Uint32())
		}
		tryDamaged(t, damaged)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(foreignFile(f, false, columnOf(f, arrow.BinaryTypes.String, "abc", nil, "d")))
	f.Add(foreignFile(f, true, columnOf(f, arrow.BinaryTypes.String, "abc", nil, "d"), ipc.WithLZ4()))
	f.Fuzz(tryDamaged)
}

func tryDamaged(t *testing.T, content []byte) {
	m := &inputtest.Memory{Limit: 64 << 20}
	rows, _, err := readFiles[one[string]](t, m, storagetest.Put("damaged", content))
	if err == nil {
		for _, row := range rows {
			_ = strings.ToUpper(row.V.Value) // reads every byte
		}
	}
}
