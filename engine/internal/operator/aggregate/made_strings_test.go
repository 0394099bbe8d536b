package aggregate

import (
	"reflect"
	"strings"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/rowhash"
)

// madeBytes is the length of each string that a job's function makes in these tests.
const madeBytes = 1000

// TestStringsOfDeferredValuesAreCounted has an Add whose strings are no views of the batches that the task has read.
func TestStringsOfDeferredValuesAreCounted(t *testing.T) {
	type record = batch.KV[int64, int64]
	type texts = map[int64]string
	x := KeyedFor[int64, int64, texts](Fold{})
	x.Value = batch.KeyField{Type: x.In.Type}
	x.Fold = Fold{
		Grows: 16,
		Reads: []rowhash.Field{{Offset: unsafe.Offsetof(record{}.Value), Type: reflect.TypeFor[int64]()}},
		Add:   Each(func(acc *texts, _ record, _ bool) { *acc = texts{0: strings.Repeat("x", madeBytes)} }),
		Merge: Each(func(acc *texts, other texts, _ bool) { *acc = other }),
	}
	optest.Must(x.Compile())
	in := make([]record, 20_000)
	for i := range in {
		in[i].Key = int64(i)
	}
	var shuffled []arrow.Record
	optest.OnCoroutine(t, func(task *exec.Task) error {
		task.Memory = memory.NewGoAllocator() // the batches outlast the task
		s := Combine(task, optest.PortFunc(func(rec arrow.Record, _ []uint32) error {
			rec.Retain()
			shuffled = append(shuffled, rec)
			return nil
		}), 1, x)
		optest.Send(s, in...)
		return s.Finish()
	})
	optest.OnCoroutine(t, func(task *exec.Task) error {
		g := newAggregator(task, x, true)
		defer g.table.Release()
		err := g.collect(optest.Replay(shuffled))
		if used, least := task.Share.Used(), int64(len(in))*madeBytes; used < least {
			t.Errorf("strings of %d bytes are counted as %d", least, used)
		}
		return err
	})
}

// TestStringsOfFilteredResultsAreCounted has a Finish that makes strings, which wait until all results are filtered.
func TestStringsOfFilteredResultsAreCounted(t *testing.T) {
	type result = batch.KV[int64, string]
	const keys, oneIn = minFilteredKeys, 4
	x := KeyedFor[int64, None, int64](CountFold)
	x.Out = optest.TypeFor[result]()
	x.Finish = func(rec, _ unsafe.Pointer) { (*result)(rec).Value = strings.Repeat("x", madeBytes) }
	in := make([]batch.KV[int64, int64], keys)
	for i := range in {
		in[i].Key = int64(i)
	}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		var calls, callsAtFirst int
		var usedAtFirst int64
		keep := exec.Selecting(func(r result) bool {
			calls++
			return r.Key%oneIn == 0
		})
		to := exec.Filter(task, 0, x.Out, keep, optest.Consuming(func(r result) bool {
			if r.Key == 0 {
				callsAtFirst, usedAtFirst = calls, task.Share.Used()
			}
			return true
		}))
		rows := normalised(optest.KeyerOf[int64](), in)
		src := optest.NewSource(optest.Arriving(task), optest.NormalisedCodec[int64, int64](), rows, 1000)
		err := Pull(task, src, x, true, to)
		if least := int64(keys / oneIn * madeBytes); callsAtFirst != keys || usedAtFirst < least {
			t.Errorf("after %d of %d keys, %d bytes are counted as %d", callsAtFirst, keys, least, usedAtFirst)
		}
		return err
	})
}
