package held

import (
	"bytes"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/mergesort"
	"fletch/test/seed"
)

// keyFields has a field for each kind of key.
type keyFields struct {
	Bool    bool
	Int8    int8
	Uint16  uint16
	Int32   int32
	Int64   int64
	Uint64  uint64
	Float32 float32
	Float64 float64
	Time    time.Time
	Bytes   [3]byte
	Array   [2]int16
	Struct  batch.KV[int8, int64]
	Long    batch.KV[int64, [2]int64]
	Text    string
}

type keyRecord = batch.KV[int64, keyFields]

func drawKeyFields(r *rand.Rand) keyFields {
	n := int64(r.Uint64()) >> r.IntN(64)
	x := []float64{r.NormFloat64(), 0, math.Copysign(0, -1), math.NaN(), math.Inf(-1)}[r.IntN(5)]
	return keyFields{
		Bool: n < 0, Int8: int8(n), Uint16: uint16(n), Int32: int32(n), Int64: n, Uint64: uint64(n),
		Float32: float32(x), Float64: x, Time: time.Unix(0, n).UTC(),
		Bytes:  [3]byte{byte(n), 0, byte(n >> 8)},
		Array:  [2]int16{int16(n), int16(-n)},
		Struct: batch.KV[int8, int64]{Key: int8(n), Value: -n},
		Long:   batch.KV[int64, [2]int64]{Key: n, Value: [2]int64{-n, n}},
		Text:   optest.TextKey(r.IntN(1000)),
	}
}

// drawCriterion draws a field of keyFields, which may or may not be known as such.
func drawCriterion(r *rand.Rand) Criterion {
	typ := reflect.TypeFor[keyFields]()
	f := typ.Field(r.IntN(typ.NumField()))
	c := Criterion{Type: f.Type, Descending: r.IntN(2) == 0, Get: func(value, rec unsafe.Pointer) {
		reflect.NewAt(f.Type, value).Elem().Set(reflect.NewAt(f.Type, unsafe.Add(rec, f.Offset)).Elem())
	}}
	if r.IntN(2) == 0 {
		c.Field = batch.KeyField{Type: f.Type, Offset: f.Offset}
	}
	return c
}

// Runs are sorted by the keys of vectors and merged by those of single records, so both must be the same.
func TestVectorKeysEqualRecordKeys(t *testing.T) {
	r, fixed := seed.Rand(t), 0
	recs := make([]keyRecord, exec.VectorRows+40)
	for i := range recs {
		recs[i].Value = drawKeyFields(r)
	}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		for range seed.Cases(300) {
			criteria := make([]Criterion, 1+r.IntN(4))
			for i := range criteria {
				criteria[i] = drawCriterion(r)
			}
			order := NewOrder(task, 0, criteria, unsafe.Offsetof(recs[0].Value))
			if order.fixed != nil {
				fixed++
			}
			if row := firstWrongKey(task, order, recs); row >= 0 {
				t.Errorf("%v: the keys of %+v differ", criteria, recs[row].Value)
				break
			}
		}
		return nil
	})
	if fixed == 0 {
		t.Error("no order had keys of a fixed size")
	}
}

// firstWrongKey holds records as one batch. It returns the first row whose prefix or tail is wrong, or -1.
func firstWrongKey(task *exec.Task, order Order, recs []keyRecord) int {
	codec := optest.CodecOf[keyRecord]()
	rec := optest.Must(optest.NewSource(optest.Arriving(task), codec, recs, len(recs)).Next())
	defer rec.Release()
	records := New(task, optest.TypeOf(codec), order)
	task.AbortOn(records.Add(rec))
	defer records.Release(1)
	var prefixes []uint64
	for from := 0; from < len(recs); from += exec.VectorRows {
		first, n := unsafe.Pointer(&recs[from]), min(exec.VectorRows, len(recs)-from)
		records.Keep(first, from, n)
		prefixes = records.AddKeys(prefixes, records.typ.Values(first), n, true)
	}
	for row := range recs {
		key := order.Key(nil, unsafe.Pointer(&recs[row]))
		tail := key[min(mergesort.PrefixBytes, len(key)):]
		if prefixes[row] != mergesort.Prefix(key) || !bytes.Equal(records.tail(At(0, row)), tail) {
			return row
		}
	}
	return -1
}
