package batch_test

import (
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/internal/base/data/batch"
)

// checkNormalised moves drawn keys in columns of the given type.
func checkNormalised[K comparable](t *testing.T, draw *rapid.Generator[K], column arrow.DataType) {
	t.Helper()
	codec, err := batch.Normalised[K, int]()
	if err != nil {
		t.Fatal(err)
	}
	if got := codec.Schema().Field(0).Type; !arrow.TypeEqual(got, column) {
		t.Errorf("%T is in a column of type %v, want %v", *new(K), got, column)
	}
	k := keyer[K](t)
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOfN(draw, 1, 20).Draw(t, "keys")
		rows := make([]batch.KV[string, int], len(keys))
		for i := range keys {
			rows[i] = batch.KV[string, int]{Key: string(k.Append(nil, &keys[i])), Value: i}
		}
		b := codec.NewBuilder(memory.NewGoAllocator())
		if err := b.Append(rows); err != nil {
			t.Fatal(err)
		}
		rec := b.Record()
		defer rec.Release()
		d := codec.NewDecoder()
		if err := d.Reset(rec); err != nil {
			t.Fatal(err)
		}
		from := rapid.IntRange(0, len(keys)-1).Draw(t, "from")
		back := make([]batch.KV[string, int], len(keys)-from)
		d.Read(back, from)
		for i, kv := range back {
			if key := k.Decode(kv.Key); key != keys[from+i] || kv.Value != from+i {
				t.Fatalf("row %d is %v, %d, want %v", from+i, key, kv.Value, keys[from+i])
			}
		}
	})
}

func TestNormalised(t *testing.T) {
	type small struct {
		A int32
		B uint16
		C bool
	}
	type large struct {
		A int64
		B bool
	}
	checkNormalised(t, rapid.String(), arrow.BinaryTypes.Binary)
	checkNormalised(t, rapid.Int64(), arrow.PrimitiveTypes.Uint64)
	checkNormalised(t, rapid.Int8(), arrow.PrimitiveTypes.Uint64)
	checkNormalised(t, rapid.Uint32(), arrow.PrimitiveTypes.Uint64)
	checkNormalised(t, rapid.Float32Range(-2, 2), arrow.PrimitiveTypes.Uint64)
	checkNormalised(t, rapid.Custom(func(t *rapid.T) small {
		return small{rapid.Int32().Draw(t, "a"), rapid.Uint16().Draw(t, "b"), rapid.Bool().Draw(t, "c")}
	}), arrow.PrimitiveTypes.Uint64)
	checkNormalised(t, rapid.Custom(func(t *rapid.T) large {
		return large{rapid.Int64().Draw(t, "a"), rapid.Bool().Draw(t, "b")}
	}), arrow.BinaryTypes.Binary)
	checkNormalised(t, rapid.Map(rapid.SliceOfN(rapid.Byte(), 3, 3), func(b []byte) [3]byte { return [3]byte(b) }), arrow.PrimitiveTypes.Uint64)
	checkNormalised(t, rapid.Just(struct{}{}), arrow.BinaryTypes.Binary)
}
