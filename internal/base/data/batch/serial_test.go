package batch_test

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"pgregory.net/rapid"

	"fletch/internal/base/data/batch"
)

func rowCodec[T any]() *batch.RowCodec {
	codec, err := batch.RowCodecOf(reflect.TypeFor[T]())
	if err != nil {
		panic(err)
	}
	return codec
}

func serialize[T any](s *batch.Serializer, rec T) (value batch.Serialized) {
	value.Bytes = string(s.Append(nil, unsafe.Pointer(&rec), &value))
	return value
}

func deserialize[T any](d *batch.Deserializer, value batch.Serialized) (rec T, err error) {
	err = batch.Catch(func() { d.Read(unsafe.Pointer(&rec), value) })
	return rec, err
}

// checkSerial checks that records come back, with and without sorting, and that those which share chunks are
// independent.
func checkSerial[T any](t *rapid.T, rows []T) {
	codec := rowCodec[T]()
	sorted, unsorted, d := codec.NewSerializer(true), codec.NewSerializer(false), codec.NewDeserializer()
	var got []T
	for _, rec := range rows {
		first, second, third := serialize(sorted, rec), serialize(sorted, rec), serialize(unsorted, rec)
		if first != second || len(third.Bytes) != len(first.Bytes) {
			t.Fatalf("%+v is serialized as %q, %q and, unsorted, %q", rec, first.Bytes, second.Bytes, third.Bytes)
		}
		spoilt, errSorted := deserialize[T](d, first)
		kept, errUnsorted := deserialize[T](d, third)
		if err := errors.Join(errSorted, errUnsorted); err != nil || !reflect.DeepEqual(spoilt, rec) {
			t.Fatalf("got %+v, %v\nwant %+v", spoilt, err, rec)
		}
		scribble(reflect.ValueOf(&spoilt).Elem())
		got = append(got, kept)
	}
	if !reflect.DeepEqual(got, rows) {
		t.Fatalf("got %+v\nwant %+v", got, rows)
	}
}

func TestSerialRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		checkSerial(t, rapid.SliceOfN(rapid.Custom(drawRecord), 1, 5).Draw(t, "records"))
		checkSerial(t, rapid.SliceOfN(rapid.Custom(drawIndirect), 1, 5).Draw(t, "indirect"))
		checkSerial(t, rapid.SliceOfN(rapid.SliceOfN(rapid.Int16(), 0, 3000), 1, 50).Draw(t, "lists"))
		checkSerial(t, rapid.SliceOfN(rapid.MapOfN(rapid.Int64(), rapid.Just(struct{}{}), 0, 600), 1, 3).Draw(t, "sets"))
	})
}

func TestSerializedSlicesHaveNoSpareCapacity(t *testing.T) {
	codec := rowCodec[[]int32]()
	value, d := serialize(codec.NewSerializer(false), []int32{1, 2}), codec.NewDeserializer()
	var all [][]int32
	for range 20 {
		list, err := deserialize[[]int32](d, value)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, list)
	}
	for _, list := range all {
		if list = append(list, -1); !slices.Equal(list, []int32{1, 2, -1}) {
			t.Fatalf("an append to the slice before has made %v", list)
		}
	}
}

// Equal values may differ in their padding, and under an absent Optional.
func TestOnlyValuesAreSerialized(t *testing.T) {
	type padded struct {
		Small int8
		Large int64
		Maybe batch.Optional[int8]
	}
	s := rowCodec[[]padded]().NewSerializer(false)
	clean, dirty := []padded{{Small: 1, Large: 2}}, []padded{{Small: 1, Large: 2}}
	*(*byte)(unsafe.Add(unsafe.Pointer(&dirty[0]), 1)) = 7
	dirty[0].Maybe.Value = 7
	if a, b := serialize(s, clean), serialize(s, dirty); a != b {
		t.Errorf("%q and %q", a.Bytes, b.Bytes)
	}
}

// The zones beyond the first two take more bytes, so which they are must not depend on the order of a map.
func TestSerializedZones(t *testing.T) {
	times := map[string]time.Time{"utc": time.Unix(-1<<40, 5).UTC(), "local": time.Unix(1<<33, 999_999_999)}
	for i := range 6 {
		name := strings.Repeat("z", i+1)
		times[name] = time.Unix(int64(i), 0).In(time.FixedZone(name, 60*i))
	}
	codec := rowCodec[map[string]time.Time]()
	s, d := codec.NewSerializer(false), codec.NewDeserializer()
	first := serialize(s, times)
	for range 20 {
		if again := serialize(s, times); again != first {
			t.Fatalf("%+v, and then %+v", first, again)
		}
	}
	got, err := deserialize[map[string]time.Time](d, first)
	if err != nil || fmt.Sprint(got) != fmt.Sprint(times) {
		t.Errorf("got %v, %v\nwant %v", got, err, times)
	}
}

func TestSerializerGoesOnAfterAnError(t *testing.T) {
	codec := rowCodec[indirect]()
	s, good := codec.NewSerializer(false), indirect{Set: map[float64]struct{}{1: {}}}
	for want, bad := range map[string]indirect{
		"field Inner.N.[] (batch_test.positive): not positive": {Inner: &pointee{}},
		"field Set (map[float64]struct {}): two keys":          {Set: map[float64]struct{}{math.NaN(): {}, -math.NaN(): {}}},
	} {
		if err := batch.Catch(func() { serialize(s, bad) }); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
		got, err := deserialize[indirect](codec.NewDeserializer(), serialize(s, good))
		if err != nil || !reflect.DeepEqual(got, good) {
			t.Errorf("after the error: %+v, %v", got, err)
		}
	}
}

// FuzzDeserializer checks that any bytes give an error, or a record that can be serialized.
func FuzzDeserializer(f *testing.F) {
	type both struct {
		Record record
		Maps   map[string][]*int8
	}
	codec := rowCodec[both]()
	for seed := range 5 {
		rec := both{rapid.Custom(drawRecord).Example(seed), map[string][]*int8{"a": {nil, new(int8(1))}}}
		bytes := serialize(codec.NewSerializer(true), rec).Bytes
		f.Add(bytes)
		f.Add(bytes[:len(bytes)*seed/5])
	}
	f.Fuzz(func(t *testing.T, bytes string) {
		rec, err := deserialize[both](codec.NewDeserializer(), batch.Serialized{Bytes: bytes})
		if err != nil {
			return
		}
		if again := serialize(codec.NewSerializer(true), rec); len(again.Bytes) > len(bytes) {
			t.Errorf("%d bytes gave a record of %d", len(bytes), len(again.Bytes))
		}
	})
}
