package batch_test

import (
	"cmp"
	"math"
	"math/rand/v2"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/decimal"
)

type cents = decimal.Decimal[decimal.Places2]

var keyFieldTypes = []reflect.Type{
	reflect.TypeFor[bool](), reflect.TypeFor[int8](), reflect.TypeFor[uint8](), reflect.TypeFor[int16](), reflect.TypeFor[uint16](),
	reflect.TypeFor[batch.Date](), reflect.TypeFor[uint32](), reflect.TypeFor[int64](), reflect.TypeFor[uint64](),
	reflect.TypeFor[float32](), reflect.TypeFor[float64](), reflect.TypeFor[time.Time](), reflect.TypeFor[cents](),
	reflect.TypeFor[string](), reflect.TypeFor[[2]string](), reflect.TypeFor[[3]int16](), reflect.TypeFor[[17]int32](), reflect.TypeFor[[5]byte](),
	reflect.TypeFor[batch.Optional[cents]](), reflect.TypeFor[batch.Optional[string]](), reflect.TypeFor[[]byte](),
	reflect.TypeFor[batch.KV[string, int32]](), reflect.TypeFor[batch.Optional[int64]](), reflect.TypeFor[batch.Optional[int32]](), reflect.TypeFor[struct{ S string }](),
}

// randomKey sets v to a value of any size. Its strings have zero bytes only if zeroes is set, but some are followed by one.
func randomKey(r *rand.Rand, v reflect.Value, zeroes bool) {
	n := int64(r.Uint64()) >> r.IntN(64)
	switch p := v.Addr().Interface().(type) {
	case *time.Time:
		*p = time.Unix(n>>24, r.Int64N(1e9))
		return
	case *cents:
		*(*decimal128.Num)(unsafe.Pointer(p)) = []decimal128.Num{decimal128.FromI64(n), decimal128.New(n>>2, r.Uint64())}[r.IntN(2)]
		return
	}
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(n < 0)
	case reflect.Float32, reflect.Float64:
		v.SetFloat([]float64{float64(n), math.NaN(), math.Copysign(0, -1), math.Inf(-1)}[r.IntN(4)])
	case reflect.String, reflect.Slice:
		text := make([]byte, 1+r.IntN(1+r.IntN(40)))
		for i := range len(text) - 1 {
			if text[i] = []byte{1, 'a', 0x80, 0xff}[r.IntN(4)]; zeroes && r.IntN(30) == 0 {
				text[i] = 0
			}
		}
		v.Set(reflect.ValueOf(string(text)[:len(text)-1]).Convert(v.Type()))
	case reflect.Array, reflect.Struct:
		for i := 0; v.Kind() == reflect.Array && i < v.Len(); i++ {
			randomKey(r, v.Index(i), zeroes)
		}
		for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
			randomKey(r, v.Field(i), zeroes)
		}
	default:
		v.Set(reflect.ValueOf(n).Convert(v.Type()))
	}
}

// The loops over vectors give the bytes and the hashes that single fields give, for any fields of a record.
func TestVectorsOfKeys(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for pass := range 1000 {
		types := keyFieldTypes
		if pass%2 == 0 {
			types = types[:9] // the integers
		}
		all := []reflect.StructField{{Name: "Other", Type: reflect.TypeFor[int8]()}}
		for i := range r.IntN(5) {
			all = append(all, reflect.StructField{Name: "F" + strconv.Itoa(i), Type: types[r.IntN(len(types))]})
		}
		record := reflect.StructOf(all)
		var fields []batch.KeyField
		for i := record.NumField() - 1; i > 0; i-- {
			fields = append(fields, batch.KeyField{Offset: record.Field(i).Offset, Type: record.Field(i).Type})
		}
		k, err := batch.RowKeyerOfFields(fields)
		if err != nil {
			t.Fatal(err)
		}
		var v batch.Vector
		for _, zeroes := range []bool{false, true, false} {
			rows := reflect.New(reflect.ArrayOf(1+r.IntN(20), record))
			randomKey(r, rows.Elem(), zeroes)
			checkVector(t, &k, &v, fields, rows)
			checkCompact(t, &k, rows.Elem())
		}
	}
}

// checkCompact sees that compact keys have the order of the usual ones, and stand for the same values.
func checkCompact(t *testing.T, k *batch.RowKeyer, rows reflect.Value) {
	t.Helper()
	compact, record := k.Compact(), rows.Type().Elem()
	var usual, short batch.Vector
	k.Normalise(&usual, rows.Addr().UnsafePointer(), record.Size(), rows.Len())
	compact.Normalise(&short, rows.Addr().UnsafePointer(), record.Size(), rows.Len())
	for i := range rows.Len() {
		decoded := reflect.New(record).UnsafePointer()
		compact.DecodeAll([]string{short.Key(i)}, decoded, 0)
		if string(k.Append(nil, decoded)) != usual.Key(i) || string(compact.Append(nil, decoded)) != short.Key(i) {
			t.Fatalf("%v has the compact key %q", rows.Index(i), short.Key(i))
		}
		for other := range i {
			if cmp.Compare(usual.Key(i), usual.Key(other)) != cmp.Compare(short.Key(i), short.Key(other)) {
				t.Fatalf("compact keys change the order of %v and %v", rows.Index(i), rows.Index(other))
			}
		}
	}
}

// One zero byte is found at any place of a string.
func TestZeroInAVectorOfKeys(t *testing.T) {
	fields := []batch.KeyField{{Type: reflect.TypeFor[[1]string]()}}
	for n := range 20 {
		for at := range n {
			key := strings.Repeat("a", at) + "\x00" + strings.Repeat("b", n-at-1)
			checkVector(t, keyer[[1]string](t).Rows(), new(batch.Vector), fields, reflect.ValueOf(&[1][1]string{{key}}))
		}
	}
}

func checkVector(t *testing.T, k *batch.RowKeyer, v *batch.Vector, fields []batch.KeyField, rows reflect.Value) {
	t.Helper()
	n, stride := rows.Elem().Len(), rows.Elem().Type().Elem().Size()
	k.Normalise(v, rows.UnsafePointer(), stride, n)
	keys, long := make([]string, n), 0
	for i := range keys {
		var want []byte
		for _, f := range fields {
			own, err := batch.RowKeyerOf(f.Type)
			if err != nil {
				t.Fatal(err)
			}
			if p := unsafe.Add(rows.UnsafePointer(), uintptr(i)*stride+f.Offset); len(fields) == 1 {
				want = own.Append(want, p)
			} else {
				want = own.AppendPart(want, p)
			}
		}
		if keys[i] = v.Key(i); keys[i] != string(want) || v.Words[i].Hash != batch.HashBytes(want) {
			t.Fatalf("%#v is %q with the words %x, want %q", rows.Elem().Index(i), keys[i], v.Words[i], want)
		}
		if len(want) > 15 {
			long += len(want)
		}
	}
	if v.LongBytes != int64(long) {
		t.Fatalf("%v: %d long bytes, want %d", rows.Type(), v.LongBytes, long)
	}
	decoded := reflect.New(rows.Type().Elem())
	k.DecodeAll(keys, decoded.UnsafePointer(), stride)
	for i, key := range keys {
		if got := k.Clone().Append(nil, unsafe.Add(decoded.UnsafePointer(), uintptr(i)*stride)); string(got) != key {
			t.Fatalf("%#v came back as %#v", rows.Elem().Index(i), decoded.Elem().Index(i))
		}
	}
}

func benchmarkKeys[K any](b *testing.B, name string, key func(i int) K) {
	b.Helper()
	k, keys := keyer[K](b), make([]K, 256)
	for i := range keys {
		keys[i] = key(i * 7919 % 1000)
	}
	var v batch.Vector
	b.Run("Normalise/"+name, func(b *testing.B) {
		for b.Loop() {
			k.Rows().Normalise(&v, unsafe.Pointer(&keys[0]), unsafe.Sizeof(keys[0]), len(keys))
		}
		perRow(b, len(keys))
	})
	encoded := make([]string, len(keys))
	for i := range keys {
		encoded[i] = string(k.Append(nil, &keys[i]))
	}
	b.Run("DecodeAll/"+name, func(b *testing.B) {
		for b.Loop() {
			k.Rows().DecodeAll(encoded, unsafe.Pointer(&keys[0]), unsafe.Sizeof(keys[0]))
		}
		perRow(b, len(keys))
	})
}

func BenchmarkKeys(b *testing.B) {
	id := func(i int) string { return "id" + strconv.Itoa(i) }
	benchmarkKeys(b, "int64", func(i int) int64 { return int64(i) })
	benchmarkKeys(b, "int16", func(i int) int16 { return int16(i) })
	benchmarkKeys(b, "float64", func(i int) float64 { return float64(i) })
	benchmarkKeys(b, "time", func(i int) time.Time { return time.Unix(int64(i), 0) })
	benchmarkKeys(b, "decimal", func(i int) cents { return decimal.Of[decimal.Places2](int64(i)) })
	benchmarkKeys(b, "int64 and date", func(i int) batch.KV[int64, batch.Date] { return batch.KV[int64, batch.Date]{Key: int64(i)} })
	benchmarkKeys(b, "two int64", func(i int) [2]int64 { return [2]int64{int64(i), 1} })
	benchmarkKeys(b, "string", id)
	benchmarkKeys(b, "two strings", func(i int) batch.KV[string, string] { return batch.KV[string, string]{Key: "A", Value: id(i)} })
	benchmarkKeys(b, "six strings", func(i int) [6]string { return [6]string{id(i), id(i / 3), id(i * 1e6), id(i / 7), id(1), id(i)} })
}
