package exec

import (
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/batch"
)

// lists returns records with lists of short strings. Each element takes 16 bytes in addition to its letter.
func lists(n, elements int) (out []batch.KV[int64, []string]) {
	for i := range n {
		kv := batch.KV[int64, []string]{Key: int64(i / 2)}
		for range elements {
			kv.Value = append(kv.Value, "a")
		}
		out = append(out, kv)
	}
	return out
}

// TestListsAreCounted checks that lists in accumulators and in side inputs are counted with the size of their Go values.
func TestListsAreCounted(t *testing.T) {
	const n, elements, least = 6000, 20, 6000 * 20 * 16
	in := lists(n, elements)
	fold := Fold{Merge: Each(func(acc *[]string, other []string, _ bool) { *acc = append(*acc, other...) })}
	OnCoroutine(t, func(task *Task) error {
		codec := normalisedCodec[int64, []string]()
		g := newAggregator(task, KeyedFor[int64, string, []string](fold), true)
		defer g.table.Release()
		err := g.collect(&recordsSource[batch.KV[string, []string]]{memory.NewGoAllocator(), codec, normalised(keyerOf[int64](), in), 1000})
		if used := task.Share.Used(); used < least {
			t.Errorf("accumulators of %d bytes are counted as %d", least, used)
		}
		return err
	})
	OnCoroutine(t, func(task *Task) error {
		codec := codecOf[batch.KV[int64, []string]](t)
		task.SideInput = func(_, _, _ int) (Source, error) {
			return &recordsSource[batch.KV[int64, []string]]{memory.NewGoAllocator(), codec, in, 1000}, nil
		}
		all := readSideInput(task, 0, codec)
		defer task.Share.Give(task.sideBytes)
		if used := task.Share.Used(); used < least || used > 2*least || len(all) != n {
			t.Errorf("a side input of %d records and %d bytes is counted as %d", len(all), least, used)
		}
		return nil
	})
}
