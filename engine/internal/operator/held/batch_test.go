package held

import (
	"runtime"
	"slices"
	"strings"
	"testing"
	"unsafe"
	"weak"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// The garbage collector does not scan pooled records, so their batch must keep their strings, however deep these are.
func TestPooledRecordsKeepTheirStrings(t *testing.T) {
	type nested = batch.KV[string, batch.KV[int, [1]string]]
	optest.OnCoroutine(t, func(task *exec.Task) error {
		codec, text := optest.CodecOf[nested](), strings.Repeat("x", 100)
		recs := []nested{{Key: text, Value: batch.KV[int, [1]string]{Value: [1]string{text}}}}
		rec := optest.Must(optest.NewSource(optest.Arriving(task), codec, recs, 1).Next())
		records, decoder := New(task, optest.TypeOf(codec), Order{}), codec.NewDecoder()
		task.AbortOn(records.Add(rec))
		task.AbortOn(decoder.Reset(rec))
		decoder.Read(recs, 0)
		records.Keep(unsafe.Pointer(&recs[0]), 0, 1)
		key, value := weak.Make(unsafe.StringData(recs[0].Key)), weak.Make(unsafe.StringData(recs[0].Value.Value[0]))
		clear(recs)
		rec.Release()
		if runtime.GC(); key.Value() == nil || value.Value() == nil {
			t.Error("the strings of a held record have been freed")
		}
		records.Release(1)
		return nil
	})
}

// A normalised key of up to eight bytes is a view of a column of numbers.
func TestPooledRecordsKeepTheirShortKeys(t *testing.T) {
	optest.OnCoroutine(t, func(task *exec.Task) error {
		codec := optest.NormalisedCodec[int64, int64]()
		recs := slices.Repeat([]batch.KV[string, int64]{{Key: "8 bytes."}}, 100)
		rec := optest.Must(optest.NewSource(optest.Arriving(task), codec, recs, len(recs)).Next())
		records, decoder := New(task, optest.TypeOf(codec), Order{}), codec.NewDecoder()
		task.AbortOn(records.Add(rec))
		task.AbortOn(decoder.Reset(rec))
		decoder.Read(recs, 0)
		records.Keep(unsafe.Pointer(&recs[0]), 0, len(recs))
		key := weak.Make(unsafe.StringData(recs[0].Key))
		clear(recs)
		rec.Release()
		if runtime.GC(); key.Value() == nil {
			t.Error("the key of a held record has been freed")
		}
		records.Release(1)
		return nil
	})
}
